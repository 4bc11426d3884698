package packaging

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// An installation is a new cluster with default settings, whose nodes have been started.
type installation struct {
	nodes   int
	command func(args string) *exec.Cmd // runs the CLI as an admin
	dial    func() (net.Conn, error)    // connects to a node's DNS port over TCP
	destroy func()                      // kills every node, and deletes its data
}

// TestPlainBackupSurvivesTotalLoss needs neither root nor systemd. TestPackages repeats it with the real deb.
func TestPlainBackupSurvivesTotalLoss(t *testing.T) {
	for name, install := range map[string]func(*testing.T) installation{
		"init": installWithInit, "by-hand": installFromManual, "package": installPackageFiles, "container": installImageFiles, "chart": installChart,
	} {
		t.Run(name, func(t *testing.T) {
			tier.NotQuick(t)
			t.Parallel()
			checkTotalLoss(t, func() installation { return install(t) })
		})
	}
}

// checkTotalLoss takes a plain backup of an installation with a signed zone, and destroys that. It then restores the
// backup into a second one, and validates an answer with the first one's key.
func checkTotalLoss(t *testing.T, install func() installation) {
	const advice = "meridian cluster show-passphrase"
	old := install()
	old.await(t, "cluster status -o json", `"takenAt"`, old.nodes) // each node's daily backup
	old.mustRun(t, "zone import - --name example.com", harness.ReadRepoFile(t, "cmd/internal/demo/zone.txt"))
	old.mustRun(t, "zone sign example.com", "")
	keys := old.signedAnswer(t, "example.com.", dns.TypeDNSKEY)

	file := old.mustRun(t, "backup -", "")
	passphrase := old.mustRun(t, "cluster show-passphrase", "")
	if status, _ := old.command("status --verbose").CombinedOutput(); strings.Contains(string(status), advice) { // the exit code is about the services
		t.Errorf("the status still advises showing the passphrase:\n%s", status)
	}
	old.destroy()

	next := install()
	next.await(t, "cluster status -o json", `"voter": true`, next.nodes)
	restore := next.command("restore - --yes")
	restore.Stdin = strings.NewReader(file)
	if out, err := restore.CombinedOutput(); err == nil || !strings.Contains(string(out), "--without-keys") {
		t.Fatalf("a restore without the passphrase: %v, want a refusal in:\n%s", err, out)
	}

	next.mustRun(t, "restore - --yes", file, "MERIDIAN_PASSPHRASE="+passphrase)
	answer := next.signedAnswer(t, "mail.example.com.", dns.TypeA)
	for _, key := range keys.records {
		if answer.signature.Verify(key.(*dns.DNSKEY), answer.records) == nil && answer.signature.ValidityPeriod(time.Now()) {
			return
		}
	}
	t.Errorf("none of the old keys %v validates %v", keys.records, answer)
}

// await repeats a command until it prints want at least count times.
func (in installation) await(t *testing.T, args, want string, count int) {
	t.Helper()
	harness.Eventually(t, 3*time.Minute, args+" prints "+want, func() error {
		out, err := in.command(args).CombinedOutput()
		if err != nil || strings.Count(string(out), want) < count {
			return fmt.Errorf("%v: %s", err, out)
		}
		return nil
	})
}

// mustRun runs a command, and returns its standard output.
func (in installation) mustRun(t *testing.T, args, input string, env ...string) string {
	t.Helper()
	var errs strings.Builder
	cmd := in.command(args)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &errs
	cmd.Env = append(cmd.Env, env...)

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("meridian %s: %v\n%s%s", args, err, out, &errs)
	}
	return string(out)
}

type signedSet struct {
	records   []dns.RR
	signature *dns.RRSIG
}

// signedAnswer repeats a query until its answer has a signature.
func (in installation) signedAnswer(t *testing.T, name string, kind uint16) (set signedSet) {
	t.Helper()
	harness.Eventually(t, time.Minute, "a signed answer for "+name, func() error {
		conn, err := in.dial()
		if err != nil {
			return err
		}
		defer conn.Close()

		m, _, err := new(dns.Client).ExchangeWithConn(new(dns.Msg).SetQuestion(name, kind).SetEdns0(1232, true), &dns.Conn{Conn: conn})
		if err != nil {
			return err
		}

		set = signedSet{}
		for _, record := range m.Answer {
			if signature, ok := record.(*dns.RRSIG); ok {
				set.signature = signature
			} else {
				set.records = append(set.records, record)
			}
		}
		if set.signature == nil {
			return fmt.Errorf("got %v", m)
		}
		return nil
	})
	return set
}

// A machine is a directory and some loopback addresses that stand for a host.
type machine struct {
	t                      *testing.T
	dir, dns, api, cluster string
	env                    []string
	stop                   func()
}

func newMachine(t *testing.T) *machine {
	dir, err := os.MkdirTemp("", "host") // short enough for Unix sockets
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })

	host := harness.LoopbackHost()
	return &machine{t: t, dir: dir, dns: harness.FreeAddr(t, host), api: harness.FreeAddr(t, "127.0.0.1"), cluster: harness.FreeAddr(t, host)}
}

// command prepares the binary to run on the machine, where /etc/meridian is its directory.
func (m *machine) command(args string) *exec.Cmd {
	file, err := harness.Binary()
	if err != nil {
		m.t.Fatal(err)
	}

	cmd := exec.Command(file, strings.Fields(strings.ReplaceAll(args, "/etc/meridian", m.dir))...)
	cmd.Dir = m.dir
	cmd.Env = append([]string{"HOME=" + m.dir}, m.env...)
	return cmd
}

// configure writes node.yaml, with the machine's own data directory and addresses.
func (m *machine) configure(text string) {
	for pattern, own := range map[string]string{
		`/var/lib/meridian`:         filepath.Join(m.dir, "data"),
		`\["[^\n]*:53"\]`:           `["` + m.dns + `"]`,
		`listen: "[0-9.]*:7300"`:    `listen: "` + m.cluster + `"`,
		`advertise: "[0-9.]*:7300"`: `advertise: "` + m.cluster + `"`,
	} {
		text = regexp.MustCompile(pattern).ReplaceAllString(text, own)
	}

	if !strings.Contains(text, "\napi:") {
		text += "api: {listen: \"127.0.0.1:8080\"}\n" // the default
	}
	harness.WriteFile(m.t, filepath.Join(m.dir, "node.yaml"), regexp.MustCompile(`[0-9.]*:8080`).ReplaceAllString(text, m.api))
}

func (m *machine) serve(args string) { m.stop = harness.StartNode(m.t, m.command(args), os.Kill) }

// installedOn returns the installation on some machines, of which the first has created the cluster.
func installedOn(machines ...*machine) installation {
	first := machines[0]
	return installation{
		nodes: len(machines),
		command: func(args string) *exec.Cmd {
			token, _ := os.ReadFile(filepath.Join(first.dir, "data/admin.token")) // it is missing at first, or if env has the token
			cmd := first.command(args)
			cmd.Env = append([]string{"MERIDIAN_ADDR=http://" + first.api, "MERIDIAN_TOKEN=" + strings.TrimSpace(string(token))}, cmd.Env...)
			return cmd
		},
		dial: func() (net.Conn, error) { return net.Dial("tcp", first.dns) },
		destroy: func() {
			for _, m := range machines {
				m.stop()
				if err := os.RemoveAll(m.dir); err != nil {
					m.t.Fatal(err)
				}
			}
		},
	}
}

const plainServe = "serve --config /etc/meridian/node.yaml"

func installWithInit(t *testing.T) installation {
	setUp := func(verb, name, input string) (*machine, string) {
		m := newMachine(t)
		host, dnsPort, _ := net.SplitHostPort(m.dns)
		port := func(addr string) string { return addr[strings.LastIndex(addr, ":")+1:] }

		out := installation{command: m.command}.mustRun(t, fmt.Sprintf("%s -c node.yaml --data-dir data --region %s --name %[2]s --address %s --dns-port %s --cluster-port %s --api-port %s",
			verb, name, host, dnsPort, port(m.cluster), port(m.api)), input)
		m.serve(plainServe)
		return m, out
	}

	ns1, token := setUp("init", "ns1", "")
	installedOn(ns1).await(t, "cluster status -o json", `"role": "leader"`, 1)
	if status, _ := installedOn(ns1).command("status --verbose").CombinedOutput(); !strings.Contains(string(status), "show-passphrase") {
		t.Errorf("the status does not advise showing the passphrase, which a script's init leaves out:\n%s", status)
	}

	ns2, _ := setUp("join", "ns2", token)
	return installedOn(ns1, ns2)
}

func installFromManual(t *testing.T) installation {
	_, section, _ := strings.Cut(harness.ReadRepoFile(t, "docs/operate/install.md"), "\n## Create a cluster by hand\n")
	configs := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(section, 2)

	ns1, ns2 := newMachine(t), newMachine(t)
	ns1.configure(configs[0][1])
	ns2.configure(strings.Replace(configs[1][1], `["192.0.2.53:7300"]`, `["`+ns1.cluster+`"]`, 1))
	for _, m := range []*machine{ns1, ns2} {
		m.env = []string{"MERIDIAN_TOKEN=" + harness.AdminToken}
		m.serve(plainServe)
	}
	return installedOn(ns1, ns2)
}

// lineAfter returns the rest of the line that begins with prefix in one of the repository's files.
func lineAfter(t *testing.T, file, prefix string) string {
	_, rest, found := strings.Cut(harness.ReadRepoFile(t, file), "\n"+prefix)
	if !found {
		t.Fatalf("%s has no %q", file, prefix)
	}

	line, _, _ := strings.Cut(rest, "\n")
	return line
}

// installPackageFiles runs the unit's command with the package's node.yaml.
func installPackageFiles(t *testing.T) installation {
	m := newMachine(t)
	m.configure(harness.ReadRepoFile(t, "deploy/package/node.yaml"))
	args := lineAfter(t, "deploy/systemd/meridian.service", "ExecStart=/usr/local/bin/meridian ")
	m.serve(strings.Replace(args, "${CREDENTIALS_DIRECTORY}", "/etc/meridian", 1))
	return installedOn(m)
}

// installImageFiles runs the image's command with its volume, and with the token in the environment.
func installImageFiles(t *testing.T) installation {
	const dockerfile = "deploy/container/Dockerfile"
	var args []string
	if err := json.Unmarshal([]byte(lineAfter(t, dockerfile, "CMD ")), &args); err != nil {
		t.Fatal(err)
	}

	m := newMachine(t)
	m.env = []string{"MERIDIAN_TOKEN=" + harness.AdminToken}
	m.configure("node: ns1\ndataDir: " + lineAfter(t, dockerfile, "VOLUME ") + `
dns: {listen: ["0.0.0.0:53"]}
api: {listen: "0.0.0.0:8080", insecure: true}
cluster: {listen: "0.0.0.0:7300", advertise: "192.0.2.53:7300", bootstrap: true}
`)
	m.serve(strings.Join(args, " "))
	return installedOn(m)
}

func installChart(t *testing.T) installation {
	k := newKubelet(t, 76)
	k.install(k.documentedReleases("Install")[0], "meridian")
	k.schedule(k.pods...)
	k.exec(k.pods[0], "cluster status -o json", `"voter": true`, len(k.pods))

	return installation{
		nodes:   len(k.pods),
		command: func(args string) *exec.Cmd { return k.command(k.pods[0], strings.Fields(args)...) },
		dial:    func() (net.Conn, error) { return net.Dial("tcp", k.pods[0].DNSAddr) },
		destroy: func() { k.evict(k.pods...) },
	}
}

func installDeb(d *debian) installation {
	d.expect("apt-get install -y /mnt/1.0.0/*.deb; systemctl enable --now meridian", "")
	return installation{
		nodes:   1,
		command: func(args string) *exec.Cmd { return d.shell("meridian " + args) },
		dial:    func() (net.Conn, error) { return d.net.Dial("tcp", "127.0.0.1:53") },
		destroy: func() { d.expect("systemctl stop meridian; rm -r /var/lib/meridian", "") },
	}
}
