package notify

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/safety"
)

// markPlanned lowers a failure to a warning, so that it pages nobody, because it follows from a drain.
func (c *condition) markPlanned() {
	c.severity = notification.Warning
	c.text += " (expected during a drain)"
}

// inSwitchover reports whether a pool may be without a primary because its primary was drained.
func inSwitchover(s *policy.State, pool string) bool {
	h, drained := s.Handovers.Get(pool)
	primary, _ := s.Primaries.Get(pool)
	return drained && (h.Phase == policy.HandoverSwitching || (h.Phase == policy.HandoverWaiting && h.Problem == "" && s.Clock-primary.Lost < int64(safety.PrimaryGrace)))
}

// isHealthyStandby reports whether an endpoint is a working replica, and down only because its monitors want the
// primary.
func isHealthyStandby(s *policy.State, pool *policy.Pool, e *policy.Endpoint, h policy.Health) bool {
	names, _ := pool.MonitorsOf(e).Names()
	return !slices.ContainsFunc(names, func(name string) bool {
		id := policy.CheckID(pool, e, name)
		if !slices.Contains(h.Down, id) {
			return false
		}
		v, _ := s.Verdicts.Get(id)
		o, _ := s.Monitors.Get(name)
		return !o.Spec.RequiresPrimary() || v.Standing == nil || v.Standing.Role != monitor.RoleReplica
	})
}

// outdated reports whether the conditions of old may be wrong for next, although verdicts and configuration are the
// same.
func (conds conditions) outdated(old, next *policy.State) bool {
	if old.Primaries.Sum() != next.Primaries.Sum() || old.Handovers.Sum() != next.Handovers.Sum() {
		return true
	}

	for pool := range next.Handovers.Refs {
		if inSwitchover(old, pool) != inSwitchover(next, pool) {
			return true
		}
	}

	if old.Controls.Sum() != next.Controls.Sum() {
		for _, c := range conds {
			if c.down { // controls matter only then
				return true
			}
		}
	}
	return false
}

// DescribeControlEnd returns the words that complete "drain of region/eu ..." for a control that is no longer in s, such as
// "lifted" or "expired". ok is false if a drill used the control only to lower TTLs.
func DescribeControlEnd(s *policy.State, c policy.Control) (text string, ok bool) {
	switch {
	case c.Phase == policy.Imminent && c.Drill != "":
		return "", false
	case c.ExpiresAt != 0 && c.ExpiresAt <= s.Clock:
		text = "expired"
	case !c.Active():
		text = "cancelled"
	default:
		text = "lifted"
	}

	for _, other := range s.Controls.Refs {
		if other.Target == c.Target && other.Action == c.Action && other.Active() {
			return fmt.Sprintf("(%s) %s, but %s still applies", c.ID, text, other.ID), true
		}
	}
	return text, true
}
