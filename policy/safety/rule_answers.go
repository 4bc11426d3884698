package safety

import (
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/cowtree"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/internal/whatif"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// deadAnswerBreaches describes the clients that the change sends to endpoints that do not work, if a rule asks for healthy
// ones. Enough regions may be healthy, and yet be closed to those clients.
func (ck checker) deadAnswerBreaches(rule *policy.SafetyRule) (texts []message.Text) {
	if ck.after.Feature < feature.SteeredRules || !rule.CountsHealth() || rule.Overall {
		return nil
	}

	before := newRating(ck.before.State, nil, ck.before.rateHealth)
	after := newRating(ck.after.State, nil, ck.after.rateHealth)
	mayBeWorse := ck.mayBeWorse()
	more := 0
	for _, o := range ck.after.Services.Refs {
		if !rule.CoversService(&o.Spec) || !mayBeWorse(&o.Spec) {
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
func (s stateView) rateHealth(_ whatif.Side, a *whatif.Answer) (harm, bool) {
	if a.Tier == steer.Withheld {
		return harm{unfit: 1, dead: 1}, true
	}

	unfit := func(p *steer.Pool, i int) bool {
		return !whatif.Works(p, i) || (s.needsVerdict && p.Members[i].Pending)
	}
	dead := func(p *steer.Pool, i int) bool { return !whatif.Works(p, i) && p.Members[i].Measured == policy.Down }
	return harm{unfit: a.Share(unfit), dead: a.Share(dead)}, true
}

// mayBeWorse returns a function that reports whether the change takes something from a service that has an endpoint which is
// not up. The others need no evaluation.
func (ck checker) mayBeWorse() func(*policy.Service) bool {
	was, is := ck.before.State, ck.after.State
	view := newHealthView(is, nil)
	all := was.Templates.Sum() != is.Templates.Sum() || was.Regions.Sum() != is.Regions.Sum() ||
		!health.SameDomains(health.DownDomains(was, nil), view.domains)

	changed, controls := ck.changedTargets(), is.ActiveControls("")
	isSick := func(name string) bool {
		pool := &is.Pools.Ref(name).Spec
		return slices.ContainsFunc(pool.Endpoints, func(e policy.Endpoint) bool {
			h := view.endpointHealth(pool, &e)
			return (h.Status != policy.Up && len(h.Checks) > 0) || h.Status == policy.Down || controls.EffectOn(pool, &e).Down != ""
		})
	}

	return func(svc *policy.Service) bool {
		pools := slices.Collect(is.PoolsOf(svc))
		touched := all || changed["service/"+svc.ID()] || slices.ContainsFunc(pools, func(name string) bool { return changed["pool/"+name] })
		return touched && slices.ContainsFunc(pools, isSick)
	}
}

// changedTargets returns the pools and services that the change edits, or takes clients from.
func (ck checker) changedTargets() map[string]bool {
	changed := map[string]bool{}
	for _, id := range editedKeys(ck.before.Services, ck.after.Services) {
		changed["service/"+id] = true
	}
	for _, name := range editedKeys(ck.before.Pools, ck.after.Pools) {
		changed["pool/"+name] = true
	}

	for _, c := range slices.Concat(ck.controls.put, ck.controls.tightened) {
		target, err := policy.ParseTarget(c.Target)
		if err != nil || !removesTraffic(c) {
			continue
		}

		changed[c.Target] = true
		for pool := range ck.after.CoveredEndpoints(target) {
			changed["pool/"+pool.Name] = true
		}
	}
	return changed
}

// editedKeys returns the keys whose values differ between two tables. Unlike Touched, it gives the same on every node.
func editedKeys[T any](before, after *cowtree.Tree[T]) []string {
	return slices.DeleteFunc(after.Touched(before), func(key string) bool { return reflect.DeepEqual(before.Ref(key), after.Ref(key)) })
}

// describeDeadAnswer says that a group of a service's clients would get endpoints that do not work.
func (ck checker) describeDeadAnswer(svc *policy.Service, g clientGroup) message.Text {
	subject := sideName(svc.ID(), g.inside)
	remedy := ck.liftAdvice(":", func(c policy.Control) bool { return targetOverlaps(ck.after.State, c.Target, svc, nil) })
	if g.fence != "" {
		return message.Sprintf("requires healthy endpoints for %s; the %s clients that are fenced in %s would be sent to ones that are not, or to none%s", subject, g.kind, g.fence, remedy)
	}
	return message.Sprintf("requires healthy endpoints for %s; %s clients would be sent to ones that are not, or to none%s", subject, g.kind, remedy)
}
