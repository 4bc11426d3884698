package drills

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// endpointsOf returns the sorted IDs of the endpoints in some targets.
func endpointsOf(s *policy.State, targets []string) []string {
	return drill.Endpoints(s, &policy.DrillPlan{Evacuate: targets})
}

// outageEndpoints returns the sorted IDs of the endpoints whose outage s simulates.
func outageEndpoints(s *policy.State) []string {
	var targets []string
	for _, c := range s.SimulatedOutages() {
		targets = append(targets, c.Target)
	}
	return endpointsOf(s, targets)
}

// servicesAt returns, for each of the endpoints that has clients, the services that answer with it.
func servicesAt(snap *snapshot.Snapshot, endpoints []string) map[string][]string {
	set := map[string]bool{}
	for _, id := range endpoints {
		set[id] = true
	}

	found := map[string][]string{}
	snap.EachServing(set, func(_ int32, service, endpoint string, _ uint32) {
		found[endpoint] = append(found[endpoint], service)
	})
	return found
}

// checkMoves checks that the plan's targets have clients, and that all of those would leave its outages. Without clients,
// a drain is only pointless, but an outage would pass for a failover that works.
func (env *ClusterEnv) checkMoves(s *policy.State, plan *policy.DrillPlan) policy.DrillCheck {
	check := func(result, text string) policy.DrillCheck {
		return policy.DrillCheck{Name: drill.CheckClients, Result: result, Text: text}
	}

	before, err := env.Compile(s)
	if err != nil {
		return cannotCompile(drill.CheckClients, err)
	}

	idle := slices.DeleteFunc(plan.Targets(), func(t string) bool { return len(servicesAt(before, endpointsOf(s, []string{t}))) > 0 })
	noClients := fmt.Sprintf("no clients are sent to %s now, so none will move from there", drill.Abridge(idle))

	if len(plan.OutageTargets()) > 0 {
		if len(idle) == len(plan.Targets()) {
			return check(policy.CheckFail, noClients+"; choose a target that is in use")
		}

		expected := drill.Begun(s, plan)
		endpoints, reasons := outageEndpoints(expected), env.undetectable(expected)
		health.MarkDetected(expected, slices.DeleteFunc(slices.Clone(endpoints), func(id string) bool { return reasons[id] != "" }))

		after, err := env.Compile(expected)
		if err != nil {
			return cannotCompile(drill.CheckClients, err)
		}
		if staying := servicesAt(after, endpoints); len(staying) > 0 {
			return check(policy.CheckFail, "some clients would never move: "+whyStaying(expected, staying, reasons))
		}
	}

	if len(idle) > 0 {
		return check(policy.CheckWarn, noClients)
	}
	return check(policy.CheckOK, "the targets have clients to move")
}

func (env *ClusterEnv) undetectable(s *policy.State) map[string]string {
	return health.UndetectableWithout(s, env.OutageAbstainer(s))
}

// whyStaying says which services keep their clients at the endpoints of a simulated outage, and why. staying is a result
// of servicesAt. It adds to reasons, which are those of the undetectable endpoints.
func whyStaying(s *policy.State, staying map[string][]string, reasons map[string]string) string {
	for _, c := range s.SimulatedOutages() {
		for _, id := range endpointsOf(s, []string{c.Target}) {
			if _, detected := slices.BinarySearch(c.Outage.Detected, id); detected || c.Outage.Predates(id) {
				reasons[id] = "it is served although it is down, by panicThreshold or as a last resort"
			}
		}
	}

	endpoints, services := map[string][]string{}, map[string][]string{} // by reason
	for _, id := range slices.Sorted(maps.Keys(staying)) {
		why := cmp.Or(reasons[id], "too few vantages have voted it down; see meridian get health")
		endpoints[why] = append(endpoints[why], id)
		services[why] = append(services[why], staying[id]...)
	}

	var parts []string
	for _, why := range slices.Sorted(maps.Keys(endpoints)) {
		slices.Sort(services[why])
		parts = append(parts, fmt.Sprintf("those of %s at %s (%s)", drill.Abridge(slices.Compact(services[why])), drill.Abridge(endpoints[why]), why))
	}
	return drill.Abridge(parts)
}

// awaitMove waits until no answer of this node has the targets of an outage step. Just before the step would time out, it
// gives up and says which clients have stayed. ok is false if ctx ended first.
func (d *Runner) awaitMove(ctx context.Context, r *policy.Drill, step int) (problem string, ok bool) {
	st := &r.Steps[step]
	margin := min(max(time.Duration(st.Until-st.StartedAt)/10, 3*drillTick), 10*time.Second) // to explain and commit

	var seen *snapshot.Snapshot
	var staying map[string][]string
	for ctx.Err() == nil {
		if snap := d.env.served(); snap != seen && snap.Position.Index >= st.Index {
			seen, staying = snap, servicesAt(snap, endpointsOf(snap.State, st.Outage))
		}

		switch {
		case seen == nil:
		case len(staying) == 0 && seen.State.Drills.Ref(r.ID).Steps[step].DetectedAt != 0:
			return "", true
		case len(staying) == 0:
			return "the outage moved nobody: no clients were sent to " + drill.Abridge(st.Outage) + " when it would have been detected",
				timing.Sleep(ctx, 6*assessInterval) // if a real failure moved them, that ends the drill first
		case st.Until-d.Clock() < int64(margin):
			return fmt.Sprintf("some clients have not moved after %v: %s",
				time.Duration(d.Clock()-st.StartedAt).Round(time.Second), whyStaying(seen.State, staying, d.env.undetectable(seen.State))), true
		}

		timing.Sleep(ctx, drillTick)
	}
	return "", false
}

// checkMajority fails if a real outage of the plan's targets would leave no leader. A drill leaves Raft alone,
// so it would measure a failover that cannot happen.
func checkMajority(s *policy.State, plan *policy.DrillPlan) []policy.DrillCheck {
	lost := health.NewOutage(drill.Begun(s, plan), nil, health.Rule{Assigned: health.Vantages(s)}, nil).Lost
	var voters health.Voters
	for id, m := range s.Members.Refs {
		voters.Count(m, lost[id] != "")
	}

	if len(lost) == 0 || !voters.Leaderless() {
		return nil
	}

	text := fmt.Sprintf("a real outage of all the plan's targets at once would leave %d of %d voting nodes, and a drill cannot rehearse having no leader; "+
		"keep most nodes outside any one region or provider, or give the plan fewer or smaller targets", voters.Left, voters.All)
	return []policy.DrillCheck{{Name: drill.CheckMajority, Result: policy.CheckFail, Text: text}}
}
