package node

import (
	"context"
	"maps"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/freshness"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/island"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/units"
)

// connectIsland creates the components that notice when this node is behind, and then decide health for it. It needs the
// journal, the publisher and the membership manager.
func (n *Node) connectIsland() {
	grace := time.Duration(n.cfg.Cluster.Grace)
	n.freshness = freshness.NewTracker(freshness.Deps{
		Grace: grace, Peers: n.peers, Others: n.members.OtherNodes, Log: n.log,
		Leader: n.leaders.LeaderID, Leaderless: n.leaders.Leaderless,
		Applied: func() policy.Position { return n.State().Position() },
		Stopped: func() bool {
			store := n.members.RaftStore()
			return store != nil && (store.Status().Problem != "" || store.ApplyHangs())
		},
		Served: func() policy.Position {
			snap := n.publisher.Snapshot()
			if _, _, err := n.publisher.Position(); err != nil || snap == nil {
				return policy.Position{}
			}
			return snap.Position
		},
	})

	n.island = island.NewWatcher(island.Deps{
		Grace: grace, State: n.publisher.ServedState, Lag: n.freshness.Lag, ClockAhead: n.members.ClockAhead,
		Others: n.members.OtherNodes, Peers: n.peers, Dir: n.dir,
		Vantage: n.vantage, Publisher: n.publisher, Emit: n.events.Emit, Log: n.log,
	})
	n.island.Load(n.journal.Initial)
}

// stateAge returns for how long this node has been behind. While it has a leader, a brief lag counts as 0.
func (n *Node) stateAge() time.Duration { return max(n.freshness.Behind(), n.leaders.Leaderless()) }

// followedLeader returns the leader's label, or "" if this node is behind.
func (n *Node) followedLeader() string {
	if n.stateAge() > 0 {
		return ""
	}
	return n.leaders.LeaderLabel()
}

// publishBreakGlass publishes the local drains and suspensions, and waits until they are served.
func (n *Node) publishBreakGlass(ctx context.Context, drains []policy.Control) error {
	suspended := n.breakGlass.Suspended()
	n.publisher.UpdateLocal(func(l *snapshot.Local) { l.Controls, l.Suspended = drains, suspended })
	return n.publisher.SetControls(ctx, drains)
}

// publishFrozen puts the endpoints whose verdicts cannot be renewed into the snapshot, where every view finds them.
func (n *Node) publishFrozen(context.Context) {
	frozen := n.vantage.UpdateFrozen(n.leaders.Leaderless() == 0)
	if !maps.Equal(frozen, n.publisher.LocalInputs().Frozen) {
		n.publisher.UpdateLocal(func(l *snapshot.Local) { l.Frozen = frozen })
	}
}

// addBehindAlarm raises an alarm if this node is behind.
func (n *Node) addBehindAlarm(a *policy.Alarms) {
	if d := n.freshness.Behind(); d > 0 && !n.members.IsRemoved() {
		a.RaiseCritical("node-behind", "has been behind the cluster for %s, so its answers may lack drains and other changes: %s",
			units.Duration(d.Round(time.Second)).Brief(), n.freshness.Explain())
	}
}
