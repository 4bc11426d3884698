package requests

import (
	"fmt"
	"math/rand/v2"

	"github.com/meridian-gtm/meridian/policy"
)

// A kind is a family of worlds.
type kind struct {
	name     string
	tooSmall bool // the destination cannot carry the clients, and has not declared its capacity
	draw     func(*world)

	confirmCost float64 // the percentage points that confirm is known to cost in this kind
}

var kinds = []kind{
	{name: "one pool fails", draw: func(w *world) {
		w.fail(0, w.rate(), 0, w.end())
	}},
	{name: "unmonitored standby", draw: func(w *world) {
		w.pools = w.pools[:2]
		w.pools[1].monitor = ""
		w.pools[1].resort = pick(w, false, false, true)
		w.fail(0, w.rate(), 0, w.end())
	}},
	{name: "slowly probed standby", draw: func(w *world) {
		for _, p := range w.pools[1:] {
			p.monitor = "slow"
		}
		w.fail(0, w.rate(), 0, w.end())
	}},
	{name: "circuit breaker", draw: func(w *world) {
		w.tree, w.keys = "failover", "interval: 1s, rise: 5, holdDown: 10s, ramp: 2m"
		w.pools = w.pools[:2]
		w.pools[0].servers, w.pools[0].keys = 3, ", minAvailable: 2"
		w.pools[1].monitor = ""
		w.fail(0, w.rate(), 0, w.end())
	}},
	{name: "some servers fail", draw: func(w *world) {
		w.pools = w.pools[:pick(w, 1, 2)]
		w.pools[0].servers = pick(w, 3, 4, 6)
		w.pools[0].keys = pick(w, "", "", ", minAvailable: 2", ", panicThreshold: 50%")
		w.faults = append(w.faults, fault{servers: 1 + w.IntN(w.pools[0].servers-1), rate: w.rate(), until: w.end()})
		w.fail(1, pick(w, 0, 0, 0.08), 0, forever)
	}},
	{name: "a second pool fails", draw: func(w *world) {
		w.fail(0, 0.3, 0, forever)
		w.fail(1, pick(w, 0.5, 0.75, 0.9, 1), 90, forever)
	}},
	{name: "all fail alike", draw: func(w *world) {
		rate, end := w.rate(), w.end()
		for i := range w.pools {
			w.fail(i, rate, 0, end)
		}
	}},
	{name: "all fail differently", draw: func(w *world) {
		for i := range w.pools {
			w.fail(i, w.rate(), w.IntN(60), forever)
		}
	}},
	{name: "all fail, then one dies", draw: func(w *world) {
		rate := w.rate()
		for i := range w.pools {
			w.fail(i, rate, 0, forever)
		}
		w.fail(0, 1, 150, forever)
	}},
	{name: "all fail, then one recovers", draw: func(w *world) {
		rate := w.rate()
		for i := range w.pools {
			w.fail(i, rate, 0, forever)
		}
		w.faults[w.IntN(len(w.faults))].until = 150
	}},
	{name: "faults come and go", draw: func(w *world) {
		for i := range w.pools {
			w.fail(i, pick(w, 0, 0.02, 0.08), 0, forever)
		}
		for range 5 {
			from := w.IntN(w.seconds)
			f := fault{w.IntN(len(w.pools)), pick(w, 1, forever), pick(w, w.rate(), w.rate(), 1), from, from + 5 + w.IntN(150)}
			w.faults = append(w.faults, f)
		}
	}},
	{name: "a spike on busy regions", draw: func(w *world) {
		w.tree = "nearest"
		for _, p := range w.pools {
			p.capacity = 1 / 0.7
		}
		w.spike = fault{rate: pick(w, 1, 1.3, 2), until: pick(w, 30, 50, 90)}
	}},
	{name: "an overloaded pool", draw: func(w *world) {
		w.tree = "nearest"
		w.pools[0].capacity = pick(w, 0.4, 0.6, 0.75)
	}},
	// A pool that fails in part is more often down with confirm. All its clients then leave, whatever the capacity elsewhere.
	{name: "small destination, declared", confirmCost: 2.2, draw: func(w *world) {
		w.shrinkDestinations(true)
	}},
	{name: "small destination, undeclared", tooSmall: true, draw: func(w *world) {
		w.shrinkDestinations(false)
	}},
	{name: "slow standby", draw: (*world).slowStandby},
}

// drawWorld returns a healthy world.
func drawWorld(seed uint64) *world {
	w := &world{Rand: rand.New(rand.NewPCG(seed, 1)), seed: seed, seconds: 420}
	w.tree = pick(w, "failover", "nearest", "weighted", "nested")
	w.keys = pick(w, "interval: 5s", "interval: 5s", "interval: 5s, ramp: 30s", "interval: 2s, fall: 2", "interval: 10s")
	for i := range pick(w, 2, 2, 3, 3, 4, 5) {
		w.pools = append(w.pools, &pool{name: fmt.Sprint("p", i), servers: pick(w, 1, 1, 2, 4), monitor: "web"})
	}
	return w
}

// shrinkDestinations makes the first pool fail, and leaves the others little more capacity than their own clients need.
func (w *world) shrinkDestinations(declared bool) {
	w.tree = "nearest"
	w.fail(0, pick(w, 0.25, 0.3, 0.4, 0.6), 0, forever)
	for _, p := range w.pools[1:] {
		p.capacity, p.declared = pick(w, 1.15, 1.3, 1.5), declared
	}
}

// slowStandby makes the first of two pools die, and the second slow down under its clients.
func (w *world) slowStandby() {
	w.pools, w.resort = w.pools[:2], policy.ResortResponsive
	w.pools[0].refuses = true
	w.pools[1].slowAbove = 1.5
	w.fail(0, 1, 0, forever)
}

// rate draws the share of requests that a fault fails.
func (w *world) rate() float64 { return 0.25 + 0.6*w.Float64() }

// end draws the second at which a fault ends.
func (w *world) end() int { return pick(w, 120, 240, forever) }

func pick[T any](w *world, choices ...T) T { return choices[w.IntN(len(choices))] }
