package datadir

import (
	"log/slog"
	"math"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/journal"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
)

// Journal is a node's journal, together with the state that it held at startup.
type Journal struct {
	*journal.Journal
	Initial  *policy.State // the state at startup, or nil
	Complete bool          // that state is the last one that the node served, or no other node can have more
}

// OpenJournal opens the journal in a data directory. It recovers entries lost to damage from Raft's files. If those are
// incomplete too, the node must catch up from the others before it serves.
func OpenJournal(dir *Dir, log *slog.Logger) (j *Journal, err error) {
	j = new(Journal)
	if j.Journal, j.Initial, err = journal.Open(dir.Path(JournalDir), log); err != nil {
		return nil, err
	}

	j.Complete = j.Initial != nil
	if j.LogLost() {
		j.recoverEmptied(dir, log)
		return j, nil
	}

	reached := j.HighestIndex()
	if reached == 0 || (j.Initial != nil && j.Initial.Index >= reached) {
		return j, nil
	}

	s, err := raftstore.ReplayLog(dir.Path(RaftDir), j.Initial, reached, log)
	j.Complete = err == nil || isOnlyVoter(dir, s)
	switch {
	case err == nil:
		log.Warn("the journal is damaged; recovering from Raft's files", "index", s.Index)
	case j.Complete:
		log.Error("the journal is damaged and Raft's files are incomplete; this is the only node, so it continues with the remaining data",
			"journal", reached, "index", s.Index, "error", err)
	default:
		log.Error("the journal is damaged and Raft's files are incomplete; this node will not answer until it has caught up from other nodes",
			"journal", reached, "index", s.Index, "error", err)
	}

	if s.Index > 0 {
		j.Initial = s
		j.Replace(s)
	}
	return j, nil
}

// isOnlyVoter reports whether s has one voter, and the node with a data directory is not one of its edges.
func isOnlyVoter(dir *Dir, s *policy.State) bool {
	id, _ := dir.Read(ServerIDFile) // a node without an ID has no record
	self, _ := s.Members.Get(string(id))
	return len(find.Voters(s, "")) == 1 && !self.Edge
}

// recoverEmptied handles a journal whose newest file is missing or empty. Raft's files show whether there were later
// entries, but not whether those were committed, unless this is the only node.
func (j *Journal) recoverEmptied(dir *Dir, log *slog.Logger) {
	s, _ := raftstore.ReplayLog(dir.Path(RaftDir), j.Initial, math.MaxUint64, log) // always fails where the files end
	if s.Index == j.Initial.Index {
		return
	}

	j.Complete = isOnlyVoter(dir, s)
	if j.Complete {
		log.Warn("the newest journal file was missing or empty; recovering from Raft's files", "index", s.Index)
		j.Initial = s
		j.Replace(s)
		return
	}

	log.Error("the newest journal file was missing or empty; this node will not answer until it has caught up: start another node, and check this disk",
		"index", j.Initial.Index)
}

// RecoveredPosition returns at, or the zero Position if the node has not yet caught up with the entries lost from a
// damaged journal.
func (j *Journal) RecoveredPosition(at policy.Position) policy.Position {
	if !j.Complete && at.Index < j.HighestIndex() && (j.Initial == nil || j.Initial.Epoch == at.Epoch) {
		return policy.Position{}
	}
	return at
}
