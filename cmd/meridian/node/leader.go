package node

import (
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
)

// watchLeader passes Raft's current leader to the leader tracker.
func (n *Node) watchLeader() {
	if store := n.store.Load(); store != nil {
		n.noteLeader(store.Status())
	}
}

// noteLeader records the leader in a Raft status, and emits an event if it has changed.
func (n *Node) noteLeader(st raftstore.Status) {
	n.leaderMu.Lock()
	defer n.leaderMu.Unlock()
	if st.Leader != "" {
		n.leaderAt = time.Now().Add(-st.LastContact)
	}
	if st.Leader == n.leader {
		return
	}
	if st.Leader != "" {
		if m, ok := n.State().Members.Get(n.ledLast); ok && st.Leader == n.id() {
			n.notifier.Leads(m.Node, st.Term)
		}
		n.ledLast = st.Leader
	}
	n.leader = st.Leader
	n.left.led.note(st.Leader != "", time.Now())
	text, label := "there is no leader", ""
	if m, ok := n.State().Members.Get(st.Leader); ok {
		label = m.Node
		text = fmt.Sprintf("%s is the leader (term %d)", label, st.Term)
	}
	n.events.tell(policy.Event{Type: "leader", Index: n.State().Index, Object: label, Text: text})
}

// leaderLabel returns the leader's label, or "" if this node has no leader.
func (n *Node) leaderLabel() string {
	n.leaderMu.Lock()
	defer n.leaderMu.Unlock()
	if n.leader == "" {
		return ""
	}
	if m, ok := n.State().Members.Get(n.leader); ok {
		return m.Node
	}
	return n.leader
}

// leaderless returns how long this node has had no leader, or 0 if it has one.
func (n *Node) leaderless() time.Duration {
	n.leaderMu.Lock()
	defer n.leaderMu.Unlock()
	if n.leader != "" {
		return 0
	}
	return time.Since(n.leaderAt)
}
