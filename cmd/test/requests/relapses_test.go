package requests

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// A crash is a bug that real requests trigger, and probes do not.
type crash struct {
	after      float64 // the mean number of seconds with clients until a server crashes; 0 for never
	perRequest bool    // that time is for the server's usual load, and shrinks as the load grows
	restart    int     // seconds
	until      int     // the second at which the bug is fixed
}

// A server remembers what its clients have done to it.
type server struct {
	luck     *rand.Rand
	left     float64 // of crash.after, until its next crash
	strained int     // the seconds for which it has been overloaded
	backAt   int     // the second from which it works again
}

// isKnockedOut lets a server bear its load for a second, and reports whether it has collapsed or crashed.
func (w *world) isKnockedOut(p *pool, id string, m *moment) bool {
	if m.second < 0 {
		return false
	}

	s := w.servers[id]
	if s == nil {
		h := fnv.New64a()
		h.Write([]byte(id))
		s = &server{luck: rand.New(rand.NewPCG(w.seed, h.Sum64()))}
		w.servers[id] = s
	}

	load := m.loads[id] * float64(p.servers)
	s.strained++
	if p.backlog == 0 || load <= p.capacity {
		s.strained = 0
	}
	if s.strained > p.onset {
		s.backAt = m.second + p.backlog
	}

	if c := p.crash; load > 0 && m.second >= s.backAt && m.second < c.until {
		if s.left <= 0 {
			s.left = c.after * (0.5 + s.luck.Float64())
		}
		if !c.perRequest {
			load = 1
		}

		s.left -= load
		if s.left <= 0 {
			s.backAt = m.second + c.restart
		}
	}
	return m.second < s.backAt
}

// relapseKinds are the worlds whose servers fail because they have clients, or only seem to.
var relapseKinds = []kind{
	{name: "overload after a short failure", draw: func(w *world) {
		w.collapseAt(w.tightCapacity())
		w.fail(0, 1, 0, pick(w, 24, 45, 90))
	}},
	{name: "overload after a spike", draw: func(w *world) {
		w.collapseAt(w.tightCapacity())
		w.spike = fault{rate: float64(len(w.pools)), until: pick(w, 30, 90, 180)}
	}},
	{name: "overload beside a dead pool", draw: func(w *world) {
		w.collapseAt(w.tightCapacity())
		w.fail(0, 1, 0, forever)
	}},
	{name: "overload, then a pool dies", draw: func(w *world) {
		w.collapseAt(w.tightCapacity())
		w.fail(0, 1, 0, 24)
		w.fail(1, 1, 60+w.IntN(120), forever)
	}},
	{name: "too little capacity", draw: func(w *world) {
		w.collapseAt(pick(w, 0.6, 0.9))
	}},
	{name: "overload beside a large pool", draw: func(w *world) {
		w.collapseAt(pick(w, 0.6, 0.9))
		w.pools[0].capacity = float64(len(w.pools)) - pick(w, -0.5, 0.5)
	}},
	{name: "any traffic crashes", draw: func(w *world) {
		w.crashAll(false, forever)
	}},
	{name: "some requests crash", draw: func(w *world) {
		w.crashAll(true, forever)
	}},
	{name: "crashes until a rollback", draw: func(w *world) {
		w.crashAll(pick(w, false, true), forever)
		for _, p := range w.pools {
			p.crash.until = 100 + w.IntN(200)
		}
	}},
	{name: "two shared failures, and a pool stays dead", draw: func(w *world) {
		w.divide()
		w.failTwice(pick(w, 15, 30, 45))
	}},
	{name: "pools flap whatever their load", draw: func(w *world) {
		w.divide()
		for pool := range w.pools {
			for from := w.IntN(60); from < w.seconds; from += 60 + w.IntN(40) {
				w.fail(pool, 1, from, from+40)
			}
		}
	}},
}

// failTwice makes all pools fail together twice, with some seconds in between. The first pool never recovers.
func (w *world) failTwice(between int) {
	for pool := range w.pools {
		w.fail(pool, 1, 0, 40)
		w.fail(pool, 1, 40+between, 80+between)
	}
	w.fail(0, 1, 40+between, forever)
}

// divide gives the world a tree that divides its clients among all pools.
func (w *world) divide() {
	w.tree = pick(w, "weighted", "nearest")
	w.ttl = pick(w, 5, 5, 30, 60)
	w.resort = pick(w, policy.ResortAll, policy.ResortResponsive)
}

// tightCapacity draws a capacity with which all pools together can carry the clients, but not without one of them.
func (w *world) tightCapacity() float64 { return 1 + pick(w, 0.5, 0.7)/float64(len(w.pools)-1) }

// collapseAt makes every pool collapse under more than some load.
func (w *world) collapseAt(capacity float64) {
	w.divide()
	backlog, onset := pick(w, 4, 8, 20), pick(w, 0, 0, 3, 8)
	for _, p := range w.pools {
		p.capacity, p.backlog, p.onset = capacity, backlog, onset
	}
}

// crashAll gives all servers the same bug.
func (w *world) crashAll(perRequest bool, until int) {
	w.divide()
	c := crash{after: pick(w, 3.0, 6, 10, 20, 30), perRequest: perRequest, restart: pick(w, 10, 30, 60), until: until}
	refuses := pick(w, false, true)
	for _, p := range w.pools {
		p.crash, p.refuses = c, refuses
	}
}

// Level 16 spreads no clients.
func TestSpreadDoesNoHarm(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_WORLDS", "harm") // few worlds would say too little

	n := worldsPerKind()
	for at, k := range slices.Concat(kinds, relapseKinds) {
		t.Run(k.name, func(t *testing.T) {
			var with, without, worst float64
			for i := range n {
				w := drawWorld(uint64(1000*at + i))
				k.draw(w)
				keys := []string{"", confirm, maxFailureRate, confirm + maxFailureRate}[i%4]

				a := w.run(t, keys, nil)
				w.level = feature.Relapses - 1
				b := w.run(t, keys, nil)

				with += a / float64(n)
				without += b / float64(n)
				worst = max(worst, a-b)
			}

			t.Logf("%s: %.1f%% of the requests fail with spreads, and %.1f%% without; the worst world loses %.1f points", k.name, with, without, worst)
			if with > without+allowedHarm() {
				t.Errorf("%s: spreads fail %.1f percentage points more", k.name, with-without)
			}
		})
	}
}

// threeRegions returns a world whose pools can each carry 45% of the clients. The first fails for 24 s. With
// some other seeds, the pools recover together by chance.
func threeRegions(seconds int) *world {
	w := &world{seed: 2, seconds: seconds, tree: "weighted", keys: "interval: 2s"}
	for i := range 3 {
		w.pools = append(w.pools, &pool{name: fmt.Sprint("p", i), servers: 1, monitor: "web", capacity: 1.35, backlog: 8})
	}

	w.fail(0, 1, 0, 24)
	return w
}

// isSpread reports whether the clients are spread.
func (c *cluster) isSpread() bool {
	return slices.ContainsFunc(c.snap.Services.At(0).Chases(), steer.Chase.Spreads)
}

func TestOverloadEndsWithItsCause(t *testing.T) {
	for _, keys := range []string{"", ", ramp: 1m", confirm + maxFailureRate} {
		var last *cluster
		threeRegions(200).run(t, keys, func(c *cluster, m moment) {
			if last = c; m.second > 90 && m.failed > 0 {
				c.Fatalf("with the keys %q, requests still fail in second %d", keys, m.second)
			}
		})

		for id, v := range last.state.Verdicts.Refs {
			if v.Relapse != nil {
				t.Errorf("with the keys %q, %s ends with %+v, want no relapse", keys, id, v.Relapse)
			}
		}
	}
}

func TestNoSpreadIsStored(t *testing.T) {
	for keys, level := range map[string]int{"": feature.Relapses - 1, ", holdDown: 5s": feature.Relapses, ", exclusive: true": feature.Relapses} {
		w := threeRegions(100)
		w.level = level
		failed := w.run(t, keys, func(c *cluster, _ moment) {
			for id, v := range c.state.Verdicts.Refs {
				if v.Relapse != nil {
					c.Fatalf("at level %d with the keys %q, %s has %+v, want no relapse", level, keys, id, v.Relapse)
				}
			}
		})

		if failed < 50 {
			t.Errorf("at level %d with the keys %q, %.0f%% of the requests fail; want a world in which the overload lasts", level, keys, failed)
		}
	}
}

func TestUselessSpreadEndsAndIsTriedAgain(t *testing.T) {
	w := threeRegions(420)
	w.fail(0, 1, 0, 250) // the other two cannot carry the clients

	var starts []int
	length := 0
	w.run(t, "", func(c *cluster, m moment) {
		if !c.isSpread() {
			length = 0
			return
		}

		length++
		if length == 1 {
			starts = append(starts, m.second)
		}

		switch {
		case m.second > 250:
		case length > 45:
			c.Fatalf("in second %d, a spread has lasted for %d s in vain", m.second, length)
		case length > ttl && m.loads["p0"] > 0:
			c.Fatalf("in second %d, the dead pool has clients", m.second)
		}
	})

	if len(starts) < 2 || starts[1]-starts[0] < 120 || starts[len(starts)-1] < 250 {
		t.Errorf("spreads began in the seconds %v, want a pause after the first, and one after the repair", starts)
	}
}

func TestSharedFailuresStartNoSpread(t *testing.T) {
	w := threeRegions(160)
	w.ttl, w.faults = 60, nil
	for _, p := range w.pools {
		p.capacity, p.backlog = 0, 0
	}

	w.failTwice(20)
	w.run(t, "", func(c *cluster, m moment) {
		if c.isSpread() {
			c.Fatalf("in second %d, the clients are spread over servers that failed together", m.second)
		}
	})
}
