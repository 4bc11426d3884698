package steer

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// UpdatePanic recomputes whether the pool is in panic mode, which means that health would remove more members than
// panicThreshold allows. Call it again after changing a member's status.
//
// It counts only undrained members with a weight that have a verdict or are forced. A member that awaits its first
// verdict was never served, so health does not remove it, and a reserve stays a reserve.
func (p *Pool) UpdatePanic() {
	var up, passing, counted int
	for i := range p.Members {
		if m := &p.Members[i]; m.countsForPanic() {
			counted++
			if m.Status == policy.Up || (m.flaky && p.legacyRates) {
				up++
			} else if m.Fallback == Passing {
				passing++
			}
		}
	}

	p.Panic, p.recovers = "", false
	if p.Threshold != 0 && up > 0 && !p.Threshold.Reached(up, counted) {
		p.Panic = fmt.Sprintf("panic: %d of %d endpoints are down, too many to remove (panicThreshold %v)", counted-up, counted, p.Threshold)
		p.recovers = p.Threshold.Reached(up+passing, counted)
	}
}

// countsForPanic reports whether the member counts towards the pool's panic threshold.
func (m *Member) countsForPanic() bool {
	return m.Weight > 0 && m.Drained == "" && (m.Forced != "" || (m.Measured != policy.Unknown && m.Status != policy.Unknown))
}

// Panics reports whether the pool is in panic mode for a kind of answer. It never is if all members with that kind are
// down, since it would then keep clients that another pool can serve.
func (p *Pool) Panics(k policy.AnswerKind) bool {
	return p.panicsFor(func(m *Member) bool { return m.Has[k] })
}

// ServesInPanic reports whether a member is down but served anyway because the pool is in panic mode.
func (p *Pool) ServesInPanic(m *Member, k policy.AnswerKind) bool {
	return m.Status == policy.Down && p.panicKeeps(m) && p.Panics(k)
}

// panicKeeps reports whether panic mode would serve a member that is down.
func (p *Pool) panicKeeps(m *Member) bool {
	return m.countsForPanic() && (!p.recovers || m.Fallback == Passing)
}

// panicsFor is like [Pool.Panics] for the members that want accepts.
func (p *Pool) panicsFor(want func(*Member) bool) bool {
	return p.Panic != "" && slices.ContainsFunc(p.Members, func(m Member) bool { return want(&m) && m.countsForPanic() && m.Status == policy.Up })
}
