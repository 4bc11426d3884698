package change

import (
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// liftGradually ramps a drain or share back in even steps over the given time, after which it is lifted.
func (tx *txn) liftGradually(c policy.Control, over units.Duration) error {
	switch {
	case c.Action != policy.Drain && c.Action != policy.Share:
		return apierr.Errorf(apierr.Invalid, `cannot end override %s gradually, because it is a %s; only a drain or a traffic share can end gradually, so omit "over" (--over) to end it immediately`, c.ID, c.Action)
	case over < 0 || over > policy.MaxRampOver:
		return apierr.Errorf(apierr.Invalid, `the "over" setting (how long the gradual traffic move takes) must be between 0 and %v, not %v`, policy.MaxRampOver, over)
	}

	if !c.Active() || c.KeptPercent() >= 100 { // the control has no effect yet
		tx.bumpRevision()
		return tx.liftControl(c)
	}

	r := policy.EvenRamp(c.KeptPercent(), over)
	if len(r.Steps) > 1 && r.Every < policy.MinRampEvery {
		return apierr.Errorf(apierr.Invalid, `the "over" setting (how long the gradual traffic move takes) is too short: %v cannot fit %d steps at least %v apart; use %v or more`, over, len(r.Steps), policy.MinRampEvery, policy.MinRampEvery*units.Duration(len(r.Steps)-1))
	}

	r.Done, r.At = len(r.Steps), tx.Clock-int64(r.Every)
	c.Phase = policy.Returning
	c.Problem = ""
	c.Why = nil
	c.AwaitsDestination = false
	c.Ramp = &r
	next, gone := tx.StepRamp(c, tx.Clock)
	tx.bumpRevision()
	if gone {
		return tx.liftControl(c)
	}

	tx.markMoved(&next)
	return tx.enforceControl(next)
}

// ExpireControls brings all controls up to the change's clock: it lifts expired ones, starts planned ones and advances
// ramps.
type ExpireControls struct{}

func (ExpireControls) apply(tx *txn) error {
	if len(tx.change.Override) > 0 {
		return apierr.Errorf(apierr.Invalid, "the request to start and end scheduled drains was refused, because it may not override safety rules; send it without an override")
	}

	tx.checkPerControl = true
	var all []policy.Control
	for _, c := range tx.Controls.All {
		all = append(all, c)
	}

	ahead := tx.TTLLeadTime()
	for _, c := range all { // lift first, so that ending controls make starting ones safe
		if _, over := c.NextPhase(tx.Clock, ahead); over {
			tx.bumpRevision()
			if err := tx.liftControl(c); err != nil {
				c.ExpiresAt = tx.Clock + int64(expiryRetry)
				c.Problem, c.Why = tx.Explain(message.Coded("lift-refused", "expired: %s", err))
				tx.Controls.Set(c.ID, c)
			}
		}
	}

	for _, c := range all {
		next, over := c.NextPhase(tx.Clock, ahead)
		switch {
		case over:
		case next != c.Phase:
			tx.bumpRevision()
			c.Phase = next
			if next != policy.InForce {
				tx.markTTLLowered(&c)
				tx.Controls.Set(c.ID, c)
				break
			}

			tx.markMoved(&c)
			if err := tx.startControl(c); err != nil {
				c.Phase = policy.Refused
				c.Problem, c.Why = tx.Explain(message.Coded("start-refused", "%s", err))
				tx.Controls.Set(c.ID, c)
			} else {
				tx.awaitDestination(c.ID)
			}
		case c.HasStepsLeft():
			tx.advanceRamp(c)
		case hasFoundDestination(tx.State, c):
			tx.stopGivingWay(c)
		}
	}

	return nil
}

// advanceRamp takes the ramp step that is due. If the step would be unsafe, the ramp waits and records why.
func (tx *txn) advanceRamp(c policy.Control) {
	next, gone := nextStep(tx.State, c, tx.Clock)
	if next.SameStep(c) && !gone {
		return
	}

	tx.bumpRevision()
	if gone {
		tx.Controls.Delete(c.ID)
		return
	}

	tx.markMoved(&next)
	if next.KeptPercent() == c.KeptPercent() {
		tx.Controls.Set(next.ID, next)
		return
	}

	if err := tx.enforceControl(next); err != nil {
		r := *c.Ramp
		c.Ramp = &r
		c.Problem, c.Why = tx.Explain(message.Coded("step-refused", "%s", err))
		r.At = tx.Clock
		if c.Phase != policy.Returning { // a returning control waits but keeps its phase
			r.Unsafe, c.Phase = true, policy.Paused
		}
		tx.Controls.Set(c.ID, c)
	}
}

// markMoved records the log index at which a control last advanced. Below feature.Drill it does not, because
// older nodes would not.
func (tx *txn) markMoved(c *policy.Control) {
	if tx.Feature >= feature.Drill {
		c.Moved = tx.Index
	}
}

// ControlsDue reports whether ExpireControls would start or end a control, or forget an ended drain, at the time now on
// the state's clock.
func ControlsDue(s *policy.State, now int64) bool {
	longest := sync.OnceValue(s.TTLLeadTime) // Ahead visits every service
	for _, c := range s.Controls.All {
		var ahead units.Duration
		if c.Phase == policy.Planned || c.Phase == policy.Imminent {
			ahead = longest()
		}
		if next, over := c.NextPhase(now, ahead); over || next != c.Phase {
			return true
		}
	}

	return len(oldUndrains(s, now)) > 0
}

// RampStepsDue reports whether ExpireControls would advance, reverse or pause a ramp at the time now on the state's clock,
// or have a drain stop giving way. It evaluates conditions, so it is slower than [ControlsDue].
func RampStepsDue(s *policy.State, now int64) bool {
	for _, c := range s.Controls.All {
		if next, gone := nextStep(s, c, now); gone || !next.SameStep(c) || hasFoundDestination(s, c) {
			return true
		}
	}
	return false
}
