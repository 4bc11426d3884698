package drill

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Below feature.Outages, every node judges a drill from the raw verdicts, and must do so as earlier releases did.

// FailureText describes real outages outside the plan's targets: regions and pools in which more than half of the
// remaining endpoints are down. The result is empty if there are none.
func FailureText(s *policy.State, p *policy.DrillPlan) message.Text {
	affected := affectedEndpoints(s, p)
	count := map[string][2]int{}
	for v, region := range allEndpoints(s) {
		if affected[v.id()] {
			continue
		}

		groups := []string{"pool/" + v.pool.Name}
		if region != nil {
			groups = append(groups, "region/"+region.Name)
		}

		for _, g := range groups {
			n := count[g]
			n[0]++
			if _, down, _ := v.countVerdicts(s); down > 0 {
				n[1]++
			}
			count[g] = n
		}
	}

	var groups, down []string
	for g, n := range count {
		if 2*n[1] > n[0] {
			groups = append(groups, g)
			down = append(down, fmt.Sprintf("%s (%d of %d endpoints)", g, n[1], n[0]))
		}
	}

	if len(down) == 0 {
		return message.Text{}
	}

	slices.Sort(groups)
	slices.Sort(down)
	return message.Sprintf("there is a real outage outside the drill: %s", strings.Join(down, ", ")).WithReason(&message.Reason{Code: CodeFailure, Args: groups})
}

// strandedServices describes the services that the plan would leave without an endpoint that is up and not drained. The
// result is empty if there are none.
func strandedServices(s *policy.State, p *policy.DrillPlan) message.Text {
	affected := affectedEndpoints(s, p)
	var bad []string
	for id, o := range s.Services.All {
		for side := range o.Spec.Sides {
			before, after := countUsable(s, id, side, affected)
			if before > 0 && after == 0 {
				bad = append(bad, id)
				break
			}
		}
	}

	if len(bad) == 0 {
		return message.Text{}
	}
	return message.Coded(CheckLast, "the drill would remove the last healthy endpoints of %s", strings.Join(bad, ", "))
}

// countUsable counts the endpoints on one side of a service that are up and neither drained nor forced down, before and
// after the affected ones are removed.
func countUsable(s *policy.State, serviceID string, side *policy.Service, affected map[string]bool) (before, after int) {
	controls := s.ActiveControls(serviceID)
	for name := range s.PoolsOf(side) {
		pool, ok := s.Pools.Get(name)
		if !ok {
			continue
		}

		for i := range pool.Spec.Endpoints {
			v := endpoint{&pool.Spec, &pool.Spec.Endpoints[i]}
			effect := controls.EffectOn(v.pool, v.e)
			if !v.up(s) || effect.Drained != "" || effect.Down != "" {
				continue
			}

			before++
			if !affected[v.id()] {
				after++
			}
		}
	}
	return before, after
}

// anyOperatorControl is operatorConflict below feature.Failovers, where every control on one of the plan's endpoints counts.
func anyOperatorControl(s *policy.State, p *policy.DrillPlan) message.Text {
	affected := affectedEndpoints(s, p)
	for _, c := range s.Controls.All {
		if c.Source != policy.ByOperator || c.Phase == policy.Refused {
			continue
		}

		for pool, e := range s.CoveredEndpoints(c.Selection()) { // for a service, the endpoints that it uses
			if affected[policy.EndpointID(pool.Name, e.Name)] {
				return message.Coded(CodeControl, "%s already has a manual override on %s that affects the same endpoints as the drill (action %s, ID %s)", c.Actor, c.Target, c.Action, c.ID)
			}
		}
	}

	return message.Text{}
}

// countVerdicts returns how many of the endpoint's checks are up, how many are down, and their total.
func (v endpoint) countVerdicts(s *policy.State) (up, down, all int) {
	names, _ := v.pool.MonitorsOf(v.e).Names()
	for _, name := range names {
		all++
		switch o, _ := s.Verdicts.Get(policy.CheckID(v.pool, v.e, name)); o.Status {
		case policy.Up:
			up++
		case policy.Down:
			if o.Standing != nil && o.Standing.Role != "" { // the server responds, but not in the role that its monitor expects
				up++
			} else {
				down++
			}
		}
	}

	return up, down, all
}

// statusOfAllChecks is endpoint.status below feature.RealRuns, where an endpoint needs every one of its monitors.
func (v endpoint) statusOfAllChecks(s *policy.State) policy.Status {
	switch up, down, all := v.countVerdicts(s); {
	case up == all:
		return policy.Up
	case down > 0:
		return policy.Down
	}
	return policy.Unknown
}
