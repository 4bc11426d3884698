package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"go.yaml.in/yaml/v3"

	"github.com/meridian-gtm/meridian/cmd/meridian/node"
)

// toLoopback maps the documentation networks (RFC 5737) to loopback addresses, so that the test probes nothing outside
// this machine.
var toLoopback = strings.NewReplacer("192.0.2.", "127.192.2.", "198.51.100.", "127.198.51.", "203.0.113.", "127.203.0.")

const exampleReadme = "deploy/examples/three-nodes/README.md"

// startExample runs the README's block that starts the nodes, and the block that stops them when the test ends.
// It returns the variables that the README exports.
func startExample(t *testing.T, dir, readme string) (env []string) {
	t.Helper()
	blocks := regexp.MustCompile("(?ms)^```sh\n(.*?)^```").FindAllStringSubmatch(readme, -1)
	if len(blocks) != 3 {
		t.Fatalf("the README has %d shell blocks, want three: build, start and stop", len(blocks))
	}
	start, stop := blocks[1][1], blocks[2][1]
	// The shell waits between the two blocks until its input closes, so the nodes also stop if the test is killed.
	shell, err := docShell(context.Background(), dir, start+"read done\n"+stop+"wait\ntail -n 20 data/*.log\n")
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	shell.Stdout, shell.Stderr = &out, &out
	input, err := shell.StdinPipe()
	if err == nil {
		err = shell.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		input.Close()
		if err := shell.Wait(); err != nil || t.Failed() {
			t.Errorf("the README's shell ended with %v:\n%s", err, &out)
		}
	})
	for _, m := range regexp.MustCompile(`(?m)^export (\S+)$`).FindAllStringSubmatch(start, -1) {
		env = append(env, m[1])
	}
	return env
}

// TestExampleThreeNodes follows the example's README in a copy of its directory. Only the endpoints' addresses differ.
func TestExampleThreeNodes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, name := range []string{"ns1.yaml", "ns2.yaml", "ns3.yaml", "example.com.zone"} { // leaves out any data directory from a manual run
		if err := os.WriteFile(filepath.Join(dir, name), []byte(readRepoFile(t, "deploy/examples/three-nodes/"+name)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	document := filepath.Join(dir, "config.yaml")
	text := toLoopback.Replace(readRepoFile(t, "deploy/examples/three-nodes/config.yaml"))
	if err := os.WriteFile(document, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c := &cluster{t: t, dir: dir, client: http.DefaultClient, nodes: make([]*process, 3)}
	for i := range c.nodes {
		name := fmt.Sprintf("ns%d", i+1)
		file := name + ".yaml"
		cfg, err := node.LoadConfig(filepath.Join(dir, file))
		if err != nil {
			t.Fatal(err)
		}
		if cfg.Node != name || filepath.IsAbs(cfg.DataDir) {
			t.Fatalf("%s is of node %s with its data in %s", file, cfg.Node, cfg.DataDir)
		}
		for _, addr := range []string{cfg.DNS.Listen[0], cfg.API.Listen, cfg.Cluster.Listen} {
			l, err := net.Listen("tcp", addr)
			if err != nil {
				t.Skipf("the example's own port is taken by somebody else: %v", err)
			}
			l.Close()
		}
		c.nodes[i] = &process{name: name, dnsAddr: cfg.DNS.Listen[0]}
	}
	readme := readRepoFile(t, exampleReadme)
	env := startExample(t, dir, readme)
	eventually(t, 2*time.Minute, "three voters", func() error {
		out, err := docCommand{command: "meridian cluster status -o json"}.runOnce(t, env, dir)
		if n := strings.Count(strings.Join(out, ""), `"voter": true`); err == nil && n != len(c.nodes) {
			err = fmt.Errorf("%d voters", n)
		}
		return err
	})
	if ran := (docSession{env}).runCommands(t, dir, filepath.Join(root, exampleReadme), readme); ran < 4 {
		t.Errorf("only %d commands were found; is the search broken?", ran)
	}
	// The endpoints do not exist, so any of them may be chosen, but the answer must never be empty.
	known := exampleAddresses(t, text)
	for i, p := range c.nodes {
		for _, client := range []string{"8.8.8.0/24", "91.10.0.0/24", "165.21.0.0/24"} {
			eventually(t, 30*time.Second, p.name+" answers "+client, func() error {
				a, err := c.queryWWW(i, client)
				if err == nil && (len(a) != 1 || !slices.Contains(known, a[0])) {
					err = fmt.Errorf("%v is not of %v", a, known)
				}
				return err
			})
		}
		var udp dns.Client
		m, _, err := udp.Exchange(new(dns.Msg).SetQuestion("example.com.", dns.TypeNS), p.dnsAddr)
		if err != nil || !m.Authoritative || len(m.Answer) != len(c.nodes) {
			t.Errorf("%s does not answer for the zone: %v, %v", p.name, m, err)
		}
		if _, err := os.Stat(filepath.Join(dir, "data", p.name, "journal")); err != nil {
			t.Errorf("the node's data is not where its file says: %v", err)
		}
	}
}

// exampleAddresses returns the endpoint addresses in a configuration document.
func exampleAddresses(t *testing.T, text string) []string {
	t.Helper()
	var doc struct {
		Pools []struct{ Endpoints []struct{ Address string } }
	}
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, p := range doc.Pools {
		for _, e := range p.Endpoints {
			list = append(list, e.Address)
		}
	}
	return list
}

// readRepoFile returns the contents of a file, given its path from the repository root.
func readRepoFile(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// parseConfigFlag returns the value of --config in a command line, or an error if the binary would reject the line.
func parseConfigFlag(args []string) (config string, err error) {
	cmd, rest, err := rootCommand().Find(args)
	if err != nil {
		return "", err
	}
	if err := cmd.ParseFlags(rest); err != nil {
		return "", err
	}
	if n := cmd.Flags().NArg(); n > 0 {
		return "", fmt.Errorf("%s is left over", cmd.Flags().Args())
	}
	return cmd.Flag("config").Value.String(), nil
}

// The unit runs the binary with valid flags, and passes it the configuration file that systemd provides.
func TestSystemdUnit(t *testing.T) {
	unit := readRepoFile(t, "deploy/systemd/meridian.service")
	setting := func(key string) string {
		m := regexp.MustCompile(`(?m)^` + key + `=(.*)$`).FindStringSubmatch(unit)
		if m == nil {
			t.Fatalf("the unit does not set %s", key)
		}
		return m[1]
	}
	line := strings.Fields(setting("ExecStart"))
	if !strings.Contains(unit, "bin/meridian "+line[0]+"\n") {
		t.Errorf("it runs %s, which is not where its own comment installs the binary", line[0])
	}
	config, err := parseConfigFlag(line[1:])
	if err != nil {
		t.Fatalf("ExecStart: %v", err)
	}
	name, source, _ := strings.Cut(setting("LoadCredential"), ":")
	if config != "${CREDENTIALS_DIRECTORY}/"+name {
		t.Errorf("it reads %s, and systemd hands over %s", config, name)
	}
	if !strings.Contains(unit, "node.yaml "+source+" ") {
		t.Errorf("its comment does not install %s", source)
	}
	if dir := "/var/lib/" + setting("StateDirectory"); !strings.Contains(unit, "dataDir: "+dir) {
		t.Errorf("the data directory %s is not what its comment names", dir)
	}
	if file, err := exec.LookPath("systemd-analyze"); err == nil {
		verifyUnit(t, file, unit, line[0])
	}
}

// verifyUnit has systemd-analyze check the unit, with the binary under test in place of the installed one.
func verifyUnit(t *testing.T, systemdAnalyze, unit, installed string) {
	t.Helper()
	file, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	copied := filepath.Join(t.TempDir(), "meridian.service")
	if err := os.WriteFile(copied, []byte(strings.ReplaceAll(unit, installed, file)), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(systemdAnalyze, "verify", "--man=no", copied).CombinedOutput()
	if strings.Contains(string(out), "meridian.service:") {
		t.Errorf("systemd-analyze: %v\n%s", err, out)
	}
}

// The Dockerfile installs the binary at its entry point, documents the configuration file, and exposes the default
// ports.
func TestDockerfile(t *testing.T) {
	text := readRepoFile(t, "deploy/container/Dockerfile")
	list := func(key string) (words []string) {
		m := regexp.MustCompile(`(?m)^` + key + ` (\[.*\])$`).FindStringSubmatch(text)
		if m == nil {
			t.Fatalf("no %s of the exec form", key)
		}
		if err := json.Unmarshal([]byte(m[1]), &words); err != nil {
			t.Fatalf("%s: %v", key, err)
		}
		return words
	}
	config, err := parseConfigFlag(list("CMD"))
	if err != nil {
		t.Fatalf("CMD: %v", err)
	}
	if !strings.Contains(text, ":"+config+":ro") {
		t.Errorf("its comment does not mount %s", config)
	}
	if built := regexp.MustCompile(`-o (bin/\S+)`).FindStringSubmatch(readRepoFile(t, "Makefile")); built == nil ||
		!strings.Contains(text, "COPY --from=build /src/"+built[1]+" "+list("ENTRYPOINT")[0]+"\n") {
		t.Errorf("what `make build` makes does not get to %s", list("ENTRYPOINT"))
	}
	for _, f := range regexp.MustCompile(`(?m)^COPY (?:--from=build )?(.*) \S+$`).FindAllStringSubmatch(text, -1) {
		for _, name := range strings.Fields(f[1]) {
			if own, ok := strings.CutPrefix(name, "/src/"); ok && own != "bin/meridian" {
				readRepoFile(t, own)
			}
		}
	}
	version := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(readRepoFile(t, "go.mod"))[1]
	if !strings.Contains(text, "FROM golang:"+version+" ") {
		t.Errorf("it is not built with Go %s, as go.mod says", version)
	}
	cfg := node.Config{Node: "ns1", DataDir: "/d", Cluster: node.Cluster{Advertise: "192.0.2.1:7300"}}
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}
	exposed := strings.Fields(regexp.MustCompile(`(?m)^EXPOSE (.*)$`).FindStringSubmatch(text)[1])
	for _, addr := range []string{cfg.DNS.Listen[0] + "/udp", cfg.DNS.Listen[0] + "/tcp", cfg.API.Listen, cfg.Cluster.Listen} {
		if port := addr[strings.LastIndex(addr, ":")+1:]; !slices.Contains(exposed, port) {
			t.Errorf("the default port %s is not exposed", port)
		}
	}
}
