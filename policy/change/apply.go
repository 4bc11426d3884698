package change

import (
	"errors"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// MaxRequests is how many outcomes the state keeps by request ID. A retry within that many writes gets the stored
// outcome and is not applied again.
const MaxRequests = 8192

// txn is a change in progress: the working copy of the state that the change modifies, and the change's bookkeeping.
type txn struct {
	*policy.State
	base          *policy.State // the state before the change, which If-Match refers to
	change        *Change
	outcome       *policy.Outcome
	effectiveBody *Body // the body in effect; CommitStaged replaces it with the staged one
	// approvedDraft is the draft that PublishDraft is publishing, if any.
	approvedDraft   *policy.Draft
	inBatch         bool // safety is checked once, after all parts of the batch
	checkPerControl bool // safety is checked per control, so one control is held or rejected, not the change
	isRestore       bool // a restore cannot be a draft, so an admin may also override review rules
	isTransfer      bool // the change records zone transfers, the only way to modify a fetched zone
	// auditBase is the state that the audit log continues from if the change brings its own history. If it is nil, the
	// log continues from base.
	auditBase *policy.State
	// usedOverrides holds the overridden safety rules that some part of the change needed.
	usedOverrides map[string]bool
	// skipReview exempts the change from review rules.
	skipReview bool
	// emptyChecked identifies the last transition that is known to leave every service an undrained endpoint. See
	// emptyCheckKey.
	emptyChecked [2][9]uint64
}

// Apply returns the state after a change. The outcome says whether the change was accepted or rejected. A rejection
// changes only the index, the clock and the records of the request. An error means that this version cannot apply the
// change at all, and must not apply any later entry.
func Apply(s *policy.State, index uint64, c Change) (*policy.State, policy.Outcome, error) {
	if c.Body == nil {
		return s, policy.Outcome{}, policy.Errorf(policy.Unsupported, "a change without a body")
	}
	if c.Request != "" {
		if old, ok := s.Requests.Get(c.Request); ok {
			old.Replayed = true
			next := stamp(s, index, c.Clock)
			dropStaged(next, c.Body)
			return next, old, nil
		}
	}
	next := stamp(s, index, c.Clock)
	outcome := policy.Outcome{Request: c.Request, Index: index}
	body := c.Body
	tx := &txn{State: next, base: s, change: &c, outcome: &outcome, effectiveBody: &body, usedOverrides: map[string]bool{}}
	err := tx.applyChecked(c.Body)
	if err == nil && !tx.skipReview {
		err = tx.checkReviewed()
	}
	if err == nil {
		err = tx.updateSerials(s)
	}
	if err = tx.enforceProposerSyntax(err); err != nil {
		var refusal *policy.Error
		if !errors.As(err, &refusal) {
			refusal = policy.Errorf(policy.Invalid, "%v", err)
		}
		if refusal.Kind == policy.Unsupported {
			return s, policy.Outcome{}, refusal
		}
		next = stamp(s, index, c.Clock)
		dropStaged(next, c.Body)
		outcome = policy.Outcome{Request: c.Request, Index: index, Refused: refusal}
	}
	if outcome.Refused == nil {
		tx.warnOfNegativeTTL()
	}
	recordUpdateAnswer(next, body, outcome.Stored(s.Feature))
	was := s
	if outcome.Refused == nil && tx.auditBase != nil {
		was = tx.auditBase
	}
	if omitted := recordAudit(was, next, &c, body, outcome.Stored(s.Feature).Refused); omitted > 0 {
		outcome.Warn(message.Coded(message.NoRollback, "this changed %d objects, more than the history keeps (%d MiB): no rollback reaches beyond revision %d", omitted, policy.MaxAuditEdits>>20, next.Revision))
	}
	recordOutcome(next, outcome.Stored(s.Feature))
	return next, outcome, nil
}

// stamp returns a copy of s at the given log index, with its clock advanced to clock if that is later.
func stamp(s *policy.State, index uint64, clock int64) *policy.State {
	next := s.Clone()
	next.Index = index
	next.Clock = max(s.Clock, clock)
	return next
}

// dropStaged frees a staged write that its commit did not use, because the commit was rejected or was a retry.
func dropStaged(s *policy.State, b Body) {
	switch b := b.(type) {
	case *CommitStaged:
		s.Staged.Delete(b.ID)
	case CommitStaged:
		s.Staged.Delete(b.ID)
	}
}

// maxProblems is how many problems of a rejected change are kept for its retries. It also limits some lists of
// warnings.
const maxProblems = 20

// recordOutcome stores the outcome for retries, and drops the oldest outcomes beyond MaxRequests.
func recordOutcome(s *policy.State, o policy.Outcome) {
	if o.Request == "" {
		return
	}
	if r := o.Refused; r != nil && len(r.Problems) > maxProblems {
		short := *r
		short.Problems = slices.Clone(r.Problems[:maxProblems])
		short.Problems[maxProblems-1] = policy.Problem{Message: fmt.Sprintf("and %d more", len(r.Problems)-maxProblems+1)}
		o.Refused = &short
	}
	s.Requests.Set(o.Request, o)
	s.RequestLog.Set(fmt.Sprintf("%016x", o.Index), o.Request)
	for s.RequestLog.Len() > MaxRequests {
		for key, id := range s.RequestLog.All {
			s.RequestLog.Delete(key)
			s.Requests.Delete(id)
			break
		}
	}
}

// nextRevision returns the revision that the change will have if it changes anything.
func (tx *txn) nextRevision() uint64 { return tx.base.Revision + 1 }

// bumpRevision gives the state and the outcome the change's revision, and returns it. Repeated calls within one change
// have no further effect.
func (tx *txn) bumpRevision() uint64 {
	tx.Revision = tx.nextRevision()
	tx.outcome.Revision = tx.Revision
	return tx.Revision
}

// checkIfMatch rejects a change whose IfMatch differs from the current revision of the named object (I-03).
func (tx *txn) checkIfMatch(what string, current uint64) error {
	if m := tx.change.IfMatch; m != nil && *m != current {
		return policy.Errorf(policy.Stale, "%s is now at revision %d, but this change is based on %d; reload it and try again", what, current, *m)
	}
	return nil
}

// checkZoneIfMatch is like checkIfMatch for a zone. A zone that does not exist is at revision 0.
func (tx *txn) checkZoneIfMatch(name policy.Name) error {
	var rev uint64
	if z, ok := tx.base.Zones.Get(name.Key()); ok {
		rev = z.Rev
	}
	return tx.checkIfMatch("zone "+name.String(), rev)
}

// assignID returns an object's numeric ID, and assigns one if it has none. The ID is stable for as long as the object
// exists.
func (tx *txn) assignID(object string) uint32 {
	if id, ok := tx.IDs.Get(object); ok {
		return id
	}
	tx.NextID++
	tx.IDs.Set(object, tx.NextID)
	return tx.NextID
}
