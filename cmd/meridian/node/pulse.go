package node

import (
	"context"
	"time"
)

const pulseEvery = 100 * time.Millisecond

// pulse updates what changes with time alone, until ctx is done: the leader, local drains, silent members and island
// mode.
func (n *Node) pulse(ctx context.Context) error {
	w := newHealthWatch(time.Duration(n.cfg.Cluster.Grace))
	return every(ctx, pulseEvery, func() {
		n.watchLeader()
		n.glass.step(ctx)
		s := n.State()
		n.watchMembers(s)
		n.upgrade.due(s, time.Now())
		n.followHealth(w)
	})
}

// healthWatch derives a node's local inputs from probe results: island verdicts, database writers and TTL countdowns.
type healthWatch struct {
	own  *ownView
	near countdown
}

func newHealthWatch(grace time.Duration) *healthWatch { return &healthWatch{own: newOwnView(grace)} }

// followHealth updates the checks that this node probes, and publishes the local inputs if they have changed.
func (n *Node) followHealth(w *healthWatch) {
	n.updateProbes()
	s := n.State()
	list := n.checks.of(s)
	if w.near.step(s, list, n.hearing, n.leaderless() == 0, time.Now()) {
		n.publisher.setNear(w.near.of)
	}
	was := w.own.local
	if !w.own.step(s, list, n.id(), n.hearing.all(s, list), n.leaderless(), n.references.Abstaining(), time.Now()) {
		return
	}
	n.publisher.change(w.own.apply)
	for _, e := range w.own.events(s, was) {
		n.log.Warn(e.Text)
		n.events.tell(e)
	}
}
