package node

import (
	"context"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/edge"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
)

// connectEdges creates the components that serve edges, and on an edge its link to the voters. It must follow
// connectStops.
func (n *Node) connectEdges() {
	n.votes = &vantage.VoteServer{Reports: n.vantage.Reports}
	n.checkIns = &edge.Server{
		State: n.State, Reports: n.vantage.Reports, NoteServed: n.stops.NoteServed,
		Countdowns: n.island.Countdowns, MovesWriters: n.island.MovesWriters,
	}
	if !n.cfg.Edge {
		return
	}

	n.link = &edge.Link{
		State: n.State, Peers: n.peers, Reports: n.vantage.Reports, Voters: n.members.OtherVoters, Leader: n.leaders.LeaderID,
		Served: n.stops.Served, NeedsVotes: n.island.NeedsVotes, SetCountdowns: n.publisher.SetCountdowns,
		VoterMoved: n.island.NoteVoterMoved, Withhold: n.stranded.SetConfirmed, Failed: n.members.CheckRemoved,
	}
	n.vantage.CutOff = func() bool { return n.freshness.Lag().For >= n.island.Grace && n.link.Alone() }
}

// refreshVotes gives an edge the vantages' reports, which other nodes always have.
func (n *Node) refreshVotes(ctx context.Context) {
	if n.cfg.Edge {
		n.link.RefreshVotes(ctx)
		n.vantage.UpdateFrozen(n.leaders.Leaderless() == 0)
	}
}

// reportRecipients returns the nodes that get this node's health reports.
func (n *Node) reportRecipients() []policy.Member {
	if n.cfg.Edge {
		return nil
	}
	return n.members.OtherVoters()
}

// replicationPaths returns the nodes to which this voter may have to send entries.
func (n *Node) replicationPaths() []policy.Member {
	list := n.members.OtherVoters()
	if n.leaders.LeaderID() == n.id.Get() {
		list = append(list, find.Edges(n.State(), "")...)
	}
	return list
}

// failureOnset returns when an endpoint's probes began to fail, and why. An edge does not ask the vantages, because it
// copies that from the voters' periods.
func (n *Node) failureOnset(ctx context.Context, endpoint string, decided int64) (int64, string) {
	if n.cfg.Edge {
		return 0, ""
	}
	return n.drillEnv.FailureOnset(ctx, endpoint, decided)
}
