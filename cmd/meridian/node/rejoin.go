package node

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// errRejoin ends a run of the Raft store, after which the node joins under a new ID.
var errRejoin = errors.New("this node has given up its id")

// rejoin makes the running node give up its ID and join under a new one, authenticated by its certificate. It keeps
// serving its current state until it has caught up. It gives up its vote first, so the other nodes must have a majority
// without it.
func (member *manager) rejoin(why string) {
	select {
	case member.rejoinReason <- why:
	default: // already requested
	}
}

// abandonID moves the old ID's Raft data aside, and discards the state if it has diverged. Raft must have stopped.
func (member *manager) abandonID(ctx context.Context, why string) error {
	member.port.ServeJoin(nil, nil)
	member.port.ServeRejoin(nil)
	member.store.Store(nil)
	member.leaders.forget()
	if member.diverged.Swap(false) {
		member.publisher.markCorrupt()
		member.journal.Forget()
	}
	member.log.Warn("this node is rejoining the cluster with a new id", "id", member.id.get(), "why", why)
	for {
		err := member.dir.setAside(raftDir, asideSuffix)
		if err == nil {
			return errRejoin
		}
		member.log.Error("could not move Raft's directory aside; retrying", "error", err)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(maintenanceInterval):
		}
	}
}

// replacedLabelPrefix followed by a new ID is the label of a member that is rejoining under that ID. This frees its label, while
// its old certificate stays valid in case it has to ask again.
const replacedLabelPrefix = "left-for-"

// handleRejoin serves the request of the member from to join again under a new ID.
func (m *manager) handleRejoin(ctx context.Context, from string, r peer.JoinRequest) (peer.JoinReply, error) {
	store := m.store.Load()
	if store == nil {
		return peer.JoinReply{}, policy.Errorf(policy.Unavailable, "this node cannot accept joins right now")
	}
	was, ok := store.State().Members.Get(from)
	if isLeftBehind(m.state(), from) {
		if member, err := memberByLabel(store.State(), r.NodeLabel, ""); err == nil && member.ID != r.NodeID && m.reportedRecently(member.ID) {
			return peer.JoinReply{}, peer.NotMember(from) // another node has taken its label
		}
		ok = true
	}
	if !ok || was.Agent || from == r.NodeID {
		return peer.JoinReply{}, policy.Errorf(policy.Unavailable, "this node knows no member %s that could rejoin as %s", from, r.NodeID)
	}
	r.Agent, r.Key = false, nil
	return m.admit(ctx, r, from)
}

// demoteVoter removes a member from Raft, and relabels it as being replaced by the ID next.
func (member *manager) demoteVoter(ctx context.Context, was policy.Member, next string) error {
	store := member.store.Load()
	if store == nil {
		return policy.Errorf(policy.Unavailable, "this node cannot accept joins right now")
	}
	if err := store.Remove(ctx, was.ID); err != nil {
		return err
	}
	member.log.Warn("a node is rejoining with a new id", "member", was.Node, "old", was.ID, "new", next)
	was.Node, was.Voter = replacedLabelPrefix+next, false
	_, err := store.Propose(ctx, change.Change{Actor: "node/" + member.config.Node, Body: change.PutMember{Member: was}})
	return err
}

// removeReplacedMembers removes the old records of members that have rejoined under a new ID. Only the leader calls it.
func (m *manager) removeReplacedMembers(ctx context.Context) error {
	s := m.store.Load().State()
	for _, member := range s.Members.All {
		next, left := strings.CutPrefix(member.Node, replacedLabelPrefix)
		if !left || !m.reportedRecently(next) && !s.Removed.Has(next) {
			continue
		}
		if _, err := m.forceRemove(ctx, member, change.Change{Actor: "node/" + m.config.Node}); err != nil {
			return err
		}
	}
	return nil
}

// requestJoin asks the node at addr to admit this one. It authenticates with the node's certificate if it has one, and
// otherwise with its token.
func (member *manager) requestJoin(ctx context.Context, addr string, r peer.JoinRequest) (peer.JoinReply, error) {
	was := member.port.Identity()
	if was != nil {
		reply, err := member.port.Rejoin(ctx, addr, r)
		switch {
		case err == nil || ctx.Err() != nil:
			return reply, err
		case member.token != "":
			member.log.Info("could not rejoin with this node's certificate; trying its token", "at", addr, "error", err)
		case policy.KindOf(err) == policy.NotFound:
			return reply, policy.Errorf(policy.NotFound, "it is starting, or runs an older version that needs a token to rejoin: upgrade it, or start this node with MERIDIAN_TOKEN")
		default:
			member.checkRemoved(err, addr)
			return reply, err
		}
	}
	return peer.Join(ctx, addr, member.token, r)
}
