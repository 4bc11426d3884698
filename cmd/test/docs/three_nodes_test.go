package docs

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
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
	shell, err := harness.DocShell(context.Background(), dir, start+"read done\n"+stop+"wait\ntail -n 20 data/*.log\n")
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
	tier.NotQuick(t)
	t.Parallel()
	dir := t.TempDir()
	for _, name := range []string{"ns1.yaml", "ns2.yaml", "ns3.yaml", "example.com.zone"} { // leaves out any data directory from a manual run
		if err := os.WriteFile(filepath.Join(dir, name), []byte(harness.ReadRepoFile(t, "deploy/examples/three-nodes/"+name)), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	document := filepath.Join(dir, "config.yaml")
	text := toLoopback.Replace(harness.ReadRepoFile(t, "deploy/examples/three-nodes/config.yaml"))
	if err := os.WriteFile(document, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	c := &harness.Cluster{T: t, Dir: dir, Client: http.DefaultClient, Nodes: make([]*harness.Process, 3)}
	for i := range c.Nodes {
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
		c.Nodes[i] = &harness.Process{Name: name, DNSAddr: cfg.DNS.Listen[0]}
	}

	readme := harness.ReadRepoFile(t, exampleReadme)
	env := startExample(t, dir, readme)
	harness.Eventually(t, 2*time.Minute, "three voters", func() error {
		out, err := harness.DocCommand{Command: "meridian cluster status -o json"}.RunOnce(t, env, dir)
		if n := strings.Count(strings.Join(out, ""), `"voter": true`); err == nil && n != len(c.Nodes) {
			err = fmt.Errorf("%d voters", n)
		}
		return err
	})

	if ran := (harness.DocSession{env}).RunCommands(t, dir, filepath.Join(harness.Root, exampleReadme), readme); ran < 4 {
		t.Errorf("only %d commands were found; is the search broken?", ran)
	}

	// The endpoints do not exist, so any of them may be chosen, but the answer must never be empty.
	known := exampleAddresses(t, text)
	for i, p := range c.Nodes {
		for _, client := range []string{"8.8.8.0/24", "91.10.0.0/24", "165.21.0.0/24"} {
			harness.Eventually(t, 30*time.Second, p.Name+" answers "+client, func() error {
				a, err := c.QueryWWW(i, client)
				if err == nil && (len(a) != 1 || !slices.Contains(known, a[0])) {
					err = fmt.Errorf("%v is not of %v", a, known)
				}
				return err
			})
		}

		var udp dns.Client
		m, _, err := udp.Exchange(new(dns.Msg).SetQuestion("example.com.", dns.TypeNS), p.DNSAddr)
		if err != nil || !m.Authoritative || len(m.Answer) != len(c.Nodes) {
			t.Errorf("%s does not answer for the zone: %v, %v", p.Name, m, err)
		}
		if _, err := os.Stat(filepath.Join(dir, "data", p.Name, "journal")); err != nil {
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
