package steer

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// A ramp holds clients back where they went during the failure. If that was the rest of the member's pool, the ramp applies
// only while the rest can still serve them. Otherwise the same clients would lose one member after another, and fail over.

// CanSpare reports whether the pool has the clients of its member i without that member. Those that are themselves regaining
// their clients from other pools do not count.
func (p *Pool) CanSpare(i int) bool {
	return p.canSpare(i, func(j int) bool { return p.Members[j].percentages().recovery < 100 && !p.Members[j].rampsInPool })
}

// canSpare reports whether the pool can serve the clients of member i without it, and without the members that are out. A
// reserve, a primary or a member with fewer kinds of answer is enough only if the pool has no closer substitute.
func (p *Pool) canSpare(i int, out func(j int) bool) bool {
	var serving, substitutes, servingSubstitutes int
	for j := range p.Members {
		other := &p.Members[j]
		serves := j != i && !out(j) && other.Drained == "" && other.Status != policy.Down && !other.Pending
		if serves {
			serving++
		}

		if j != i && other.substitutesFor(&p.Members[i]) {
			substitutes++
			if serves {
				servingSubstitutes++
			}
		}
	}
	return serving >= max(1, p.Min) && (substitutes == 0 || servingSubstitutes > 0)
}

// substitutesFor reports whether m is among the first to get all the clients of another member of its pool.
func (m *Member) substitutesFor(other *Member) bool {
	for k, has := range other.Has {
		if has && !m.Has[k] {
			return false
		}
	}
	return !m.Primary && (m.Weight > 0 || other.Weight == 0)
}

// keptClientsOf reports whether the pool kept the clients of a ramping member while that was down or unreliable.
func (p *Pool) keptClientsOf(m *Member) bool {
	if m.percentages().recovery < 100 {
		return m.rampsInPool
	}

	stayedReliable := func(other Member) bool {
		return other.substitutesFor(m) && !other.Failures.Impaired && (other.Status != policy.Down || other.Fell > m.Failures.Since)
	}
	return !p.legacyRamps && slices.ContainsFunc(p.Members, stayedReliable)
}

// keepNeeded cancels the ramps of the members that the pool needs, if it kept their clients during their failures. remarks
// holds the results of remarksWithout. Those that recovered first are kept first, because they are the warmest.
func (p *Pool) keepNeeded(remarks []*Remarks) {
	var ramping []int
	for i, r := range remarks {
		if r != nil && (r.Drained == "" || r.Drained == byRamp) && p.keptClientsOf(&p.Members[i]) {
			ramping = append(ramping, i)
		}
	}
	slices.SortStableFunc(ramping, func(i, j int) int { return cmp.Compare(p.Members[i].Since, p.Members[j].Since) })

	isOut := func(j int) bool { return remarks[j] != nil }
	var needed *Member // the last that was
	for _, i := range ramping {
		m := &p.Members[i]
		if needed != nil && m.Since-needed.Since <= int64(m.probeSkew) { // they recovered together, and share the load
			remarks[i] = nil
		} else if !p.canSpare(i, isOut) {
			remarks[i], needed = nil, m
		}
	}
}
