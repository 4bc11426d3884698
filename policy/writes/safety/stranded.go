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

	var assume whatif.Assumption
	if recovered {
		statuses := map[string]policy.Status{}
		for _, id := range s.EndpointsOf(c.Selection()) {
			statuses[id] = policy.Up
		}
		assume = whatif.Statuses(statuses)
	}

	// The leader asks every second while a control waits, and the reason seldom changes.
	var likely string
	if c.Why.GetCode() == message.NoDestination && len(c.Why.Args) > 0 {
		likely = c.Why.Args[0]
	}
	return stranded(&without, s.WithControls([]policy.Control{c}), assume, likely)
}

// StrandedBetween is like [StrandedService] for two states that differ only in their controls.
func StrandedBetween(was, is *policy.State) string {
	var measured whatif.Assumption
	return stranded(was, is, measured, "")
}

// stranded implements StrandedService and StrandedBetween. It tries the service likely first, if there is one.
func stranded(was, is *policy.State, assume whatif.Assumption, likely string) string {
	ck := checker{before: stateView{was, true}, after: stateView{is, true}}
	rate := func(a *whatif.Answer) (harm, bool) {
		if a.IPv4Only {
			return harm{}, true
		}
		return ck.after.rateHealth(a)
	}

	before, after := newRating(was, assume, rate), newRating(is, assume, rate)
	if o := is.Services.Ref(likely); o != nil && len(ck.worseOff(&o.Spec, before, after)) > 0 {
		return likely
	}

	takesFrom, isSick := ck.takesFrom(), ck.after.sickness()
	for id, o := range is.Services.Refs {
		if takesFrom(&o.Spec) && isSick(&o.Spec) && len(ck.worseOff(&o.Spec, before, after)) > 0 {
			return id
		}
	}
	return ""
}
