package safety

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// StrandedService returns a service whose clients would leave working endpoints for ones that do not work, if a control
// of s took full effect. It returns "" if there is none. Unmonitored endpoints work, and those that await a verdict do not.
// If recovered is set, the control's own endpoints are assumed to work.
func StrandedService(s *policy.State, c policy.Control, recovered bool) string {
	without := *s
	without.Controls = s.Controls.Copy()
	without.Controls.Delete(c.ID)

	c.Phase, c.Ramp, c.AwaitsDestination = policy.InForce, nil, false
	ck := checker{before: stateView{&without, true}, after: stateView{s.WithControls([]policy.Control{c}), true}}

	var assume whatif.Assumption
	if recovered {
		statuses := map[string]policy.Status{}
		for _, id := range s.EndpointsOf(c.Selection()) {
			statuses[id] = policy.Up
		}
		assume = whatif.Statuses(statuses)
	}

	rate := func(a *whatif.Answer) (harm, bool) {
		if a.IPv4Only {
			return harm{}, true
		}
		return ck.after.rateHealth(a)
	}

	before, after := newRating(ck.before.State, assume, rate), newRating(ck.after.State, assume, rate)

	// The leader asks every second while a control waits, and the reason seldom changes.
	if c.Why.GetCode() == message.NoDestination && len(c.Why.Args) > 0 {
		if o := s.Services.Ref(c.Why.Args[0]); o != nil && len(ck.worseOff(&o.Spec, before, after)) > 0 {
			return c.Why.Args[0]
		}
	}

	takesFrom, isSick := ck.takesFrom(), ck.after.sickness()
	for id, o := range s.Services.Refs {
		if takesFrom(&o.Spec) && isSick(&o.Spec) && len(ck.worseOff(&o.Spec, before, after)) > 0 {
			return id
		}
	}
	return ""
}
