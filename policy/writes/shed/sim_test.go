package shed_test

import (
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// An audience describes how slowly load follows the answers, beyond the resolvers' caches.
type audience struct {
	name string
	// tail returns the share of a resolver's clients that still use its old answer some seconds after it changed.
	tail      func(seconds float64) float64
	extenders float64 // share of resolvers that cache for five TTLs
	averaged  bool    // each report is the mean of the last TTL
}

var audiences = []audience{
	{name: "prompt clients", tail: func(float64) float64 { return 0 }},
	{name: "30% slow clients", tail: func(s float64) float64 { return 0.3 * math.Exp(-s/(5*ttl)) }},
	{name: "averaged reports", tail: func(s float64) float64 { return 0.3 * math.Exp(-s/(5*ttl)) }, averaged: true},
	// These two curves are fitted to what Microsoft and Dropbox published.
	{name: "browsers", tail: func(s float64) float64 { return math.Pow(1+s/4, -0.8) }, extenders: 0.09},
	{name: "long-lived clients", tail: func(s float64) float64 { return math.Pow(1+s/10, -0.5) }, extenders: 0.09},
}

// simulate puts a constant demand on pool us through 1,000 resolvers of Zipf sizes, and reports the loads with 2% noise.
// It returns the TTLs until the load stays between the watermarks, give or take 5% below and 2% above, and its range in
// the second half as a fraction of the capacity.
func simulate(w world, a audience, seed uint64, reportsPerTTL int, demand float64, ttls int) (settled, swing float64) {
	const resolvers = 1000
	r := rand.New(rand.NewPCG(seed, uint64(reportsPerTTL)))
	w.rand = r

	type resolver struct {
		network, every int
		size           float64
		away           bool
	}

	total, due := 0.0, make([][]*resolver, ttl)
	for i, n := range r.Perm(1 << 14)[:resolvers] {
		v := &resolver{network: n, every: 1, size: 1 / float64(i+10)}
		if r.Float64() < a.extenders {
			v.every = 5
		}
		phase := r.IntN(ttl)
		total, due[phase] = total+v.size, append(due[phase], v)
	}

	var followed, loads []float64 // by second: the share that has followed a change of that age, and the load of us
	type move struct {
		at   int
		load float64
	}

	var moves []move
	for t := range ttls * ttl {
		followed = append(followed, 1-a.tail(float64(t)))
		left := 0.0
		for _, v := range due[t%ttl] {
			if (t/ttl+v.network)%v.every != 0 {
				continue
			}
			if away := w.pool(network(v.network)) != "us"; away && !v.away {
				left, v.away = left+v.size, true
			} else if !away && v.away {
				left, v.away = left-v.size, false
			}
		}

		if left != 0 {
			moves = append(moves, move{t, demand * left / total})
		}

		load := demand
		for _, m := range moves {
			load -= m.load * followed[t-m.at]
		}

		loads = append(loads, load)
		if load < 800*0.95 || load > 1000*1.02 {
			settled = float64(t+1) / ttl
		}

		if t%(ttl/reportsPerTTL) == 0 {
			if a.averaged {
				load = mean(loads[max(0, len(loads)-ttl):])
			}
			w.report(map[string]float64{"pool/us": load * (1 + 0.02*r.NormFloat64()), "pool/eu": (500 + demand - load) * (1 + 0.02*r.NormFloat64())})
		}
		w.tick(1)
	}

	late := loads[len(loads)/2:]
	return settled, (slices.Max(late) - slices.Min(late)) / 1000
}

func mean(list []float64) (m float64) {
	for _, v := range list {
		m += v / float64(len(list))
	}
	return m
}

// The resolvers are all in the country with the largest detour, which is the last to be shed.
const simulatedService = `services: [{name: www.example.com, ttl: 60, steer: {nearest: [{pool: us}, {pool: eu}]}}]`

// TestSimulation runs the real controller and steering in a closed loop. Every run is seeded. MERIDIAN_SIM selects the
// long form, whose figures are in cmd/test/bench/README.md.
func TestSimulation(t *testing.T) {
	seeds := uint64(1)
	rates := []int{1, 10}
	demands := []float64{1200, 2000}
	ttls := 20
	list := audiences[1:2]
	if os.Getenv("MERIDIAN_SIM") != "" {
		seeds = 4
		rates = []int{1, 2, 5, 10}
		demands = []float64{950, 1200, 2000}
		ttls = 40
		list = audiences
	}

	w := newWorld(t, feature.Shedding, simulatedService)
	for _, a := range list {
		var times, swings []float64
		for _, rate := range rates {
			from := len(times)
			for seed := range seeds {
				for _, demand := range demands {
					settled, swing := simulate(*w, a, seed, rate, demand, ttls)
					times, swings = append(times, settled), append(swings, swing)
				}
			}

			if settled, swing := median(times[from:]), median(swings[from:]); settled > 8 || swing >= 0.1 {
				t.Errorf("%s, %d reports per TTL: the median run settles after %.1f TTLs and swings by %.1f%%", a.name, rate, settled, swing*100)
			}
		}

		t.Logf("%-18s %d runs: settled after %.1f TTLs (worst %.1f), swing %.1f%% (worst %.1f%%)",
			a.name, len(times), median(times), slices.Max(times), median(swings)*100, slices.Max(swings)*100)
	}
}

// TestSimulationOscillatesBelowLevel shows that the simulation can fail, and that earlier levels keep their formula.
func TestSimulationOscillatesBelowLevel(t *testing.T) {
	w := newWorld(t, feature.Shedding-1, "")
	if _, swing := simulate(*w, audiences[0], 1, 2, 1200, 10); swing < 0.4 {
		t.Errorf("the load swings by only %.0f%%", swing*100)
	}
}

func median(list []float64) float64 { return slices.Sorted(slices.Values(list))[len(list)/2] }
