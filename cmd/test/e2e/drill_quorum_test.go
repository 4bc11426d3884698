package e2e

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestE2EDrillWithoutQuorum kills two of three nodes, including the leader, while a drill holds. The survivor ends the
// drill's effects by its own clock. Once the others are back, the run is expired and has a report.
func TestE2EDrillWithoutQuorum(t *testing.T) {
	tier.Long(t, "waits for the hard end of a drill, a minute at the least")

	t.Parallel()
	c := harness.NewCluster(t)
	startForDrills(c)
	hook := startDrillHook(t)
	var took []time.Duration
	for n := range min(harness.E2ERuns(), 6) {
		k := drillCase{name: "no quorum", removingControls: 1, result: "expired"}
		k.plan = `"steps":[{"name":"out","drain":["region/REGION"]},{"name":"rest","wait":"50s"}],"expires":"1m"`
		silent := n%2 == 0
		if silent {
			k.plan = `"steps":[{"name":"out","drain":["region/REGION"]},{"name":"quiet","silenceNode":"NODE"},{"name":"rest","wait":"50s"}],"expires":"1m"`
			k.simulationNote = "quiet: NODE stopped answering queries"
		}

		d := &drillRun{c: c, testCase: &k, hook: hook, region: c.Regions[n%len(c.Regions)]}
		d.start(fmt.Sprintf("q%d", n))
		d.awaitMoment(inPhase("holding"))

		var killed sync.WaitGroup
		for _, i := range []int{d.dead, d.survivors[0]} {
			killed.Go(c.Nodes[i].Kill)
		}

		killed.Wait()
		d.survivors = []int{d.node} // the only survivor
		d.refresh(d.node)
		harness.Eventually(t, time.Until(d.run.ExpiresAt), "the last nameserver answers although the drill has not ended", func() error {
			_, err := c.QueryWWW(d.node, d.region.ClientSubnet)
			return err
		})

		took = append(took, d.awaitExpiryAlone())
		c.Start(d.dead)
		c.Start(3 - d.dead - d.node)
		d.awaitEnd()
		d.assertOutcome()

		if t.Failed() {
			t.Fatalf("that was run %d, silent: %v", n, silent)
		}
	}
	harness.LogPercentiles(t, "hard end of a drill to the only node that is left answering as without it", took)
}

// awaitExpiryAlone checks that the drain stays in force on the surviving node until it expires, and returns how long
// after that the node answered normally.
func (d *drillRun) awaitExpiryAlone() time.Duration {
	c, t := d.c, d.c.T
	t.Helper()
	end := d.run.ExpiresAt
	harness.Eventually(t, time.Until(end)+60*time.Second, "the node that is left answers as without the drill", func() error {
		for _, r := range c.Regions {
			asked := time.Now()
			a, err := c.QueryWWW(d.node, r.ClientSubnet)
			switch {
			case err != nil:
				t.Errorf("it does not answer for %s: %v", r.Name, err)
			case asked.Before(end) && r == d.region && (len(a) != 1 || a[0] == r.Host()):
				t.Fatalf("it answers %v for %s %v before the hard end of the drill", a, r.Name, time.Until(end))
			}

			if err != nil || len(a) != 1 || a[0] != r.Host() {
				return fmt.Errorf("it answers %v, %w for %s", a, err, r.Name)
			}
		}

		return nil
	})

	took := time.Since(end)
	d.refresh(d.node)
	if d.run.Over {
		t.Errorf("a node without a leader holds the run to be %s", d.run.Phase)
	}
	if err := c.CallAPI(d.node, http.MethodPost, "/drills/"+d.id+"/abort", "", nil, nil); err == nil {
		t.Error("a node without a leader takes the end of the run")
	}
	return took
}
