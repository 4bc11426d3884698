package raftstore

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
)

// Beat commits an entry that changes nothing. It fails unless this node is the leader.
//
// Deprecated: The store commits such entries itself when it needs them.
func (s *Store) Beat(ctx context.Context) error {
	inst := s.running.Load()
	if inst == nil || s.leaderTerm.Load() == nil {
		return policy.Errorf(policy.NotLeader, "this node does not lead")
	}
	inst.inFlight.Add(1)
	defer inst.commitDone()
	return inst.barrier(ctx, s.cfg.WatchInterval)
}

// HasLeader reports whether this node is the leader or follows one.
//
// Deprecated: Check whether [Status.Leader] is empty.
func (st Status) HasLeader() bool { return st.Leader != "" }
