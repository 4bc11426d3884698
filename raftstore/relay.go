package raftstore

import (
	"context"
	"errors"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// callRelay passes an entry to a voter that passes it on to the leader.
//
// On a lossy link, a follower can go without heartbeats for many seconds while the other voters still get theirs. It
// then knows no leader, and sends its changes through one of them.
var callRelay = peer.Call[proposal, policy.Outcome]{Name: "raft.relay"}

// maxRelaySilence limits how long a node may use callRelay after its last contact with a leader. The node checks
// callers' tokens against its own state, so that must be recent.
const maxRelaySilence = 30 * time.Second

// A relay is a voter that can pass changes on to the leader.
type relay struct {
	Server
	leader string // the leader's server ID
}

// findRelay returns a voter that has heard from a leader since this node gave up on its own, preferring the one with
// the best link. A node that is cut off from all others finds none, so it sends nothing and its refusal is certain.
func (s *Store) findRelay() (best relay, found bool) {
	inst, st := s.running.Load(), s.Status()
	if inst == nil || st.Leader != "" || st.Problem != "" {
		return relay{}, false
	}

	silence := time.Since(inst.raft.LastContact()) // very long if there was none since the start
	if silence > maxRelaySilence {
		return relay{}, false
	}

	gaveUp := silence - s.cfg.HeartbeatTimeout // how long ago
	reports := s.links.reports(freshReport)
	late := s.links.lateCalls()

	for _, v := range s.otherVoters() {
		r := reports[v.ID]
		if r.Leader == "" || r.Leader == s.cfg.ServerID || r.Contact >= gaveUp {
			continue
		}

		if !found || late[v.ID] < late[best.ID] {
			best = relay{v, r.Leader}
			found = true
		}
	}

	return best, found
}

// reachableLeader returns the ID of the leader that this node can send changes to, directly or through a relay, or "".
func (s *Store) reachableLeader() string {
	if via, ok := s.findRelay(); ok {
		return via.leader
	}
	if st := s.Status(); st.Problem == "" {
		return st.Leader
	}
	return ""
}

// handleRelay passes another node's entry on to the leader. It never uses a further relay.
func (s *Store) handleRelay(ctx context.Context, _ string, p proposal) (policy.Outcome, error) {
	o, err := s.tryPropose(ctx, p.Entry, true)
	switch {
	case errors.As(err, new(*unknownOutcomeError)):
		return o, err
	case err != nil: // the leader may only have rejected this node, so the sender should go on trying
		return o, apierr.Errorf(apierr.NotLeader, "%v", err)
	}
	return o, nil
}
