package window

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// aheadOfPromotion reports whether an endpoint is its pool's replicated primary, but this node has already stopped
// sending writers to it. A node that only doubts the primary still sends writers to it, unless the pool refuses them.
func aheadOfPromotion(s *snapshot.Snapshot, endpoint string) bool {
	pool, name := policy.SplitEndpointID(endpoint)
	p, _ := s.State.Primaries.Get(pool)
	if p.Endpoint != name || !s.OverridesPrimary(pool) {
		return false
	}

	o, _ := s.State.Pools.Get(pool)
	return s.Primary(pool).Endpoint != name || o.Spec.Unconfirmed == policy.UnconfirmedRefuse
}

// confirmPromotions returns the departures of old primaries that left this node's answers before their successors
// were committed. Nothing leaves the answers at such a commit, but the promotion's window and report need a departure.
// swap holds the index and times of the swap from old to next.
func (t *tracker) confirmPromotions(old, next *snapshot.Snapshot, swap Departure) (confirmed []Departure) {
	t.unconfirmed = slices.DeleteFunc(t.unconfirmed, func(e Departure) bool {
		var promoted bool
		e.cause, e.by, e.decided, promoted = promotionCause(old.State, next.State, e.endpoint)
		if promoted {
			e.index = swap.index
			e.applied = swap.applied
			e.movedAt = e.leftAt
			e.leftAt = swap.leftAt

			if e.until.Before(e.leftAt) {
				e.until = e.leftAt
			}
			confirmed = append(confirmed, e)
		}
		return !aheadOfPromotion(next, e.endpoint)
	})
	return confirmed
}

// promotionCause is like departureCause, but reports only whether another primary replaced the endpoint.
func promotionCause(was, is *policy.State, endpoint string) (cause, by string, decided int64, ok bool) {
	pool, name := policy.SplitEndpointID(endpoint)
	before, _ := was.Primaries.Get(pool)
	now, _ := is.Primaries.Get(pool)
	if before.Endpoint != name || now.Endpoint == name || now.Endpoint == "" {
		return "", "", 0, false
	}
	if slices.Contains(now.Peers, name) { // it still takes writes, so a drain or another monitor took it out
		return "", "", 0, false
	}
	if h, ok := was.Handovers.Get(pool); ok && h.From == name {
		return string(policy.Drain), "control/" + h.Control, now.Since, true
	}
	return policy.DeparturePromotion, "pool/" + pool, now.Since, true
}
