package node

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

// clusterEnv is the [Env] of a real cluster.
type clusterEnv struct {
	drillWindows
	state         func() *policy.State
	snapshot      func() *snapshot.Snapshot // returns the served snapshot, or nil
	status        func(context.Context) policy.ClusterStatus
	compile       func(*policy.State) (*snapshot.Snapshot, error) // compiles a hypothetical state
	settle        func(ctx context.Context, index uint64) []policy.Publication
	evidence      func(ctx context.Context, endpoint string) (policy.EndpointHealth, error)
	findResidual  func(context.Context, policy.ResidualQuery) policy.Residuals
	callWebhook   func(context.Context, policy.WebhookCall) (code int, err error)
	patroniChecks func(ctx context.Context, s *policy.State, pool *policy.Pool, out func(*policy.Endpoint) bool) []policy.DrillCheck
}

// drillWindows reads the nodes' TTL windows and departures.
type drillWindows interface {
	acrossNodes(ctx context.Context, q policy.WindowQuery) policy.Window
	Departures(ctx context.Context) policy.Departures
	lastFailover() time.Time
}

// checkCluster runs the checks of a plan that the state alone cannot answer: quorum, remaining nameservers, Patroni, and
// the capacity of the regions that would take over.
func (env *clusterEnv) checkCluster(ctx context.Context, s *policy.State, plan *policy.DrillPlan) (list []policy.DrillCheck) {
	status := env.status(ctx)
	list = append(list, checkQuorum(status), checkNameservers(status, plan))
	for pool := range drill.Evacuates(s, plan) {
		if w := pool.Switchover; w != nil && w.Patroni != nil {
			list = append(list, env.patroniChecks(ctx, s, pool, drill.Out(s, plan, pool))...)
		}
	}
	before, err := env.compile(s)
	if err == nil {
		var after *snapshot.Snapshot
		if after, err = env.compile(drill.Evacuated(s, plan)); err == nil {
			return append(list, checkCapacity(s, plan, after.AllEffectsFrom(before), env.state().Clock))
		}
	}
	return append(list, policy.DrillCheck{Name: drill.CheckCapacity, Result: policy.CheckFail, Text: "cannot calculate where clients would move: " + err.Error()})
}

// Preflight runs every check of a drill plan, without starting the drill.
func (env *clusterEnv) Preflight(ctx context.Context, plan *policy.DrillPlan) []policy.DrillCheck {
	s := env.state()
	return append(drill.Preflight(s, plan, "", time.Now().UnixNano()), env.checkCluster(ctx, s, plan)...)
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

// checkCapacity compares the load that the remaining regions would carry with their capacity. An evacuated region's load is
// divided in proportion to where its clients go.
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
		return l.Value, ok && l.Due() > now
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

// windowEnd returns when no resolver holds an answer from before the change at index, and the nodes that cannot be
// reached. It asks every node when it published the change, and which TTLs it served before.
func (env *clusterEnv) windowEnd(ctx context.Context, s *policy.State, r *policy.Drill, index uint64, back bool) (until time.Time, lost []string, err error) {
	plan := &r.Plan
	if !back {
		w := env.acrossNodes(ctx, policy.WindowQuery{Index: index, Endpoints: drill.Endpoints(s, plan), By: drill.Controls(r)})
		for i := range w.Nodes {
			if at := w.Nodes[i].ClosesAt; at.After(until) {
				until = at
			}
		}
		switch {
		case w.State == policy.WindowPublishing:
			return until, nil, fmt.Errorf("not every node has published it yet")
		case len(w.StillServed) > 0:
			return until, nil, fmt.Errorf("%v are still served", w.StillServed)
		case until.IsZero():
			until = time.Now()
		}
		return until, w.Unreachable(), nil
	}
	nodes := env.settle(ctx, index)
	for _, p := range nodes {
		switch {
		case p.PublishedAt.After(until):
			until = p.PublishedAt
		case p.PublishedAt.IsZero() && p.Reachable:
			return until, nil, fmt.Errorf("%s has not published it yet", p.Node)
		case p.PublishedAt.IsZero():
			lost = append(lost, p.Node)
		}
	}
	if until.IsZero() {
		return until, nil, fmt.Errorf("no node has published it yet")
	}
	slices.Sort(lost)
	return until.Add(time.Duration(drill.Window(s, plan))), lost, nil
}

// callStepWebhook calls the webhook of a step. Its idempotency key is the same for every leader and every attempt.
func (env *clusterEnv) callStepWebhook(ctx context.Context, r *policy.Drill, step int) (int, error) {
	return env.callWebhook(ctx, drill.Webhook(r, step))
}

// residual returns the clients observed at endpoints between two times of the state's clock, which is close to the wall
// clock that logs use.
func (env *clusterEnv) residual(ctx context.Context, endpoints []string, from, to int64) policy.Residuals {
	q := policy.ResidualQuery{Since: time.Unix(0, from)}
	if to != 0 {
		q.Until = time.Unix(0, to)
	}
	s := env.state()
	for _, id := range endpoints {
		q.Names = append(q.Names, s.NamesOf(id)...)
	}
	return env.findResidual(ctx, q)
}

// activeRules returns one line for each safety rule for automation that is taking effect.
func (env *clusterEnv) activeRules() (list []string) {
	snap := env.snapshot()
	if snap == nil {
		return nil
	}
	all := snap.Kept()
	for _, rule := range slices.Sorted(maps.Keys(all)) {
		for _, kept := range all[rule] {
			if kept.Acts {
				list = append(list, "rule "+rule+" took effect: "+kept.Text)
			}
		}
	}
	return list
}
