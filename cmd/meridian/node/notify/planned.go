package notify

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/safety"
)

// planned keeps a failure from paging anybody, because it follows from a drain.
func (c *condition) planned() {
	c.severity = policy.Warning
	c.text += " (expected during a drain)"
}

// switching reports whether a pool may be without a primary because its primary was drained.
func switching(s *policy.State, pool string) bool {
	h, drained := s.Handovers.Get(pool)
	is, _ := s.Primaries.Get(pool)
	return drained && (h.Phase == policy.HandoverSwitching || h.Phase == policy.HandoverWaiting && h.Problem == "" && s.Clock-is.Lost < int64(safety.PrimaryGrace))
}

// standby reports whether an endpoint is a working replica, and down only because its monitors want the primary.
func standby(s *policy.State, pool *policy.Pool, e *policy.Endpoint, h policy.Health) bool {
	names, _ := pool.SetOf(e).Names()
	return !slices.ContainsFunc(names, func(name string) bool {
		id := policy.CheckID(pool, e, name)
		if !slices.Contains(h.Down, id) {
			return false
		}
		v, _ := s.Verdicts.Get(id)
		o, _ := s.Monitors.Get(name)
		return !o.Spec.WantsPrimary() || v.Standing == nil || v.Standing.Role != policy.RoleReplica
	})
}

// outdated reports whether the picture of old may not fit next, although verdicts and configuration are the same.
func (p picture) outdated(old, next *policy.State) bool {
	if old.Primaries.Sum() != next.Primaries.Sum() || old.Handovers.Sum() != next.Handovers.Sum() {
		return true
	}
	for pool := range next.Handovers.Refs {
		if switching(old, pool) != switching(next, pool) {
			return true
		}
	}
	if old.Controls.Sum() != next.Controls.Sum() {
		for _, c := range p {
			if c.down { // controls matter only then
				return true
			}
		}
	}
	return false
}

// ControlEnd completes the sentence "drain of region/eu ..." about a control that is no longer in a state.
// ok is false for one with which a drill only lowered TTLs.
func ControlEnd(s *policy.State, c policy.Control) (text string, ok bool) {
	switch {
	case c.Phase == policy.Near && c.Drill != "":
		return "", false
	case c.ExpiresAt != 0 && c.ExpiresAt <= s.Clock:
		text = "expired"
	case !c.Acts():
		text = "cancelled"
	default:
		text = "lifted"
	}
	for _, other := range s.Controls.Refs {
		if other.Target == c.Target && other.Action == c.Action && other.Acts() {
			return fmt.Sprintf("(%s) %s, but %s still applies", c.ID, text, other.ID), true
		}
	}
	return text, true
}
