package drills

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// ClusterEnv is the [Env] of a real cluster.
type ClusterEnv struct {
	Windows
	Clock timing.ClusterClock

	State    func() *policy.State
	Snapshot func() *snapshot.Snapshot // returns the served snapshot, or nil
	Logs     func() assess.Logs
	Status   func(context.Context) policy.ClusterStatus
	Compile  func(*policy.State) (*snapshot.Snapshot, error) // compiles a hypothetical state
	Demand   func(ctx context.Context, week bool) *capacity.Demand
	// WithObserved adds the loads that were reported during a drill to the forecast in its checks.
	WithObserved  func(drill string, checks []policy.DrillCheck) []policy.DrillCheck
	Settle        func(ctx context.Context, index uint64) []policy.Publication
	Evidence      func(ctx context.Context, endpoint string) (policy.EndpointHealth, error)
	FindResidual  func(context.Context, policy.ResidualQuery) policy.Residuals
	Tails         func(context.Context, []tail.Query) []*tail.Curve
	CallWebhook   func(ctx context.Context, call notification.WebhookCall, failed func(code int, err error)) (code int, err error)
	PatroniChecks func(ctx context.Context, s *policy.State, pool *policy.Pool, out func(*policy.Endpoint) bool) []policy.DrillCheck

	// OutageAbstainer returns the ID of a vantage that would abstain if the outages in a state were real, or "".
	OutageAbstainer func(*policy.State) string

	// Recheck looks up the entry points of the services at some targets. It returns s with the results, and how many of
	// the known entry points were and were not decided.
	Recheck func(ctx context.Context, s *policy.State, targets []policy.Target) (next *policy.State, decided, undecided int)
}

// Windows reads the nodes' TTL windows and departures.
type Windows interface {
	Window(ctx context.Context, q policy.WindowQuery) policy.Window
	Departures(ctx context.Context) policy.Departures
	LastPromotion() time.Time
}

func (env *ClusterEnv) served() *snapshot.Snapshot { return env.Snapshot() }

func (env *ClusterEnv) logs() assess.Logs { return env.Logs() }

// windowEnd returns when no resolver holds an answer from before the change at index, and the nodes that cannot be
// reached. While that is not known, the error says what it waits for, to follow "waiting for".
func (env *ClusterEnv) windowEnd(ctx context.Context, s *policy.State, r *policy.Drill, index uint64, back bool) (until time.Time, lost []string, err error) {
	if !back {
		w := env.Window(ctx, drill.WindowOf(s, r, index))
		if awaited := drill.AwaitedWindow(s, w); awaited != "" {
			return until, nil, errors.New(awaited)
		}

		until = w.Secondaries.ClosesAt
		for i := range w.Nodes {
			until = timing.Later(until, w.Nodes[i].ClosesAt)
		}
		return env.onStateClock()(cmp.Or(until, time.Now())), w.Unreachable(), nil
	}

	nodes := env.Settle(ctx, index)
	for _, p := range nodes {
		switch stop, _ := s.Stops.Get(p.ID); {
		case !p.Reachable && stop.Confirmed != nil:
			until = timing.Later(until, env.Clock.Wall(stop.Confirmed.At))
		case p.PublishedAt.After(until):
			until = p.PublishedAt
		case p.PublishedAt.IsZero() && p.Reachable:
			return until, nil, fmt.Errorf("node %s to publish the change", p.Node)
		case p.PublishedAt.IsZero():
			lost = append(lost, p.Node)
		}
	}

	if until.IsZero() {
		return until, nil, errors.New("any node to publish the change")
	}

	if now := time.Now(); until.After(now) { // a node's own clock is ahead
		until = now
	}

	slices.Sort(lost)
	return env.onStateClock()(until).Add(time.Duration(drill.Window(s, &r.Plan))), lost, nil
}

// callStepWebhook calls the webhook of a step. Its idempotency key is the same for every leader and every attempt.
func (env *ClusterEnv) callStepWebhook(ctx context.Context, r *policy.Drill, step int, failed func(code int, err error)) (int, error) {
	named := *r
	named.Actor = cmp.Or(env.State().TokenName(r.Actor), r.Actor)
	return env.CallWebhook(ctx, drill.Webhook(&named, step), failed)
}

// residual returns the clients observed at endpoints between two times of the state's clock.
func (env *ClusterEnv) residual(ctx context.Context, endpoints []string, from, to int64) policy.Residuals {
	lag := env.Clock.Lag() // logs use the wall clock
	q := policy.ResidualQuery{Since: time.Unix(0, from).Add(lag)}
	if to != 0 {
		q.Until = time.Unix(0, to).Add(lag)
	}
	s := env.State()
	for _, id := range endpoints {
		q.Names = append(q.Names, s.ObservableNames(id)...)
	}
	return env.FindResidual(ctx, q)
}

// activeRules returns one line for each safety rule for automation that is taking effect.
func (env *ClusterEnv) activeRules() (list []string) {
	snap := env.Snapshot()
	if snap == nil {
		return nil
	}

	all := snap.AutomationRuleStatus()
	for _, rule := range slices.Sorted(maps.Keys(all)) {
		for _, kept := range all[rule] {
			if kept.Acts {
				list = append(list, "rule "+rule+" took effect: "+kept.Text)
			}
		}
	}
	return list
}
