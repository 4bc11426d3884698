package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// fastMonitor is the monitor timing of most tests.
const fastMonitor = "interval: 1s, timeout: 500ms, fall: 3, rise: 2"

// e2eRuns returns how often to repeat each scenario: once in `make test`, 30 times in `make e2e`.
func e2eRuns() int {
	if n, err := strconv.Atoi(os.Getenv("MERIDIAN_E2E_RUNS")); err == nil && n > 0 {
		return n
	}
	return 1
}

// logPercentiles sorts the measurements and logs their percentiles. It asserts nothing.
func logPercentiles(t *testing.T, what string, list []time.Duration) {
	t.Helper()
	slices.Sort(list)
	at := func(p float64) time.Duration {
		return list[min(len(list)-1, int(p*float64(len(list))))].Round(time.Millisecond)
	}
	t.Logf("%s: p50 %v, p90 %v, p99 %v, max %v (n=%d)", what, at(.5), at(.9), at(.99), list[len(list)-1].Round(time.Millisecond), len(list))
}

// A region whose backends die leaves every node's answers without a lost or empty answer, and returns when they
// recover.
func TestE2EFailover(t *testing.T) {
	t.Parallel()
	var detect, total []time.Duration
	var c *cluster
	end := func() {}
	for run := range e2eRuns() {
		if run%3 == 0 { // a new cluster, because a region's second failure would earn it a flap penalty
			end()
			c = newCluster(t)
			c.startAndConfigure(fastMonitor, 5)
			stop := c.startLoad(0, 1, 2)
			end = func() {
				assertNoFailedQueries(t, stop())
				for _, p := range c.nodes {
					p.kill()
				}
			}
		}
		r := c.regions[run%3]
		began := time.Now()
		r.fail(t)
		last := awaitDeparture(t, c.loads, r.host(), time.Second, 60*time.Second)
		probes := r.resetTimes()
		if len(probes) < 2 {
			t.Fatalf("the region was left after %d failed probes; two vantages must have seen it", len(probes))
		}
		// Each vantage probes once per interval, so the second failed probe is the first one of the vantage that
		// completes the majority.
		detect = append(detect, last.Sub(probes[1]))
		total = append(total, last.Sub(began))
		r.heal(t)
		eventually(t, 60*time.Second, r.name+" is answered again", func() error {
			for i := range c.nodes {
				if a, err := c.queryWWW(i, r.clientSubnet); err != nil || len(a) != 1 || a[0] != r.host() {
					return fmt.Errorf("node %d answers %v, %v", i, a, err)
				}
			}
			return nil
		})
	}
	end()
	logPercentiles(t, "first failed probe at the deciding vantage to the last answer at any node (interval 1s, fall 3, timeout 500ms)", detect)
	logPercentiles(t, "backend stopped to the last answer at any node", total)
}

// After kill -9 of the leader, the other nodes lose no query, elect a new leader and change no verdict.
func TestE2ELeaderKilled(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.startAndConfigure(fastMonitor, 5)
	var took []time.Duration
	for range e2eRuns() {
		dead := c.leader()
		var others []int
		for i := range c.nodes {
			if i != dead {
				others = append(others, i)
			}
		}
		events := c.events(others[0])
		stop := c.startLoad(others...)
		began := time.Now()
		c.nodes[dead].kill()
		eventually(t, 60*time.Second, "another leader", func() error {
			for _, i := range others {
				st, err := c.status(i)
				if err == nil && st.Leader == c.nodes[i].name {
					return nil
				}
			}
			return errors.New("none yet")
		})
		took = append(took, time.Since(began))
		c.assertOnlyLeaderChanges(events, began, 60*time.Second)
		assertNoFailedQueries(t, stop())
		c.start(dead)
		eventually(t, 60*time.Second, "the killed node answers and follows", func() error {
			if _, err := c.queryWWW(dead, c.regions[0].clientSubnet); err != nil {
				return err
			}
			st, err := c.status(dead)
			if err == nil && st.Leader == "" {
				err = errors.New("no leader known")
			}
			return err
		})
	}
	logPercentiles(t, "kill -9 of the leader to a new one", took)
}

// assertOnlyLeaderChanges reads events for the duration d. It fails the test if a verdict changes, or if the leader
// does not.
func (c *cluster) assertOnlyLeaderChanges(events <-chan event, began time.Time, d time.Duration) {
	c.t.Helper()
	moved := false
	limit := time.After(d)
	for {
		select {
		case e := <-events:
			if e.At.Before(began) {
				continue // the stream starts with past events
			}
			if e.Type == "verdict" {
				c.t.Errorf("a verdict changed: %s", e.Text)
			}
			moved = moved || e.Type == "leader"
		case <-limit:
			if !moved {
				c.t.Error("the events do not tell that the leader changed")
			}
			return
		}
	}
}

// All nodes are killed right after a write and a drain. Each one, restarted alone, answers with the drain in force and
// promptly refuses writes. The same holds without its Raft directory.
func TestE2EColdStartAlone(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.startAndConfigure(fastMonitor, 5)
	zone := strings.Replace(string(demoZone), "192.0.2.25", "192.0.2.26", 1)
	c.must(c.callAPI(1, http.MethodPut, "/zones/"+c.zone, "text/dns", []byte(zone), nil))
	out, err := c.runCLI(2, "drain", "region/us-east", "--reason", "test of a cold start")
	if err != nil {
		t.Fatalf("drain: %v\n%s", err, out)
	}
	var killed sync.WaitGroup
	for _, p := range c.nodes {
		killed.Go(p.kill)
	}
	killed.Wait()
	for _, wipe := range []bool{false, true} {
		for i, p := range c.nodes {
			if wipe {
				c.must(os.RemoveAll(filepath.Join(p.dataDir, "raft")))
			}
			c.start(i)
			eventually(t, 30*time.Second, p.name+" answers alone", func() error {
				a, err := c.queryWWW(i, c.regions[0].clientSubnet)
				if err != nil {
					return err
				}
				if len(a) != 1 || a[0] == c.regions[0].host() {
					t.Fatalf("%s answers %v for the drained region", p.name, a)
				}
				return nil
			})
			for _, r := range c.regions[1:] {
				if a, err := c.queryWWW(i, r.clientSubnet); err != nil || len(a) != 1 || a[0] != r.host() {
					t.Errorf("%s alone answers %v, %v for %s", p.name, a, err, r.name)
				}
			}
			var refused *httpError
			began := time.Now()
			err := c.callAPI(i, http.MethodPut, "/zones/"+c.zone, "text/dns", demoZone, nil)
			if !errors.As(err, &refused) || refused.status != http.StatusServiceUnavailable {
				t.Errorf("%s alone takes a write: %v", p.name, err)
			}
			t.Logf("%s alone (raft directory wiped: %v) refused a write in %v", p.name, wipe, time.Since(began).Round(time.Millisecond))
			p.kill()
		}
	}
}

// Two of three regions die together, each with its backend, vantage and voter. The survivor removes both from its
// answers.
func TestE2ETwoRegionsDie(t *testing.T) {
	t.Parallel()
	var took []time.Duration
	for run := range e2eRuns() {
		c := newCluster(t)
		c.startAndConfigure(fastMonitor, 5)
		alive := run % 3
		stop := c.startLoad(alive)
		began := time.Now()
		var all sync.WaitGroup
		for i, r := range c.regions {
			if i != alive {
				all.Go(func() { r.fail(t) })
				all.Go(c.nodes[i].kill)
			}
		}
		all.Wait()
		var last time.Time
		for i, r := range c.regions {
			if i != alive {
				if l := awaitDeparture(t, c.loads, r.host(), time.Second, 90*time.Second); l.After(last) {
					last = l
				}
			}
		}
		took = append(took, last.Sub(began))
		assertNoFailedQueries(t, stop())
		for _, p := range c.nodes {
			p.kill()
		}
	}
	logPercentiles(t, "two regions dead to the survivor's last answer with either (grace 10s, fall 3, interval 1s, timeout 500ms)", took)
}
