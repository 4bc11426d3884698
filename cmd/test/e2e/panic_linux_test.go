package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// panicking lists, by file, the functions that buildWithPanics breaks. Only the change of one test reaches each.
var panicking = map[string]string{
	"policy/answers/snapshot/zone_wildcards.go": "func (z *Zone) addWildcardCopies() {",
	"policy/writes/change/safety_switch.go":     "func (b PutSwitch) apply(tx *txn) error {",
}

// buildWithPanics builds the program with a panic at the start of each function in panicking, and returns its path.
// Every test gets the same panics, so that only the first has to compile.
func buildWithPanics(t *testing.T) string {
	tier.Long(t, "compiles the program again, with panics")
	if os.Getenv("MERIDIAN_TEST_BINARY") != "" {
		t.Skip("this test builds its own program, so it says nothing about MERIDIAN_TEST_BINARY")
	}

	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	replace := map[string]string{}
	for file, function := range panicking {
		before, after, ok := strings.Cut(harness.ReadRepoFile(t, file), function)
		if !ok {
			t.Fatalf("%s has no %q; name another function that only the test's change reaches", file, function)
		}
		replace[file] = write(filepath.Base(file), before+function+`panic("injected fault")`+after)
	}

	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}

	program := filepath.Join(dir, "meridian")
	build := harness.GoCommand("build", "-overlay", write("overlay.json", string(overlay)), "-ldflags=-s -w", "-o", program, "./cmd/meridian")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building with panics: %v\n%s", err, out)
	}
	return program
}

// startWithPanics starts a cluster from the program of buildWithPanics. It makes the test parallel only after the build,
// which would otherwise slow the clusters of other tests.
func startWithPanics(t *testing.T) *harness.Cluster {
	program := buildWithPanics(t)
	t.Parallel()

	c := harness.NewCluster(t)
	for _, p := range c.Nodes {
		p.Binary = program
	}
	c.StartAndConfigure(harness.FastMonitor, 5)
	return c
}

// awaitProblem waits until the first node's cluster check matches a pattern, and returns the submatches.
func awaitProblem(c *harness.Cluster, pattern string) (match []string) {
	c.T.Helper()
	harness.Eventually(c.T, time.Minute, "cluster check matches "+pattern, func() error {
		out, _ := c.RunCLI(0, "cluster", "check") // it exits nonzero when there are problems
		if match = regexp.MustCompile(pattern).FindStringSubmatch(strings.Join(strings.Fields(out), " ")); match == nil {
			return fmt.Errorf("it printed:\n%s", out)
		}
		return nil
	})
	return match
}

// awaitRegionLeft waits until every node sends the clients of a region elsewhere.
func awaitRegionLeft(c *harness.Cluster, r *harness.Region) {
	c.T.Helper()
	harness.Eventually(c.T, time.Minute, "no node serves "+r.Name, func() error {
		for i, p := range c.Nodes {
			if got, err := c.QueryWWW(i, r.ClientSubnet); err != nil || len(got) == 0 || slices.Contains(got, r.Host()) {
				return fmt.Errorf("%s gives %v, %v", p.Name, got, err)
			}
		}
		return nil
	})
}

// awaitCommand repeats a command on the first node until it succeeds.
func awaitCommand(c *harness.Cluster, args ...string) {
	c.T.Helper()
	harness.Eventually(c.T, time.Minute, strings.Join(args, " "), func() error {
		if out, err := c.RunCLI(0, args...); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

// After a panic in the compiler, the nodes fail over, also after a restart, and the command in the alarm mends them (I-13).
func TestE2EPanicInCompiler(t *testing.T) {
	c := startWithPanics(t)
	config := c.DefaultConfig(harness.FastMonitor, 5) + "  - {name: '*.example.com', steer: {pool: web-" + c.Regions[0].Name + "}}\n"
	_ = c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(config), nil) // it is committed, but not published

	const alarm = `injected fault.*? is at fault: take it back with meridian undo (\d+)`
	awaitProblem(c, alarm)
	c.Regions[0].Fail(t) // the new service has changed its check, whose Host header it provides
	awaitRegionLeft(c, c.Regions[0])

	c.KillAll()
	for i := range c.Nodes {
		c.Start(i)
	}
	c.AwaitResponse(0, "www."+c.Zone, "NOERROR")
	awaitRegionLeft(c, c.Regions[0])

	harness.Eventually(t, time.Minute, "the node is ready", func() error {
		res, err := c.Client.Get("http://" + c.Nodes[0].APIAddr + "/readyz")
		if err != nil {
			return err
		}
		defer res.Body.Close()

		if res.StatusCode != http.StatusOK {
			return fmt.Errorf("status %s", res.Status)
		}
		return nil
	})

	awaitCommand(c, "undo", awaitProblem(c, alarm)[1], "--yes")
	awaitCommand(c, "drain", "region/"+c.Regions[1].Name, "--reason", "test", "--no-wait")
	awaitRegionLeft(c, c.Regions[1])
}

// After a panic in change.Apply, the nodes fail over, and recovering one mends all while the others keep serving.
func TestE2EPanicInApply(t *testing.T) {
	c := startWithPanics(t)
	if out, err := c.RunCLI(0, "switch", "on", "window", "--reason", "test"); err == nil {
		t.Fatalf("the change succeeded: %s", out)
	}
	awaitProblem(c, `the change switch\S* by .* run meridian recover`)

	c.Regions[0].Fail(t)
	awaitRegionLeft(c, c.Regions[0])

	first := c.Nodes[0]
	first.Kill()
	if out, err := exec.Command(first.Binary, "recover", "--config", first.ConfigFile, "--yes").CombinedOutput(); err != nil {
		t.Fatalf("recover: %v: %s", err, out)
	}

	c.Start(0)
	harness.Eventually(t, time.Minute, "the others have rejoined", func() error { return c.CheckVoters(3) })

	awaitCommand(c, "drain", "region/"+c.Regions[1].Name, "--reason", "test", "--no-wait")
	awaitRegionLeft(c, c.Regions[1])
}
