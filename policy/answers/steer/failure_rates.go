package steer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Failures describes the share of a member's probes that fail. The zero value means that it has not been measured.
type Failures struct {
	Measured bool
	Impaired bool  // it is unreliable, or regains its clients after that
	Avoided  bool  // it is impaired, and its monitor makes clients leave
	Settled  bool  // Rate can be compared with that of another impaired member
	Rate     int   // in percent
	Regained int   // percentage of its clients that an impaired member has back
	Since    int64 // state clock at which its incident began

	wholePool bool // its pool is unreliable too
	past      bool // it has stopped failing, so Rate is old
	waits     bool // it has recovered, but counts as not measured, so that it takes no clients of others yet
	lowest    int  // for a pool: the rate of its best member
}

// failuresOf combines the failure verdicts on an endpoint's checks. It is that of the worst among the best checks that
// the endpoint needs. A check that follows a signal sends no probes, and has no say.
func failuresOf(s *policy.State, h *policy.Health, monitors []string, need int) Failures {
	if !h.Rated {
		return Failures{}
	}

	legacy := s.Feature < feature.ServerRates
	var list []Failures
	for i, id := range h.Checks {
		v, m := s.Verdicts.Ref(id), s.Monitor(monitors[i])
		switch {
		case v == nil || m == nil:
		case v.Status != policy.Up && (legacy || !keepsRate(v, h)):
		case m.Signal != nil:
			need--
		case v.Failures != nil:
			f := v.Failures
			one := Failures{Measured: true, Impaired: f.Impaired(), Settled: f.Settled, Rate: f.Rate, Regained: f.Ramp, Since: f.Began}
			one.Avoided = one.Impaired && m.AvoidsUnreliable()
			if !legacy {
				one.wholePool, one.past = f.Pool, f.Recovering()
			}
			if !legacy && f.Recovered() {
				one = Failures{waits: true}
			}
			list = append(list, one)
		case len(h.Checks) > 1:
			list = append(list, Failures{})
		}
	}

	if need < 1 || need > len(list) {
		return Failures{}
	}
	slices.SortFunc(list, func(a, b Failures) int { return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Rate, b.Rate)) })
	return list[need-1]
}

// keepsRate reports whether a check that is not up still has a say in the rate of an endpoint with the health h.
func keepsRate(v *policy.Verdict, h *policy.Health) bool {
	return (h.Provisional && v.Provisional) || (h.Flaky && v.Failures != nil && v.Failures.Flaky)
}

// rank orders failures from best to worst.
func (f *Failures) rank() int {
	switch {
	case f.Avoided:
		return 3
	case f.Impaired:
		return 2
	case !f.Measured:
		return 1
	}
	return 0
}

// currentFirst orders failures that continue before those that have ended.
func currentFirst(a, b *Failures) int {
	switch {
	case a.past == b.past:
		return 0
	case b.past:
		return -1
	}
	return 1
}

// clearlyBetter reports whether clients may be moved to f from a member that fails as from does.
func (f *Failures) clearlyBetter(from *Failures) bool {
	return f.Measured && 2*f.Rate < from.Rate && (!f.Impaired || (f.Settled && from.Settled))
}

// destinations holds the best of the places that clients could move to.
type destinations struct {
	reliable Failures
	impaired Failures // with a settled rate
}

func (d *destinations) add(f Failures) {
	if !f.Measured || (f.Impaired && !f.Settled) {
		return
	}

	best := &d.reliable
	if f.Impaired {
		best = &d.impaired
	}
	if !best.Measured || f.Rate < best.Rate {
		*best = f
	}
}

// clearlyBetter is like [Failures.clearlyBetter] for any of the destinations.
func (d *destinations) clearlyBetter(from *Failures) bool {
	return d.reliable.clearlyBetter(from) || d.impaired.clearlyBetter(from)
}

// AssumeFailures sets a hypothetical failure rate for the member, for explanations. It is up, and unreliable above the
// limit of the given monitor.
func (m *Member) AssumeFailures(rate int, by *monitor.Monitor) {
	m.Assume(policy.Up)
	impaired := rate > int(by.FailureLimit())
	m.Failures = Failures{Measured: true, Impaired: impaired, Avoided: impaired && by.AvoidsUnreliable(), Settled: true, Rate: rate}
}

// AssumeReliable is like [Member.AssumeFailures] with a rate of 0, but only for a member that is up and not measured.
// Rates are stored only while some neighbour is unreliable.
func (m *Member) AssumeReliable() {
	if m.Measured == policy.Up && m.Status == policy.Up && !m.Failures.Measured {
		m.Remarks = new(*m.Remarks)
		m.Failures = Failures{Measured: true}
	}
}

// withoutUnreliable removes the unreliable members from list that a clearly better one can replace, worst first. It
// removes at most half, and keeps the pool's minAvailable.
func (e *evaluation) withoutUnreliable(p *Pool, list []int) []int {
	if !e.tree.avoids || e.tier.asIfHealthy() || p.onlyPrimary || p.Panic != "" || e.class.spread != nil {
		return list
	}

	var unreliable []int
	var serving, reserves destinations
	active := 0 // members other than reserves
	for _, i := range list {
		m := &p.Members[i]
		if m.Weight == 0 {
			reserves.add(m.Failures)
			continue
		}

		active++
		serving.add(m.Failures)
		if m.Failures.Avoided && m.Failures.Regained == 0 {
			unreliable = append(unreliable, i)
		}
	}
	slices.SortStableFunc(unreliable, func(a, b int) int {
		x, y := &p.Members[a].Failures, &p.Members[b].Failures
		return cmp.Or(currentFirst(x, y), cmp.Compare(y.Rate, x.Rate))
	})

	most := len(list) - max((len(list)+1)/2, p.Min)
	leaving := map[int]bool{}
	for _, i := range unreliable {
		to := &serving
		if active-len(leaving) == 1 {
			to = &reserves
		}
		if len(leaving) < most && to.clearlyBetter(&p.Members[i].Failures) {
			leaving[i] = true
		} else if p.legacyRates {
			break
		}
	}

	if len(leaving) == 0 {
		return list
	}
	return slices.DeleteFunc(slices.Clone(list), func(i int) bool { return leaving[i] })
}

// alikeWithin is how many percentage points apart two failure rates may be and still count as alike. Measurements of the
// same rate rarely differ by more.
const alikeWithin = 15

// toleratedRate returns the highest failure rate at which a flaky member keeps its clients, because nothing that could
// take them is much better. It returns 0 unless all of those members are measured to be failing now.
func (t *Tree) toleratedRate() int {
	best := 100
	for _, p := range t.Pools {
		for i := range p.Members {
			switch m := &p.Members[i]; {
			case m.Drained != "" && !m.GivesWay:
			case m.Status == policy.Down && !m.flaky && m.Fallback == NoFallback:
			case !m.Failures.Impaired || m.Failures.past:
				return 0
			default:
				best = min(best, m.Failures.Rate)
			}
		}
	}
	return best + alikeWithin
}

// tolerates reports whether a member is served although it is marked down, because all others fail about as often.
func (t *Tree) tolerates(m *Member) bool {
	return t.tolerated > 0 && m.flaky && !m.hasHold && m.Failures.Rate <= t.tolerated
}

// down is like [pass.down], but allows for flaky members and spreads.
func (e *evaluation) down(m *Member) bool {
	return e.pass.down(m) && !e.tree.tolerates(m) && !(e.class.flakyIsUp && m.flaky) && !e.class.spread[m.ID]
}

// FailureReasons describes the impaired members and pools of the tree, for explanations.
func (t *Tree) FailureReasons() (list []string) {
	for _, p := range t.Pools {
		impaired := slices.DeleteFunc(slices.Clone(p.Members), func(m Member) bool { return !m.Failures.Impaired })
		if len(impaired) == 0 {
			continue
		}

		f, subject := impaired[0].Failures, "pool "+p.Name
		if len(impaired) < len(p.Members) {
			subject = impaired[0].ID
			if len(impaired) > 1 {
				subject += fmt.Sprintf(" (with %d more)", len(impaired)-1)
			}
		}

		effect := "its clients stay, because no monitor's maxFailureRate applies"
		switch {
		case f.Avoided && f.Rate <= t.tolerated && (impaired[0].Status != policy.Down || t.tolerates(&impaired[0])):
			effect = "its clients stay, because all their destinations fail about as often"
		case f.Avoided:
			effect = "its clients leave if they have a clearly better destination, for at most half of the service's pools"
		}
		list = append(list, fmt.Sprintf("%s is unreliable, with %d%% of its probes failed: %s", subject, f.Rate, effect))
	}
	return list
}
