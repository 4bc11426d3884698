package node

import (
	"context"
	"time"
)

const pulseEvery = 100 * time.Millisecond

// pulse looks at what changes with time alone: the leader, silent vantages and island mode.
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

// healthWatch is what followHealth keeps between calls.
type healthWatch struct {
	own  *ownView
	near countdown
}

func newHealthWatch(grace time.Duration) *healthWatch { return &healthWatch{own: newOwnView(grace)} }

// followHealth updates what this node probes, and the local inputs to its answers that come from probes.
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
