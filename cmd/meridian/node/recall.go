package node

import (
	"log/slog"
	"math"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/journal"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
)

// nodeJournal is a node's journal, together with the state that it held at startup.
type nodeJournal struct {
	*journal.Journal
	journalled *policy.State // the state at startup, or nil
	kept       bool          // that state is the last one that the node served, or no other node can have more
}

// openJournal opens the journal in a data directory. It recovers entries lost to damage from Raft's files. If those are
// incomplete too, the node must catch up from the others before it serves.
func openJournal(dir *keeper, log *slog.Logger) (n *nodeJournal, err error) {
	n = new(nodeJournal)
	if n.Journal, n.journalled, err = journal.Open(dir.path(journalDir), log); err != nil {
		return nil, err
	}
	n.kept = n.journalled != nil
	if n.Emptied() {
		n.recallMore(dir, log)
		return n, nil
	}
	reached := n.Reached()
	if reached == 0 || n.journalled != nil && n.journalled.Index >= reached {
		return n, nil
	}
	s, err := raftstore.Recall(dir.path(raftDir), n.journalled, reached, log)
	n.kept = err == nil || len(nodesOf(s, "")) == 1
	switch {
	case err == nil:
		log.Warn("the journal is damaged; recovering from Raft's files", "index", s.Index)
	case n.kept:
		log.Error("the journal is damaged and Raft's files are incomplete; this is the only node, so it continues with the remaining data",
			"journal", reached, "index", s.Index, "error", err)
	default:
		log.Error("the journal is damaged and Raft's files are incomplete; this node will not answer until it has caught up from other nodes",
			"journal", reached, "index", s.Index, "error", err)
	}
	if s.Index > 0 {
		n.journalled = s
		n.Replace(s)
	}
	return n, nil
}

// recallMore handles a journal whose newest file is missing or empty. Raft's files show whether there were later
// entries, but not whether those were committed, unless this is the only node.
func (n *nodeJournal) recallMore(dir *keeper, log *slog.Logger) {
	s, _ := raftstore.Recall(dir.path(raftDir), n.journalled, math.MaxUint64, log) // always fails where the files end
	if s.Index == n.journalled.Index {
		return
	}
	if n.kept = len(nodesOf(s, "")) == 1; n.kept {
		log.Warn("the newest journal file was missing or empty; recovering from Raft's files", "index", s.Index)
		n.journalled = s
		n.Replace(s)
		return
	}
	log.Error("the newest journal file was missing or empty; this node will not answer until it has caught up: start another node, and check this disk",
		"index", n.journalled.Index)
}

// regained returns at, or the zero Position if the node has not yet caught up with the entries lost from a damaged
// journal.
func (n *nodeJournal) regained(at policy.Position) policy.Position {
	if !n.kept && at.Index < n.Reached() && (n.journalled == nil || n.journalled.Epoch == at.Epoch) {
		return policy.Position{}
	}
	return at
}
