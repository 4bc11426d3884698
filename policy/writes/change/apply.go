package change

import (
	"encoding"
	"errors"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// MaxRequests is how many outcomes the state keeps by request ID. A retry within that many writes gets the stored
// outcome and is not applied again.
const MaxRequests = 8192

// Apply returns the state after a change. The outcome records its acceptance or rejection. A rejection
// changes only the index, the clock and the records of the request. An error means that this version cannot apply the
// change at all, and must not apply any later entry.
//
// Apply validates the whole configuration after every change to it. Use [ValidationCache.Apply] for a series of changes.
func Apply(s *policy.State, index uint64, c Change) (*policy.State, policy.Outcome, error) {
	return (*ValidationCache)(nil).Apply(s, index, c)
}

// Apply is like the function [Apply], but uses and updates the cache.
func (cache *ValidationCache) Apply(s *policy.State, index uint64, c Change) (*policy.State, policy.Outcome, error) {
	if c.Body == nil {
		return s, policy.Outcome{}, apierr.Errorf(apierr.Unsupported, "cannot apply a change without a body: it does not say what to change")
	}

	if c.Request != "" {
		if old, ok := s.Requests.Get(c.Request); ok {
			old.Replayed = true
			next := stamp(s, index, c.Clock)
			dropStaged(next, c.Body)
			return next, old, nil
		}
	}

	if s.Feature < feature.Subjects { // as on an older node, which does not know the field
		c.Person = ""
	}

	next := stamp(s, index, c.Clock)
	outcome := policy.Outcome{Request: c.Request, Index: index}
	body := c.Body
	tx := &txn{State: next, base: s, change: &c, outcome: &outcome, effectiveBody: &body, usedOverrides: map[string]bool{}, validated: cache}
	tx.forecasts.Known = tx.proposerLoads()
	if s.Feature >= feature.Endpoints {
		tx.byEndpoint = map[string]bool{}
	}

	err := tx.applyChecked(c.Body)
	if err == nil && !tx.skipReview {
		err = tx.checkReviewed()
	}
	if err == nil && tx.reaches(feature.KeptNames) {
		tx.addKeepNames()
	}
	if err == nil {
		err = tx.updateSerials(s)
	}

	if err = tx.enforceProposerSyntax(err); err != nil {
		var refusal *apierr.Error
		if !errors.As(err, &refusal) {
			refusal = apierr.Errorf(apierr.Invalid, "%v", err)
		}
		if refusal.Kind == apierr.Unsupported {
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
	if omitted := recordAudit(was, next, &c, body, tx.byEndpoint, outcome.Stored(s.Feature).Refused); omitted > 0 {
		outcome.Warn(message.Coded(message.NoRollback, "you cannot undo this change or roll back past it, because it changed %d objects, which is too much for the history's limit of %d MiB per change: no rollback reaches beyond revision %d", omitted, auditlog.MaxEditsSize>>20, next.Revision))
	}

	recordOutcome(next, outcome.Stored(s.Feature))
	if outcome.Sentences == nil { // tells a follower that this build knows sentences
		outcome.Sentences = []message.Sentence{}
	}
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
	if commit, ok := b.(CommitStaged); ok {
		s.Staged.Delete(commit.ID)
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
		short.Problems[maxProblems-1] = apierr.Problem{Message: fmt.Sprintf("and %d more", len(r.Problems)-maxProblems+1)}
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

// run applies a body, unless the cluster lacks the feature level that it needs.
func (tx *txn) run(b Body) error {
	if !kindOf(b).has(legacyLevel) {
		if err := CheckFeatureLevel(tx.State, b); err != nil {
			return err
		}
	}
	return b.apply(tx)
}

// applyBody applies a body, and from feature.Codes rejects it if no node could have proposed it. JSON that omits a
// required name decodes without an error, but cannot be encoded again.
func (tx *txn) applyBody(b Body) error {
	if err := tx.run(b); err != nil || tx.base.Feature < feature.Codes {
		return err
	}

	switch v := b.(type) {
	case encoding.BinaryMarshaler: // its decoder requires every field, or its parts come here themselves
		return nil
	case PutConfig: // validation has seen the names in these lists, which can be very long
		v.Config.Pools, v.Config.Services = nil, nil
		b = v
	}

	_, err := NewEntry(Change{Body: b})
	return err
}

// applyChecked applies b as the whole change, updates the state that depends on it, and runs the checks that cover
// every kind of change, including the safety rules.
func (tx *txn) applyChecked(b Body) error {
	if err := checkDeclared(b); err != nil {
		return err
	}
	if err := tx.checkMayOverride(tx.change.Override); err != nil {
		return err
	}

	before := tx.Clone()
	if err := tx.applyScoped(b); err != nil {
		return err
	}
	if err := tx.checkScopedMonitors(before); err != nil {
		return err
	}
	if err := tx.syncSecondaries(before); err != nil {
		return err
	}
	if err := tx.followSigning(before); err != nil {
		return err
	}
	if err := tx.checkSecretUses(before); err != nil {
		return err
	}
	if err := tx.checkProbedNames(before); err != nil {
		return err
	}
	if err := tx.checkUnsteered(before); err != nil {
		return err
	}
	if err := tx.checkRecordOverrides(before); err != nil {
		return err
	}

	tx.followControls(before)
	tx.resetNewAddresses(before)
	tx.markNewPools(before)
	tx.followVerdicts(before)
	tx.followSources(before)
	tx.keepAddressVerdicts(before)
	tx.dropFormerAddresses(before)
	tx.dropOrphanRegistrants(before)
	tx.followServerControls(before)
	tx.warnOfLostHolds(before)
	tx.warnOfEndedDrains(before)
	if tx.Feature >= feature.Codes { // below it, warnings are hashed
		for _, text := range ProbeNameWarnings(before, tx.State) {
			tx.warnLimited(text)
		}
		tx.outcome.Warnings = append(tx.outcome.Warnings, impact.EmptyAnswerWarnings(before, tx.State)...)
	}

	tx.refreshAwaitingCatalogs(before)
	empty := tx.warnOfEmptyServices(before)
	if err := tx.judgeNames(before, b, empty); err != nil {
		return err
	}

	err := tx.checkSafety(before)
	if err == nil {
		err = tx.checkDestinations(before)
	}

	tx.recordPacedRules(before)
	tx.recordUndrains(before)
	return err
}
