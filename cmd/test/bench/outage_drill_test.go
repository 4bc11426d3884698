package bench

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// TestBenchOutageDrills compares the recovery time that an outage drill reports with what DNS shows when the region's
// server really hangs. Each monitor has a cluster of its own.
func TestBenchOutageDrills(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench-drills")

	const ttl = 5
	for interval, settings := range map[time.Duration]string{
		time.Second:      "timeout: 500ms, fall: 3",
		5 * time.Second:  "timeout: 2s, fall: 3, confirm: 1s",
		10 * time.Second: "timeout: 5s, fall: 3",
	} {
		t.Run(interval.String(), func(t *testing.T) {
			t.Parallel()
			c := harness.NewCluster(t)
			c.StartAndConfigure(fmt.Sprintf("interval: %v, %s", interval, settings), ttl)
			harness.Eventually(t, time.Minute, "an opinion from every vantage", c.CheckUnanimouslyUp)

			drilled := drillRecovery(c, c.Regions[0])
			real := timeToLeave(c, c.Regions[0]) + ttl*time.Second + time.Duration(policy.WindowSlack)
			t.Logf("interval: %v, %s: the drill took %.1f s, the real outage %.1f s", interval, settings, drilled.Seconds(), real.Seconds())
			if limit := interval + 2*time.Second; (drilled - real).Abs() > limit {
				t.Errorf("they differ by more than %v", limit)
			}
		})
	}
}

// drillRecovery runs an outage drill of a region, and returns its recovery time.
func drillRecovery(c *harness.Cluster, r *harness.Region) time.Duration {
	var made api.DraftWritten
	c.Must(c.CallAPI(0, http.MethodPost, "/drills", "application/json", fmt.Appendf(nil, `{"outage": ["region/%s"], "hold": "1s"}`, r.Name), &made))

	var run api.Drill
	for !run.Finished {
		c.Must(c.CallAPI(0, http.MethodGet, fmt.Sprintf("/drills/%s?until=finished&wait=2s&index=%d", made.Id, made.Index), "", nil, &run))
	}

	took, err := time.ParseDuration(run.Achieved)
	if err != nil {
		c.T.Fatalf("the drill is %s without a recovery time: %s", run.Phase, run.Problem)
	}
	return took
}

// timeToLeave hangs a region's server, and returns the time until no node gives it to the region's clients.
func timeToLeave(c *harness.Cluster, r *harness.Region) time.Duration {
	began := time.Now()
	r.Hang(c.T)

	harness.Eventually(c.T, 2*time.Minute, "the region to leave the answers", func() error {
		for i := range c.Nodes {
			if got, err := c.QueryWWW(i, r.ClientSubnet); err != nil || slices.Contains(got, r.Host()) {
				return fmt.Errorf("node %d answers %v, %v", i, got, err)
			}
		}
		return nil
	})
	return time.Since(began)
}
