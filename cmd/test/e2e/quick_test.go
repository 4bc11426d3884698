package e2e

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// On three real nodes, clients leave a region that fails and one that is drained, and return afterwards. This is the
// only test with real nodes in the quick suite. That suite keeps the machine busy, so the probes have a long timeout.
func TestFailoverAndDrain(t *testing.T) {
	t.Parallel()
	c := harness.NewQuickCluster(t)
	c.StartAndConfigure("interval: 2s, timeout: 1900ms, fall: 2, rise: 1", 1)

	failed := c.Regions[0]
	failed.Fail(t)
	harness.Eventually(t, time.Minute, "clients leave the failed region", func() error { return checkAnswered(c, failed, false) })
	failed.Heal(t)
	harness.Eventually(t, time.Minute, "clients return to the recovered region", func() error { return checkAnswered(c, failed, true) })

	drained := c.Regions[1]
	if out, err := c.RunCLI(0, "drain", "region/"+drained.Name, "--reason", "maintenance"); err != nil {
		t.Fatalf("drain: %v\n%s", err, out)
	}
	if err := checkAnswered(c, drained, false); err != nil {
		t.Errorf("after drain --wait: %v", err)
	}

	if out, err := c.RunCLI(2, "undrain", "region/"+drained.Name); err != nil {
		t.Fatalf("undrain: %v\n%s", err, out)
	}
	harness.Eventually(t, time.Minute, "clients return to the undrained region", func() error { return checkAnswered(c, drained, true) })
}

// checkAnswered returns nil if every node gives a region's own clients an address, which is the region's or is not.
func checkAnswered(c *harness.Cluster, r *harness.Region, want bool) error {
	for i, node := range c.Nodes {
		addresses, err := c.QueryWWW(i, r.ClientSubnet)
		if err != nil {
			return err
		}
		if len(addresses) == 0 || slices.Contains(addresses, r.Host()) != want {
			return fmt.Errorf("%s gives clients in %s %v", node.Name, r.Name, addresses)
		}
	}
	return nil
}
