package raftstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// edgePatience is how many heartbeat timeouts an edge waits before it gives up on its leader. It starts no election, so
// nothing else waits for that, and an idle leader sends it only one heartbeat and one empty append in each timeout.
const edgePatience = 3

// isEdge reports whether the server with an ID is an edge, which stays a nonvoter.
func (s *Store) isEdge(id string) bool {
	m := s.State().Members.Ref(id)
	return m != nil && m.Edge
}

// idlePause returns the time between the leader's messages to a server while there is no news, or 0 for Raft's own pace.
// It does not grow with this node's timeouts, because the edge may have shorter ones.
func (s *Store) idlePause(id raft.ServerID) time.Duration {
	if s.isEdge(string(id)) {
		return min(s.cfg.HeartbeatTimeout, time.Second)
	}
	return 0
}

// hasNonvoters reports whether Raft's configuration has a server without a vote.
func (i *instance) hasNonvoters() bool {
	return slices.ContainsFunc(i.raft.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.Suffrage != raft.Voter })
}

var errNotFollowed = errors.New("most voters have not confirmed that this node leads")

// verifyLead returns nil once a majority of the voters has said that it follows this node. Raft's own check counts
// nonvoters too, so a deposed leader would pass it with the edges in its partition.
func (s *Store) verifyLead(ctx context.Context, inst *instance) error {
	if !inst.hasNonvoters() {
		return inst.raft.VerifyLeader().Error()
	}

	term, voters := inst.raft.CurrentTerm(), s.otherVoters()
	follows := make(chan bool, len(voters))
	for _, v := range voters {
		go func() { follows <- s.isFollowedBy(ctx, v) }()
	}

	needed := (len(voters) + 1) / 2
	for left := len(voters); needed > 0 && left > 0; left-- {
		if <-follows {
			needed--
		}
	}

	if needed > 0 || inst.raft.State() != raft.Leader || inst.raft.CurrentTerm() != term {
		return errNotFollowed
	}
	return nil
}

// isFollowedBy asks a voter whether this node is its leader. The call outlasts ctx, so that it keeps its connection.
func (s *Store) isFollowedBy(ctx context.Context, v Server) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.cfg.LeaderWait)
	defer cancel()

	p, err := peer.Ask(ctx, s.cfg.Calls, s.currentAddr(v), callStatus, peer.None{})
	return err == nil && p.Leader == s.cfg.ServerID
}
