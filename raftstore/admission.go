package raftstore

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// An Admission refuses a change, or lets it enter the log. In that case, the store calls done once State includes the
// change, the attempt has failed, or the leader's term has ended.
//
// The leader asks about every entry, and only when State includes all entries of earlier terms. The node that proposes a
// staged write also asks about its whole change, before the first chunk.
type Admission func(change.Change) (done func(), refusal *apierr.Error)

// admit calls Config.Admit, if it is set.
func (s *Store) admit(c change.Change) (done func(), refusal *apierr.Error) {
	if s.cfg.Admit == nil {
		return func() {}, nil
	}
	return s.cfg.Admit(c)
}

// refused returns the outcome of an entry that was not admitted. Relays pass it on like any rejection,
// whereas they would retry after an error.
func (s *Store) refused(e change.Entry, refusal *apierr.Error) policy.Outcome {
	return policy.Outcome{Request: e.Request(), Index: s.State().Index, Refused: refusal}
}

// dropStaged frees the chunks of the staged write that a refused entry would have committed, if it is such an entry.
func (s *Store) dropStaged(ctx context.Context, inst *instance, lt *leaderTerm, refused change.Entry) {
	staged, ok := refused.Change().Body.(change.CommitStaged)
	if !ok {
		return
	}

	e, err := newEntry(change.Change{Body: change.StageChunk{ID: staged.ID}}) // starts the write again, without data
	if err == nil {
		_, err = s.commit(ctx, inst, lt, e)
	}
	if err != nil {
		s.log.Warn("could not free the chunks of a refused change", "error", err)
	}
}
