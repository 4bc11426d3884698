package docs

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// The servers that the production page takes for granted.
const (
	providerAddr = "203.0.113.2"
	resolverAddr = "203.0.113.3"
)

// productionStep matches a phrase that says where the following blocks apply, or a block with its language.
var productionStep = regexp.MustCompile("(?ms)\\*\\*(?:On|At) ([^*]+)[,:]\\*\\*|^```(\\w+)\n(.*?)^```")

// TestProductionPage follows docs/production.md on three machines, with NSD as the DNS provider and unbound as the
// resolver.
func TestProductionPage(t *testing.T) {
	t.Parallel()
	for _, program := range []string{"nsd", "unbound", "dig", "curl"} {
		peertest.Program(t, program)
	}

	lan := harness.NewLAN(t)
	in := startInternet(t, lan)
	ns1 := in.addMachine("ns1", "192.0.2.53")
	ns2 := in.addMachine("ns2", "198.51.100.53")
	ns3 := in.addMachine("ns3", "203.0.113.53")
	places := map[string][]*machine{"each machine": {ns1, ns2, ns3}, "ns1": {ns1}, "ns2": {ns2}, "ns3": {ns3}, "ns2 and ns3": {ns2, ns3}}

	var place, last, joinToken string
	for _, m := range productionStep.FindAllStringSubmatch(harness.ReadRepoFile(t, "docs/production.md"), -1) {
		language, block := m[2], m[3]
		switch {
		case m[1] != "":
			place = m[1]
		case place == "your DNS provider":
			in.publish(block)
		case places[place] == nil:
			t.Fatalf("there is no machine %q", place)
		case language != "sh":
			places[place][0].save(block)
		default:
			for _, host := range places[place] {
				for line := range strings.Lines(strings.ReplaceAll(block, "JOIN_TOKEN", joinToken)) {
					last = strings.TrimSpace(line)
					out := host.follow(last)
					if strings.HasPrefix(last, "meridian token create") {
						joinToken = strings.TrimSpace(out)
					}
				}
			}
		}
	}

	if !strings.HasPrefix(last, "meridian cluster check") {
		t.Errorf("the page ends with %q", last)
	}

	// The check must also pass once the probes have results.
	ns1.follow(`meridian get health -o json www-main/a # shows: "measured": "up"`)
	ns1.follow(`meridian get health -o json www-spare/a # shows: "measured": "up"`)
	ns1.follow(last)

	ns2.follow("curl -fsS --compressed http://127.0.0.1:8080/docs/production # shows: <h1 id=\"go-to-production\">")
	in.servers["192.0.2.10"].Close()
	ns1.follow("dig +short @198.51.100.53 www.gtm.example.com # shows: 198.51.100.10")

	ns2.stop()
	ns3.stop()
	ns1.follow("meridian zone delegation gtm.example.com; echo exit $? # shows: exit 2")
	ns1.follow("curl -fsS http://127.0.0.1:8080/docs # shows: Troubleshooting")
}

// internet holds the DNS provider, the resolver and the web servers.
type internet struct {
	t            *testing.T
	lan          *harness.LAN
	network      *harness.Namespace
	servers      map[string]*http.Server // by address
	roots        string                  // a file with the web servers' certificate
	zone         string                  // example.com at the provider
	stopProvider func()
}

func startInternet(t *testing.T, lan *harness.LAN) *internet {
	cert, key := (&harness.Cluster{T: t, Dir: t.TempDir()}).WriteSelfSignedCert("www.example.com")
	in := &internet{t: t, lan: lan, network: lan.AddHost("internet", providerAddr), servers: map[string]*http.Server{}, roots: cert, stopProvider: func() {}}

	for _, addr := range []string{"192.0.2.10", "198.51.100.10", "198.51.100.7", "203.0.113.7"} {
		in.network.AddAddress(addr, "eth0")
		l, err := in.network.Listen(addr + ":443")
		if err != nil {
			t.Fatal(err)
		}

		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Host != "www.example.com" || r.URL.Path != "/healthz" {
				http.NotFound(w, r)
			}
		}), ErrorLog: quiet}
		go func() { _ = server.ServeTLS(l, cert, key) }()
		t.Cleanup(func() { server.Close() })
		in.servers[addr] = server
	}

	// The negative TTL of one second keeps the resolver from remembering that a record was missing.
	in.publish("$ORIGIN example.com.\n@ 60 SOA ns hostmaster 1 3600 900 86400 1\n@ 60 NS ns\nns 60 A " + providerAddr + "\n")

	dir := t.TempDir()
	config := harness.UnboundConfig(dir, resolverAddr, "53", []string{providerAddr + ":53"})
	harness.WriteFile(t, filepath.Join(dir, "conf"), config+"server:\n  access-control: 0.0.0.0/0 allow\n  do-ip6: no\n")
	in.network.AddAddress(resolverAddr, "eth0")
	in.network.Start(nil, peertest.Program(t, "unbound"), "-c", filepath.Join(dir, "conf"))
	return in
}

// publish adds records to example.com, and restarts its nameserver.
func (in *internet) publish(records string) {
	in.stopProvider()
	in.zone += records

	dir, zone := in.t.TempDir(), harness.ZoneText{Name: "example.com", Text: in.zone}
	harness.WriteFile(in.t, harness.ZoneFile(dir, zone), zone.Text)
	harness.WriteFile(in.t, filepath.Join(dir, "conf"), harness.NSDConfig(dir, providerAddr, "53", []harness.ZoneText{zone}))
	in.stopProvider = peertest.Start(in.t, in.network.Command(peertest.Program(in.t, "nsd"), "-d", "-c", filepath.Join(dir, "conf")), syscall.SIGTERM)

	harness.Eventually(in.t, time.Minute, "NSD answers", func() error {
		return in.network.Command("dig", "+tries=1", "+time=1", "@"+providerAddr, "example.com", "SOA").Run()
	})
}

// machine is a host with its own network, resolv.conf and directories. The test stands in for its package manager and
// for systemd, which `make packages-test` covers.
type machine struct {
	t       *testing.T
	network *harness.Namespace
	dir     string
	env     []string
	stop    func()
}

func (in *internet) addMachine(name, addr string) *machine {
	m := &machine{t: in.t, network: in.lan.AddHost(name, addr), dir: in.t.TempDir(), stop: func() {}}
	harness.WriteFile(in.t, filepath.Join(m.dir, "resolv.conf"), "nameserver "+resolverAddr+"\n")
	harness.WriteFile(in.t, filepath.Join(m.dir, "exports"), "")
	harness.WriteFile(in.t, m.localize("/etc/meridian/environment"), "")

	shell, err := harness.DocShell(in.t.Context(), m.dir, "", "SSL_CERT_FILE="+in.roots, "no_proxy=*")
	if err != nil {
		in.t.Fatal(err)
	}
	m.env = slices.DeleteFunc(shell.Env, func(v string) bool {
		return strings.HasPrefix(v, "MERIDIAN_ADDR=") || strings.HasPrefix(v, "MERIDIAN_TOKEN=")
	})
	return m
}

// localize moves the package's directories in text into the machine's own.
func (m *machine) localize(text string) string {
	return strings.NewReplacer("/etc/meridian", m.dir+"/etc", "/var/lib/meridian", m.dir+"/data").Replace(text)
}

// save writes a block to the file that its first line names in a comment.
func (m *machine) save(block string) {
	block = m.localize(block)
	name := strings.Fields(block)[1]
	if !filepath.IsAbs(name) {
		name = filepath.Join(m.dir, name)
	}
	harness.WriteFile(m.t, name, block)
}

// command returns a shell on the machine. "ip netns exec" gives it private mounts.
func (m *machine) command(script string) *exec.Cmd {
	cmd := m.network.Command("sh", "-ec", "mount --bind resolv.conf /etc/resolv.conf\n"+m.localize(script))
	cmd.Dir, cmd.Env = m.dir, m.env
	return cmd
}

// repeatable matches the commands that a reader would repeat until they succeed.
var repeatable = regexp.MustCompile(`^(dig|meridian (cluster|get|probe|zone delegation)) `)

// follow runs a line, and returns its standard output. That must contain any text that follows "# shows: ".
func (m *machine) follow(line string) (out string) {
	m.t.Helper()
	if strings.HasPrefix(line, "sudo apt-get install ") {
		return ""
	}
	if line == "sudo systemctl enable --now meridian" || line == "sudo systemctl restart meridian" {
		m.stop()
		m.stop = peertest.Start(m.t, m.command("set -a; . /etc/meridian/environment; exec meridian serve --config /etc/meridian/node.yaml"), os.Interrupt)
		return ""
	}

	var limit time.Duration
	if repeatable.MatchString(line) {
		limit = 3 * time.Minute
	}

	_, want, _ := strings.Cut(line, "# shows: ")
	retryCommand(m.t, limit, line, func() error {
		var stderr strings.Builder
		cmd := m.command("sudo() { \"$@\"; }; . ./exports; set +e\n" + line + "\nstatus=$?; export -p >exports; exit $status")
		cmd.Stderr = &stderr

		stdout, err := cmd.Output()
		out = string(stdout)
		if err == nil && !strings.Contains(out, want) {
			err = errors.New("the output differs")
		}
		if err != nil {
			return fmt.Errorf("%w\n%s%s", err, out, &stderr)
		}
		return nil
	})
	return out
}
