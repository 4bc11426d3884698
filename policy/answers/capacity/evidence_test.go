package capacity_test

import (
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// withServices returns threeRegions with other services, and any pools before them.
func withServices(text string) string {
	regionsAndPools, _, _ := strings.Cut(threeRegions, "services:")
	return regionsAndPools + strings.TrimPrefix(text, "\n")
}

// intoEurope has a service in each region. Those of us and ap fall back to eu.
var intoEurope = withServices(`
services:
  - {name: us.example.com, ttl: 60, steer: {failover: [{pool: us}, {pool: eu}]}}
  - {name: ap.example.com, ttl: 60, steer: {failover: [{pool: ap}, {pool: eu}]}}
  - {name: eu.example.com, ttl: 60, steer: {pool: eu}}
`)

// TestOKIsNeverFalse takes us out, and asks meanwhile whether eu can take ap as well. It knows the true loads, while their
// sources fall silent, pause and report seldom. A reset counter and a partial result are pauses, because load pull and
// the manual's query report nothing for them.
func TestOKIsNeverFalse(t *testing.T) {
	const second, ttl, out, end = int64(time.Second), 60, 1000, 1100
	base := stateOf(t, intoEurope, "")
	accepted := 0
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 0))
		us := 50 + r.Float64()*500
		eu := 50 + r.Float64()*400
		ap := 50 + r.Float64()*400
		action := []policy.Action{policy.ForceDown, policy.Drain}[r.IntN(2)]
		truth := func(target string, now int64) float64 {
			moved := min(1, max(0, float64(now-out)/ttl))
			switch {
			case target == "region/ap":
				return ap
			case target == "region/eu":
				return eu + us*moved
			case action == policy.ForceDown: // it serves nobody, and its average rate falls
				return us * max(0, 1-4*moved)
			}
			return us * (1 - moved)
		}

		now, sound := out+r.Int64N(end-out), true
		s := base.Clone()
		s.Clock = now * second
		s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: action, CreatedAt: out * second})
		for _, target := range []string{"region/us", "region/eu", "region/ap"} {
			at, maxAge := now-now%5, int64(15)
			if r.IntN(4) == 0 {
				at = now - r.Int64N(200)
				maxAge = 15 + r.Int64N(2)*600
				sound = false
			}
			s.Loads.Set(target, feed.Load{Target: target, Value: truth(target, at), At: at * second, MaxAge: units.Duration(maxAge * second)})
		}

		f, _ := capacity.Committed(s, drained(s, "region/ap"))
		total := us + eu + ap
		if f.Result == capacity.OK {
			accepted++
		}

		// Reports that are up to 15 s apart miss the clients that moved between them.
		if f.Result == capacity.OK && total-us*15/ttl > 800 {
			t.Fatalf("seed %d: %s %d s ago: eu would carry %.0f, but is ok with %s", seed, action, now-out, total, loadOf(f, "region/eu"))
		}
		if sound && now >= out+ttl+5 && total < 800 && f.Result != capacity.OK {
			t.Fatalf("seed %d: eu would carry %.0f, but: %v", seed, total, f.Warnings())
		}
	}

	if accepted < 100 {
		t.Errorf("only %d runs are ok", accepted)
	}
}

func TestDeadRegionIsNotOK(t *testing.T) {
	s := stateOf(t, intoEurope, "region/us=0 region/eu=300 pool/ap=300")
	s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.ForceDown, CreatedAt: 1})
	snap := compile(t, nil, s)
	report, err := snap.Compare(snap, nil).Losses(snapshot.LossQuery{Targets: []string{"region/ap", "region/us"}})
	if err != nil {
		t.Fatal(err)
	}

	want := map[string]string{"region/us": "down report", "region/eu": "unknown report", "region/ap": "ok pools"}
	for _, f := range report.Losses {
		if f.Result != capacity.Unknown || len(f.Doubts) != 1 {
			t.Errorf("losing %s is %s: %q", f.Lost, f.Result, f.Doubts)
		}
		for _, l := range f.Targets {
			if got := l.Result + " " + l.Origin; got != want[l.Target] {
				t.Errorf("losing %s: %s is %s", f.Lost, l.Target, got)
			}
		}
	}

	s.Feature = feature.Evidence - 1 // safety rules must decide as the earlier release does
	if f, _ := capacity.Committed(s, drained(s, "region/ap")); f.Result != capacity.OK {
		t.Errorf("below the level: %s", f.Result)
	}
}

func TestLoadFollowsCNAMEs(t *testing.T) {
	for pools, want := range map[string]string{"{pool: eu}": "1400", "{pool: eu}, {pool: ap}": "unknown"} {
		s := stateOf(t, withServices(`
  - {name: to-www, endpoints: [{name: a, hostname: www.example.com}]}
services:
  - {name: www.example.com, steer: {nearest: [`+pools+`]}}
  - {name: shop.example.com, steer: {failover: [{pool: us}, {pool: to-www}]}}
`), "region/us=700 region/eu=700 region/ap=0")

		before := compile(t, nil, s)
		f := compile(t, before, drained(s, "region/us")).Compare(before, nil).Forecast(0)
		if loadOf(f, "region/eu") != want || f.Result == capacity.OK || len(f.Unreported) > 0 {
			t.Errorf("%s: forecast is %s, region/eu has %s, unreported %v; want not OK, %s and none",
				pools, f.Result, loadOf(f, "region/eu"), f.Unreported, want)
		}
	}
}

func TestSharedPoolIsDividedByQueries(t *testing.T) {
	s := stateOf(t, withServices(`
services:
  - {name: www.example.com, steer: {nearest: [{pool: us}, {pool: eu}, {pool: ap}]}}
  - {name: admin.example.com, steer: {failover: [{pool: us}, {pool: ap}]}}
`), "region/us=1000 region/eu=250 region/ap=100")
	from := func(network string, n float64) []capacity.NetworkCount {
		return []capacity.NetworkCount{{Network: netip.MustParsePrefix(network), Count: n}}
	}

	demand := &capacity.Demand{
		Queries:  counts(america+"=9900", germany+"=2500", japan+"=1000"),
		Requests: map[string][]capacity.NetworkCount{"pool/us": from(america, 1000), "pool/eu": from(germany, 250), "pool/ap": from(japan, 100)},
	}
	demand.Queries["service/admin.example.com"] = from(america, 100)

	before := compile(t, nil, s)
	f := compile(t, before, drained(s, "region/us")).Compare(before, demand).Forecast(0)
	if got := loadOf(f, "region/eu"); got != "1240" || f.Sources[0] != capacity.Requests {
		t.Errorf("eu would carry %s, weighted by %v", got, f.Sources)
	}
}
