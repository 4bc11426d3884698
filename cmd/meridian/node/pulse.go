package node

import (
	"context"
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

const pulseEvery = 100 * time.Millisecond

// pulse updates what changes with time alone, until ctx is done: the leader, local drains, silent members and island
// mode.
func (n *Node) pulse(ctx context.Context) error {
	w := n.healthWatch()
	return every(ctx, pulseEvery, func() {
		n.members.watchLeader()
		n.glass.step(ctx)
		s := n.State()
		n.watchMembers(s)
		n.upgrade.due(s, time.Now())
		w.followHealth()
	})
}

// healthWatch returns a watcher that derives this node's local inputs from probe results.
func (n *Node) healthWatch() *healthWatch {
	return newHealthWatch(watchConfig{
		grace: time.Duration(n.cfg.Cluster.Grace), state: n.State, id: n.id.get, leaderless: n.leaders.leaderless,
		vantage: n.vantage, publisher: n.publisher, emit: n.events.tell, log: n.log,
	})
}

// healthWatch derives a node's local inputs from probe results: island verdicts, database writers and TTL countdowns.
type healthWatch struct {
	watchConfig
	own  *ownView
	near countdown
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
	change(set func(*snapshot.Local))
	setNear(near map[string]policy.Duration)
}

// newHealthWatch returns a Watcher that starts by following the cluster's verdicts.
func newHealthWatch(cfg watchConfig) *healthWatch {
	return &healthWatch{watchConfig: cfg, own: newOwnView(cfg.grace)}
}

// followHealth updates the checks that this node probes, and publishes the local inputs if they have changed.
func (n *healthWatch) followHealth() {
	n.vantage.updateProbes()
	s := n.state()
	list := n.vantage.checks(s)
	if n.near.step(s, list, n.vantage.hearing, n.leaderless() == 0, time.Now()) {
		n.publisher.setNear(n.near.of)
	}
	was := n.own.local
	if !n.own.step(s, list, n.id(), n.vantage.hearing.all(s, list), n.leaderless(), n.vantage.references.Abstaining(), time.Now()) {
		return
	}
	n.publisher.change(n.own.apply)
	for _, e := range n.own.events(s, was) {
		n.log.Warn(e.Text)
		n.emit(e)
	}
}
