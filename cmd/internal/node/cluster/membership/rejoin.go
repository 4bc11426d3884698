package membership

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// errRejoin ends a run of the Raft store, after which the node joins under a new ID.
var errRejoin = errors.New("this node is leaving the cluster in order to join it again as a new member, with a new id")

// Rejoin makes the running node give up its ID and join under a new one, authenticated by its certificate. It keeps
// serving its current state until it has caught up. It gives up its vote first, so the other nodes must have a majority
// without it.
func (m *Manager) Rejoin(why string) {
	select {
	case m.rejoinReason <- why:
	default: // already requested
	}
}

// leaveRaft withdraws what the node offers only while Raft runs.
func (m *Manager) leaveRaft() {
	m.Port.ServeJoin(nil, nil)
	m.Port.Register(peer.CallRejoin.Spec, nil)
	m.store.Store(nil)
	m.Leaders.forget()
}

// abandonID moves the old ID's Raft data aside, and discards the state if it has diverged. Raft must have stopped.
func (m *Manager) abandonID(ctx context.Context, why string) error {
	m.leaveRaft()

	if m.diverged.Swap(false) {
		m.Publisher.MarkCorrupt()
		m.Journal.Discard()
	}

	m.Log.Warn("this node is rejoining the cluster with a new id", "id", m.ID.Get(), "why", why)
	for {
		err := m.Dir.SetAside(datadir.RaftDir, datadir.AsideSuffix)
		if err == nil {
			return errRejoin
		}

		m.Log.Error("could not move Raft's directory aside; retrying", "error", err)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(MaintenanceInterval):
		}
	}
}

// replacedLabelPrefix followed by a new ID is the label of a member that is rejoining under that ID. This frees its
// label, while its old certificate stays valid in case it has to ask again.
const replacedLabelPrefix = change.ReplacedLabelPrefix

// HandleRejoin serves the request of a member to join again under a new ID.
func (m *Manager) HandleRejoin(ctx context.Context, caller peer.Credentials, r peer.JoinRequest) (peer.JoinReply, error) {
	store := m.store.Load()
	if store == nil {
		return peer.JoinReply{}, apierr.Errorf(apierr.Unavailable, "this node cannot accept joins right now, because it is still starting; try again, or join through another node")
	}

	from := caller.ID
	was, ok := store.State().Members.Get(from)
	if find.IsLeftBehind(m.State(), from) {
		if member, err := find.Member(store.State(), r.NodeLabel, ""); err == nil && member.ID != r.NodeID && m.ReportedRecently(member.ID) {
			return peer.JoinReply{}, peer.NotMemberError(from) // another node has taken its label
		}
		ok = true
	}

	if !ok || was.Agent || from == r.NodeID {
		return peer.JoinReply{}, apierr.Errorf(apierr.Unavailable, "node %s cannot rejoin under the new id %s: only a current node of this cluster can rejoin, and its id must change; see meridian cluster status, or start that node with an empty data directory and MERIDIAN_TOKEN", from, r.NodeID)
	}

	r.Agent, r.Key = false, nil
	return m.admit(ctx, r, caller)
}

// demoteVoter removes a member from Raft, and relabels it as being replaced by the ID next.
func (m *Manager) demoteVoter(ctx context.Context, was policy.Member, next string) error {
	store := m.store.Load()
	if store == nil {
		return apierr.Errorf(apierr.Unavailable, "this node cannot accept joins right now, because it is still starting; try again, or join through another node")
	}
	if err := store.Remove(ctx, was.ID); err != nil {
		return err
	}

	m.Log.Warn("a node is rejoining with a new id", "member", was.Node, "old", was.ID, "new", next)
	was.Node, was.Voter = replacedLabelPrefix+next, false
	_, err := store.Propose(ctx, change.Change{Actor: "node/" + m.Config.Node, Body: change.PutMember{Member: was}})
	return err
}

// removeReplacedMembers removes the old records of members that have rejoined under a new ID. Only the leader calls it.
func (m *Manager) removeReplacedMembers(ctx context.Context) error {
	s := m.store.Load().State()
	for _, member := range s.Members.All {
		next, left := strings.CutPrefix(member.Node, replacedLabelPrefix)
		if !left || (!m.ReportedRecently(next) && !s.Removed.Has(next)) {
			continue
		}
		if _, err := m.ForceRemove(ctx, member, change.Change{Actor: "node/" + m.Config.Node}); err != nil {
			return err
		}
	}

	return nil
}
