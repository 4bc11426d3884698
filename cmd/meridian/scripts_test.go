package main

import (
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/spf13/cobra"
	"golang.org/x/tools/txtar"
)

var updateTranscripts = flag.Bool("update-transcripts", false, "write what the commands print into testdata/script")

// TestScripts runs the scripts in testdata/script, one after another, on a cluster of three real nodes. It compares each
// command's output with the script; -update-transcripts rewrites the scripts instead. Besides testscript's own
// commands, scripts can use:
//
//	meridian ARGS      run the CLI; stdout is its normalized output, plus the exit code unless that is 0
//	until FILE TEXT    wait until a file contains a text
//	settled            heal all backends, lift all controls, and wait until every endpoint is up
//	break REGION       stop a region's backend
//	heal REGION        start it again
//	remember NAME      save stdout in an environment variable
//	primary            serve each file ZONE.zone for transfers, at the address $PRIMARY
//	normal FILE        normalize the parts of a file that differ between runs
func TestScripts(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.startAndConfigure(fastMonitor, 5)
	c.must(c.callAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.sampleConfig(fastMonitor)), nil))
	eventually(t, time.Minute, "every endpoint is up by the cluster's verdict", c.checkUnanimouslyUp)
	file, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	n := c.newNormalizer()
	testscript.RunT(sequentialT{t}, testscript.Params{
		Dir:           "testdata/script",
		UpdateScripts: *updateTranscripts,
		Setup: func(e *testscript.Env) error {
			if err := c.resetCluster(); err != nil {
				return err
			}
			e.Setenv("PATH", filepath.Dir(file)+string(filepath.ListSeparator)+e.Getenv("PATH"))
			e.Setenv("MERIDIAN_ADDR", "http://"+c.nodes[0].apiAddr)
			e.Setenv("MERIDIAN_TOKEN", adminToken)
			e.Setenv("ADMIN_TOKEN", adminToken)
			e.Setenv("HOME", e.WorkDir)
			e.Setenv("XDG_CACHE_HOME", filepath.Join(e.WorkDir, ".cache"))
			e.Setenv("XDG_CONFIG_HOME", filepath.Join(e.WorkDir, ".config"))
			for i, p := range c.nodes {
				e.Setenv(fmt.Sprintf("NODE%d", i+1), "http://"+p.apiAddr)
			}
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"meridian": func(ts *testscript.TestScript, _ bool, args []string) {
				text := ""
				err := ts.Exec("meridian", args...)
				text = ts.ReadFile("stdout") + ts.ReadFile("stderr")
				var exit *exec.ExitError
				if errors.As(err, &exit) {
					text += fmt.Sprintf("[exit code %d]\n", exit.ExitCode())
				} else {
					ts.Check(err)
				}
				if strings.Contains(text, adminToken) {
					ts.Fatalf("the token is shown:\n%s", text)
				}
				_, err = ts.Stdout().Write([]byte(n.normalize(text, ts.Getenv("WORK"))))
				ts.Check(err)
			},
			"until": func(ts *testscript.TestScript, _ bool, args []string) {
				ts.Check(poll(20*time.Second, func() error {
					if b, err := os.ReadFile(ts.MkAbs(args[0])); err != nil || !strings.Contains(string(b), args[1]) {
						return fmt.Errorf("%s has no %q: %q (%v)", args[0], args[1], b, err)
					}
					return nil
				}))
			},
			"remember": func(ts *testscript.TestScript, _ bool, args []string) {
				ts.Setenv(args[0], strings.TrimSpace(ts.ReadFile("stdout")))
			},
			"primary": scriptPrimary,
			"settled": func(ts *testscript.TestScript, _ bool, _ []string) { ts.Check(c.resetCluster()) },
			"break":   func(_ *testscript.TestScript, _ bool, args []string) { c.regionNamed(args[0]).fail(t) },
			"heal":    func(_ *testscript.TestScript, _ bool, args []string) { c.regionNamed(args[0]).heal(t) },
			"normal": func(ts *testscript.TestScript, _ bool, args []string) {
				text := n.normalize(ts.ReadFile(args[0]), ts.Getenv("WORK"))
				ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(text), 0o600))
			},
		},
	})
}

// poll calls fn until it returns nil. After limit, it returns the last error.
func poll(limit time.Duration, fn func() error) error {
	deadline := time.Now().Add(limit)
	for {
		err := fn()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// sequentialT makes testscript run the scripts one after another, because they share a cluster.
type sequentialT struct{ *testing.T }

func (sequentialT) Parallel()     {}
func (sequentialT) Verbose() bool { return testing.Verbose() }
func (t sequentialT) Run(name string, f func(testscript.T)) {
	t.T.Run(name, func(t *testing.T) { f(sequentialT{t}) })
}

// regionNamed returns the backend of a region.
func (c *cluster) regionNamed(name string) *region {
	i := slices.IndexFunc(c.regions[:], func(r *region) bool { return r.name == name })
	if i < 0 {
		c.t.Fatalf("there is no region %q", name)
	}
	return c.regions[i]
}

// sampleConfig returns the configuration that scripts and documentation samples expect. Its endpoints have
// documentation addresses, and are probed at the regions' backends.
func (c *cluster) sampleConfig(monitor string) string {
	addresses := []string{"192.0.2.10", "198.51.100.10", "203.0.113.10"}
	providers := []string{"aws, azs: [a, b]", "gcp", "azure"}
	_, port, _ := net.SplitHostPort(c.regions[0].addr)
	var regions, pools, steer strings.Builder
	for i, r := range c.regions {
		fmt.Fprintf(&regions, "  - {name: %s, place: {iata: %s}, provider: %s}\n", r.name, r.iata, providers[i])
		fmt.Fprintf(&pools, "  - {name: web-%s, region: %s, monitor: web, endpoints: [{name: a, address: %s, probe: {address: %s}}]}\n", r.name, r.name, addresses[i], r.host())
		fmt.Fprintf(&steer, "        - {pool: web-%s}\n", r.name)
	}
	return "regions:\n" + regions.String() +
		"monitors:\n  - {name: web, http: {port: " + port + ", path: /healthz}, " + monitor + "}\n" +
		"pools:\n" + pools.String() + "services:\n  - name: www.example.com\n    ttl: 30\n    steer:\n      nearest:\n" + steer.String()
}

// checkUnanimouslyUp returns nil if every vantage sees every endpoint up, all nodes agree, and nothing is drained.
func (c *cluster) checkUnanimouslyUp() error {
	if err := c.checkHealthy(); err != nil {
		return err
	}
	for i := range c.nodes {
		var h struct {
			Items []struct {
				Endpoint, Effective string
				Checks              []struct {
					Reports []struct {
						Fresh, Abstaining bool
						Status            string
					}
				}
			}
		}
		if err := c.callAPI(i, http.MethodGet, "/health", "", nil, &h); err != nil {
			return err
		}
		for _, e := range h.Items {
			see := 0
			for _, r := range e.Checks[0].Reports {
				if r.Fresh && !r.Abstaining && r.Status == "up" {
					see++
				}
			}
			if e.Effective != "up" || see != len(c.nodes) {
				return fmt.Errorf("%s is %s and %d see it up", e.Endpoint, e.Effective, see)
			}
		}
	}
	return nil
}

// resetCluster heals all backends, lifts all controls, and waits until every endpoint is up.
func (c *cluster) resetCluster() error {
	for _, r := range c.regions {
		if r.isFailing() {
			r.heal(c.t)
		}
	}
	var list struct{ Items []struct{ ID string } }
	if err := c.callAPI(0, http.MethodGet, "/controls", "", nil, &list); err != nil {
		return err
	}
	for _, v := range list.Items {
		if err := c.callAPI(0, http.MethodDelete, "/controls/"+v.ID, "", nil, nil); err != nil {
			return err
		}
	}
	return poll(time.Minute, c.checkUnanimouslyUp)
}

// scriptedCommands returns the command lines of the scripts.
func scriptedCommands(t *testing.T) (commands []string) {
	t.Helper()
	files, err := filepath.Glob("test/e2e/testdata/script/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatal("no scripts", err)
	}
	for _, file := range files {
		a, err := txtar.ParseFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(a.Comment)) {
			if line = strings.TrimSpace(line); strings.HasPrefix(line, "meridian ") {
				commands = append(commands, line)
			}
		}
	}
	return commands
}

// TestEveryCommandIsScripted checks that every client command has a script and is in the table of docs/cli.md.
func TestEveryCommandIsScripted(t *testing.T) {
	listed := map[string]bool{}
	for _, entry := range firstColumn(t, "docs/cli.md", "Commands") { // such as "drain" or "zone key list/roll"
		last := strings.LastIndex(entry, " ") + 1
		for verb := range strings.SplitSeq(entry[last:], "/") {
			listed["meridian "+entry[:last]+verb] = true
		}
	}
	shown := scriptedCommands(t)
	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			walk(sub)
		}
		path := c.CommandPath()
		if c.HasSubCommands() || !c.Runnable() || slices.Contains([]string{"meridian serve", "meridian demo", "meridian externaldns"}, path) || strings.HasPrefix(path, "meridian import ") {
			return // long-running commands and importers have tests of their own
		}
		found := false
		for _, command := range shown {
			found = found || command == path || strings.HasPrefix(command, path+" ")
		}
		if !found {
			t.Errorf("no script runs %s", path)
		}
		if !listed[path] {
			t.Errorf("docs/cli.md does not name %s", path)
		}
	}
	walk(rootCommand())
}
