package node

import (
	"fmt"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
)

// refreshLeader passes Raft's current leader to the leader tracker.
func (member *manager) refreshLeader() {
	if store := member.store.Load(); store != nil {
		member.leaders.update(store.Status())
	}
}

// leaderConfig holds the dependencies of a [LeaderTracker]. The callbacks run while the tracker is locked.
type leaderConfig struct {
	state     func() *policy.State
	id        func() string                      // returns this node's member ID
	onElected func(previous string, term uint64) // called when this node succeeds the leader with that label
	onChange  func(hasLeader bool)               // called when the leader changes
	emit      func(policy.Event)
}

// leaderTracker remembers which leader a node follows, and for how long it has had none.
type leaderTracker struct {
	leaderConfig

	mu          sync.Mutex
	lastContact time.Time // the last contact with a leader
	leader      string    // the leader's ID, or empty
	lastLeader  string    // the ID of the most recent leader
}

// newLeaderTracker returns a tracker for a node that has had no leader since now.
func newLeaderTracker(cfg leaderConfig) *leaderTracker {
	return &leaderTracker{leaderConfig: cfg, lastContact: time.Now()}
}

// leaderID returns the leader's member ID, or "" if this node has no leader.
func (t *leaderTracker) leaderID() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.leader
}

// forget drops the leader without an event, when Raft has stopped.
func (t *leaderTracker) forget() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.leader = ""
}

// update records the leader in a Raft status, and emits an event if it has changed.
func (t *leaderTracker) update(st raftstore.Status) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if st.Leader != "" {
		t.lastContact = time.Now().Add(-st.LastContact)
	}
	if st.Leader == t.leader {
		return
	}
	if st.Leader != "" {
		if m, ok := t.state().Members.Get(t.lastLeader); ok && st.Leader == t.id() {
			t.onElected(m.Node, st.Term)
		}
		t.lastLeader = st.Leader
	}
	t.leader = st.Leader
	t.onChange(st.Leader != "")
	text, label := "there is no leader", ""
	if m, ok := t.state().Members.Get(st.Leader); ok {
		label = m.Node
		text = fmt.Sprintf("%s is the leader (term %d)", label, st.Term)
	}
	t.emit(policy.Event{Type: "leader", Index: t.state().Index, Object: label, Text: text})
}

// leaderLabel returns the leader's label, or "" if this node has no leader.
func (t *leaderTracker) leaderLabel() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.leader == "" {
		return ""
	}
	if m, ok := t.state().Members.Get(t.leader); ok {
		return m.Node
	}
	return t.leader
}

// leaderless returns how long this node has had no leader, or 0 if it has one.
func (t *leaderTracker) leaderless() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.leader != "" {
		return 0
	}
	return time.Since(t.lastContact)
}
