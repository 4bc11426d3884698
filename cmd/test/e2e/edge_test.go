package e2e

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// One voter gets two edges. One of those dies and misses a drain, and then the voter dies and is recovered.
func TestE2EEdges(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	voter, stopped, drained, failed := c.Nodes[0], c.Nodes[2], c.Regions[0], c.Regions[1]

	binary, err := harness.Binary()
	c.Must(err)
	run := func(args ...string) (string, error) {
		cmd := exec.Command(binary, args...)
		cmd.Env = append(os.Environ(), "MERIDIAN_CONFIG="+c.Dir+"/contexts.yaml")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}

	// await repeats a command on the voter until it prints want.
	await := func(line, want string) (out string) {
		t.Helper()
		harness.Eventually(t, time.Minute, line+" prints "+want, func() (err error) {
			if out, err = c.RunCLI(0, strings.Fields(line)...); !strings.Contains(out, want) {
				return fmt.Errorf("error %v:\n%s", err, out)
			}
			return nil
		})
		return out
	}

	// awaitAnswer waits until a node answers a region's clients with that region, or with another.
	awaitAnswer := func(node int, r *harness.Region, own bool) {
		t.Helper()
		harness.Eventually(t, time.Minute, fmt.Sprintf("node %d serves %s: %v", node, r.Name, own), func() error {
			if got, err := c.QueryWWW(node, r.ClientSubnet); len(got) == 0 || slices.Contains(got, r.Host()) != own {
				return fmt.Errorf("answer %v, error %v", got, err)
			}
			return nil
		})
	}

	c.Start(0)
	await("cluster status", "leader")
	for i, p := range c.Nodes[1:] {
		c.Must(os.Remove(p.ConfigFile))
		out, err := run("join", "--edge", "--name", p.Name, "--region", p.Name, "--address", "127.0.0.1", "--dns-port", portOf(p.DNSAddr),
			"--api-port", portOf(p.APIAddr), "--cluster-port", portOf(p.ClusterAddr), "--allow", "127.0.0.0/8",
			"--peer", voter.ClusterAddr, "--config", p.ConfigFile, "--data-dir", p.DataDir, "--token", harness.AdminToken)
		if err != nil {
			t.Fatalf("meridian join --edge: %v\n%s", err, out)
		}
		c.Start(i + 1)
	}

	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.DefaultConfig(harness.FastMonitor, 1)), nil))
	harness.Eventually(t, time.Minute, "every endpoint is up", c.CheckHealthy)
	awaitAnswer(1, drained, true)
	awaitAnswer(2, drained, true)

	stopped.Kill()
	await("cluster status", "lost 1 of 2 edges; "+stopped.Name)
	await("cluster status", "drains wait for 1 silent edge")
	await("status", "meridian cluster confirm-stopped "+stopped.Name)

	drain := "drain --reason test --wait --timeout 1s region/" + drained.Name
	await(drain, "run meridian cluster confirm-stopped "+stopped.Name)
	await("cluster confirm-stopped --yes "+stopped.Name, "Confirmed as stopped")
	await(drain, "honours TTLs; bootstrap confirmed at")

	// Without any voter, one edge fails over by itself, and tells the other not to serve what it has stored.
	voter.Kill()
	c.Start(2)
	failed.Fail(t)
	awaitAnswer(1, failed, false)
	if got, err := c.QueryWWW(2, drained.ClientSubnet); err == nil {
		t.Errorf("the confirmed edge answers %v before it has caught up", got)
	}

	if out, err := run("recover", "--config", voter.ConfigFile); err == nil || !strings.Contains(out, "pass --yes") {
		t.Fatalf("meridian recover without a terminal: error %v, want it to need --yes:\n%s", err, out)
	}
	if out, err := run("recover", "--yes", "--config", voter.ConfigFile); err != nil || !strings.Contains(out, "rejoin automatically: 2") {
		t.Fatalf("meridian recover: error %v, want success and two edges:\n%s", err, out)
	}

	c.Start(0)
	await("cluster status", "2 edges, 0 with a problem")
	awaitAnswer(2, drained, false)
	c.Must(c.CheckVoters(1))
}

func portOf(addr string) string {
	_, port, _ := net.SplitHostPort(addr)
	return port
}
