package e2e

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// setDiskFull makes all of a node's writes to files fail, or lets them succeed again.
func setDiskFull(c *harness.Cluster, node int, full bool) {
	c.T.Helper()
	limit := unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
	if full {
		limit.Cur = 0
	}
	c.Must(unix.Prlimit(c.Nodes[node].Cmd.Process.Pid, unix.RLIMIT_FSIZE, &limit, nil))
}

// startWithReceiver starts three nodes, of which the last may be an edge, and a receiver that gets every event.
func startWithReceiver(t *testing.T, edge bool) (*harness.Cluster, *webhookReceiver) {
	t.Helper()
	h, c := startWebhookReceiver(t), harness.NewCluster(t)
	voters := len(c.Nodes)
	if edge {
		text, err := os.ReadFile(c.Nodes[2].ConfigFile)
		c.Must(err)
		harness.WriteFile(t, c.Nodes[2].ConfigFile, string(text)+"edge: true\n")
		voters--
	}

	for i := range c.Nodes {
		c.Start(i)
	}

	harness.Eventually(t, time.Minute, "the voters vote", func() error { return c.CheckVoters(voters) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.DefaultConfig("interval: 1s, timeout: 1s", 5)), nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/secrets/hook", "application/json", fmt.Appendf(nil, `{"value":%q}`, hookSecret), nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/notifications/hook", "application/json",
		fmt.Appendf(nil, `{"name":"hook","webhook":{"url":%q,"secret":{"secret":"hook"}}}`, h.url), nil))
	harness.Eventually(t, time.Minute, "every endpoint is up", c.CheckHealthy)
	return c, h
}

// A node whose disk is full fails over by itself, withholds its answers once it misses a drain, and is reported. It answers
// again when all disks are full, and catches up when they are not.
func TestE2EFullDisk(t *testing.T) {
	tier.Long(t, "waits for grace periods and notices, for over two minutes")
	t.Parallel()
	for _, role := range []string{"voter", "edge"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			testFullDisk(t, role == "edge")
		})
	}
}

func testFullDisk(t *testing.T, edge bool) {
	const full = 2
	c, h := startWithReceiver(t, edge)
	drained, failed := c.Regions[0], c.Regions[1]

	key := "alarm/not-following"
	if edge {
		key += "/edges"
	}

	awaitAnswer := func(node int, r *harness.Region, own bool) {
		t.Helper()
		harness.Eventually(t, time.Minute, fmt.Sprintf("node %d serves %s: %v", node, r.Name, own), func() error {
			if got, err := c.QueryWWW(node, r.ClientSubnet); len(got) == 0 || slices.Contains(got, r.Host()) != own {
				return fmt.Errorf("answer %v, error %v", got, err)
			}
			return nil
		})
	}
	awaitNotice := func(what string) {
		t.Helper()
		harness.Eventually(t, 2*time.Minute, "the notice "+what, func() error {
			if n := h.count(key, what); n != 1 {
				return fmt.Errorf("%d of them", n)
			}
			return nil
		})
	}

	// It misses only verdicts, for longer than the grace period, and goes on answering.
	awaitAnswer(full, failed, true)
	setDiskFull(c, full, true)
	failed.Fail(t)
	awaitNotice("alarm")
	if got, err := c.QueryWWW(full, drained.ClientSubnet); !slices.Contains(got, drained.Host()) {
		t.Errorf("before it has missed a change, the node answers %v, error %v", got, err)
	}
	awaitAnswer(full, failed, false)

	if out, err := c.RunCLI(0, "drain", "region/"+drained.Name, "--reason", "test", "--no-wait", "--yes"); err != nil {
		t.Fatalf("meridian drain: %v\n%s", err, out)
	}
	harness.Eventually(t, time.Minute, "the node withholds its answers", func() error {
		if got, err := c.QueryWWW(full, drained.ClientSubnet); err == nil {
			return fmt.Errorf("answer %v", got)
		}
		return nil
	})
	if out, _ := c.RunCLI(full, "cluster", "check"); !strings.Contains(out, "repair the disk") || strings.Contains(out, "cluster port") {
		t.Errorf("cluster check must blame the disk, and not the cluster port:\n%s", out)
	}

	for i := range c.Nodes {
		setDiskFull(c, i, true)
	}
	awaitAnswer(full, drained, true)
	awaitAnswer(0, drained, false)
	awaitAnswer(1, drained, false)

	for i := range c.Nodes {
		setDiskFull(c, i, false)
	}
	awaitAnswer(full, drained, false)
	awaitNotice("up")

	h.mu.Lock()
	defer h.mu.Unlock()
	for _, v := range h.notices {
		if strings.Contains(v.Text, "cluster port") {
			t.Errorf("a notice blames the cluster port: %s", v.Text)
		}
	}
}
