package drills

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// The nodes report ages, which the leader turns into times by its own wall clock. Decisions carry the state's clock,
// which ignores a wrong wall clock. Drills and reports compare the two, so they get everything on the state's clock.

// onStateClock returns a function that converts times from this node's wall clock to the state's, and keeps the zero
// time.
func (env *ClusterEnv) onStateClock() func(time.Time) time.Time {
	ahead := env.Clock.Lag().Round(time.Millisecond) // so that a time converts alike on each poll
	return func(t time.Time) time.Time {
		if t.IsZero() {
			return t
		}
		return t.Add(-ahead)
	}
}

// LastPromotion is like the method of [Windows], but on the state's clock.
func (env *ClusterEnv) LastPromotion() time.Time {
	return env.onStateClock()(env.Windows.LastPromotion())
}

// Departures is like the method of [Windows], but on the state's clock.
func (env *ClusterEnv) Departures(ctx context.Context) policy.Departures {
	d := env.Windows.Departures(ctx)
	convert := env.onStateClock()
	shift := func(times ...*time.Time) {
		for _, t := range times {
			*t = convert(*t)
		}
	}

	for i := range d.Items {
		dep := &d.Items[i]
		shift(&dep.CommittedAt, &dep.PublishedAt, &dep.ClosesAt, &dep.LastAnswer, &dep.Secondaries.ClosesAt)
		for k := range dep.Nodes {
			n := &dep.Nodes[k]
			shift(&n.PublishedAt, &n.ClosesAt, &n.LastAnswer)
		}
	}

	for i := range d.Outside {
		shift(&d.Outside[i].Named, &d.Outside[i].Without)
	}
	for i := range d.Leaderless {
		shift(&d.Leaderless[i].From, &d.Leaderless[i].To)
	}
	for node, since := range d.Running {
		d.Running[node] = convert(since)
	}
	return d
}
