package membership

import (
	"fmt"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/raftstore"
)

// RefreshLeader passes Raft's current leader to the leader tracker.
func (m *Manager) RefreshLeader() {
	if store := m.store.Load(); store != nil {
		m.Leaders.Update(store.Status())
	}
}

// RaftLeader returns the ID of the leader that Raft follows now, or "", and reports whether Raft is running.
func (m *Manager) RaftLeader() (id string, running bool) {
	if store := m.store.Load(); store != nil {
		return store.Status().Leader, true
	}
	return "", false
}

// LeaderDeps holds the dependencies of a [LeaderTracker]. The callbacks run while the tracker is locked.
type LeaderDeps struct {
	State     func() *policy.State
	ID        func() string                      // returns this node's member ID
	OnElected func(previous string, term uint64) // called when this node succeeds the leader with that label
	OnChange  func(hasLeader bool)               // called when the leader changes
	Emit      func(notification.Event)
}

// LeaderTracker remembers which leader a node follows, and for how long it has had none.
type LeaderTracker struct {
	LeaderDeps

	mu          sync.Mutex
	lastContact time.Time // the last contact with a leader
	ledSince    time.Time // when the last period without a leader ended
	leader      string    // the leader's ID, or empty
	lastLeader  string    // the ID of the most recent leader
}

// NewLeaderTracker returns a tracker for a node that has had no leader since now.
func NewLeaderTracker(cfg LeaderDeps) *LeaderTracker {
	return &LeaderTracker{LeaderDeps: cfg, lastContact: time.Now()}
}

// LeaderID returns the leader's member ID, or "" if this node has no leader.
func (t *LeaderTracker) LeaderID() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.leader
}

// forget drops the leader without an event, when Raft has stopped.
func (t *LeaderTracker) forget() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.leader = ""
}

// Update records the leader in a Raft status, and emits an event if it has changed.
func (t *LeaderTracker) Update(st raftstore.Status) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if st.Leader != "" {
		t.lastContact = time.Now().Add(-st.LastContact)
	}
	if st.Leader == t.leader {
		return
	}

	if st.Leader != "" {
		if m, ok := t.State().Members.Get(t.lastLeader); ok && st.Leader == t.ID() {
			t.OnElected(m.Node, st.Term)
		}
		t.lastLeader = st.Leader
	}

	if t.leader == "" {
		t.ledSince = time.Now()
	}

	t.leader = st.Leader
	t.OnChange(st.Leader != "")
	text, label := "there is no leader", ""
	if m, ok := t.State().Members.Get(st.Leader); ok {
		label = m.Node
		text = fmt.Sprintf("%s is the leader (term %d)", label, st.Term)
	}
	t.Emit(notification.Event{Type: "leader", Index: t.State().Index, Object: label, Text: text})
}

// LeaderLabel returns the leader's label, or "" if this node has no leader.
func (t *LeaderTracker) LeaderLabel() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.leader == "" {
		return ""
	}
	if m, ok := t.State().Members.Get(t.leader); ok {
		return m.Node
	}
	return t.leader
}

// Leaderless returns how long this node has had no leader, or 0 if it has one.
func (t *LeaderTracker) Leaderless() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.leader != "" {
		return 0
	}
	return time.Since(t.lastContact)
}

// LedFor returns how long this node has had a leader without a gap, or 0 if it has none.
func (t *LeaderTracker) LedFor() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.leader == "" {
		return 0
	}
	return time.Since(t.ledSince)
}
