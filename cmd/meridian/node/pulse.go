package node

import (
	"context"
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

const tickInterval = 100 * time.Millisecond

// runTicks updates what changes with time alone, until ctx is done: the leader, local drains, silent members and island
// mode.
func (n *Node) runTicks(ctx context.Context) error {
	w := n.newHealthWatcher()
	return every(ctx, tickInterval, func() {
		n.members.refreshLeader()
		n.breakGlass.removeExpired(ctx)
		s := n.State()
		n.reportLostMembers(s)
		n.upgradeTimer.update(s, time.Now())
		w.update()
	})
}

// healthWatcher returns a watcher that derives this node's local inputs from probe results.
func (n *Node) newHealthWatcher() *healthWatcher {
	return newHealthWatcher(watchConfig{
		grace: time.Duration(n.cfg.Cluster.Grace), state: n.State, id: n.id.get, leaderless: n.leaders.leaderless,
		vantage: n.vantage, publisher: n.publisher, emit: n.events.emit, log: n.log,
	})
}

// healthWatcher derives a node's local inputs from probe results: island verdicts, database writers and TTL countdowns.
type healthWatcher struct {
	watchConfig
	view      *localView
	countdown countdown
}

// watchConfig holds the dependencies of a Watcher.
type watchConfig struct {
	grace      time.Duration // without a leader, before island mode starts
	state      func() *policy.State
	id         func() string        // returns this node's member ID
	leaderless func() time.Duration // returns how long the node has had no leader
	vantage    *nodeVantage
	publisher  localPublisher
	emit       func(policy.Event)
	log        *slog.Logger
}

// localPublisher publishes a node's local inputs.
type localPublisher interface {
	updateLocal(set func(*snapshot.Local))
	setCountdowns(near map[string]policy.Duration)
}

// newHealthWatcher returns a Watcher that starts by following the cluster's verdicts.
func newHealthWatcher(cfg watchConfig) *healthWatcher {
	return &healthWatcher{watchConfig: cfg, view: newLocalView(cfg.grace)}
}

// update updates the checks that this node probes, and publishes the local inputs if they have changed.
func (w *healthWatcher) update() {
	w.vantage.updateProbes()
	s := w.state()
	list := w.vantage.checks(s)
	if w.countdown.step(s, list, w.vantage.reports, w.leaderless() == 0, time.Now()) {
		w.publisher.setCountdowns(w.countdown.remaining)
	}
	was := w.view.local
	if !w.view.step(s, list, w.id(), w.vantage.reports.opinions(s, list), w.leaderless(), w.vantage.references.Abstaining(), time.Now()) {
		return
	}
	w.publisher.updateLocal(w.view.apply)
	for _, e := range w.view.events(s, was) {
		w.log.Warn(e.Text)
		w.emit(e)
	}
}
