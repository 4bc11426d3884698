package node

import (
	"math"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/journal"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
)

// openJournal opens the journal in a data directory. It recovers entries lost to damage from Raft's files. If those are
// incomplete too, the node must catch up from the others before it serves.
func (n *Node) openJournal() (err error) {
	if n.journal, n.journalled, err = journal.Open(n.keeper.path(journalDir), n.log); err != nil {
		return err
	}
	n.kept = n.journalled != nil
	if n.journal.Emptied() {
		n.recallMore()
		return nil
	}
	reached := n.journal.Reached()
	if reached == 0 || n.journalled != nil && n.journalled.Index >= reached {
		return nil
	}
	s, err := raftstore.Recall(n.keeper.path(raftDir), n.journalled, reached, n.log)
	n.kept = err == nil || len(nodesOf(s, "")) == 1
	switch {
	case err == nil:
		n.log.Warn("the journal is damaged; recovering from Raft's files", "index", s.Index)
	case n.kept:
		n.log.Error("the journal is damaged and Raft's files are incomplete; this is the only node, so it continues with the remaining data",
			"journal", reached, "index", s.Index, "error", err)
	default:
		n.log.Error("the journal is damaged and Raft's files are incomplete; this node will not answer until it has caught up from other nodes",
			"journal", reached, "index", s.Index, "error", err)
	}
	if s.Index > 0 {
		n.journalled = s
		n.journal.Replace(s)
	}
	return nil
}

// recallMore handles a journal whose newest file is missing or empty. Raft's files show whether there were later
// entries, but not whether those were committed, unless this is the only node.
func (n *Node) recallMore() {
	s, _ := raftstore.Recall(n.keeper.path(raftDir), n.journalled, math.MaxUint64, n.log) // always fails where the files end
	if s.Index == n.journalled.Index {
		return
	}
	if n.kept = len(nodesOf(s, "")) == 1; n.kept {
		n.log.Warn("the newest journal file was missing or empty; recovering from Raft's files", "index", s.Index)
		n.journalled = s
		n.journal.Replace(s)
		return
	}
	n.log.Error("the newest journal file was missing or empty; this node will not answer until it has caught up: start another node, and check this disk",
		"index", n.journalled.Index)
}

// regained returns at, or the zero Position if the node has not yet caught up with the entries lost from a damaged
// journal.
func (n *Node) regained(at policy.Position) policy.Position {
	if !n.kept && at.Index < n.journal.Reached() && (n.journalled == nil || n.journalled.Epoch == at.Epoch) {
		return policy.Position{}
	}
	return at
}
