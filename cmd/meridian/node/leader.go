package node

import (
	"fmt"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
)

// watchLeader passes Raft's current leader to the leader tracker.
func (n *manager) watchLeader() {
	if store := n.store.Load(); store != nil {
		n.leaders.noteLeader(store.Status())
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

	mu       sync.Mutex
	leaderAt time.Time // the last contact with a leader
	leader   string    // the leader's ID, or empty
	ledLast  string    // the ID of the most recent leader
}

// newLeaderTracker returns a tracker for a node that has had no leader since now.
func newLeaderTracker(cfg leaderConfig) *leaderTracker {
	return &leaderTracker{leaderConfig: cfg, leaderAt: time.Now()}
}

// leaderID returns the leader's member ID, or "" if this node has no leader.
func (n *leaderTracker) leaderID() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leader
}

// forget drops the leader without an event, when Raft has stopped.
func (n *leaderTracker) forget() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.leader = ""
}

// noteLeader records the leader in a Raft status, and emits an event if it has changed.
func (n *leaderTracker) noteLeader(st raftstore.Status) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if st.Leader != "" {
		n.leaderAt = time.Now().Add(-st.LastContact)
	}
	if st.Leader == n.leader {
		return
	}
	if st.Leader != "" {
		if m, ok := n.state().Members.Get(n.ledLast); ok && st.Leader == n.id() {
			n.onElected(m.Node, st.Term)
		}
		n.ledLast = st.Leader
	}
	n.leader = st.Leader
	n.onChange(st.Leader != "")
	text, label := "there is no leader", ""
	if m, ok := n.state().Members.Get(st.Leader); ok {
		label = m.Node
		text = fmt.Sprintf("%s is the leader (term %d)", label, st.Term)
	}
	n.emit(policy.Event{Type: "leader", Index: n.state().Index, Object: label, Text: text})
}

// leaderLabel returns the leader's label, or "" if this node has no leader.
func (n *leaderTracker) leaderLabel() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leader == "" {
		return ""
	}
	if m, ok := n.state().Members.Get(n.leader); ok {
		return m.Node
	}
	return n.leader
}

// leaderless returns how long this node has had no leader, or 0 if it has one.
func (n *leaderTracker) leaderless() time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leader != "" {
		return 0
	}
	return time.Since(n.leaderAt)
}
