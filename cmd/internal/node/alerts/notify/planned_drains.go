package notify

import (
	"math"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// markPlanned lowers a failure to a warning, so that it pages nobody, because it follows from a drain.
func (c *condition) markPlanned() {
	c.severity, c.planned = notification.Warning, true
	c.text += " (expected during a drain)"
}

// outdated reports whether the conditions of old may be wrong for next.
func (conds conditions) outdated(old, next *policy.State) bool {
	if assess.Differs(old, next) {
		return true
	}

	const recheck = int64(5 * time.Second)
	controls, later := old.Controls.Sum() != next.Controls.Sum(), old.Clock/recheck != next.Clock/recheck
	if controls || later {
		for _, c := range conds {
			if (controls && c.down) || (later && c.flaps) { // controls and time matter only then
				return true
			}
		}
	}
	return controls && hasDeadAddress(next)
}

// hasDeadAddress reports whether one address of an endpoint is down. That has no condition, but a drain can send clients
// to it.
func hasDeadAddress(s *policy.State) bool {
	for id, v := range s.Verdicts.Refs {
		if v.Status == policy.Down && policy.IsAddressCheck(id) {
			return true
		}
	}
	return false
}

// nextDue returns the first time after now, on the state's clock, at which a condition changes by itself, or math.MaxInt64.
func (conds conditions) nextDue(now int64) int64 {
	due := int64(math.MaxInt64)
	for _, c := range conds {
		if c.due > now {
			due = min(due, c.due)
		}
	}
	return due
}
