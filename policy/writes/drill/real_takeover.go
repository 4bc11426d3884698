package drill

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// A real run ends any drill when its preflight begins. What both take out must stay out until the run's own drains are in
// force, which may be several steps later. The preflight step keeps it out with ordinary drains, called bridges.

// runningDrills returns the drills that a real run displaces.
func runningDrills(s *policy.State) (list []policy.Drill) {
	for _, r := range s.Drills.Refs {
		if !r.Ended() && !r.Real && !r.Practice && r.StartedAt != 0 {
			list = append(list, *r)
		}
	}
	return list
}

// displaceDrills ends the running drills, and gives step i the bridges.
func (rn *runner) displaceDrills(i int) {
	for _, other := range runningDrills(rn.s) {
		end := newRunner(rn.s, other, rn.now)
		end.end(CodeFailure, message.Coded("displaced", "the real failover %s (%s) has started", rn.Run.ID, rn.Run.Plan.Name))
		ended, _ := end.result()

		rn.Displaced = append(rn.Displaced, ended.Run)
		rn.Lift = append(rn.Lift, ended.Lift...)
		rn.note("drill-displaced", "ended drill %s (%s); only what this plan takes out too stays out", other.ID, other.Plan.Name)

		for _, id := range ended.Lift {
			if c := rn.s.Controls.Ref(id); c.Active() {
				rn.bridge(i, c)
			}
		}
	}
}

// bridge gives step i a drain of what a drill's control shares with the plan. A ramp goes on from where it is.
func (rn *runner) bridge(i int, old *policy.Control) {
	targets := sharedTargets(rn.s, old, &rn.Run.Plan)
	if len(targets) == 0 {
		return
	}

	rn.addControls(i, targets[:1], policy.Drain, policy.InForce)
	c := &rn.Put[len(rn.Put)-1].Control
	c.Also = append(c.Also, targets[1:]...)
	c.LoweredAt = old.LoweredAt
	if old.HasStepsLeft() && old.KeptPercent() > 0 {
		c.Phase, c.Ramp = policy.Ramping, old.Ramp
	}
}

// sharedTargets returns sorted targets that cover exactly the endpoints which both a control and a plan take out.
func sharedTargets(s *policy.State, c *policy.Control, p *policy.DrillPlan) (targets []string) {
	planned, shared := affectedEndpoints(s, p), coveredBy(s, c)
	maps.DeleteFunc(shared, func(id string, _ bool) bool { return !planned[id] })

	for _, target := range append(p.Targets(), c.Target) {
		if part := endpointsIn(s, target); within(part, shared) {
			targets = append(targets, target)
			maps.DeleteFunc(shared, func(id string, _ bool) bool { return part[id] })
		}
	}

	targets = slices.AppendSeq(targets, maps.Keys(shared))
	slices.Sort(targets)
	return targets
}

// releaseBridges lifts the bridges that the run's own drains have made redundant, and reports whether there were any.
func (rn *runner) releaseBridges() bool {
	at := slices.IndexFunc(rn.Run.Steps, func(st policy.DrillStepRun) bool { return st.Kind == policy.StepPreflight })
	bridges := liveDrains(rn.s, &rn.Run.Steps[at])
	if len(bridges) == 0 {
		return false
	}

	drained := map[string]bool{}
	for i := at + 1; i < len(rn.Run.Steps); i++ {
		for _, c := range liveDrains(rn.s, &rn.Run.Steps[i]) {
			if c.Phase == policy.InForce {
				maps.Copy(drained, coveredBy(rn.s, &c))
			}
		}
	}

	for _, c := range bridges {
		if within(coveredBy(rn.s, &c), drained) {
			rn.Lift = append(rn.Lift, c.ID)
		}
	}
	return len(rn.Lift) > 0
}
