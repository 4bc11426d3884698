package change

import (
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// liftGradually ramps a drain or share back in even steps over the given time, after which it is lifted.
func (d *making) goBack(c policy.Control, over policy.Duration) error {
	switch {
	case c.Action != policy.Drain && c.Action != policy.Share:
		return policy.Errorf(policy.Invalid, "%s is a %s and can only be lifted immediately; only drains and shares can be lifted gradually", c.ID, c.Action)
	case over < 0 || over > policy.MaxRampOver:
		return policy.Errorf(policy.Invalid, "over must be between 0 and %v, not %v", policy.MaxRampOver, over)
	}
	if !c.Acts() || c.Kept() >= 100 { // the control has no effect yet
		d.revise()
		return d.lift(c)
	}
	r := policy.Even(c.Kept(), over)
	if len(r.Steps) > 1 && r.Every < policy.MinRampEvery {
		return policy.Errorf(policy.Invalid, "over is too short: %v cannot fit %d steps at least %v apart; use %v or more", over, len(r.Steps), policy.MinRampEvery, policy.MinRampEvery*policy.Duration(len(r.Steps)-1))
	}
	r.Done, r.At = len(r.Steps), d.Clock-int64(r.Every)
	c.Phase, c.Problem, c.Why, c.Ramp = policy.Returning, "", nil, &r
	next, gone := d.Step(c, d.Clock)
	d.revise()
	if gone {
		return d.lift(c)
	}
	d.moves(&next)
	return d.control(next)
}

// ExpireControls brings all controls up to the change's clock: it lifts expired ones, starts planned ones and advances
// ramps.
type ExpireControls struct{}

func (ExpireControls) apply(d *making) error {
	if len(d.change.Override) > 0 {
		return policy.Errorf(policy.Invalid, "scheduled starts and expiries cannot override a safety rule")
	}
	d.each = true
	var all []policy.Control
	for _, c := range d.Controls.All {
		all = append(all, c)
	}
	ahead := d.Ahead()
	for _, c := range all { // lift first, so that ending controls make starting ones safe
		if _, over := c.Next(d.Clock, ahead); over {
			d.revise()
			if err := d.lift(c); err != nil {
				c.ExpiresAt = d.Clock + int64(holdOver)
				c.Problem, c.Why = d.Explain(message.Coded("lift-refused", "expired: %s", err))
				d.Controls.Set(c.ID, c)
			}
		}
	}
	for _, c := range all {
		next, over := c.Next(d.Clock, ahead)
		switch {
		case over:
		case next != c.Phase:
			d.revise()
			c.Phase = next
			if next != policy.InForce {
				d.lowersTTL(&c)
				d.Controls.Set(c.ID, c)
				break
			}
			d.moves(&c)
			if err := d.begin(c); err != nil {
				c.Phase = policy.Refused
				c.Problem, c.Why = d.Explain(message.Coded("start-refused", "%s", err))
				d.Controls.Set(c.ID, c)
			}
		case c.OnItsWay():
			d.step(c)
		}
	}
	return nil
}

// advanceRamp takes the ramp step that is due. If the step would be unsafe, the ramp waits and records why.
func (d *making) step(c policy.Control) {
	next, gone := d.Step(c, d.Clock)
	if next.At(c) && !gone {
		return
	}
	d.revise()
	if gone {
		d.Controls.Delete(c.ID)
		return
	}
	d.moves(&next)
	if next.Kept() == c.Kept() {
		d.Controls.Set(next.ID, next)
		return
	}
	if err := d.control(next); err != nil {
		r := *c.Ramp
		c.Ramp = &r
		c.Problem, c.Why = d.Explain(message.Coded("step-refused", "%s", err))
		if r.At = d.Clock; c.Phase != policy.Returning { // a returning control waits but keeps its phase
			r.Unsafe, c.Phase = true, policy.Paused
		}
		d.Controls.Set(c.ID, c)
	}
}

// markMoved records the log index at which a control last advanced. Below policy.FeatureDrill it does not, because
// older nodes would not.
func (d *making) moves(c *policy.Control) {
	if d.Feature >= policy.FeatureDrill {
		c.Moved = d.Index
	}
}

// Overdue reports whether ExpireControls would start or end a control at the time now on the state's clock.
func Overdue(s *policy.State, now int64) bool {
	longest := sync.OnceValue(s.Ahead) // Ahead visits every service
	for _, c := range s.Controls.All {
		var ahead policy.Duration
		if c.Phase == policy.Planned || c.Phase == policy.Near {
			ahead = longest()
		}
		if next, over := c.Next(now, ahead); over || next != c.Phase {
			return true
		}
	}
	return false
}

// Unsteady reports whether ExpireControls would advance, reverse or pause a ramp at the time now on the state's clock.
// It evaluates conditions, so it is slower than [Overdue]. Calling it once a second is enough.
func Unsteady(s *policy.State, now int64) bool {
	for _, c := range s.Controls.All {
		if next, gone := s.Step(c, now); gone || !next.At(c) {
			return true
		}
	}
	return false
}
