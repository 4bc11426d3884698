package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// A region whose backends die leaves every node's answers without a lost or empty answer, and returns when they
// recover.
func TestE2EFailover(t *testing.T) {
	t.Parallel()
	var detect, total []time.Duration
	var c *harness.Cluster
	end := func() {}
	for run := range harness.E2ERuns() {
		if run%3 == 0 { // a new cluster, because a region's second failure would earn it a flap penalty
			end()
			c = harness.NewCluster(t)
			c.StartAndConfigure(harness.FastMonitor, 5)
			stop := c.StartLoad(0, 1, 2)
			end = func() {
				harness.AssertNoFailedQueries(t, stop())
				for _, p := range c.Nodes {
					p.Kill()
				}
			}
		}

		r := c.Regions[run%3]
		began := time.Now()
		r.Fail(t)
		last := harness.AwaitDeparture(t, c.Loads, r.Host(), time.Second, 60*time.Second)

		probes := r.ResetTimes()
		if len(probes) < 2 {
			t.Fatalf("the region was left after %d failed probes; two vantages must have seen it", len(probes))
		}

		// Each vantage probes once per interval, so the second failed probe is the first one of the vantage that
		// completes the majority.
		detect = append(detect, last.Sub(probes[1]))
		total = append(total, last.Sub(began))
		r.Heal(t)

		harness.Eventually(t, 60*time.Second, r.Name+" is answered again", func() error {
			for i := range c.Nodes {
				if a, err := c.QueryWWW(i, r.ClientSubnet); err != nil || len(a) != 1 || a[0] != r.Host() {
					return fmt.Errorf("node %d answers %v, %v", i, a, err)
				}
			}
			return nil
		})
	}

	end()
	harness.LogPercentiles(t, "first failed probe at the deciding vantage to the last answer at any node (interval 1s, fall 3, timeout 500ms)", detect)
	harness.LogPercentiles(t, "backend stopped to the last answer at any node", total)
}

// After kill -9 of the leader, the other nodes lose no query, elect a new leader and change no verdict.
func TestE2ELeaderKilled(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.FastMonitor, 5)

	var took []time.Duration
	for range harness.E2ERuns() {
		dead := c.Leader()
		var others []int
		for i := range c.Nodes {
			if i != dead {
				others = append(others, i)
			}
		}

		events := c.Events(others[0])
		stop := c.StartLoad(others...)
		began := time.Now()
		c.Nodes[dead].Kill()

		harness.Eventually(t, 60*time.Second, "another leader", func() error {
			for _, i := range others {
				st, err := c.Status(i)
				if err == nil && st.Leader == c.Nodes[i].Name {
					return nil
				}
			}
			return errors.New("none yet")
		})

		took = append(took, time.Since(began))
		assertOnlyLeaderChanges(c, events, began, 60*time.Second)
		harness.AssertNoFailedQueries(t, stop())
		c.Start(dead)

		harness.Eventually(t, 60*time.Second, "the killed node answers and follows", func() error {
			if _, err := c.QueryWWW(dead, c.Regions[0].ClientSubnet); err != nil {
				return err
			}
			st, err := c.Status(dead)
			if err == nil && st.Leader == "" {
				err = errors.New("no leader known")
			}
			return err
		})
	}
	harness.LogPercentiles(t, "kill -9 of the leader to a new one", took)
}

// assertOnlyLeaderChanges reads events for the duration d. It fails the test if a verdict changes, or if the leader
// does not.
func assertOnlyLeaderChanges(c *harness.Cluster, events <-chan harness.Event, began time.Time, d time.Duration) {
	c.T.Helper()
	moved := false
	limit := time.After(d)
	for {
		select {
		case e := <-events:
			if e.At.Before(began) {
				continue // the stream starts with past events
			}
			if e.Type == "verdict" {
				c.T.Errorf("a verdict changed: %s", e.Text)
			}
			moved = moved || e.Type == "leader"
		case <-limit:
			if !moved {
				c.T.Error("the events do not report that the leader changed")
			}
			return
		}
	}
}

// All nodes are killed right after a write and a drain. Each one, restarted alone, answers with the drain in force and
// promptly refuses writes. The same holds without its Raft directory.
func TestE2EColdStartAlone(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.FastMonitor, 5)
	zone := strings.Replace(string(harness.DemoZone), "192.0.2.25", "192.0.2.26", 1)
	c.Must(c.CallAPI(1, http.MethodPut, "/zones/"+c.Zone, "text/dns", []byte(zone), nil))

	out, err := c.RunCLI(2, "drain", "region/us-east", "--reason", "test of a cold start", "--no-wait")
	if err != nil {
		t.Fatalf("drain: %v\n%s", err, out)
	}

	var killed sync.WaitGroup
	for _, p := range c.Nodes {
		killed.Go(p.Kill)
	}

	killed.Wait()
	for _, wipe := range []bool{false, true} {
		for i, p := range c.Nodes {
			if wipe {
				c.Must(os.RemoveAll(filepath.Join(p.DataDir, "raft")))
			}

			c.Start(i)
			harness.Eventually(t, 30*time.Second, p.Name+" answers alone", func() error {
				a, err := c.QueryWWW(i, c.Regions[0].ClientSubnet)
				if err != nil {
					return err
				}
				if len(a) != 1 || a[0] == c.Regions[0].Host() {
					t.Fatalf("%s answers %v for the drained region", p.Name, a)
				}
				return nil
			})

			for _, r := range c.Regions[1:] {
				if a, err := c.QueryWWW(i, r.ClientSubnet); err != nil || len(a) != 1 || a[0] != r.Host() {
					t.Errorf("%s alone answers %v, %v for %s", p.Name, a, err, r.Name)
				}
			}

			var refused *harness.HTTPError
			began := time.Now()
			err := c.CallAPI(i, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil)
			if !errors.As(err, &refused) || refused.Status != http.StatusServiceUnavailable {
				t.Errorf("%s alone takes a write: %v", p.Name, err)
			}

			t.Logf("%s alone (raft directory wiped: %v) refused a write in %v", p.Name, wipe, time.Since(began).Round(time.Millisecond))
			p.Kill()
		}
	}
}

// Two of three regions die together, each with its backend, vantage and voter. The survivor removes both from its
// answers.
func TestE2ETwoRegionsDie(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	var took []time.Duration
	for run := range harness.E2ERuns() {
		c := harness.NewCluster(t)
		c.StartAndConfigure(harness.FastMonitor, 5)
		alive := run % 3
		stop := c.StartLoad(alive)
		began := time.Now()

		var all sync.WaitGroup
		for i, r := range c.Regions {
			if i != alive {
				all.Go(func() { r.Fail(t) })
				all.Go(c.Nodes[i].Kill)
			}
		}

		all.Wait()
		var last time.Time
		for i, r := range c.Regions {
			if i != alive {
				if l := harness.AwaitDeparture(t, c.Loads, r.Host(), time.Second, 90*time.Second); l.After(last) {
					last = l
				}
			}
		}

		took = append(took, last.Sub(began))
		harness.AssertNoFailedQueries(t, stop())
		for _, p := range c.Nodes {
			p.Kill()
		}
	}
	harness.LogPercentiles(t, "two regions dead to the survivor's last answer with either (grace 10s, fall 3, interval 1s, timeout 500ms)", took)
}
