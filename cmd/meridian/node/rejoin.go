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

// errLeft ends a run of the Raft store, after which the node joins under a new ID.
var errLeft = errors.New("this node has given up its id")

// rejoin makes the running node give up its ID and join under a new one, authenticated by its certificate. It keeps
// serving its current state until it has caught up. It gives up its vote first, so the other nodes must have a majority
// without it.
func (n *manager) rejoin(why string) {
	select {
	case n.leaving <- why:
	default: // already requested
	}
}

// leave moves the old ID's Raft data aside, and discards the state if it has diverged. Raft must have stopped.
func (n *manager) leave(ctx context.Context, why string) error {
	n.port.ServeJoin(nil, nil)
	n.port.ServeRejoin(nil)
	n.store.Store(nil)
	n.leaders.forget()
	if n.wrong.Swap(false) {
		n.publisher.distrust()
		n.journal.Forget()
	}
	n.log.Warn("this node is rejoining the cluster with a new id", "id", n.id.get(), "why", why)
	for {
		err := n.keeper.setAside(raftDir, asideSuffix)
		if err == nil {
			return errLeft
		}
		n.log.Error("could not move Raft's directory aside; retrying", "error", err)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(upkeepEvery):
		}
	}
}

// leftFor followed by a new ID is the label of a member that is rejoining under that ID. This frees its label, while
// its old certificate stays valid in case it has to ask again.
const leftFor = "left-for-"

// takeBack serves the request of the member from to join again under a new ID.
func (n *manager) takeBack(ctx context.Context, from string, r peer.JoinRequest) (peer.JoinReply, error) {
	store := n.store.Load()
	if store == nil {
		return peer.JoinReply{}, policy.Errorf(policy.Unavailable, "this node cannot accept joins right now")
	}
	was, ok := store.State().Members.Get(from)
	if behind(n.state(), from) {
		if m, err := member(store.State(), r.NodeLabel, ""); err == nil && m.ID != r.NodeID && n.hears(m.ID) {
			return peer.JoinReply{}, peer.NotMember(from) // another node has taken its label
		}
		ok = true
	}
	if !ok || was.Agent || from == r.NodeID {
		return peer.JoinReply{}, policy.Errorf(policy.Unavailable, "this node knows no member %s that could rejoin as %s", from, r.NodeID)
	}
	r.Agent, r.Key = false, nil
	return n.admit(ctx, r, from)
}

// part removes a member from Raft, and relabels it as being replaced by the ID next.
func (n *manager) part(ctx context.Context, was policy.Member, next string) error {
	store := n.store.Load()
	if store == nil {
		return policy.Errorf(policy.Unavailable, "this node cannot accept joins right now")
	}
	if err := store.Remove(ctx, was.ID); err != nil {
		return err
	}
	n.log.Warn("a node is rejoining with a new id", "member", was.Node, "old", was.ID, "new", next)
	was.Node, was.Voter = leftFor+next, false
	_, err := store.Propose(ctx, change.Change{Actor: "node/" + n.cfg.Node, Body: change.PutMember{Member: was}})
	return err
}

// dismiss removes the old records of members that have rejoined under a new ID. Only the leader calls it.
func (n *manager) dismiss(ctx context.Context) error {
	s := n.store.Load().State()
	for _, m := range s.Members.All {
		next, left := strings.CutPrefix(m.Node, leftFor)
		if !left || !n.hears(next) && !s.Removed.Has(next) {
			continue
		}
		if _, err := n.expel(ctx, m, change.Change{Actor: "node/" + n.cfg.Node}); err != nil {
			return err
		}
	}
	return nil
}

// askBack asks the node at addr to admit this one. It authenticates with the node's certificate if it has one, and
// otherwise with its token.
func (n *manager) askBack(ctx context.Context, addr string, r peer.JoinRequest) (peer.JoinReply, error) {
	was := n.port.Identity()
	if was != nil {
		reply, err := n.port.Rejoin(ctx, addr, r)
		switch {
		case err == nil || ctx.Err() != nil:
			return reply, err
		case n.token != "":
			n.log.Info("could not rejoin with this node's certificate; trying its token", "at", addr, "error", err)
		case policy.KindOf(err) == policy.NotFound:
			return reply, policy.Errorf(policy.NotFound, "it is starting, or runs an older version that needs a token to rejoin: upgrade it, or start this node with MERIDIAN_TOKEN")
		default:
			n.turnedAway(err, addr)
			return reply, err
		}
	}
	return peer.Join(ctx, addr, n.token, r)
}
