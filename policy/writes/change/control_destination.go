package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// An immediate drain is refused if its clients have no destination that works. Nobody would see the refusal of a later step
// or of a scheduled start, so these wait until there is one.

// waitsForDestinations reports whether a control is one that must wait.
func waitsForDestinations(s *policy.State, c *policy.Control) bool {
	return s.Feature >= feature.Destinations && (c.Action == policy.Drain || (c.Action == policy.Share && c.Share == 0))
}

// nextStep is like [policy.State.StepRamp], but pauses a ramp instead of moving clients from working endpoints to dead ones.
func nextStep(s *policy.State, c policy.Control, now int64) (next policy.Control, gone bool) {
	next, gone = s.StepRamp(c, now)
	resumes := c.Phase == policy.Paused && next.Phase == policy.Ramping
	if gone || (!resumes && next.KeptPercent() >= c.KeptPercent()) || !waitsForDestinations(s, &c) {
		return next, gone
	}

	service := safety.StrandedService(s, c, false)
	switch {
	case service == "":
		return next, false
	case c.Why.GetCode() == message.NoDestination:
		return c, false
	}

	r := *c.Ramp
	r.Unsafe = false
	c.Ramp, c.Phase = &r, policy.Paused
	c.Problem, c.Why = s.Explain(message.Coded(message.NoDestination,
		"its next step would leave clients of %s with no working server; it goes on by itself once they have one", service))
	return c, false
}

// awaitDestination has a control that has just taken full effect give way, if it would leave clients with nothing that works.
// It reports whether it does.
func (tx *txn) awaitDestination(id string) bool {
	c, _ := tx.Controls.Get(id)
	if !waitsForDestinations(tx.State, &c) || c.Phase != policy.InForce || c.KeptPercent() > 0 {
		return false
	}

	service := safety.StrandedService(tx.State, c, true) // its own servers may be the first to recover
	if service == "" {
		return false
	}

	c.AwaitsDestination = true
	c.Problem, c.Why = tx.Explain(message.Coded(message.NoDestination,
		"it gives way to clients of %s, who have no other working server; keep its servers running until they have one", service))
	tx.Controls.Set(id, c)
	return true
}

// hasFoundDestination reports whether a control that awaits a destination no longer needs to. The failure of its own servers
// is no reason to stop, because they may be the first to recover.
func hasFoundDestination(s *policy.State, c policy.Control) bool {
	return c.AwaitsDestination && safety.StrandedService(s, c, true) == ""
}

// stopGivingWay lets a control that has awaited a destination take full effect.
func (tx *txn) stopGivingWay(c policy.Control) {
	c.AwaitsDestination = false
	c.Problem, c.Why = "", nil

	tx.bumpRevision()
	tx.markMoved(&c)
	tx.Controls.Set(c.ID, c)
}
