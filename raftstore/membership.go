package raftstore

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// The conditions for promoting a nonvoter, and the timeouts of membership calls.
const (
	maxPromotionLag     = 250             // entries that it may lag behind the leader
	maxPromotionSilence = 2 * time.Second // since its last contact with the leader
	membershipTimeout   = 4 * time.Second // for one membership change
	queryTimeout        = time.Second     // for querying another node's status or clock
)

// memberChange is a request to add, promote or remove a Raft server.
type memberChange struct {
	Op   string `json:"op"` // "nonvoter", "voter" or "remove"
	ID   string `json:"id"`
	Addr string `json:"addr,omitempty"`
}

// AddNonvoter adds a server that receives the log but does not vote, or changes a server's address. It is idempotent
// and may be called on any node. It fails in the same cases as Propose.
func (s *Store) AddNonvoter(ctx context.Context, id, addr string) error {
	return s.proposeMembership(ctx, memberChange{"nonvoter", id, addr})
}

// AddVoter adds a voting server, or promotes a nonvoter.
func (s *Store) AddVoter(ctx context.Context, id, addr string) error {
	return s.proposeMembership(ctx, memberChange{"voter", id, addr})
}

// Remove removes a server from the cluster. Its ID must never be used again.
func (s *Store) Remove(ctx context.Context, id string) error {
	return s.proposeMembership(ctx, memberChange{"remove", id, ""})
}

// callMember passes a membership change to the leader.
var callMember = peer.Call[memberChange, peer.None]{Name: "raft.member"}

// proposeMembership sends a membership change to the leader, retrying until WriteTimeout. All such changes are
// idempotent, so it can retry after an unknown outcome.
func (s *Store) proposeMembership(ctx context.Context, m memberChange) error {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.WriteTimeout)
	defer cancel()

	for {
		changed := s.changed.wait()
		err := apierr.Errorf(apierr.NotLeader, "Raft is not running on this node")
		var failed error = err
		if inst := s.running.Load(); inst != nil {
			if addr, id := inst.raft.LeaderWithID(); id == raft.ServerID(s.cfg.ServerID) {
				failed = s.applyMembership(ctx, inst, m)
			} else if addr != "" {
				_, failed = peer.Ask(ctx, s.cfg.Calls, string(addr), callMember, m)
			}
		}

		switch kind := apierr.KindOf(failed); {
		case failed == nil:
			return nil
		case kind != apierr.NotLeader && kind != apierr.Unavailable && kind != apierr.NotFound:
			return failed
		}

		select {
		case <-changed:
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			if st := s.Status(); st.Leader == "" {
				return s.noLeaderError()
			}
			return apierr.Errorf(apierr.Unavailable, "the cluster membership of node %s could not be changed in time; try again: %v", m.ID, failed)
		}
	}
}

// applyMembership makes a membership change on the leader.
func (s *Store) applyMembership(ctx context.Context, inst *instance, m memberChange) error {
	ctx, cancel := context.WithTimeout(ctx, membershipTimeout)
	defer cancel()

	r := inst.raft
	id := raft.ServerID(m.ID)
	addr := raft.ServerAddress(m.Addr)
	err := awaitFuture(ctx, inst, func() raft.Future {
		switch m.Op {
		case "nonvoter":
			return r.AddNonvoter(id, addr, 0, membershipTimeout)
		case "voter":
			return r.AddVoter(id, addr, 0, membershipTimeout)
		default:
			return r.RemoveServer(id, 0, membershipTimeout)
		}
	})

	switch {
	case err == nil:
		s.log.Info("the membership was changed", "op", m.Op, "id", m.ID, "address", m.Addr)
		return nil
	case apierr.KindOf(classifyRaftError(err)) == apierr.NotLeader, ctx.Err() != nil, err == errInstanceEnded, err == raft.ErrLeadershipLost, err == raft.ErrRaftShutdown:
		return apierr.Errorf(apierr.NotLeader, "%v", err)
	}
	return apierr.Errorf(apierr.Conflict, "the cluster membership of node %s cannot be changed: %v", m.ID, err)
}

// handleMembership serves a membership change that another node forwarded.
func (s *Store) handleMembership(ctx context.Context, from string, m memberChange) (peer.None, error) {
	if !slices.Contains([]string{"nonvoter", "voter", "remove"}, m.Op) || m.ID == "" || (m.Addr == "" && m.Op != "remove") {
		return peer.None{}, apierr.Errorf(apierr.Invalid, "node %s sent a malformed request to change the cluster's membership: %+v", from, m)
	}

	inst := s.running.Load()
	if inst == nil {
		return peer.None{}, apierr.Errorf(apierr.NotLeader, "Raft is not running on this node")
	}
	return peer.None{}, s.applyMembership(ctx, inst, m)
}

// progress is a node's replication progress, as reported to other nodes.
type progress struct {
	Leader  string        `json:"leader"`
	Last    uint64        `json:"last"`
	Applied uint64        `json:"applied"`
	Contact time.Duration `json:"contact"`
	Problem string        `json:"problem,omitempty"`
	Stopped bool          `json:"stopped,omitempty"` // at an entry that it cannot apply
}

// progress returns this node's replication progress.
func (s *Store) progress() progress {
	st := s.Status()
	inst := s.running.Load()
	stopped := inst != nil && inst.fsm.stopped.Load() != nil
	return progress{st.Leader, st.LastLog, st.Applied, st.LastContact, st.Problem, stopped}
}

// callStatus asks a node for its progress.
var callStatus = peer.Call[peer.None, progress]{Name: "raft.status"}

// handleStatus serves callStatus.
func (s *Store) handleStatus(context.Context, string, peer.None) (progress, error) {
	return s.progress(), nil
}

// promotionTracker records since when each nonvoter has kept up with the leader.
type promotionTracker struct {
	mu    sync.Mutex
	since map[string]time.Time
}

// PromotableNonvoters returns the nonvoters that have kept up with this leader for PromoteStable, and may be promoted with
// AddVoter. The leader's duties call it about once a second. A nonvoter that falls behind starts over.
func (s *Store) PromotableNonvoters(ctx context.Context) []Server {
	inst := s.running.Load()
	if inst == nil || s.leaderTerm.Load() == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	var group sync.WaitGroup
	var candidates []Server
	for _, server := range s.Status().Servers {
		if !server.Voter && !s.isEdge(server.ID) {
			candidates = append(candidates, server)
		}
	}

	caughtUp := make([]bool, len(candidates))
	for i, server := range candidates {
		group.Go(func() {
			p, err := peer.Ask(ctx, s.cfg.Calls, server.Addr, callStatus, peer.None{})
			caughtUp[i] = err == nil && s.isCaughtUp(p, inst.raft.LastIndex())
		})
	}

	group.Wait()
	return s.promotions.update(candidates, caughtUp, s.cfg.PromoteStable)
}

// isCaughtUp reports whether a nonvoter is healthy, follows this leader, and is close to the last index. In a young
// cluster even an empty log is close, so it must also have applied something.
func (s *Store) isCaughtUp(p progress, last uint64) bool {
	return p.Problem == "" && p.Leader == s.cfg.ServerID && p.Contact <= maxPromotionSilence &&
		p.Applied > 0 && p.Last+maxPromotionLag >= last && p.Applied+maxPromotionLag >= last
}

// update records which candidates are caught up, and returns those that have been for at least stable.
func (r *promotionTracker) update(candidates []Server, caughtUp []bool, stable time.Duration) (ready []Server) {
	r.mu.Lock()
	defer r.mu.Unlock()

	now := time.Now()
	since := map[string]time.Time{}
	for i, server := range candidates {
		if !caughtUp[i] {
			continue
		}

		t, ok := r.since[server.ID]
		if !ok {
			t = now
		}

		since[server.ID] = t
		if now.Sub(t) >= stable {
			ready = append(ready, server)
		}
	}

	r.since = since
	return ready
}
