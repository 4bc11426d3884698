package dnssec

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// The lab is a small internet in a network namespace: a signed root, com on two servers, three validating resolvers,
// and three nodes with a region each. Its addresses are not on loopback, so the default rate limits apply.
const (
	labRoot     = "45.33.1.1"
	labChildren = "45.33.4.1" // serves the zones that Meridian's zones delegate
	labProvider = "45.33.5.1" // another DNS provider
	labTTL      = 3           // of everything that changes, in seconds
	labTimeout  = 3 * time.Minute
)

var (
	labParents = []string{"45.33.2.1", "45.33.3.1"}
	labNodes   = []string{"45.33.11.53", "45.33.12.53", "45.33.13.53"}
)

// lab is the cluster together with the DNS hierarchy and the validating resolvers around it.
type lab struct {
	*harness.Cluster
	ns         *harness.Namespace
	validators []validator
	sites      []*harness.Site
	parents    []*exec.Cmd
	parentKey  string
	serial     uint32
	nsTTL      int                 // of the delegations in com; by default labTTL
	servers    map[string][]string // by zone: where com delegates it
	ds         map[string]string   // by zone: its DS records in com
}

// newLab starts the hierarchy, the validators and three nodes without zones.
func newLab(t *testing.T) *lab {
	t.Helper()
	for _, name := range []string{"nsd", "ldns-signzone", "delv"} {
		peertest.Program(t, name)
	}

	l := &lab{Cluster: &harness.Cluster{T: t, Dir: t.TempDir()}, servers: map[string][]string{}, ds: map[string]string{}}
	l.ns = harness.NewNamespace(t, strings.ReplaceAll(t.Name(), "/", "-"), slices.Concat(labNodes, labParents, []string{labRoot, labChildren, labProvider})...)
	l.Client = &http.Client{Transport: &http.Transport{DialContext: l.ns.DialContext}}
	l.startHierarchy()
	l.startValidators()
	t.Cleanup(l.KillAll)

	for i, host := range labNodes {
		s := &harness.Site{Name: harness.TestRegions[i].Name, IATA: harness.TestRegions[i].IATA, Host: fmt.Sprintf("45.33.%d.80", 21+i)}
		l.ns.AddAddress(s.Host, "lo")
		s.Serve(t, l.ns)
		p := &harness.Process{Name: s.Name, NS: l.ns, APIAddr: fmt.Sprint("127.0.0.1:", 8080+i), ConfigFile: l.path(s.Name + ".yaml")}
		how := "bootstrap: true"
		if i > 0 {
			how = fmt.Sprintf(`join: ["%s:7300"]`, labNodes[0])
		}

		harness.WriteFile(t, p.ConfigFile, fmt.Sprintf(labNodeConfig, p.Name, l.path(p.Name), host, p.APIAddr, how))
		l.sites, l.Nodes = append(l.sites, s), append(l.Nodes, p)
		l.Start(i)
	}

	harness.Eventually(t, labTimeout, "three voters", func() error { return l.CheckVoters(3) })
	return l
}

const labNodeConfig = `node: %[1]s
region: %[1]s
dataDir: %[2]s
dns: {listen: ["%[3]s:53"]}
api: {listen: "%[4]s"}
cluster: {listen: "%[3]s:7300", %[5]s}
probing: {allow: [45.33.0.0/16]}
`

// path returns the path of a file in the lab's directory.
func (l *lab) path(name string) string { return filepath.Join(l.Dir, name) }

// trySh runs a shell command in the lab's network and directory, and returns its output.
func (l *lab) trySh(script string) (string, error) {
	shell, err := harness.DocShell(l.T.Context(), l.Dir, "PATH=$PATH:/usr/sbin; "+script, "MERIDIAN_ADDR=http://127.0.0.1:8080", "MERIDIAN_TOKEN="+harness.AdminToken)
	if err != nil {
		return "", err
	}

	cmd := l.ns.Command(shell.Args...)
	cmd.Dir, cmd.Env = shell.Dir, shell.Env
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("$ %s\n%s%w", script, out, err)
	}
	return strings.TrimSpace(string(out)), err
}

// sh formats and runs a shell command that must succeed, and returns its output.
func (l *lab) sh(format string, args ...any) string {
	l.T.Helper()
	out, err := l.trySh(fmt.Sprintf(format, args...))
	l.Must(err)
	return out
}

// assertFails runs a shell command that must fail and print reason.
func (l *lab) assertFails(script, reason string) {
	l.T.Helper()
	if out, err := l.trySh(script); err == nil || !strings.Contains(out, reason) {
		l.T.Fatalf("$ %s\n%s\nwant a refusal with %q", script, out, reason)
	}
}

// startDaemon runs a server in the lab until the test ends.
func (l *lab) startDaemon(name string, args ...string) (cmd *exec.Cmd, stop func()) {
	cmd = l.ns.Command(append([]string{peertest.Program(l.T, name)}, args...)...)
	return cmd, peertest.Start(l.T, cmd, syscall.SIGTERM)
}

// exchange sends a query to an address in the lab. Like any client, it repeats a query that gets no response.
func (l *lab) exchange(host string, query *dns.Msg) (*dns.Msg, error) {
	conn, err := l.ns.Dial("udp", host+":53")
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	client := dns.Client{Timeout: time.Second}
	for tries := 1; ; tries++ {
		response, _, err := client.ExchangeWithConn(query, &dns.Conn{Conn: conn})
		if !os.IsTimeout(err) || tries == 30 {
			return response, err
		}
	}
}

// awaitSerial waits until a server answers for a zone with at least this serial.
func (l *lab) awaitSerial(host, zone string, serial uint32) {
	l.T.Helper()
	harness.Eventually(l.T, labTimeout, host+" serves "+zone, func() error {
		m, err := l.exchange(host, new(dns.Msg).SetQuestion(dns.Fqdn(zone), dns.TypeSOA))
		if err == nil && (len(m.Answer) == 0 || m.Answer[0].(*dns.SOA).Serial < serial) {
			err = fmt.Errorf("it answers %v", m)
		}
		return err
	})
}

// labServerName returns the host name of the nameserver at an address.
func labServerName(host string) string { return "ns" + strings.Split(host, ".")[2] + ".nic.com." }

// labNS returns NS records that delegate owner to the nameservers at hosts.
func labNS(owner string, hosts ...string) (text string) {
	for _, host := range hosts {
		text += fmt.Sprintf("%s IN NS %s\n", owner, labServerName(host))
	}
	return text
}

// labAddresses returns the A records of the nameservers at hosts.
func labAddresses(hosts ...string) (text string) {
	for _, host := range hosts {
		text += fmt.Sprintf("%s 3600 IN A %s\n", labServerName(host), host)
	}
	return text
}

// labApex returns the start of a zone file: its directives, SOA and NS records.
func labApex(zone string, serial uint32, ttl int, hosts ...string) string {
	return fmt.Sprintf("$ORIGIN %s\n$TTL %d\n@ IN SOA %s hostmaster.nic.com. %d 14400 3600 604800 %d\n",
		dns.Fqdn(zone), ttl, labServerName(hosts[0]), serial, labTTL) + labNS("@", hosts...)
}

// ldnsKey generates a key with ldns, and returns its base file name and DS record.
func (l *lab) ldnsKey(zone string) (key, ds string) {
	key = l.sh("ldns-keygen -k -a ECDSAP256SHA256 %s", zone)
	return key, l.sh("cat %s.ds", key) + "\n"
}

// ldnsSign returns a zone file signed with key.
func (l *lab) ldnsSign(key, text string) string {
	harness.WriteFile(l.T, l.path("unsigned"), text)
	return l.sh("ldns-signzone -i 20200101 -f - unsigned %s", key) + "\n"
}

func (l *lab) startNSD(host string, zones ...harness.ZoneText) *exec.Cmd {
	dir := l.path(host)
	for _, z := range zones {
		harness.WriteFile(l.T, harness.ZoneFile(dir, z), z.Text)
	}
	harness.WriteFile(l.T, dir+"/conf", harness.NSDConfig(dir, host, "53", zones)+"server:\n  xfrd-reload-timeout: 0\n")
	cmd, _ := l.startDaemon("nsd", "-d", "-c", dir+"/conf")
	l.awaitSerial(host, zones[0].Name, 0)
	return cmd
}

// startHierarchy starts the root and com, and writes the root's hints and trust anchor.
func (l *lab) startHierarchy() {
	rootKey, anchor := l.ldnsKey(".")
	key, ds := l.ldnsKey("com")
	l.parentKey = key
	root := labApex(".", 1, 3600, labRoot) + labNS("com.", labParents...) + labAddresses(labRoot) + labAddresses(labParents...) + ds
	l.startNSD(labRoot, harness.ZoneText{Name: ".", Text: l.ldnsSign(rootKey, root)})

	for _, host := range labParents {
		l.parents = append(l.parents, l.startNSD(host, l.parentZone()))
	}

	harness.WriteFile(l.T, l.path("hints"), labNS(". 3600", labRoot)+labAddresses(labRoot))
	l.sh("cp %s.key root.key", rootKey)
	f := strings.Fields(anchor)
	harness.WriteFile(l.T, l.path("root.conf"), fmt.Sprintf("trust-anchors { . static-ds %s %s %s %q; };\n", f[3], f[4], f[5], f[6]))
}

// parentZone returns the signed com zone with the current delegations and DS records.
func (l *lab) parentZone() harness.ZoneText {
	text := labApex("com", l.serial, 3600, labParents...) + fmt.Sprintln("$TTL", labTTL) +
		labAddresses(slices.Concat(labNodes, labParents, []string{labRoot, labChildren, labProvider})...)
	for _, zone := range slices.Sorted(maps.Keys(l.servers)) {
		text += labNS(fmt.Sprint(zone, ". ", cmp.Or(l.nsTTL, labTTL)), l.servers[zone]...)
		for line := range strings.Lines(l.ds[zone]) {
			fields := strings.Fields(line)
			text += fmt.Sprintln(zone+".", labTTL, "IN", strings.Join(fields[slices.Index(fields, "DS"):], " "))
		}
	}
	return harness.ZoneText{Name: "com", Text: l.ldnsSign(l.parentKey, text)}
}

// publishParent loads the current com zone into the given parent servers, and waits until they serve it.
func (l *lab) publishParent(hosts ...string) {
	l.serial++
	zone := l.parentZone()
	for _, host := range hosts {
		harness.WriteFile(l.T, harness.ZoneFile(l.path(host), zone), zone.Text)
		l.Must(l.parents[slices.Index(labParents, host)].Process.Signal(syscall.SIGHUP))
		l.awaitSerial(host, "com", l.serial)
	}
}
