package capacity_test

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

const threeRegions = `
regions:
  - {name: us, place: {iata: IAD}, provider: one, capacity: 1000}
  - {name: eu, place: {iata: FRA}, provider: one, capacity: 1000}
  - {name: ap, place: {iata: SIN}, provider: two, capacity: 1000}
pools:
  - {name: us, region: us, endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.2}]}
  - {name: eu, region: eu, endpoints: [{name: a, address: 198.51.100.1}]}
  - {name: ap, region: ap, endpoints: [{name: a, address: 203.0.113.1}]}
services:
  - {name: www.example.com, ttl: 30, steer: {nearest: [{pool: us}, {pool: eu}, {pool: ap}]}}
`

// stateOf returns a state with a document and with loads such as "region/us=700". Every endpoint is up by a monitor,
// except in a pool named static.
func stateOf(t testing.TB, text, loads string) *policy.State {
	t.Helper()
	c, err := document.Decode([]byte(text), "test")
	if err != nil {
		t.Fatal(err)
	}

	s := policy.NewState()
	s.Feature = feature.Latest
	for _, v := range c.Regions {
		s.Regions.Set(v.Name, policy.Object[policy.Region]{Spec: v})
	}

	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})
	for _, v := range c.Pools {
		if v.Name != "static" {
			v.Monitor = cmp.Or(v.Monitor, "m")
		}
		s.Pools.Set(v.Name, policy.Object[policy.Pool]{Spec: v})
	}

	for _, check := range s.Checks() {
		s.Verdicts.Set(check.ID, policy.Verdict{Check: check.ID, Status: policy.Up, Ramp: 100})
	}

	for _, v := range c.Services {
		s.Services.Set(v.ID(), policy.Object[policy.Service]{Spec: v})
	}

	for _, v := range c.SafetyRules {
		s.SafetyRules.Set(v.Name, policy.Object[policy.SafetyRule]{Spec: v})
	}

	for l := range strings.FieldsSeq(loads) {
		target, text, _ := strings.Cut(l, "=")
		v, _ := strconv.ParseFloat(text, 64)
		s.Loads.Set(target, feed.Load{Target: target, Value: v, MaxAge: units.Duration(time.Minute)})
	}
	return s
}

func compile(t testing.TB, prev *snapshot.Snapshot, s *policy.State) *snapshot.Snapshot {
	t.Helper()
	table, err := geo.Embedded()
	if err != nil {
		t.Fatal(err)
	}

	snap, err := snapshot.Compile(prev, s, snapshot.Local{Geo: table})
	if err != nil {
		t.Fatal(err)
	}
	return snap
}

func drained(s *policy.State, target string) *policy.State {
	return s.WithControls([]policy.Control{{ID: target, Target: target, Action: policy.Drain}})
}

// counts returns the demand for the service, from entries such as "91.10.0.0/24=900".
func counts(list ...string) map[string][]capacity.NetworkCount {
	var all []capacity.NetworkCount
	for _, c := range list {
		prefix, text, _ := strings.Cut(c, "=")
		n, _ := strconv.ParseFloat(text, 64)
		all = append(all, capacity.NetworkCount{Network: netip.MustParsePrefix(prefix), Count: n})
	}
	return map[string][]capacity.NetworkCount{"service/www.example.com": all}
}

// These networks use eu, ap and us. The second choice of the last two is eu.
const germany, japan, america = "91.10.0.0/24", "126.1.0.0/24", "73.1.0.0/24"

func loadOf(f *capacity.Forecast, target string) string {
	for _, l := range f.Targets {
		if l.Target == target && l.Predicted != nil {
			return capacity.FormatLoad(*l.Predicted)
		}
	}
	return "unknown"
}

func TestDrainForecast(t *testing.T) {
	demand := &capacity.Demand{Requests: counts(germany+"=500", japan+"=500", america+"=500")}
	var prev *snapshot.Snapshot
	for _, c := range []struct{ loads, earlier, drain, result, eu string }{
		{"region/us=700 region/eu=700", "", "region/us", capacity.Overloaded, "1400"},
		{"pool/us=700 region/eu=700", "", "region/us", capacity.Overloaded, "1400"},
		{"pool/us=700 pool/eu=700", "", "pool/us", capacity.Overloaded, "1400"},
		{"endpoint/us/a=100 endpoint/us/b=100 pool/eu=700", "", "region/us", capacity.Tight, "900"},
		{"service/www.example.com=900", "", "region/us", capacity.OK, "600"},
		{"region/eu=700", "", "region/us", capacity.Unknown, "unknown"},
		{"region/us=100", "", "region/us", capacity.Unknown, "unknown"},
		{"endpoint/us/a=100 pool/eu=100", "", "region/us", capacity.Unknown, "unknown"},
		{"region/us=1100", "", "region/us", capacity.Overloaded, "unknown"},
		{"region/us=900 region/eu=700", "", "endpoint/us/a", capacity.OK, "700"},
		{"region/us=400 region/eu=400 region/ap=400", "region/ap", "region/us", capacity.Overloaded, "1200"}, // ap's load has yet to move
	} {
		s := stateOf(t, threeRegions, c.loads)
		if c.earlier != "" {
			s = drained(s, c.earlier)
		}
		prev = compile(t, prev, s)
		f := compile(t, prev, drained(s, c.drain)).Compare(prev, demand).Forecast(0)
		if f.Result != c.result || loadOf(f, "region/eu") != c.eu {
			t.Errorf("%+v: got %s with %s: %v", c, f.Result, loadOf(f, "region/eu"), f.Warnings())
		}
	}

	expired := compile(t, prev, drained(prev.State, "region/us")).Compare(prev, demand).Forecast(int64(time.Hour))
	if expired.Result != capacity.Unknown || expired.Headroom != nil {
		t.Errorf("expired loads give %+v", expired)
	}
}

func TestSourcesInOrderOfPreference(t *testing.T) {
	s := compile(t, nil, stateOf(t, threeRegions, ""))
	everywhere := counts(germany+"=100", japan+"=100", america+"=200")
	for _, c := range []struct {
		demand *capacity.Demand
		source string
		us     float64
	}{
		{nil, capacity.Population, 0.16},
		{&capacity.Demand{Queries: counts(america + "=99")}, capacity.Population, 0.16},
		{&capacity.Demand{Queries: counts("127.0.0.0/24=5000")}, capacity.Population, 0.16},
		{&capacity.Demand{Queries: everywhere}, capacity.Queries, 0.5},
		{&capacity.Demand{Queries: everywhere, Requests: counts(germany+"=50", japan+"=50", america+"=900")}, capacity.Requests, 0.9},
		{&capacity.Demand{Queries: everywhere, Requests: counts(america + "=900")}, capacity.Queries, 0.5}, // one region's logs
	} {
		r, err := s.Compare(s, c.demand).Losses(snapshot.LossQuery{Targets: []string{"region/us"}})
		if err != nil {
			t.Fatal(err)
		}
		if f := r.Losses[0]; !slices.Equal(f.Sources, []string{c.source}) || math.Abs(f.Moved-c.us) > 0.02 || *f.AddedKm < 1000 {
			t.Errorf("want %s and %v, got %v and %v", c.source, c.us, f.Sources, f.Moved)
		}

		world := s.Compare(s, c.demand).WorldReach()
		us := world.Regions[slices.IndexFunc(world.Regions, func(r snapshot.ReachShare) bool { return r.Region == "us" })]
		effects, _ := compile(t, s, drained(s.State, "region/us")).Compare(s, c.demand).Effects()
		if world.Sources[0] != c.source || effects[0].Source != c.source || math.Abs(us.Probability-c.us) > 0.02 || math.Abs(effects[0].Moved-c.us) > 0.02 {
			t.Errorf("want %s and %v, got %v %v on the map and %s %v in a plan", c.source, c.us, world.Sources, us, effects[0].Source, effects[0].Moved)
		}
	}
}

func TestIdleServiceDoesNotColourTheMap(t *testing.T) {
	s := compile(t, nil, stateOf(t, threeRegions+"  - {name: idle.example.com, steer: {pool: eu}}\n", ""))
	busy := counts(germany+"=500", japan+"=500")
	for name, demand := range map[string]*capacity.Demand{
		"queries":                  {Queries: busy},
		"requests, and a US query": {Requests: busy, Queries: counts(germany+"=500", japan+"=500", america+"=1")},
	} {
		regions, total := map[string]string{}, 0.0
		for _, c := range s.Compare(s, demand).WorldReach().Countries {
			regions[c.Country] = c.Distribution[0].Region
			total += c.Weight
		}

		for country, want := range map[string]string{"DE": "eu", "JP": "ap", "AU": "ap", "SG": "ap", "US": "us"} {
			if regions[country] != want {
				t.Errorf("%s: most of %s goes to %q, want %q", name, country, regions[country], want)
			}
		}
		if math.Abs(total-1) > 1e-6 {
			t.Errorf("%s: the countries' weights add up to %v, want 1", name, total)
		}
	}
}

func TestLosses(t *testing.T) {
	s := compile(t, nil, stateOf(t, threeRegions, "region/us=100 region/eu=200 region/ap=300"))
	busy := time.Unix(7200, 0)
	demand := &capacity.Demand{Requests: counts(germany+"=500", japan+"=500", america+"=500"), Peaks: []capacity.Peak{
		{At: time.Unix(3600, 0), Loads: capacity.Loads{"region/us": 0, "region/eu": 100, "region/ap": 990}},
		{At: busy, Loads: capacity.Loads{"region/us": 600, "region/eu": 450, "region/ap": 0}},
	}}

	lose := func(q snapshot.LossQuery) []*capacity.Forecast {
		t.Helper()
		r, err := s.Compare(s, demand).Losses(q)
		if err != nil {
			t.Fatal(err)
		}
		return r.Losses
	}
	if all := lose(snapshot.LossQuery{}); len(all) != 5 || all[3].Lost != "provider/one" || loadOf(all[3], "region/ap") != "600" || *all[3].Headroom != 0.4 {
		t.Errorf("the loss of a provider: %+v", all[3])
	}

	us := []string{"region/us"}
	if f := lose(snapshot.LossQuery{Targets: us, Peak: true})[0]; !f.At.Equal(busy) || loadOf(f, "region/eu") != "1050" {
		t.Errorf("at the peak: %+v", f)
	}
	if f := lose(snapshot.LossQuery{Targets: us, Assume: []string{"drain:region/eu"}})[0]; loadOf(f, "region/ap") != "600" {
		t.Errorf("with eu drained: %+v", f)
	}
	if f := lose(snapshot.LossQuery{Targets: []string{"service/www.example.com"}})[0]; f.Result != capacity.Stranded || f.Stranded < 0.999 {
		t.Errorf("with everything lost: %+v", f)
	}
	if f := lose(snapshot.LossQuery{Targets: []string{"region/ap"}, Assume: []string{"drain:region/eu", "down:region/us"}})[0]; f.Result != capacity.Stranded || f.Stranded < 0.999 {
		t.Errorf("with only a dead region left: %+v", f)
	}
	if _, err := s.Compare(s, demand).Losses(snapshot.LossQuery{Assume: []string{"down:region/typo"}}); err == nil {
		t.Error("an assumption about no region was accepted")
	}
}

func TestMaxLoadRule(t *testing.T) {
	const rule = "safetyRules: [{name: room, maxLoad: 90%}]\n"
	var snap *snapshot.Snapshot
	for _, c := range []struct {
		rules, loads string
		weights      bool
		refusal      string
	}{
		{rule, "region/us=450 region/eu=450 region/ap=0", true, ""},
		{rule, "region/us=460 region/eu=450 region/ap=0", true, "region/eu would carry 910 of 1000"},
		{rule, "region/eu=1 region/ap=1", true, "none is reported for region/us"},
		{rule, "region/us=1 region/eu=1 region/ap=1", false, "needs the weights"},
		{"", "region/us=700 region/eu=700", false, ""},
	} {
		s := stateOf(t, threeRegions+c.rules, c.loads)
		snap = compile(t, snap, s)
		if c.weights {
			s = s.Clone()
			for _, w := range snap.Compare(snap, &capacity.Demand{Requests: counts(germany+"=500", america+"=500")}).CoarseWeights() {
				s.Weights.Set(w.Key, w)
			}
		}

		err := safety.Check(s, drained(s, "region/us"), safety.Options{})
		if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%+v: Check() = %v, want the refusal %q, or nil if that is empty", c, err, c.refusal)
		}
		if err := safety.Check(drained(s, "region/us"), s, safety.Options{}); err != nil {
			t.Errorf("%+v: lifting the drain: %v", c, err)
		}
	}
}

func TestShedClientsCount(t *testing.T) {
	config := strings.Replace(threeRegions, "nearest: [{pool: us}, {pool: eu}, {pool: ap}]", "failover: [{pool: us}, {pool: eu}]", 1)
	s := stateOf(t, config+"safetyRules: [{name: room, maxLoad: 100%}]\n", "region/us=900 region/eu=300")
	s.Sheds.Set("region/us", policy.Shedding{Target: "region/us", Share: 0.25, Demand: 1200, Limits: []policy.ShedLimit{{Target: "region/eu", Share: 0.25}}})

	snap := compile(t, nil, s)
	for lost, survivor := range map[string]string{"region/eu": "region/us", "region/us": "region/eu"} {
		r, err := snap.Compare(snap, nil).Losses(snapshot.LossQuery{Targets: []string{lost}})
		if err != nil {
			t.Fatal(err)
		}
		if f := r.Losses[0]; f.Result != capacity.Overloaded || loadOf(f, survivor) != "1200" {
			t.Errorf("losing %s: %s with %s", lost, f.Result, loadOf(f, survivor))
		}
		if err := safety.Check(s, drained(s, lost), safety.Options{}); !strings.Contains(fmt.Sprint(err), survivor+" would carry 1200 of 1000") {
			t.Errorf("draining %s: %v", lost, err)
		}
	}
}

// Rounding errors around a round share of the clients must not change whether a target is affected.
func TestRoundSharesAreOffTheThreshold(t *testing.T) {
	for _, share := range []float64{1e-4 * (1 - 1e-10), 1e-4 * (1 + 1e-10)} {
		s := stateOf(t, strings.Replace(threeRegions, "nearest", "failover", 1), "region/us=1 region/eu=1 region/ap=1")
		s.Sheds.Set("region/us", policy.Shedding{Target: "region/us", Share: 0.5, Limits: []policy.ShedLimit{{Target: "region/eu", Share: 0.5}}})
		next := s.Clone()
		next.Sheds = s.Sheds.Copy()
		more := 0.5 + share/2
		next.Sheds.Set("region/us", policy.Shedding{Target: "region/us", Share: more, Limits: []policy.ShedLimit{{Target: "region/eu", Share: more}}})
		if f, _ := capacity.Committed(s, next); !f.Targets[0].Affected {
			t.Errorf("moving %v of a region's clients affects nothing", share)
		}
	}
}

// BenchmarkLosses predicts five losses for 10,000 services with three pools each, and 50,000 networks.
func BenchmarkLosses(b *testing.B) {
	s := stateOf(b, threeRegions, "region/us=700 region/eu=700 region/ap=700")
	pools := s.Pools.Copy()
	demand := &capacity.Demand{Queries: map[string][]capacity.NetworkCount{}}
	for i := range 10_000 {
		text := fmt.Sprintf("services: [{name: s%d.example.com, steer: {nearest: [{pool: us%[1]d}, {pool: eu%[1]d}, {pool: ap%[1]d}]}}]", i)
		c, err := document.Decode([]byte(text), "test")
		if err != nil {
			b.Fatal(err)
		}

		s.Services.Set(c.Services[0].ID(), policy.Object[policy.Service]{Spec: c.Services[0]})
		for name, o := range pools.All {
			o.Spec.Name = name + strconv.Itoa(i)
			s.Pools.Set(o.Spec.Name, o)
		}

		for n := 5 * i; n < 5*i+5; n++ {
			subject := "service/" + c.Services[0].ID()
			addr := netip.AddrFrom4([4]byte{byte(1 + n%223), byte(n / 223), 0, 0})
			demand.Queries[subject] = append(demand.Queries[subject], capacity.NetworkCount{Network: netip.PrefixFrom(addr, 24), Count: 100})
		}
	}

	s.Regions = stateOf(b, strings.ReplaceAll(threeRegions, ", capacity: 1000", ""), "").Regions // so that setting up is quick
	snap := compile(b, nil, s)
	snap.Finish(func() bool { return true })

	for b.Loop() {
		if _, err := snap.Compare(snap, demand).Losses(snapshot.LossQuery{}); err != nil {
			b.Fatal(err)
		}
	}
}

// From feature.EarlyLoadChecks, the worlds before and after a drain share the pools that it leaves alone.
func TestSharedPoolsGiveTheSameForecast(t *testing.T) {
	config := strings.Replace(threeRegions, "nearest", "failover", 1) + "  - {name: api.example.com, steer: {weighted: [{pool: eu}, {pool: ap}]}}\n"
	for _, target := range []string{"region/us", "pool/ap", "provider/one"} {
		s := stateOf(t, config, "region/us=400 region/eu=300 region/ap=200")
		shared, _ := capacity.Committed(s, drained(s, target))

		other := drained(s, target).Clone()
		other.Primaries.Set("unused", policy.Primary{}) // the worlds now differ in more than their controls
		separate, _ := capacity.Committed(s, other)
		if shared.Moved == 0 || !reflect.DeepEqual(shared, separate) {
			t.Errorf("draining %s gives %+v, want %+v", target, shared, separate)
		}
	}
}

func TestLossWithoutAMonitorMovesNobody(t *testing.T) {
	text := strings.NewReplacer("{name: ap, region", "{name: static, region", "{pool: ap}", "{pool: static}").Replace(threeRegions)
	s := compile(t, nil, stateOf(t, text, "region/us=100 region/eu=200 region/ap=300"))
	demand := &capacity.Demand{Requests: counts(germany+"=500", japan+"=500", america+"=500")}
	static := []string{"endpoint/static/a"}

	for _, c := range []struct {
		lose, assume, result, eu string
		unmonitored              []string
	}{
		{"region/ap", "", capacity.Stranded, "200", static},
		{"region/us", "", capacity.OK, "300", nil},
		{"region/us", "down:region/ap", capacity.Stranded, "300", static},
		{"region/us", "force-down:region/ap", capacity.OK, "600", nil},
		{"region/ap", "drain:region/ap", capacity.OK, "500", nil},
	} {
		r, err := s.Compare(s, demand).Losses(snapshot.LossQuery{Targets: []string{c.lose}, Assume: strings.Fields(c.assume)})
		if err != nil {
			t.Fatal(err)
		}
		if f := r.Losses[0]; f.Result != c.result || loadOf(f, "region/eu") != c.eu || !slices.Equal(f.Unmonitored, c.unmonitored) {
			t.Errorf("got %s, %s in eu and %q without a monitor, want %+v", f.Result, loadOf(f, "region/eu"), f.Unmonitored, c)
		}
	}
}

func TestLossOfRegionWithoutMeasuredClients(t *testing.T) {
	s := compile(t, nil, stateOf(t, threeRegions, ""))
	measured := counts(america + "=900")
	r, err := s.Compare(s, &capacity.Demand{Queries: measured, Requests: measured}).Losses(snapshot.LossQuery{Targets: []string{"region/eu"}})
	if err != nil {
		t.Fatal(err)
	}

	if f := r.Losses[0]; f.Moved != 0 || !slices.Equal(f.Sources, []string{capacity.Requests, capacity.Population}) {
		t.Errorf("%v of the clients move, weighted by %v; want 0, by requests and then population", f.Moved, f.Sources)
	}
}
