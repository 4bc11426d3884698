package drill

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// operatorConflict describes an operator's control that stops a drill: one in force that keeps a server of the plan in
// the answers, or that covers a whole target, which is how an operator takes over. The result is empty if there is none.
func operatorConflict(s *policy.State, p *policy.DrillPlan) message.Text {
	if s.Feature < feature.Failovers {
		return anyOperatorControl(s, p)
	}

	affected := sync.OnceValue(func() map[string]bool { return affectedEndpoints(s, p) })
	wholes := sync.OnceValue(func() []map[string]bool { return wholeTargets(s, p) })
	for _, c := range s.Controls.Refs {
		if c.Source != policy.ByOperator || !c.Active() {
			continue
		}

		if c.Action == policy.ForceUp && keepsUp(s, c, affected()) {
			return message.Coded(CodeControl, "%s has forced %s up, so the drill cannot take it out; see meridian get controls", c.Actor, c.Target)
		}

		covered := coveredBy(s, c)
		whole := slices.ContainsFunc(wholes(), func(target map[string]bool) bool { return within(target, covered) })
		if whole && (c.Selection().Kind != policy.TargetService || len(AffectedServices(s, p)) == 1) {
			return message.Coded(CodeControl, "%s has a %s on %s, which covers a whole target of the drill; see meridian get controls", c.Actor, c.Action, c.Target)
		}
	}

	return message.Text{}
}

// noConflictText returns the text of the check that passes if there is no operatorConflict.
func noConflictText(s *policy.State) message.Text {
	if s.Feature < feature.Failovers {
		return message.Sprintf("no operator has a control (a manual override, such as a drain) on the drill's targets")
	}
	return message.Sprintf("no operator's control contradicts the drill, or covers a whole target")
}

// keepsUp reports whether a force-up has an effect on any of the endpoints.
func keepsUp(s *policy.State, c *policy.Control, endpoints map[string]bool) bool {
	service := ""
	if t := c.Selection(); t.Kind == policy.TargetService {
		service = t.Name
	}

	controls := s.ActiveControls(service)
	for pool, e := range s.CoveredEndpoints(c.Selection()) {
		if endpoints[policy.EndpointID(pool.Name, e.Name)] && controls.EffectOn(pool, e).Up == c.ID {
			return true
		}
	}
	return false
}

// wholeTargets returns the endpoints of a plan, and those of each of its targets. One server in a list of several is
// no whole target.
func wholeTargets(s *policy.State, p *policy.DrillPlan) []map[string]bool {
	list := []map[string]bool{affectedEndpoints(s, p)}
	for _, target := range p.Targets() {
		if !policy.IsEndpointID(target) {
			list = append(list, endpointsIn(s, target))
		}
	}
	return list
}

// endpointsIn returns the set of IDs of the endpoints in a target.
func endpointsIn(s *policy.State, target string) map[string]bool {
	return coveredBy(s, &policy.Control{Target: target})
}

// coveredBy returns the set of IDs of the endpoints that a control covers. For a simulated outage, those are the ones
// that have been found down.
func coveredBy(s *policy.State, c *policy.Control) map[string]bool {
	set := map[string]bool{}
	for pool, e := range s.CoveredEndpoints(c.Selection()) {
		if !c.Outage.Awaits(pool, e) {
			set[policy.EndpointID(pool.Name, e.Name)] = true
		}
	}
	return set
}

// within reports whether part is a subset of whole, and not empty.
func within(part, whole map[string]bool) bool {
	for id := range part {
		if !whole[id] {
			return false
		}
	}
	return len(part) > 0
}
