package e2e

import (
	"bytes"
	"debug/elf"
	"debug/gosym"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
)

// startWithPanic starts a cluster from a copy of the program in which a function begins by reading through a nil pointer.
func startWithPanic(t *testing.T, function string) *harness.Cluster {
	readNil, ok := map[string]string{
		"amd64": "\x48\x8b\x04\x25\x00\x00\x00\x00", // MOVQ 0, AX
		"arm64": "\x00\x00\x80\xd2\x00\x00\x40\xf9", // MOVD $0, R0; MOVD (R0), R0
	}[runtime.GOARCH]
	if !ok {
		t.Skip("no instructions for " + runtime.GOARCH)
	}

	c := harness.NewCluster(t)
	path, err := harness.Binary()
	c.Must(err)
	program, err := os.ReadFile(path)
	c.Must(err)

	file, err := elf.NewFile(bytes.NewReader(program))
	c.Must(err)
	lines, err := file.Section(".gopclntab").Data()
	c.Must(err)
	text := file.Section(".text")
	table, err := gosym.NewTable(nil, gosym.NewLineTable(lines, text.Addr))
	c.Must(err)

	found := table.LookupFunc("github.com/meridian-gtm/meridian/" + function)
	if found == nil {
		t.Fatalf("the program has no function %s; name another that only the test's change reaches", function)
	}
	copy(program[found.Entry-text.Addr+text.Offset:], readNil)

	path = filepath.Join(c.Dir, "meridian")
	syscall.ForkLock.RLock() // a child of another test would keep the file open for writing
	err = os.WriteFile(path, program, 0o700)
	syscall.ForkLock.RUnlock()
	c.Must(err)

	for _, p := range c.Nodes {
		p.Binary = path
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
	t.Parallel()
	c := startWithPanic(t, "policy/snapshot.(*Zone).addWildcardCopies")
	config := c.DefaultConfig(harness.FastMonitor, 5) + "  - {name: '*.example.com', steer: {pool: web-" + c.Regions[0].Name + "}}\n"
	_ = c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(config), nil) // it is committed, but not published

	const alarm = `nil pointer.*? is at fault: take it back with meridian undo (\d+)`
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
	awaitCommand(c, "drain", "region/"+c.Regions[1].Name, "--reason", "test")
	awaitRegionLeft(c, c.Regions[1])
}

// After a panic in change.Apply, the nodes fail over, and recovering one mends all while the others keep serving.
func TestE2EPanicInApply(t *testing.T) {
	t.Parallel()
	c := startWithPanic(t, "policy/change.PutSwitch.apply")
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

	awaitCommand(c, "drain", "region/"+c.Regions[1].Name, "--reason", "test")
	awaitRegionLeft(c, c.Regions[1])
}
