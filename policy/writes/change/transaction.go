package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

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
	isRollback      bool
	isTransfer      bool // the change records zone transfers, the only way to modify a fetched zone
	namesJudged     bool // the maxRemoved rules have been checked
	automatic       bool // the leader changes the configuration by itself
	failingOver     bool // the change advances a real failover, which may drain a primary that is down
	unpaced         bool // the change only exchanges or tidies controls, so it does not count for minBetween
	sketching       bool // skip the checks whose cost grows with the state; see Sketch
	// byEndpoint collects the IDs of the pools whose endpoints the change writes one at a time. It is nil if the change
	// is not audited that way.
	byEndpoint map[string]bool
	// auditBase is the state that the audit log continues from if the change brings its own history. If it is nil, the
	// log continues from base.
	auditBase *policy.State
	// usedOverrides holds the overridden safety rules that some part of the change needed.
	usedOverrides map[string]bool
	// records holds the options of the change to the configuration that is being applied.
	records RecordOptions
	// skipReview exempts the change from review rules.
	skipReview bool
	// emptyChecked identifies the last transition that is known to leave every service an undrained endpoint. See
	// emptyCheckKey.
	emptyChecked [2][9]uint64
	transition   *renames.Transition // set by followControls
	isTrial      bool                // the result is only a preview
	leaving      bool                // the change deletes a server because it is gone
	registered   string              // the ID of the endpoint that the change registers
	replaced     []renames.Placed    // the gone servers whose place that endpoint takes
	forecasts    safety.ForecastCache
	validated    *ValidationCache // may be nil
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
		return apierr.Errorf(apierr.Stale, "%s is now at revision %d, but this change is based on %d; reload it and try again", what, current, *m)
	}
	return nil
}

// checkZoneIfMatch is like checkIfMatch for a zone. A zone that does not exist is at revision 0.
func (tx *txn) checkZoneIfMatch(name dnszone.Name) error {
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

// warnf adds a warning to the outcome.
func (tx *txn) warnf(format string, args ...any) { tx.outcome.Warn(message.Sprintf(format, args...)) }

// warnLimited adds a warning to the outcome, unless the text is empty or there are maxProblems warnings already.
func (tx *txn) warnLimited(text string) {
	if text != "" && len(tx.outcome.Warnings) < maxProblems {
		tx.outcome.Warnings = append(tx.outcome.Warnings, text)
	}
}

// warnSentence is like warnLimited, for a warning that clients may say in their own terms.
func (tx *txn) warnSentence(s *message.Sentence) {
	if len(tx.outcome.Warnings) < maxProblems {
		tx.warnLimited(s.Text)
		tx.outcome.Sentences = append(tx.outcome.Sentences, *s)
	}
}
