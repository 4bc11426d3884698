package drills

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// CheckCluster runs the checks of a plan that the state alone cannot answer: quorum, remaining nameservers, Patroni,
// and the capacity of the regions that would take over.
func (env *ClusterEnv) CheckCluster(ctx context.Context, s *policy.State, plan *policy.DrillPlan) (list []policy.DrillCheck) {
	status := env.Status(ctx)
	list = append(list, checkQuorum(status), checkNameservers(status, plan))
	for pool := range drill.EvacuatedPrimaryPools(s, plan) {
		if w := pool.Switchover; w != nil && w.Patroni != nil {
			list = append(list, env.PatroniChecks(ctx, s, pool, drill.EvacuatedFunc(s, plan, pool))...)
		}
	}
	before, err := env.Compile(s)
	if err == nil {
		var after *snapshot.Snapshot
		if after, err = env.Compile(drill.Evacuated(s, plan)); err == nil {
			return append(list, checkCapacity(s, plan, after.AllEffectsFrom(before), env.State().Clock))
		}
	}
	return append(list, policy.DrillCheck{Name: drill.CheckCapacity, Result: policy.CheckFail, Text: "cannot calculate where clients would move: " + err.Error()})
}

// Preflight runs every check of a drill plan, without starting the drill.
func (env *ClusterEnv) Preflight(ctx context.Context, plan *policy.DrillPlan) []policy.DrillCheck {
	s := env.State()
	return append(drill.Preflight(s, plan, "", time.Now().UnixNano()), env.CheckCluster(ctx, s, plan)...)
}

// checkQuorum fails without a majority of reachable voters, and warns if any voter is unreachable.
func checkQuorum(c policy.ClusterStatus) policy.DrillCheck {
	voters, there := 0, 0
	var lost []string
	for _, m := range c.Members {
		if !m.Voter {
			continue
		}
		voters++
		if m.Reachable {
			there++
		} else {
			lost = append(lost, m.Node)
		}
	}
	out := policy.DrillCheck{Name: drill.CheckQuorum, Result: policy.CheckOK, Text: fmt.Sprintf("%d of %d voters are reachable", there, voters)}
	if len(lost) > 0 {
		out.Text += "; unreachable: " + strings.Join(lost, ", ")
	}
	switch {
	case there < voters/2+1:
		out.Result = policy.CheckFail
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
		if !m.Agent && m.Reachable && !silent[m.Node] {
			left++
		}
	}
	out := policy.DrillCheck{Name: drill.CheckServers, Result: policy.CheckOK, Text: fmt.Sprintf("%d nodes keep answering", left)}
	if left == 0 {
		out.Result, out.Text = policy.CheckFail, "no other reachable node would answer queries"
	}
	return out
}

// checkCapacity compares the load that the remaining regions would carry with their capacity. An evacuated region's
// load is divided in proportion to where its clients go.
func checkCapacity(s *policy.State, plan *policy.DrillPlan, effects []snapshot.Effect, now int64) policy.DrillCheck {
	gone := map[string]float64{}             // load by evacuated region
	moves := map[string]map[string]float64{} // share of clients by source and destination, summed over services
	total := map[string]float64{}            // share by source
	gains := map[string]float64{}            // mean share by destination
	for _, e := range effects {
		for _, m := range e.AllMoves() {
			if moves[m.From] == nil {
				moves[m.From] = map[string]float64{}
			}
			moves[m.From][m.To] += m.Share
			total[m.From] += m.Share
			gains[m.To] += m.Share / float64(len(effects))
		}
	}
	load := func(region string) (float64, bool) {
		l, ok := s.Loads.Get("region/" + region)
		return l.Value, ok && l.ExpiresAt() > now
	}
	for from := range moves {
		gone[from], _ = load(from)
	}
	out := policy.DrillCheck{Name: drill.CheckCapacity, Result: policy.CheckOK}
	var texts []string
	for _, to := range slices.Sorted(maps.Keys(gains)) {
		text := fmt.Sprintf("%s gains %.0f %% of all clients", to, 100*gains[to])
		if gains[to] < 0.01 {
			text = to + " gains less than 1 % of all clients"
		}
		region := s.Region(to)
		now, known := load(to)
		if region == nil || region.Capacity == nil || !known {
			out.Result = worse(out.Result, policy.CheckWarn)
			texts = append(texts, text+" (load or capacity unknown)")
			continue
		}
		then := now
		for from, share := range moves {
			if total[from] > 0 {
				then += gone[from] * share[to] / total[from]
			}
		}
		limits := region.Capacity.WithDefaults()
		switch {
		case then > limits.Limit*limits.High:
			out.Result = policy.CheckFail
		case then > limits.Limit*limits.Low:
			out.Result = worse(out.Result, policy.CheckWarn)
		}
		texts = append(texts, fmt.Sprintf("%s, bringing its load to %.4g of %.4g (now %.4g)", text, then, limits.Limit, now))
	}
	if out.Text = strings.Join(texts, "; "); out.Text == "" {
		out.Text = "no clients would move"
	}
	return out
}

// worse returns b, unless a is already a failure.
func worse(a, b string) string {
	if a == policy.CheckFail {
		return a
	}
	return b
}
