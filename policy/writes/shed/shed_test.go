package shed_test

import (
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/shed"
)

// run closes the loop for some TTLs, with two reports in each. base is the load that each pool has besides the demand,
// and prefix turns a pool's name into the target to report. It returns each pool's load over time.
func (w *world) run(ttls int, demand float64, base map[string]float64, prefix string) map[string][]float64 {
	history, cached := map[string][]float64{}, w.spread(demand)
	for range 2 * ttls {
		answered, loads := w.spread(demand), map[string]float64{}
		for pool := range w.state.Pools.All {
			loads[prefix+pool] = base[pool] + (answered[pool]+cached[pool])/2
			history[pool] = append(history[pool], loads[prefix+pool])
		}
		cached = answered
		w.report(loads)
		w.tick(ttl / 2)
	}

	return history
}

func (w *world) shedding(target string) policy.Shedding {
	e, _ := w.state.Sheds.Get(target)
	return e
}

func (w *world) wantReason(client netip.Addr, text string) {
	w.Helper()
	if reasons := strings.Join(w.explain(client).Reasons, "\n"); !strings.Contains(reasons, text) {
		w.Errorf("the explanation lacks %q:\n%s", text, reasons)
	}
}

func service(tree string) string {
	return "services: [{name: www.example.com, ttl: 60, " + tree + "}]\n"
}

func TestLoadsSettle(t *testing.T) {
	const three = "steer: {failover: [{pool: us}, {pool: eu}, {pool: ap}]}"
	type span [2]float64
	for _, c := range []struct {
		name, config, prefix string
		demand               float64
		base                 map[string]float64
		want                 map[string]span // of the last five TTLs
		euPeak               float64
	}{
		{name: "below the limit", demand: 950, want: map[string]span{"us": {949, 951}}},
		{name: "above it", demand: 1500, want: map[string]span{"us": {800, 1000}}, euPeak: 700},
		{name: "never evacuated", demand: 100, base: map[string]float64{"us": 5000}, want: map[string]span{"us": {5005, 5015}}, euPeak: 95},
		{name: "little room", demand: 1500, base: map[string]float64{"eu": 2200}, want: map[string]span{"eu": {2350, 2700}}, euPeak: 2700},
		{name: "no room", demand: 1500, base: map[string]float64{"eu": 2500}, want: map[string]span{"us": {1499, 1501}}, euPeak: 2500},
		{name: "both overloaded", demand: 1500, base: map[string]float64{"eu": 3500}, want: map[string]span{"us": {1499, 1501}}, euPeak: 3500},
		{name: "a third choice", config: service(three), demand: 2000, base: map[string]float64{"eu": 2200},
			want: map[string]span{"us": {800, 1000}, "eu": {2350, 2700}}, euPeak: 2700},
		{name: "sticky", config: service("sticky: client, " + three), demand: 1500, want: map[string]span{"us": {800, 1000}, "ap": {0, 0}}, euPeak: 700},
		{name: "a full sibling", config: service("sticky: client, steer: {weighted: [{pool: us}, {pool: eu}, {pool: ap}]}"), demand: 4500,
			base: map[string]float64{"eu": 1000}, want: map[string]span{"us": {800, 1000}, "eu": {1500, 2700}}, euPeak: 2700},
		{name: "a region", prefix: "region/", demand: 1500, want: map[string]span{"us": {400, 500}}, euPeak: 1100,
			config: "regions: [{name: us, place: {iata: IAD}, capacity: 500}]"},
		{name: "a region and its pool", demand: 1500, want: map[string]span{"us": {400, 500}}, euPeak: 1100,
			config: "regions: [{name: us, place: {iata: IAD}, capacity: 500}]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, feature.Shedding, c.config)
			if c.prefix == "" {
				c.prefix = "pool/"
			}

			history := w.run(15, c.demand, c.base, c.prefix)
			for pool, want := range c.want {
				if late := history[pool][20:]; slices.Min(late) < want[0] || slices.Max(late) > want[1] {
					t.Errorf("%s should end within %v: %.0f", pool, want, history[pool])
				}
			}

			if slices.Max(history["eu"]) > c.euPeak {
				t.Errorf("eu should stay below %v: %.0f", c.euPeak, history["eu"])
			}
		})
	}
}

func TestStepsAreBounded(t *testing.T) {
	w := newWorld(t, feature.Shedding, service("steer: {failover: [{pool: us}, {pool: ap}]}"))
	for _, phase := range []struct{ load, most, end float64 }{{1e6, 0.25, policy.MaxShedShare}, {0, 0.1, 0}} {
		for range 12 {
			before := w.shedding("pool/us").Share
			w.report(map[string]float64{"pool/us": phase.load})
			w.tick(ttl)
			if after := w.shedding("pool/us").Share; math.Abs(after-before) > phase.most+1e-9 {
				t.Errorf("with a load of %v, the share went from %v to %v in one TTL", phase.load, before, after)
			}
		}

		if got := w.shedding("pool/us").Share; math.Abs(got-phase.end) > 0.001 {
			t.Errorf("with a load of %v, the share ends at %v", phase.load, got)
		}
	}
}

// A report that is not repeated must not count again at every step.
func TestOneReportCountsOnce(t *testing.T) {
	for eu, want := range map[float64]float64{0: 0.25, 2340: 0.05} {
		w := newWorld(t, feature.Shedding, "")
		w.report(map[string]float64{"pool/us": 1200, "pool/eu": eu})
		for range 2*ttl - 1 {
			w.tick(1)
		}
		if got := w.shedding("pool/us").Share; got < want*0.7 || got > want {
			t.Errorf("with %v at eu, us sheds %v, want a little under %v", eu, got, want)
		}
	}
}

func TestReleaseWhenReportsStop(t *testing.T) {
	w := newWorld(t, feature.Shedding, "")
	w.run(10, 1500, nil, "pool/")
	w.wantReason(network(0), "pool/us sheds up to 3")
	w.tick(2 * ttl)
	w.wantReason(network(0), "pool/us has no current load report")

	for steps := 0; w.state.Sheds.Len() > 0; steps++ {
		before := w.shedding("pool/us").Share
		w.tick(ttl)
		if by := before - w.shedding("pool/us").Share; by <= 0 || by > 0.051 {
			t.Fatalf("step %d released %v of %v", steps, by, before)
		}
	}

	if loads := w.spread(1500); loads["eu"] != 0 {
		t.Errorf("after the release, the loads are %v", loads)
	}
}

func TestPartialLoads(t *testing.T) {
	const two = "pools: [{name: us, region: us, capacity: 1000, endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.2}]}]"
	for _, c := range []struct {
		load           float64 // of one of two endpoints
		drained, stale bool
	}{{load: 400, stale: true}, {load: 400, drained: true}, {load: 1500}} {
		w := newWorld(t, feature.Shedding, two)
		if c.drained {
			w.apply(change.PutControl{Target: "endpoint/us/b", Action: policy.Drain})
		}

		w.apply(change.StepShedding{Set: []policy.Shedding{{Target: "pool/us", Share: 0.3, Cached: 0.3, At: w.now}}})
		w.report(map[string]float64{"endpoint/us/a": c.load, "pool/eu": 0})
		w.tick(ttl)
		if got := w.shedding("pool/us"); got.Target == "" || got.Stale != c.stale {
			t.Errorf("%+v: shedding = %+v, want pool/us to keep shedding, with Stale %t", c, got, c.stale)
		}
	}
}

func TestLoadCountsInTheEndpointsRegion(t *testing.T) {
	const config = `
regions: [{name: us, place: {iata: IAD}, capacity: 1000}, {name: ap, place: {iata: SIN}, capacity: 1000}]
pools: [{name: us, region: us, endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.2, region: ap}]}]
services: [{name: www.example.com, ttl: 60, steer: {failover: [{weighted: [{pool: us}, {pool: ap}]}, {pool: eu}]}}]
`

	w := newWorld(t, feature.Shedding, config)
	w.report(map[string]float64{"endpoint/us/a": 600, "endpoint/us/b": 600, "pool/ap": 600})
	w.tick(ttl)
	if w.state.Sheds.Has("region/us") || w.shedding("region/ap").Demand != 1200 {
		t.Errorf("us: %+v, ap: %+v", w.shedding("region/us"), w.shedding("region/ap"))
	}
}

func TestNowhereToGo(t *testing.T) {
	w := newWorld(t, feature.Shedding, "")
	w.run(5, 1500, nil, "pool/")
	w.apply(change.PutControl{Target: "pool/eu", Action: policy.Drain})
	w.run(5, 1500, nil, "pool/")
	w.wantReason(network(0), "pool/us is overloaded, but no other pool has room")

	if b, ok := shed.Step(w.state, w.snap, w.now+ttl*1e9); ok {
		t.Errorf("nothing has changed, but the leader writes %+v", b)
	}

	for id := range w.state.Controls.All {
		w.apply(change.DeleteControl{ID: id})
	}

	if history := w.run(10, 1500, nil, "pool/"); slices.Min(history["us"]) < 800 || history["us"][19] > 1000 {
		t.Errorf("after eu returned, us had %.0f", history["us"])
	}

	w.configure("pools: [{name: us, region: us, endpoints: [{name: a, address: 192.0.2.1}]}]")
	loads := w.spread(1500)
	w.tick(1)
	if loads["eu"] != 0 || w.state.Sheds.Len() != 0 {
		t.Errorf("without a capacity, the loads are %v, and %d targets shed", loads, w.state.Sheds.Len())
	}
}

func TestServiceLoadIsDivided(t *testing.T) {
	w := newWorld(t, feature.Shedding, "")
	for range 10 {
		w.report(map[string]float64{"service/www.example.com": 1500})
		w.tick(ttl)
	}
	if us := 1500 * (1 - w.shedding("pool/us").Share); us < 800 || us > 1000 {
		t.Errorf("us is left with %v", us)
	}
}

// Each network keeps its answer, explain agrees with DNS, and a growing share only adds networks.
func TestNetworksStayPut(t *testing.T) {
	w := newWorld(t, feature.Shedding, service("answers: 2, steer: {failover: [{pool: us}, {pool: ap}]}"))
	var before map[int]bool
	for _, share := range []float64{0.2, 0.5} {
		w.apply(change.StepShedding{Set: []policy.Shedding{{Target: "pool/us", Share: share}}})
		gone := map[int]bool{}
		for i := range 100 {
			set, d := w.decide(network(i))
			x := w.explain(network(i))
			if len(set.Endpoints) != 1 || len(x.Distribution) != 1 || x.Distribution[0].Endpoint != set.Endpoints[0] || d.Scope != 24 || x.Scope != 24 {
				t.Fatalf("%v gets %v with scope %d, but explain says %+v with scope %d", network(i), set.Endpoints, d.Scope, x.Distribution, x.Scope)
			}

			if set.Regions[0] == "ap" {
				gone[i] = true
				w.wantReason(network(i), fmt.Sprintf("%.1f%% of the networks that are steered like this client are shed; the client's /24 is shed by pool/us", share*100))
			} else if before[i] {
				t.Errorf("%v returned when the share grew", network(i))
			}
		}

		before = maps.Clone(gone)
		if math.Abs(float64(len(gone))-share*100) > 12 {
			t.Errorf("a share of %v sheds %d of 100 networks", share, len(gone))
		}
	}
}

func TestUnreportedNeighbourIsNotIdle(t *testing.T) {
	const config = `
pools: [{name: ap, region: ap, capacity: 3000, endpoints: [{name: a, address: 203.0.113.1}]}]
services: [{name: www.example.com, ttl: 60, steer: {failover: [{pool: us}, {pool: eu}, {pool: ap}]}}]
`

	for receiver, loads := range map[string]map[string]float64{"ap": {"pool/us": 1500, "pool/ap": 0}, "eu": {"pool/us": 1500}} {
		w := newWorld(t, feature.Shedding, config)
		for range 4 {
			w.report(loads)
			w.tick(ttl / 2)
		}

		if got := w.spread(1500); got[receiver] == 0 || got["eu"]+got["ap"] != got[receiver] {
			t.Errorf("with the reports %v, the clients go to %v", loads, got)
		}
	}
}

func TestOverloadKeepsItsStart(t *testing.T) {
	for level, dated := range map[int]bool{feature.Findings - 1: false, feature.Findings: true} {
		w := newWorld(t, level, "")
		w.apply(change.PutControl{Target: "pool/eu", Action: policy.Drain})
		w.run(1, 1500, nil, "pool/")
		began := w.shedding("pool/us").Since

		w.run(3, 1800, nil, "pool/")
		if got := assess.Of(w.snap, 0).Detected(); len(got) != 1 || got[0].Since != began || (began != 0) != dated {
			t.Errorf("level %d: the overload began at %d, and is now %+v", level, began, got)
		}

		w.run(3, 500, nil, "pool/")
		if got := w.shedding("pool/us").Since; got != 0 {
			t.Errorf("level %d: an overload that has ended still has the start %d", level, got)
		}
	}
}
