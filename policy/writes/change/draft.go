package change

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// isDNSSECDraft reports whether a draft's body is a key rollover or an unsigning.
func isDNSSECDraft(body []byte) bool {
	e, err := parseEnvelope(body)
	return err == nil && strings.HasPrefix(e.head.Kind, "dnssec.")
}

// PutDraft creates a draft, or replaces the change in one. Replacing it discards its reviews and rebases it on the
// current state.
type PutDraft struct {
	ID    string `json:"id,omitempty"` // empty for a new draft
	Title string `json:"title,omitempty"`
	Body  []byte `json:"body"` // a change of a draftable kind, from EncodeBody
}

// ReviewDraft approves or rejects a draft.
type ReviewDraft struct {
	ID      string `json:"id"`
	Approve bool   `json:"approve"`
	Comment string `json:"comment,omitempty"`
}

// PublishDraft applies the change in a draft, unless any of its objects has changed since the draft was created.
type PublishDraft struct {
	ID string `json:"id"`
}

// CloseDraft withdraws a draft.
type CloseDraft struct {
	ID string `json:"id"`
}

// decodeDraft decodes the change in a draft's body.
func decodeDraft(body []byte) (Body, error) {
	c, err := decodeKinds(body, draftable)
	if err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "cannot read the draft's content: %v", err)
	}
	return c.Body, nil
}

// undoneBy returns the revision that a draft's body undoes, or 0.
func undoneBy(body []byte) uint64 {
	e, _ := parseEnvelope(body) // decodeDraft reports the error
	return e.head.Undoes
}

// openDraft returns the draft with the given ID, or an error if it does not exist or is closed.
func (tx *txn) openDraft(id string) (policy.Draft, error) {
	v, ok := tx.Drafts.Get(id)
	switch {
	case !ok:
		return v, apierr.Errorf(apierr.NotFound, "there is no draft %q", id)
	case v.Closed != "":
		return v, apierr.Errorf(apierr.Conflict, "draft %s was %s; create a new draft", id, v.Closed)
	}
	return v, nil
}

// level returns the feature level that the change needs.
func (b PutDraft) level() int {
	if isDNSSECDraft(b.Body) {
		return feature.Guards
	}
	return feature.Review
}

// subject returns the ID of the draft, unless it is new.
func (b PutDraft) subject() string {
	if b.ID == "" {
		return ""
	}
	return "draft/" + b.ID
}

func (b PutDraft) apply(tx *txn) error {
	title := strings.TrimSpace(b.Title)
	if title == "" || len(title) > policy.MaxComment || strings.ContainsAny(title, "\r\n") {
		return apierr.Errorf(apierr.Invalid, "a draft needs a one-line title of at most %d bytes", policy.MaxComment)
	}
	if len(b.Body) > policy.MaxDraftSize {
		return apierr.Errorf(apierr.Invalid, "the draft has %d bytes, but the limit is %d; split the change, or apply it directly", len(b.Body), policy.MaxDraftSize)
	}

	v := policy.Draft{ID: b.ID}
	if b.ID != "" {
		old, err := tx.openDraft(b.ID)
		if err != nil {
			return err
		}
		if err := tx.checkDraftIfMatch(old); err != nil {
			return err
		}
		if old.Canary != nil && old.Canary.State == policy.CanaryRunning {
			return apierr.Errorf(apierr.Conflict, "draft %s is running as a canary on %s, so it cannot be changed during that trial; end the canary first", b.ID, strings.Join(old.Canary.Nodes, ", "))
		}
	} else {
		v.ID = fmt.Sprintf("d%d", tx.Index)
	}

	open, size := 0, len(b.Body)
	for id, other := range tx.Drafts.All {
		if other.Closed == "" && id != v.ID {
			open++
			size += len(other.Body)
		}
	}

	if open >= policy.MaxDrafts || size > policy.MaxDraftsSize {
		return apierr.Errorf(apierr.Conflict, "there are %d drafts totaling %d bytes; the limits are %d drafts and %d bytes, so publish or withdraw some", open, size, policy.MaxDrafts, policy.MaxDraftsSize)
	}

	tx.change.Undoes = undoneBy(b.Body)
	body, err := decodeDraft(b.Body)
	if err == nil {
		_, err = tx.dryRun(body)
	}
	if err != nil {
		return err
	}

	for _, rule := range tx.change.Override { // only for the dry run; the publisher must name them again
		tx.usedOverrides[rule] = true
	}

	v.Title = title
	v.Author = tx.change.Actor
	v.Person = tx.change.Person
	v.CreatedAt = tx.Clock
	v.Base = tx.base.Revision
	v.Version = tx.Index
	v.Body = b.Body
	v.Unpruned = tx.unprunedIDs()
	tx.Drafts.Set(v.ID, v)
	tx.outcome.Made, tx.outcome.Revision = v.ID, tx.Revision
	return nil
}

// dryRun applies a draft's change to a copy of the working state, and returns the copy.
func (tx *txn) dryRun(body Body) (*policy.State, error) {
	c := *tx.change
	c.IfMatch = nil
	t := &txn{State: tx.State.Clone(), base: tx.base, change: &c, outcome: &policy.Outcome{}, effectiveBody: new(Body), usedOverrides: tx.usedOverrides, validated: tx.validated}
	err := t.applyChecked(body)
	return t.State, err
}

// checkDraftIfMatch is like checkIfMatch for the version of a draft's content.
func (tx *txn) checkDraftIfMatch(v policy.Draft) error {
	return tx.checkIfMatch("what is in the draft "+v.ID, v.Version)
}

func (b ReviewDraft) apply(tx *txn) error {
	v, err := tx.openDraft(b.ID)
	if err != nil {
		return err
	}
	if err := tx.checkDraftIfMatch(v); err != nil {
		return err
	}

	reviewer := tx.change.login()
	others := slices.DeleteFunc(slices.Clone(v.Reviews), func(r policy.Review) bool { return reviewer.SamePerson(r.Login()) })
	byAuthor := func(r policy.Review) bool { return v.Login().SamePerson(r.Login()) }
	switch {
	case len(b.Comment) > policy.MaxComment:
		return apierr.Errorf(apierr.Invalid, "the comment has %d bytes; the limit is %d", len(b.Comment), policy.MaxComment)
	case b.Approve && reviewer.SamePerson(v.Login()) && !slices.ContainsFunc(v.Reviews, byAuthor): // authors may lift their own rejection
		return apierr.Errorf(apierr.Conflict, "%s wrote draft %s, so someone else must approve it", v.Author, v.ID)
	case !b.Approve && strings.TrimSpace(b.Comment) == "":
		return apierr.Errorf(apierr.Invalid, "add a comment to say why you reject the draft")
	case b.Approve && len(others) >= policy.MaxReviews:
		return apierr.Errorf(apierr.Conflict, "draft %s has reached the limit of %d reviews", v.ID, policy.MaxReviews)
	}

	v.Reviews = append(others, policy.Review{Actor: reviewer.Actor, Person: reviewer.Person, At: tx.Clock, Approve: b.Approve, Comment: strings.TrimSpace(b.Comment)})
	tx.Drafts.Set(v.ID, v)
	tx.outcome.Revision = tx.Revision
	return nil
}

func (b PublishDraft) apply(tx *txn) error {
	v, body, _, err := tx.publishableDraft(b.ID)
	if err != nil {
		return err
	}

	if tx.change.Reason == "" {
		tx.change.Reason = v.Title
		if tx.change.Actor != v.Author {
			tx.change.Reason += " (by " + v.Author + ")"
		}
	}

	c := *tx.change
	c.IfMatch = nil
	part := *tx
	part.change = &c
	if err := part.applyScoped(body); err != nil {
		return draftError(v, err)
	}

	tx.transition, tx.isRollback = part.transition, part.isRollback
	tx.approvedDraft = &v
	v.Body, v.Unpruned = nil, nil
	v.Closed = policy.DraftPublished
	v.ClosedAt = tx.Clock
	v.Revision = tx.outcome.Revision
	tx.closeDraft(v)
	return nil
}

// publishableDraft returns an open draft, its change and the state that publishing it would produce, or an error if it
// cannot be published.
func (tx *txn) publishableDraft(id string) (v policy.Draft, body Body, after *policy.State, err error) {
	if v, err = tx.openDraft(id); err != nil {
		return
	}
	if err = tx.checkDraftIfMatch(v); err != nil {
		return
	}
	if _, reject := tx.State.Approvers(v); len(reject) > 0 {
		err = apierr.Errorf(apierr.Conflict, "%s rejected draft %s; update it, or ask them to approve it", strings.Join(reject, ", "), v.ID)
		return
	}
	if body, err = draftChange(tx.base, v); err != nil {
		return
	}

	tx.change.Undoes = undoneBy(v.Body)
	if after, err = tx.dryRun(body); err != nil {
		err = draftError(v, err)
		return
	}

	if err = tx.checkDraftConflicts(v, after); err != nil {
		return
	}

	err = tx.checkDraftPrunes(v, after)
	return
}

// draftError rewords a rejection to name the draft whose change no longer applies.
func draftError(v policy.Draft, err error) error {
	var e *apierr.Error
	if !errors.As(err, &e) {
		return err
	}
	return e.WithSummary(message.Sprintf("draft %s no longer applies to the current configuration: %s", v.ID, e.Summary()))
}

// checkDraftConflicts rejects a draft if a later revision changed any object that the draft changes.
func (tx *txn) checkDraftConflicts(v policy.Draft, after *policy.State) error {
	if v.Base == tx.base.Revision {
		return nil
	}

	changedByDraft := map[string]bool{}
	list, omitted := auditEdits(tx.base, after, nil)
	if omitted > 0 {
		return apierr.Errorf(apierr.Stale, "draft %[1]s is based on revision %[3]d, but the configuration is now at revision %[4]d, and the draft changes too many objects (%[2]d) to check for conflicts; submit its content again", v.ID, omitted, v.Base, tx.base.Revision)
	}

	for _, e := range list {
		changedByDraft[e.ID()] = true
	}

	if tx.base.AuditHead == nil || tx.base.AuditHead.Since > v.Base {
		return apierr.Errorf(apierr.Stale, "draft %s is based on revision %d, which is no longer in the history; submit its content again", v.ID, v.Base)
	}

	return walkRevisionsAfter(tx.base, v.Base, func(e auditlog.Entry) error {
		for _, edit := range e.Edits {
			_, _, isEndpoint := edit.Endpoint()
			if changedByDraft[edit.ID()] || (isEndpoint && changedSince(tx.base, after, edit)) {
				return apierr.Errorf(apierr.Stale, "%s was changed in revision %d by %s, after draft %s was created (revision %d); review that change, then submit the draft's content again", edit.Object, e.Revision, e.Actor, v.ID, v.Base)
			}
		}
		return nil
	})
}

func (b CloseDraft) apply(tx *txn) error {
	v, err := tx.openDraft(b.ID)
	if err != nil {
		return err
	}

	v.Body, v.Unpruned = nil, nil
	v.Closed = policy.DraftWithdrawn
	v.ClosedAt = tx.Clock
	tx.closeDraft(v)
	tx.outcome.Revision = tx.Revision
	return nil
}

// closeDraft stores a closed draft, ends its canary, and deletes the oldest closed drafts beyond policy.MaxClosedDrafts.
func (tx *txn) closeDraft(v policy.Draft) {
	if v.Canary != nil && v.Canary.State == policy.CanaryRunning {
		c := *v.Canary
		c.State, c.EndsAt = policy.CanaryPassed, tx.Clock
		if v.Closed == policy.DraftWithdrawn {
			c.State = policy.CanaryAborted
			c.Problem, c.Why = tx.Explain(message.Coded("withdrawn", "the draft was withdrawn"))
		}
		v.Canary = &c
	}

	tx.Drafts.Set(v.ID, v)
	var closed []policy.Draft
	for _, other := range tx.Drafts.All {
		if other.Closed != "" {
			closed = append(closed, other)
		}
	}

	slices.SortFunc(closed, func(a, b policy.Draft) int {
		return cmp.Or(cmp.Compare(a.ClosedAt, b.ClosedAt), strings.Compare(a.ID, b.ID))
	})
	for ; len(closed) > policy.MaxClosedDrafts; closed = closed[1:] {
		tx.Drafts.Delete(closed[0].ID)
	}
}
