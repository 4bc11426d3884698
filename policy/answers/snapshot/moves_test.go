package snapshot

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// movesState returns a state of the latest level, whose service fails over from own0 to shared0-eu and is then edited.
func movesState(edit func(*policy.Service)) *policy.State {
	s := manyServices(1, func(b ...policy.Branch) policy.Steering { return policy.Steering{Failover: b[:2]} })
	s.Feature = feature.Latest

	o, _ := s.Services.Get("s0.example.com")
	edit(&o.Spec)
	s.Services.Set(o.Spec.ID(), o)
	return s
}

func unedited(*policy.Service) {}

func withSorryPage(svc *policy.Service) {
	svc.LastResort = &policy.LastResort{Steering: svc.Steer.Failover[1].Steering}
	svc.Steer = svc.Steer.Failover[0].Steering
}

func withShare(s *policy.State, target string, percent int) *policy.State {
	return s.WithControls([]policy.Control{{ID: "c" + fmt.Sprint(percent), Target: target, Action: policy.Share, Share: percent, CreatedAt: int64(100 - percent)}})
}

func withStep(s *policy.State, target string, percent int) *policy.State {
	steps := &policy.Ramp{Steps: []int{percent, 0}, Done: 1}
	return s.WithControls([]policy.Control{{ID: "drain", Target: target, Action: policy.Drain, Phase: policy.Ramping, Ramp: steps}})
}

// withVerdicts returns a copy of s in which the verdicts on the checks with a prefix are edited.
func withVerdicts(s *policy.State, prefix string, edit func(*policy.Verdict)) *policy.State {
	next := s.Clone()
	for check, v := range s.Verdicts.All {
		if strings.HasPrefix(check, prefix) {
			edit(&v)
			next.Verdicts.Set(check, v)
		}
	}
	return next
}

func rampAt(percent int) func(*policy.Verdict) { return func(v *policy.Verdict) { v.Ramp = percent } }

// percentOf returns the percentage of 10,000 queries from one address whose first endpoint has a prefix.
func percentOf(snap *Snapshot, prefix string) int {
	svc, hits := snap.Services.At(0), 0.0
	for i := range uint64(10_000) {
		d := svc.Decide(&Query{Client: netip.MustParseAddr("192.0.2.1"), Bits: 32, Rand: mix(i)})
		if strings.HasPrefix(svc.Sets[d.Set].Endpoints[0], "endpoint/"+prefix) {
			hits++
		}
	}
	return int(math.Round(hits / 100))
}

func TestMoves(t *testing.T) {
	plain := movesState(unedited)
	onePool := movesState(func(svc *policy.Service) { svc.Steer = svc.Steer.Failover[0].Steering })
	legacy := plain.Clone()
	legacy.Feature = feature.GradualMoves - 1

	regaining := movesState(func(svc *policy.Service) { svc.Answers = 2 })
	m, _ := regaining.Monitors.Get("m")
	m.Spec.MaxFailureRate = new(units.Percent(10))
	regaining.Monitors.Set("m", m)
	regaining = withVerdicts(regaining, "shared", func(v *policy.Verdict) {
		v.Failures = &policy.FailureVerdict{State: policy.StateReliable, Ramp: 100}
	})
	regaining = withVerdicts(regaining, "own0", func(v *policy.Verdict) {
		v.Failures = &policy.FailureVerdict{State: policy.StateProbation, Rate: 50, Ramp: 30, Pool: true}
	})

	later := func(v *policy.Verdict) { v.Ramp, v.Since = 10, int64(time.Minute) }
	laterPool := withVerdicts(withVerdicts(plain, "shared", rampAt(30)), "own0", later)
	laterServer := withVerdicts(withVerdicts(onePool, "own0/a", rampAt(30)), "own0/b", later)
	laterStandby := withVerdicts(withVerdicts(plain, "own0", later), "shared", func(v *policy.Verdict) {
		v.Since, v.PenaltyAt = int64(2*time.Minute), 1
	})

	penalized := withVerdicts(withShare(plain, "pool/own0", 30), "", func(v *policy.Verdict) { v.Status = policy.Down })
	penalized = withVerdicts(penalized, "own0", func(v *policy.Verdict) { v.Waits = policy.WaitsForPenalty })

	exclusive := withVerdicts(plain, "own0", rampAt(30))
	m, _ = exclusive.Monitors.Get("m")
	m.Spec.Exclusive = true
	exclusive.Monitors.Set("m", m)

	failingAlike := withVerdicts(withVerdicts(regaining, "own0", rampAt(30)), "", func(v *policy.Verdict) {
		v.Failures = &policy.FailureVerdict{State: policy.StateUnreliable, Rate: 50, Settled: true, Pool: true}
	})

	givingWay := movesState(withSorryPage).WithControls([]policy.Control{
		{ID: "c1", Target: "pool/own0", Action: policy.Drain, GiveWay: true, Phase: policy.Ramping, Ramp: &policy.Ramp{Steps: []int{30, 0}, Done: 1}},
	})

	for _, c := range []struct {
		name   string
		state  *policy.State
		prefix string
		want   int
	}{
		{"a whole pool ramps", withVerdicts(plain, "own0", rampAt(30)), "own0", 30},
		{"a whole pool does not ramp below the level", withVerdicts(legacy, "own0", rampAt(30)), "own0", 100},
		{"a pool regains its clients after it was unreliable", regaining, "own0", 30},
		{"no ramp applies while all servers fail alike", failingAlike, "own0", 100},
		{"a share sends clients to a last resort", withShare(movesState(withSorryPage), "pool/own0", 30), "own0", 30},
		{"a drain that gives way does not", givingWay, "own0", 100},
		{"a ramp keeps nobody on a last resort", withVerdicts(movesState(withSorryPage), "own0", rampAt(30)), "own0", 100},
		{"a ramp does not hold up a share", withVerdicts(withShare(plain, "pool/own0", 30), "shared", rampAt(10)), "own0", 30},
		{"cold servers share the load", withVerdicts(withVerdicts(movesState(withSorryPage), "own0/a", rampAt(10)), "own0/b", rampAt(20)), "own0/a", 50},
		{"a pool that recovered first keeps the others' clients", laterPool, "own0", 10},
		{"so does a server", laterServer, "own0/b", 5},
		{"pools that recovered together are not held back", withVerdicts(withVerdicts(plain, "shared", rampAt(20)), "own0", rampAt(10)), "own0", 100},
		{"a ramp sends nobody to a standby that came back later", laterStandby, "own0", 100},
		{"a share does not refill a standby that is being drained", withStep(withShare(plain, "pool/own0", 50), "pool/shared0-eu", 40), "own0", 100},
		{"a share on the standby does not hold up a drain", withStep(withShare(plain, "pool/shared0-eu", 40), "pool/own0", 75), "own0", 75},
		{"nor another share", withShare(withShare(plain, "pool/shared0-eu", 40), "pool/own0", 75), "own0", 75},
		{"a drain goes before a share", withStep(withShare(onePool, "endpoint/own0/b", 50), "endpoint/own0/a", 50), "own0/a", 25},
		{"a target that only waits for a penalty works", penalized, "own0", 100},
		{"a standby takes over at once", exclusive, "own0", 100},
		{"a share that cannot move leaves a lower one", withShare(withShare(onePool, "region/us", 60), "endpoint/own0/a", 20), "own0/a", 10},
	} {
		if got := percentOf(mustCompile(t, nil, c.state), c.prefix); got < c.want-1 || got > c.want+1 {
			t.Errorf("%s: %s gets %d%% of the queries, want %d%%", c.name, c.prefix, got, c.want)
		}
	}
}

func TestMovesAddNothingToAQuery(t *testing.T) {
	svc := mustCompile(t, nil, withShare(movesState(unedited), "pool/own0", 30)).Services.At(0)
	if o := &svc.outcomes[policy.IPv4][0]; o.division != nil || len(o.thresholds) != 4 {
		t.Errorf("got the outcome %+v, want one draw among four endpoints", o)
	}

	sticky := mustCompile(t, nil, withShare(movesState(func(svc *policy.Service) { svc.Sticky = &policy.Sticky{} }), "pool/own0", 30))
	if n := testing.AllocsPerRun(100, func() { sticky.Decide(Query{Client: netip.MustParseAddr("192.0.2.1"), Bits: 32}) }); n != 0 {
		t.Errorf("a sticky service allocates %v times during a move, want 0", n)
	}
}

func TestExplainFollowsAStickyClientsBand(t *testing.T) {
	snap := mustCompile(t, nil, withShare(movesState(func(svc *policy.Service) { svc.Sticky = &policy.Sticky{} }), "pool/own0", 30))
	svc := snap.Services.At(0)
	for network := range byte(50) {
		client := netip.AddrFrom4([4]byte{198, 18, network, 1})
		x, err := snap.Explain(ExplainQuery{Name: svc.Spec().Name, Type: dnszone.TypeA, Client: netip.PrefixFrom(client, 32)})
		if err != nil {
			t.Fatal(err)
		}

		if want := svc.Sets[svc.Decide(&Query{Client: client, Bits: 32}).Set].Endpoints[0]; x.Sticky != want {
			t.Errorf("%s: explain says %s, but DNS answers %s", client, x.Sticky, want)
		}
	}
}

func TestExplainKeepsTheBranchesOfAllBands(t *testing.T) {
	snap := mustCompile(t, nil, withShare(movesState(unedited), "pool/own0", 30))
	x, err := snap.Explain(ExplainQuery{Name: dnszone.MustName("s0.example.com"), Type: dnszone.TypeA, Client: netip.MustParsePrefix("192.0.2.1/32")})
	if err != nil {
		t.Fatal(err)
	}

	if root := x.Branches[0]; len(root.Kept) != 2 || len(root.Dropped) != 0 {
		t.Errorf("got %+v, want both branches kept", root)
	}
	if want := "c30 limits endpoint/own0/a (with 1 more) to 30%, so 70% of these clients are steered without it"; !slices.Contains(x.Reasons, want) {
		t.Errorf("got the reasons %q, want %q", x.Reasons, want)
	}
}

// BenchmarkRegionDrain compiles and evaluates 10,000 services after a full drain of a region, and after one step of it.
func BenchmarkRegionDrain(b *testing.B) {
	state := manyServices(10_000, nearestOf)
	state.Feature = feature.Latest
	before, err := Compile(nil, state, Local{Geo: embedded(b)})
	if err != nil {
		b.Fatal(err)
	}

	for _, percent := range []int{0, 50} {
		b.Run(fmt.Sprint("keeps", percent), func(b *testing.B) {
			for b.Loop() {
				after, err := Compile(before, withShare(state, "region/us", percent), before.local)
				if err != nil {
					b.Fatal(err)
				}
				for i := range after.Services.Len() {
					after.Services.At(int32(i))
				}
			}
		})
	}
}
