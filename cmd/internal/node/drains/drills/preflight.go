package drills

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// CheckCluster runs the checks of a plan that the state alone cannot answer: quorum, remaining nameservers, Patroni,
// the capacity of the regions that would take over, and those of CheckClients.
func (env *ClusterEnv) CheckCluster(ctx context.Context, s *policy.State, r *policy.Drill) (list []policy.DrillCheck) {
	plan, status := &r.Plan, env.Status(ctx)
	list = append(list, checkQuorum(status), checkNameservers(status, plan))
	for pool := range drill.EvacuatedPrimaryPools(s, plan) {
		if w := pool.Switchover; w != nil && w.Patroni != nil && s.Primaries.Ref(pool.Name).Lost == 0 {
			list = append(list, env.PatroniChecks(ctx, s, pool, drill.EvacuatedFunc(s, plan, pool))...)
		}
	}

	list = append(list, env.checkBypasses(ctx, s, r)...)

	loads, clients := env.forecastCapacity(ctx, s, plan), env.CheckClients(s, r)
	clients = slices.DeleteFunc(clients, func(c policy.DrillCheck) bool { return c.Name == loads.Name })
	return slices.Concat(list, []policy.DrillCheck{loads}, clients)
}

// CheckClients checks whether a plan would move its clients, and to a place that works.
func (env *ClusterEnv) CheckClients(s *policy.State, r *policy.Drill) []policy.DrillCheck {
	if s.Feature < feature.Outages { // every node judges the verdicts instead
		return nil
	}

	plan := &r.Plan
	list := env.checkDestinations(drill.Begun(s, plan), r, math.MaxInt64)
	list = slices.DeleteFunc(list, func(c policy.DrillCheck) bool { return c.Name == drill.CheckDestinations })
	if len(plan.Targets()) > 0 {
		list = append(list, env.checkMoves(s, plan))
	}
	return append(list, checkMajority(s, plan)...)
}

// forecastCapacity returns the capacity check of a plan.
func (env *ClusterEnv) forecastCapacity(ctx context.Context, s *policy.State, plan *policy.DrillPlan) policy.DrillCheck {
	before, err := env.Compile(s)
	if err == nil {
		var after *snapshot.Snapshot
		if after, err = env.Compile(drill.Evacuated(s, plan)); err == nil {
			return checkCapacity(s, after.Compare(before, env.Demand(ctx, false)).Forecast(env.Clock.Now(s)))
		}
	}
	return cannotCompile(drill.CheckCapacity, err)
}

// Preflight runs every check of a run, without starting it.
func (env *ClusterEnv) Preflight(ctx context.Context, r *policy.Drill) []policy.DrillCheck {
	s := env.State()
	return append(drill.PreflightRun(s, r, env.Clock.Now(s)), env.CheckCluster(ctx, s, r)...)
}

// checkQuorum fails without a majority of reachable voters, and warns if any voter is unreachable.
func checkQuorum(c policy.ClusterStatus) policy.DrillCheck {
	voters, reachable := 0, 0
	var lost []string
	for _, m := range c.Members {
		if !m.Voter {
			continue
		}
		voters++
		if m.Reachable {
			reachable++
		} else {
			lost = append(lost, m.Node)
		}
	}

	out := policy.DrillCheck{Name: drill.CheckQuorum, Result: policy.CheckOK, Text: fmt.Sprintf("%d of %d voters are reachable", reachable, voters)}
	if len(lost) > 0 {
		out.Text += "; unreachable: " + strings.Join(lost, ", ")
	}

	switch {
	case reachable < health.Quorum(voters):
		out.Result = policy.CheckFail
	case c.Leader == "":
		out.Result = policy.CheckFail
		out.Text += ", but there is no leader"
	case len(lost) > 0:
		out.Result = policy.CheckWarn
	}
	return out
}

// checkNameservers fails unless some reachable node keeps serving DNS while a plan silences others.
func checkNameservers(c policy.ClusterStatus, plan *policy.DrillPlan) policy.DrillCheck {
	silent := map[string]bool{}
	for _, st := range plan.Compile() {
		if st.SilenceNode != "" {
			silent[st.SilenceNode] = true
		}
	}

	left := 0
	for _, m := range c.Members {
		if m.Witness && silent[m.Node] {
			return policy.DrillCheck{Name: drill.CheckServers, Result: policy.CheckFail, Text: m.Node + " is a witness, and gives no answers to silence; name another node"}
		}
		if m.ServesDNS() && m.Reachable && !silent[m.Node] {
			left++
		}
	}

	out := policy.DrillCheck{Name: drill.CheckServers, Result: policy.CheckOK, Text: fmt.Sprintf("%d nodes keep answering", left)}
	if left == 0 {
		out.Result, out.Text = policy.CheckFail, "no other reachable node would answer queries"
	}
	return out
}

// noCapacityCheck takes the place of the warnings about unknown loads for a user who has set no capacity at all. Its name
// makes every view list it as not checked.
var noCapacityCheck = policy.DrillCheck{
	Name:   drill.CheckUnreported,
	Result: policy.CheckOK,
	Text:   "the drill cannot see an overload, because no capacity is set",
}

// checkCapacity compares the loads that the remaining regions and pools would carry with their capacities.
func checkCapacity(s *policy.State, f *capacity.Forecast) policy.DrillCheck {
	out := policy.DrillCheck{Name: drill.CheckCapacity}
	out.Result, out.Text, out.Forecast = f.Check()
	if out.Result == policy.CheckWarn && f.Result == capacity.Unknown && !capacity.Declared(s) {
		loads := out.Forecast
		out = noCapacityCheck
		out.Forecast = loads
	}
	return out
}
