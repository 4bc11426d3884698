package requests

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// eachSeed calls test with several worlds that have the monitor of the README, and pools of the given sizes.
func eachSeed(t *testing.T, tree string, servers []int, test func(*testing.T, *world)) {
	for seed := range worldsPerKind() {
		w := &world{seed: uint64(seed), seconds: 300, tree: tree, keys: "interval: 5s" + confirm}
		for i, n := range servers {
			w.pools = append(w.pools, &pool{name: fmt.Sprint("p", i), servers: n, monitor: "web"})
		}
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { test(t, w) })
	}
}

// secondsWhen runs a world with maxFailureRate, and returns the seconds from a given one on in which a condition holds.
func (w *world) secondsWhen(t *testing.T, from int, holds func(*cluster, moment) bool) (seconds []int) {
	w.run(t, maxFailureRate, func(c *cluster, m moment) {
		if m.second >= from && holds(c, m) {
			seconds = append(seconds, m.second)
		}
	})
	return seconds
}

func TestBadServersLeaveBesideGoodOnes(t *testing.T) {
	eachSeed(t, "failover", []int{4}, func(t *testing.T, w *world) {
		w.faults = []fault{{servers: 2, rate: 0.4, until: forever}}
		bad := w.secondsWhen(t, 90, func(c *cluster, m moment) bool {
			return m.failed > 0 || c.state.Verdicts.Ref("p0/s3@web").Failures.InIncident()
		})
		if len(bad) > 0 {
			t.Errorf("requests failed, or a good server was called unreliable, in the seconds %v", bad)
		}
	})
}

func TestOldRateStartsNoMove(t *testing.T) {
	for name, standby := range map[string]fault{
		"unreliable standby": {rate: 0.27, until: 90},
		"dead standby":       {rate: 1, until: 150},
	} {
		t.Run(name, func(t *testing.T) {
			eachSeed(t, "failover", []int{4, 4}, func(t *testing.T, w *world) {
				w.keys += ", fall: 10" // so that only the rates move clients
				w.fail(0, 0.27, 0, 120)
				w.fail(1, standby.rate, 0, standby.until)

				if away := w.secondsWhen(t, 130, func(_ *cluster, m moment) bool { return m.loads["p1"] > 0 }); len(away) > 0 {
					t.Errorf("clients were away from the recovered pool in the seconds %v", away)
				}
			})
		})
	}
}

func TestClientsStayWhenAllFailAlike(t *testing.T) {
	for _, servers := range []int{1, 4} {
		for _, rate := range []float64{0.3, 0.5, 0.7} {
			t.Run(fmt.Sprintf("%d servers at %v", servers, rate), func(t *testing.T) {
				eachSeed(t, "failover", []int{servers, servers, servers}, func(t *testing.T, w *world) {
					for i := range w.pools {
						w.fail(i, rate, 0, forever)
					}

					away := w.secondsWhen(t, 90, func(_ *cluster, m moment) bool { return m.loads["p1"]+m.loads["p2"] > 0 })
					if len(away) > 45 { // the measured rates can differ by chance
						t.Errorf("clients were away for %d s of 210, first in second %d", len(away), away[0])
					}
				})
			})
		}
	}
}

func TestShedClientsPassAnUnreliablePool(t *testing.T) {
	eachSeed(t, "failover", []int{2, 2, 2}, func(t *testing.T, w *world) {
		w.pools[0].capacity, w.pools[0].declared = 2.9, true
		w.fail(1, 0.35, 0, forever)

		bad := w.secondsWhen(t, 120, func(_ *cluster, m moment) bool { return m.loads["p1"] > 0 || m.loads["p2"] == 0 })
		if len(bad) > 0 {
			t.Errorf("the shed clients were not at the reliable pool in the seconds %v", bad)
		}
	})
}

func TestNewAddressesKeepClientsAway(t *testing.T) {
	for name, edit := range map[string]struct{ pool, subnet, servers int }{
		"the standby moves":        {1, 9, 1},
		"the standby grows":        {1, 1, 3},
		"the unreliable one grows": {0, 0, 4},
	} {
		t.Run(name, func(t *testing.T) {
			eachSeed(t, "failover", []int{3, 1}, func(t *testing.T, w *world) {
				w.seconds = 180
				w.faults = []fault{{servers: 3, rate: 0.35, until: forever}}
				back := w.secondsWhen(t, 120, func(c *cluster, m moment) bool {
					if m.second == 120 {
						p, before := w.pools[edit.pool], c.snap
						p.servers = edit.servers
						c.configure("pools: [" + p.document(edit.subnet) + "]")

						plan, err := c.snap.Preview(before, nil)
						if err != nil || strings.Contains(fmt.Sprintf("%+v", plan.Effects), "p0") {
							t.Errorf("the plan sends clients back: %+v, %v", plan, err)
						}
					}
					return m.loads["p0"] > 0
				})
				if len(back) > 0 {
					t.Errorf("clients were back at the unreliable pool in the seconds %v", back)
				}
			})
		})
	}
}

func TestHarmfulMoveIsTriedEverMoreRarely(t *testing.T) {
	eachSeed(t, "failover", []int{4, 2}, func(t *testing.T, w *world) {
		w.seconds = 1800
		w.fail(0, 0.25, 0, forever)
		w.pools[1].capacity = 0.8

		away := w.secondsWhen(t, 0, func(_ *cluster, m moment) bool { return m.loads["p1"] > 0 })
		early, _ := slices.BinarySearch(away, w.seconds/2)
		if late := len(away) - early; late >= early || late > w.seconds/15 {
			t.Errorf("clients were at the small pool for %d s of the first half, and %d s of the second", early, late)
		}
	})
}
