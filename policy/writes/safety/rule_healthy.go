package safety

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// healthyMeasures measures a rule's minimum over the endpoints that are not drained, down or unreliable. Unless the rule
// is for all services together, it measures each side of those of the given services that the rule covers.
func (s stateView) healthyMeasures(rule *policy.SafetyRule, services serviceSeq) (list []measure) {
	view := newHealthView(s.State, nil)
	if rule.Overall {
		left := s.healthyCoverage(view, s.poolsInUse(), "")
		return healthyAtLeastMeasures(rule.AtLeast, left, allServices, nil)
	}

	for id, o := range services {
		if !rule.CoversService(&o.Spec) {
			continue
		}

		for side, inside := range o.Spec.Sides {
			left := s.healthyCoverage(view, slices.Collect(s.PoolsOf(side)), id)
			list = append(list, healthyAtLeastMeasures(rule.AtLeast, left, sideName(id, inside), &o.Spec)...)
		}
	}
	return list
}

// healthyCoverage returns the regions, providers and capacity of the healthy, undrained endpoints of some pools. The
// controls on a service count too, unless service is "".
func (s stateView) healthyCoverage(view healthView, pools []string, service string) steer.Coverage {
	controls := s.ActiveControls(service).WithoutServiceForceDowns()
	return steer.CoverageOf(s.State, pools, func(pool *policy.Pool, e *policy.Endpoint) bool {
		effect := controls.EffectOn(pool, e)
		if effect.Drained != "" || effect.Down != "" {
			return false
		}

		forcedUp := effect.Up != ""
		return forcedUp || s.isHealthy(view, pool, e)
	})
}

// isHealthy reports whether a rule can rely on an endpoint, by its verdicts alone.
func (s stateView) isHealthy(view healthView, pool *policy.Pool, e *policy.Endpoint) bool {
	h := view.endpointHealth(pool, e)
	if h.Status == policy.Down {
		return false
	}

	awaitsVerdict := h.Status == policy.Unknown && len(h.Checks) > 0
	if awaitsVerdict && s.needsVerdict {
		return false
	}

	unreliable := h.Rated && s.CountsAsUnreliable(pool, e)
	return !unreliable
}

// healthyAtLeastMeasures is like atLeastMeasures for a rule that counts only healthy endpoints, and has its own wording.
// Old feature levels hash that wording.
func healthyAtLeastMeasures(want *policy.AtLeast, left steer.Coverage, subject string, svc *policy.Service) []measure {
	var list []measure
	for _, count := range placeCounts(want, left) {
		if count.want <= 0 {
			continue
		}

		requirement := fmt.Sprintf("requires a healthy, undrained endpoint %s %d of the %ss of %s",
			count.preposition, count.want, count.kind, subject)

		m := count.measure(subject, svc)
		m.countsHealth = true
		m.text = message.Raw(fmt.Sprintf("%s; %d would be left (%s)", requirement, len(count.left), summarize(count.left)))
		m.finding = requirement + ", and has " + countAndList(count.left)
		list = append(list, m)
	}

	if want.Capacity > 0 {
		requirement := fmt.Sprintf("requires %v of the capacity of %s to be healthy and undrained", want.Capacity, subject)

		m := capacityMeasure(want, left, subject, svc)
		m.countsHealth = true
		m.text = message.Raw(fmt.Sprintf("%s; %.4g%% would be left", requirement, left.Capacity))
		m.finding = fmt.Sprintf("%s, and has %.4g%%", requirement, left.Capacity)
		list = append(list, m)
	}
	return list
}
