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
	initial  *policy.State // the state at startup, or nil
	complete bool          // that state is the last one that the node served, or no other node can have more
}

// openJournal opens the journal in a data directory. It recovers entries lost to damage from Raft's files. If those are
// incomplete too, the node must catch up from the others before it serves.
func openJournal(dir *dataDir, log *slog.Logger) (j *nodeJournal, err error) {
	j = new(nodeJournal)
	if j.Journal, j.initial, err = journal.Open(dir.path(journalDir), log); err != nil {
		return nil, err
	}
	j.complete = j.initial != nil
	if j.Emptied() {
		j.recoverEmptied(dir, log)
		return j, nil
	}
	reached := j.Reached()
	if reached == 0 || j.initial != nil && j.initial.Index >= reached {
		return j, nil
	}
	s, err := raftstore.Recall(dir.path(raftDir), j.initial, reached, log)
	j.complete = err == nil || len(nodeMembers(s, "")) == 1
	switch {
	case err == nil:
		log.Warn("the journal is damaged; recovering from Raft's files", "index", s.Index)
	case j.complete:
		log.Error("the journal is damaged and Raft's files are incomplete; this is the only node, so it continues with the remaining data",
			"journal", reached, "index", s.Index, "error", err)
	default:
		log.Error("the journal is damaged and Raft's files are incomplete; this node will not answer until it has caught up from other nodes",
			"journal", reached, "index", s.Index, "error", err)
	}
	if s.Index > 0 {
		j.initial = s
		j.Replace(s)
	}
	return j, nil
}

// recoverEmptied handles a journal whose newest file is missing or empty. Raft's files show whether there were later
// entries, but not whether those were committed, unless this is the only node.
func (j *nodeJournal) recoverEmptied(dir *dataDir, log *slog.Logger) {
	s, _ := raftstore.Recall(dir.path(raftDir), j.initial, math.MaxUint64, log) // always fails where the files end
	if s.Index == j.initial.Index {
		return
	}
	if j.complete = len(nodeMembers(s, "")) == 1; j.complete {
		log.Warn("the newest journal file was missing or empty; recovering from Raft's files", "index", s.Index)
		j.initial = s
		j.Replace(s)
		return
	}
	log.Error("the newest journal file was missing or empty; this node will not answer until it has caught up: start another node, and check this disk",
		"index", j.initial.Index)
}

// recoveredPosition returns at, or the zero Position if the node has not yet caught up with the entries lost from a damaged
// journal.
func (j *nodeJournal) recoveredPosition(at policy.Position) policy.Position {
	if !j.complete && at.Index < j.Reached() && (j.initial == nil || j.initial.Epoch == at.Epoch) {
		return policy.Position{}
	}
	return at
}
