package safety

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// deadAnswerBreaches describes the clients that the change sends to endpoints that do not work, if a rule asks for healthy
// ones. Enough regions may be healthy, and yet be closed to those clients.
func (ck checker) deadAnswerBreaches(rule *policy.SafetyRule) (texts []message.Text) {
	if ck.after.Feature < feature.SteeredRules || !rule.CountsHealth() || rule.Overall {
		return nil
	}

	before := newRating(ck.before.State, nil, ck.before.rateHealth)
	after := newRating(ck.after.State, nil, ck.after.rateHealth)
	takesFrom, isSick := ck.takesFrom(), ck.after.sickness()
	more := 0
	for _, o := range ck.after.Services.Refs {
		if !rule.CoversService(&o.Spec) || !takesFrom(&o.Spec) || !isSick(&o.Spec) {
			continue
		}

		switch groups := ck.worseOff(&o.Spec, before, after); {
		case len(groups) == 0:
		case len(texts) == maxListed:
			more++
		default:
			texts = append(texts, ck.describeDeadAnswer(&o.Spec, groups[0]))
		}
	}

	if more > 0 {
		texts = append(texts, message.Sprintf("would also be broken by this change for %d more services, which are not listed here", more))
	}
	return texts
}

// rateHealth rates an answer by whether its endpoints work.
func (s stateView) rateHealth(a *whatif.Answer) (harm, bool) {
	if a.Tier == steer.Withheld {
		return harm{unfit: 1, dead: 1}, true
	}

	dead := func(p *steer.Pool, i int) bool {
		m := &p.Members[i]
		return (!whatif.Works(p, i) && m.Measured == policy.Down) || (a.Kind == policy.IPv6 && m.HasDeadIPv6())
	}
	unfit := func(p *steer.Pool, i int) bool {
		return dead(p, i) || !whatif.Works(p, i) || (s.needsVerdict && p.Members[i].Pending)
	}
	return harm{unfit: a.Share(unfit), dead: a.Share(dead)}, true
}

// sickness returns a function that reports whether a service has an endpoint or an address that is not known to work. The
// others need no evaluation.
func (s stateView) sickness() func(*policy.Service) bool {
	view, controls := newHealthView(s.State, nil), s.ActiveControls("")
	isDown := func(a policy.AddressHealth) bool { return a.Status == policy.Down }

	return func(svc *policy.Service) bool {
		for pool, e := range endpointsOf(s.State, svc) {
			h := view.endpointHealth(pool, e)
			pending := h.Status == policy.Unknown && len(h.Checks) > 0
			if pending || h.Status == policy.Down || controls.EffectOn(pool, e).Down != "" || slices.ContainsFunc(s.AddressHealth(pool, e, nil), isDown) {
				return true
			}
		}
		return false
	}
}

// describeDeadAnswer says that a group of a service's clients would get endpoints that do not work.
func (ck checker) describeDeadAnswer(svc *policy.Service, g clientGroup) message.Text {
	subject := sideName(svc.ID(), g.inside)
	remedy := ck.liftAdvice(":", func(c policy.Control) bool { return targetOverlaps(ck.after.State, c.Selection(), svc, nil) })
	if g.fence != "" {
		return message.Sprintf("requires healthy endpoints for %s; the %s clients that are fenced in %s would be sent to ones that are not, or to none%s", subject, g.kind, g.fence, remedy)
	}
	return message.Sprintf("requires healthy endpoints for %s; %s clients would be sent to ones that are not, or to none%s", subject, g.kind, remedy)
}
