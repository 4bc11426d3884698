package docs

import (
	"cmp"
	"errors"
	"fmt"
	"io"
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

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// The servers that the production page takes for granted.
const (
	providerAddr = "203.0.113.2"
	resolverAddr = "203.0.113.3"
	usServer     = "192.0.2.10"
	euServer     = "198.51.100.10"
	pagerHost    = "events.pagerduty.com" // the test's resolver leads it to pagerAddr
	pagerAddr    = "203.0.113.4"
	pagerKey     = "0123456789abcdef0123456789abcdef"
)

// productionStep matches a phrase that says where the following blocks apply, or a block.
var productionStep = regexp.MustCompile("(?ms)\\*\\*(?:On|At) ([^*]+)[,:]\\*\\*|^```\\w+\n(.*?)^```")

// fileName matches the comment that begins a file.
var fileName = regexp.MustCompile(`^# (\w+\.\w+)\n`)

// guideSections returns the parts of the production page that lie between each pair of headings.
func guideSections(t *testing.T, headings ...string) (text string) {
	page := harness.ReadRepoFile(t, "docs/start/production.md")
	for pair := range slices.Chunk(headings, 2) {
		_, rest, _ := strings.Cut(page, "# "+pair[0])
		section, _, found := strings.Cut(rest, "# "+pair[1])
		if !found {
			t.Fatalf("the page lacks the headings %q", pair)
		}
		text += section
	}
	return text
}

// startProduction starts the page's three machines, with NSD as the DNS provider and unbound as the resolver.
func startProduction(t *testing.T) (in *internet, nodes []*machine) {
	t.Parallel()
	for _, program := range []string{"nsd", "unbound", "dig", "curl"} {
		peertest.Program(t, program)
	}

	in = startInternet(t, harness.NewLAN(t))
	return in, []*machine{in.addMachine("ns1", "192.0.2.53"), in.addMachine("ns2", "198.51.100.53"), in.addMachine("ns3", "203.0.113.53")}
}

// followGuide follows parts of the production page, which must end with a cluster check and have sent a test to the pager.
func (in *internet) followGuide(nodes []*machine, text string) {
	places := map[string][]*machine{"each machine": nodes, "ns1": nodes[:1], "ns2": nodes[1:2], "ns3": nodes[2:]}

	var place, last, printed string
	for _, m := range productionStep.FindAllStringSubmatch(text, -1) {
		block := strings.ReplaceAll(m[2], "\\\n", "")
		switch file := fileName.FindStringSubmatch(block); {
		case m[1] != "":
			place = m[1]
		case place == "your DNS provider":
			checkPrinted(in.t, printed, block)
			in.publish(block)
		case places[place] == nil:
			in.t.Fatalf("there is no machine %q", place)
		case file != nil:
			harness.WriteFile(in.t, filepath.Join(places[place][0].dir, file[1]), block)
		default:
			for _, host := range places[place] {
				for line := range strings.Lines(block) {
					last = strings.TrimSpace(line)
					printed += in.enter(host, last)
				}
			}
		}
	}

	if !strings.HasPrefix(last, "meridian cluster check") {
		in.t.Errorf("the page ends with %q", last)
	}
	if len(in.pager.summaries()) == 0 {
		in.t.Error("the pager got no event with its key")
	}
}

// TestProductionPage follows the main path of docs/start/production.md.
func TestProductionPage(t *testing.T) {
	in, nodes := startProduction(t)
	ns1, ns2, ns3 := nodes[0], nodes[1], nodes[2]
	in.followGuide(nodes, guideSections(t, "1. Install", "Steps 4 and 5 from code"))

	ns2.follow("curl -fsS --compressed http://127.0.0.1:8080/docs/start/production # shows: <h1 id=\"go-to-production\">")
	in.getCertificates(ns1)
	in.checkProtection(ns1, "www.example.com")

	ns2.stop()
	ns3.stop()
	ns1.follow("meridian zone delegation gtm.example.com; echo exit $? # shows: exit 2")
	ns1.follow("curl -fsS http://127.0.0.1:8080/docs # shows: Troubleshooting")
}

func TestProductionPageFromGit(t *testing.T) {
	tier.Long(t, "takes a minute, and TestProductionPage follows most of the same steps")
	in, nodes := startProduction(t)
	in.followGuide(nodes, guideSections(t, "1. Install", "4. Create", "A file in git", "Terraform", "6. Delegate", "7. Serve"))
	in.checkProtection(nodes[0], "www.gtm.example.com")
}

func TestProductionPageFromTerraform(t *testing.T) {
	tier.Long(t, "takes a minute, and TestProductionPage follows most of the same steps")
	harness.RequireProgram(t, "tofu")
	mirror, err := harness.ProviderMirror() // before the test becomes parallel, and others start their nodes
	if err != nil {
		t.Fatal(err)
	}

	in, nodes := startProduction(t)
	ns1 := nodes[0]
	ns1.env = append(ns1.env, "HOME="+ns1.dir, "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE=")
	ns1.follow("mkdir .terraform.d && ln -s " + mirror + " .terraform.d/plugins")

	_, example, _ := strings.Cut(harness.ReadRepoFile(t, "docs/change/terraform.md"), "```hcl\n")
	example, _, _ = strings.Cut(example, "```")
	harness.WriteFile(t, filepath.Join(ns1.dir, "main.tf"), example)

	in.followGuide(nodes, guideSections(t, "1. Install", "4. Create", "Terraform", "Go back", "6. Delegate", "7. Serve"))
	in.checkProtection(ns1, "www.gtm.example.com")
}

// checkPrinted checks that the commands so far have printed each of the page's records.
func checkPrinted(t *testing.T, printed, records string) {
	squeeze := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	for record := range strings.Lines(records) {
		if !strings.Contains(squeeze(printed), squeeze(record)) {
			t.Errorf("no command printed the record %q:\n%s", record, printed)
		}
	}
}

// enter runs a line of the page on a machine, pasting what the command asks for, and returns its output.
func (in *internet) enter(m *machine, line string) string {
	switch {
	case strings.HasPrefix(line, "sudo apt-get install "):
		harness.WriteFile(in.t, filepath.Join(m.dir, "node.yaml"), harness.ReadRepoFile(in.t, "deploy/package/node.yaml"))
	case strings.HasPrefix(line, "sudo meridian "):
		in.setUp(m, line, "--data-dir", "data")
	case strings.HasPrefix(line, "meridian notify add "), strings.HasPrefix(line, "meridian secret set "):
		return m.follow("echo " + pagerKey + " | " + line)
	case line == "tofu apply":
		m.answer(line, "Enter a value:", pagerKey, "yes")
	case strings.HasPrefix(line, "export "):
		m.prepare += strings.Replace(line, "sudo cat /var/lib/meridian/", "cat data/", 1) + "\n"
	default:
		return m.follow(line)
	}
	return ""
}

// setUp runs init or join with the machine's own files. It starts the node in systemd's place, and then repeats the
// command, which waits until the node is ready.
func (in *internet) setUp(m *machine, line string, flags ...string) {
	command, comment, _ := strings.Cut(strings.TrimPrefix(line, "sudo "), "#")
	command = "echo " + in.joinToken + " | " + command + " --config node.yaml " + strings.Join(flags, " ")
	in.joinToken = cmp.Or(in.joinToken, strings.TrimSpace(m.follow(command)))

	m.stop = harness.StartNode(in.t, m.command("exec meridian serve --config node.yaml"), os.Interrupt)
	m.follow("curl -fsS --retry 120 --retry-delay 1 --retry-all-errors http://127.0.0.1:8080/healthz")
	m.follow(command + " 2>&1 #" + comment)
}

// internet holds the DNS provider, the resolver, the pager and the web servers.
type internet struct {
	t         *testing.T
	lan       *harness.LAN
	network   *harness.Namespace
	servers   map[string]*webServer // by address
	roots     string                // a file with the web servers' certificate
	zone      string                // example.com at the provider
	zoneDir   string
	provider  *exec.Cmd
	serial    int
	joinToken string
	pager     pager
}

func startInternet(t *testing.T, lan *harness.LAN) *internet {
	cert, key := (&harness.Cluster{T: t, Dir: t.TempDir()}).WriteSelfSignedCert("www.example.com", pagerHost)
	in := &internet{t: t, lan: lan, network: lan.AddHost("internet", providerAddr), roots: cert, zoneDir: t.TempDir()}
	in.servers = map[string]*webServer{usServer: {}, euServer: {}}

	for addr, handler := range map[string]http.Handler{usServer: in.servers[usServer], euServer: in.servers[euServer], pagerAddr: &in.pager} {
		in.network.AddAddress(addr, "eth0")
		l, err := in.network.Listen(addr + ":443")
		if err != nil {
			t.Fatal(err)
		}

		server := &http.Server{Handler: handler, ErrorLog: quiet}
		go func() { _ = server.ServeTLS(l, cert, key) }()
		t.Cleanup(func() { server.Close() })
	}

	// The negative TTL of one second keeps the resolver from remembering that a record was missing.
	in.publish("$ORIGIN example.com.\n@ 60 SOA ns hostmaster SERIAL 3600 900 86400 1\n@ 60 NS ns\nns 60 A " + providerAddr + "\n")

	dir := t.TempDir()
	config := harness.UnboundConfig(dir, resolverAddr, "53", []string{providerAddr + ":53"})
	config += "server:\n  access-control: 0.0.0.0/0 allow\n  do-ip6: no\n  cache-max-ttl: 5\n"
	config += "  local-data: \"" + pagerHost + " A " + pagerAddr + "\"\n"
	harness.WriteFile(t, filepath.Join(dir, "conf"), config)
	in.network.AddAddress(resolverAddr, "eth0")
	in.network.Start(nil, peertest.Program(t, "unbound"), "-c", filepath.Join(dir, "conf"))
	return in
}

// publish adds records to example.com, and waits until its nameserver has them.
func (in *internet) publish(records string) {
	in.zone += records
	in.serial++

	dir, serial := in.zoneDir, fmt.Sprint(in.serial)
	zone := harness.ZoneText{Name: "example.com", Text: strings.Replace(in.zone, "SERIAL", serial, 1)}
	harness.WriteFile(in.t, harness.ZoneFile(dir, zone), zone.Text)

	if in.provider == nil {
		harness.WriteFile(in.t, filepath.Join(dir, "conf"), harness.NSDConfig(dir, providerAddr, "53", []harness.ZoneText{zone}))
		in.provider = in.network.Command(peertest.Program(in.t, "nsd"), "-d", "-c", filepath.Join(dir, "conf"))
		peertest.Start(in.t, in.provider, syscall.SIGTERM)
	} else if err := in.provider.Process.Signal(syscall.SIGHUP); err != nil {
		in.t.Fatal(err)
	}

	harness.Eventually(in.t, time.Minute, "NSD has the records", func() error {
		out, err := in.network.Command("dig", "+short", "+tries=1", "+time=1", "@"+providerAddr, "example.com", "SOA").Output()
		if !strings.Contains(string(out), ". "+serial+" ") {
			return fmt.Errorf("%v: %s", err, out)
		}
		return nil
	})
}

// machine is a host with its own name, network, resolv.conf and directory. The test stands in for its package manager and
// for systemd, which `make packages-test` covers.
type machine struct {
	t       *testing.T
	network *harness.Namespace
	name    string
	dir     string
	env     []string
	prepare string // a script that runs before each command
	stop    func()
}

func (in *internet) addMachine(name, addr string) *machine {
	m := &machine{t: in.t, name: name, network: in.lan.AddHost(name, addr), dir: in.t.TempDir(), stop: func() {}}
	harness.WriteFile(in.t, filepath.Join(m.dir, "resolv.conf"), "nameserver "+resolverAddr+"\n")

	shell, err := harness.DocShell(in.t.Context(), m.dir, "", "SSL_CERT_FILE="+in.roots, "no_proxy=*", "SUDO_USER=")
	if err != nil {
		in.t.Fatal(err)
	}
	m.env = slices.DeleteFunc(shell.Env, func(v string) bool {
		return strings.HasPrefix(v, "MERIDIAN_ADDR=") || strings.HasPrefix(v, "MERIDIAN_TOKEN=")
	})
	return m
}

// command returns a shell on the machine. "ip netns exec" gives it private mounts.
func (m *machine) command(script string) *exec.Cmd {
	prepare := "hostname " + m.name + "; mount --bind resolv.conf /etc/resolv.conf\n"
	cmd := m.network.Command("unshare", "--uts", "sh", "-ec", prepare+m.prepare+script)
	cmd.Dir, cmd.Env = m.dir, m.env
	return cmd
}

// answer runs a line, and types the next answer each time that it prints the prompt.
func (m *machine) answer(line, prompt string, answers ...string) {
	m.t.Helper()
	cmd := m.command(line)
	keyboard, err := cmd.StdinPipe()
	if err != nil {
		m.t.Fatal(err)
	}

	screen := &typist{prompt: prompt, answers: answers, keyboard: keyboard}
	cmd.Stdout, cmd.Stderr = screen, screen
	if err := cmd.Run(); err != nil {
		m.t.Fatalf("%s: %v\n%s", line, err, screen.seen)
	}
}

// typist reads a command's output, and answers its prompts.
type typist struct {
	prompt, seen string
	answers      []string
	typed        int
	keyboard     io.Writer
}

func (p *typist) Write(b []byte) (int, error) {
	p.seen += string(b)
	for ; p.typed < strings.Count(p.seen, p.prompt); p.typed++ {
		answer := ""
		if p.typed < len(p.answers) {
			answer = p.answers[p.typed]
		}
		fmt.Fprintln(p.keyboard, answer)
	}
	return len(b), nil
}

// repeatable matches the commands that a reader would repeat until they succeed.
var repeatable = regexp.MustCompile(`^(dig|meridian (cluster|get|incidents|status|zone delegation)) `)

// follow runs a line, and returns its standard output. That must contain any text that follows "# shows: ".
func (m *machine) follow(line string) (out string) {
	m.t.Helper()
	var limit time.Duration
	if repeatable.MatchString(line) {
		limit = 3 * time.Minute
	}

	_, want, _ := strings.Cut(line, "# shows: ")
	harness.Eventually(m.t, limit, line, func() error {
		var stderr strings.Builder
		cmd := m.command("set +e; " + line)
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
