package node

import (
	"context"
	"time"
)

const pulseEvery = 100 * time.Millisecond

// pulse looks at what changes with time alone: the leader, silent vantages and island mode.
func (n *Node) pulse(ctx context.Context) error {
	own := newOwnView(time.Duration(n.cfg.Cluster.Grace))
	var near countdown
	return every(ctx, pulseEvery, func() {
		n.watchLeader()
		n.glass.step(ctx)
		s := n.State()
		n.watchMembers(s)
		n.upgrade.due(s, time.Now())
		n.updateProbes()
		list := n.checks.of(s)
		if near.step(s, list, n.hearing, n.leaderless() == 0, time.Now()) {
			n.publisher.setNear(near.of)
		}
		was := own.local
		if !own.step(s, list, n.id(), n.hearing.all(s, list), n.leaderless(), n.references.Abstaining(), time.Now()) {
			return
		}
		n.publisher.change(own.apply)
		for _, e := range own.events(s, was) {
			n.log.Warn(e.Text)
			n.events.tell(e)
		}
	})
}
