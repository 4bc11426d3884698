package e2e

import (
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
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
//
// The condition [lagged] holds if a node was too slow to confirm the write of the last meridian command.
func TestScripts(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.FastMonitor, 5)
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.SampleConfig(harness.FastMonitor)), nil))
	harness.Eventually(t, time.Minute, "every endpoint is up by the cluster's verdict", c.CheckUnanimouslyUp)

	file, err := harness.Binary()
	if err != nil {
		t.Fatal(err)
	}

	n := newNormalizer(c)
	lagged := false

	testscript.RunT(sequentialT{t}, testscript.Params{
		Dir:           "testdata/script",
		UpdateScripts: *updateTranscripts,
		Condition: func(name string) (bool, error) {
			if name != "lagged" {
				return false, fmt.Errorf("unknown condition %q", name)
			}
			return lagged, nil
		},
		Setup: func(e *testscript.Env) error {
			if err := resetCluster(c); err != nil {
				return err
			}

			e.Setenv("PATH", filepath.Dir(file)+string(filepath.ListSeparator)+e.Getenv("PATH"))
			e.Setenv("MERIDIAN_ADDR", "http://"+c.Nodes[0].APIAddr)
			e.Setenv("MERIDIAN_TOKEN", harness.AdminToken)
			e.Setenv("ADMIN_TOKEN", harness.AdminToken)
			e.Setenv("HOME", e.WorkDir)
			e.Setenv("XDG_CACHE_HOME", filepath.Join(e.WorkDir, ".cache"))
			e.Setenv("XDG_CONFIG_HOME", filepath.Join(e.WorkDir, ".config"))

			for i, p := range c.Nodes {
				e.Setenv(fmt.Sprintf("NODE%d", i+1), "http://"+p.APIAddr)
				e.Setenv(fmt.Sprintf("DNS%d", i+1), p.DNSAddr)
				e.Setenv(fmt.Sprintf("CONFIG%d", i+1), p.ConfigFile)
			}
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"meridian": func(ts *testscript.TestScript, _ bool, args []string) {
				text := ""
				err := ts.Exec("meridian", args...)
				text = ts.ReadFile("stdout") + ts.ReadFile("stderr")

				if exit, ok := errors.AsType[*exec.ExitError](err); ok {
					text += fmt.Sprintf("[exit code %d]\n", exit.ExitCode())
				} else {
					ts.Check(err)
				}

				if strings.Contains(text, harness.AdminToken) {
					ts.Fatalf("the token is shown:\n%s", text)
				}

				if lagged = lagReport.MatchString(text); lagged {
					ts.Check(harness.Poll(time.Minute, func() error { return checkPublished(c) }))
					text = lagReport.ReplaceAllString(text, "")
				}

				_, err = ts.Stdout().Write([]byte(n.normalize(text, ts.Getenv("WORK"))))
				ts.Check(err)
			},
			"until": func(ts *testscript.TestScript, _ bool, args []string) {
				ts.Check(harness.Poll(20*time.Second, func() error {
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
			"settled": func(ts *testscript.TestScript, _ bool, _ []string) { ts.Check(resetCluster(c)) },
			"break":   func(_ *testscript.TestScript, _ bool, args []string) { regionNamed(c, args[0]).Fail(t) },
			"heal":    func(_ *testscript.TestScript, _ bool, args []string) { regionNamed(c, args[0]).Heal(t) },
			"normal": func(ts *testscript.TestScript, _ bool, args []string) {
				text := n.normalize(ts.ReadFile(args[0]), ts.Getenv("WORK"))
				ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(text), 0o600))
			},
		},
	})
}

// sequentialT makes testscript run the scripts one after another, because they share a cluster.
type sequentialT struct{ *testing.T }

func (sequentialT) Parallel() {}

func (sequentialT) Verbose() bool { return testing.Verbose() }

// Log also reports the cause of a script's failure as an error of its own, by which testrun recognizes a timeout.
func (t sequentialT) Log(args ...any) {
	t.T.Log(args...)
	for line := range strings.Lines(fmt.Sprint(args...)) {
		if cause, ok := strings.CutPrefix(line, "FAIL: "); ok {
			t.Error(strings.TrimSpace(cause))
		}
	}
}

func (t sequentialT) Run(name string, f func(testscript.T)) {
	if !t.T.Run(name, func(t *testing.T) { f(sequentialT{t}) }) {
		t.Logf("the scripts after %s did not run, because it may have left the cluster changed", name)
		t.FailNow()
	}
}

// regionNamed returns the backend of a region.
func regionNamed(c *harness.Cluster, name string) *harness.Region {
	i := slices.IndexFunc(c.Regions[:], func(r *harness.Region) bool { return r.Name == name })
	if i < 0 {
		c.T.Fatalf("there is no region %q", name)
	}
	return c.Regions[i]
}

// resetCluster heals all backends, lifts all controls, and waits until every endpoint is up.
func resetCluster(c *harness.Cluster) error {
	for _, r := range c.Regions {
		if r.IsFailing() {
			r.Heal(c.T)
		}
	}

	var list struct{ Items []struct{ ID string } }
	if err := c.CallAPI(0, http.MethodGet, "/controls", "", nil, &list); err != nil {
		return err
	}

	for _, v := range list.Items {
		if err := c.CallAPI(0, http.MethodDelete, "/controls/"+v.ID, "", nil, nil); err != nil {
			return err
		}
	}
	return harness.Poll(time.Minute, c.CheckUnanimouslyUp)
}
