package raftstore

import (
	"context"
	"encoding/json"
	"time"

	"github.com/meridian-gtm/meridian/policy/change"
)

// On a lossy link, a follower can go without heartbeats for many seconds while the other voters still get theirs. It
// then knows no leader, and sends its changes through one of them.
const (
	callRelay = "raft.relay"

	// maxRelaySilence is for how long after its last contact with a leader a node sends changes that way. It checks
	// callers' tokens against its own state, so that must be recent.
	maxRelaySilence = 30 * time.Second
)

// A relay is a voter that can pass changes on to the leader.
type relay struct {
	Server
	leader string // the leader's server ID
}

// findRelay returns a voter that has heard from a leader since this node gave up on its own, preferring the one with
// the best link. After a leader's death there is none, so no change is sent, and its outcome stays certain.
func (s *Store) findRelay() (best relay, found bool) {
	st := s.Status()
	if st.Leader != "" || st.Problem != "" || st.LastContact > maxRelaySilence {
		return relay{}, false
	}

	gaveUp := st.LastContact - s.cfg.HeartbeatTimeout // how long ago
	reports := s.links.reports(linkInterval + linkTimeout)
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

// handleRelay passes another node's entry on to the leader. It never uses a further relay.
func (s *Store) handleRelay(ctx context.Context, _ string, body []byte) ([]byte, error) {
	e, err := change.ParseEntry(body)
	if err != nil {
		return nil, err
	}

	o, err := s.tryPropose(ctx, e, true)
	if err != nil {
		return nil, err
	}
	return json.Marshal(o)
}
