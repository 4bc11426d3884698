package change

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// draftable are the kinds of change that a draft may hold.
var draftable = map[string]bool{"batch": true, "revision.rollback": true, "dnssec.roll": true, "dnssec.unsign": true}

// undraftableKeys are the changes of DNSSEC keys that no draft can hold, so a review rule would forbid them for good.
var undraftableKeys = map[string]bool{"dnssec.sign": true, "dnssec.foreign": true}

// holdsSigning says whether a draft's body is a rollover or an unsigning.
func holdsSigning(body []byte) bool {
	e, err := open(body)
	return err == nil && strings.HasPrefix(e.head.Kind, "dnssec.")
}

// PutDraft makes a draft, or puts another change into one: what was said of that before is
// forgotten then, and it is based on the state of now.
type PutDraft struct {
	ID    string `json:"id,omitempty"` // "": a new one
	Title string `json:"title,omitempty"`
	Body  []byte `json:"body"` // a change of a kind that is draftable, as EncodeBody gives it
}

// ReviewDraft approves a draft, or rejects it.
type ReviewDraft struct {
	ID      string `json:"id"`
	Approve bool   `json:"approve"`
	Comment string `json:"comment,omitempty"`
}

// PublishDraft makes the change that a draft holds, unless somebody has changed the same objects since it was made.
type PublishDraft struct {
	ID string `json:"id"`
}

// CloseDraft withdraws a draft.
type CloseDraft struct {
	ID string `json:"id"`
}

// decodeDraft reads what a draft holds.
func decodeDraft(body []byte) (Body, error) {
	c, err := decode(body, draftable)
	if err != nil {
		return nil, policy.Errorf(policy.Invalid, "cannot read the draft's content: %v", err)
	}
	return c.Body, nil
}

// openDraft is a draft that is not closed.
func (d *making) openDraft(id string) (policy.Draft, error) {
	v, ok := d.Drafts.Get(id)
	switch {
	case !ok:
		return v, policy.Errorf(policy.NotFound, "there is no draft %q", id)
	case v.Closed != "":
		return v, policy.Errorf(policy.Conflict, "draft %s was %s; create a new draft", id, v.Closed)
	}
	return v, nil
}

func (b PutDraft) level() int {
	if holdsSigning(b.Body) {
		return policy.FeatureGuards
	}
	return policy.FeatureReview
}

func (b PutDraft) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	title := strings.TrimSpace(b.Title)
	if title == "" || len(title) > policy.MaxComment || strings.ContainsAny(title, "\r\n") {
		return policy.Errorf(policy.Invalid, "a draft needs a one-line title of at most %d bytes", policy.MaxComment)
	}
	if len(b.Body) > policy.MaxDraftSize {
		return policy.Errorf(policy.Invalid, "the draft has %d bytes, but the limit is %d; split the change, or apply it directly", len(b.Body), policy.MaxDraftSize)
	}
	v := policy.Draft{ID: b.ID}
	if b.ID != "" {
		old, err := d.openDraft(b.ID)
		if err != nil {
			return err
		}
		if err := d.matchDraft(old); err != nil {
			return err
		}
		if old.Canary != nil && old.Canary.State == policy.CanaryRunning {
			return policy.Errorf(policy.Conflict, "draft %s is running as a canary on %s; end the canary first", b.ID, strings.Join(old.Canary.Nodes, ", "))
		}
	} else {
		v.ID = fmt.Sprintf("d%d", d.Index)
	}
	open, size := 0, len(b.Body)
	for id, other := range d.Drafts.All {
		if other.Closed == "" && id != v.ID {
			open++
			size += len(other.Body)
		}
	}
	if open >= policy.MaxDrafts || size > policy.MaxDraftsSize {
		return policy.Errorf(policy.Conflict, "there are %d drafts totaling %d bytes; the limits are %d drafts and %d bytes, so publish or withdraw some", open, size, policy.MaxDrafts, policy.MaxDraftsSize)
	}
	body, err := decodeDraft(b.Body)
	if err == nil {
		_, err = d.trial(body)
	}
	if err != nil {
		return err
	}
	for _, rule := range d.change.Override { // for the trial; who publishes it names them anew
		d.spent[rule] = true
	}
	v.Title, v.Author, v.CreatedAt, v.Base, v.Version, v.Body = title, d.change.Actor, d.Clock, d.base.Revision, d.Index, b.Body
	d.Drafts.Set(v.ID, v)
	d.outcome.Made, d.outcome.Revision = v.ID, d.Revision
	return nil
}

// trial is the state that a draft's change would make of this one.
func (d *making) trial(body Body) (*policy.State, error) {
	c := *d.change
	c.IfMatch = nil
	t := &making{State: d.State.Clone(), base: d.base, change: &c, outcome: &policy.Outcome{}, staged: new(Body), spent: d.spent}
	err := t.judged(body)
	return t.State, err
}

// matchDraft is match for what is in a draft.
func (d *making) matchDraft(v policy.Draft) error {
	return d.match("what is in the draft "+v.ID, v.Version)
}

func (b ReviewDraft) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	v, err := d.openDraft(b.ID)
	if err != nil {
		return err
	}
	if err := d.matchDraft(v); err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(v.Reviews), func(r policy.Review) bool { return r.Actor == d.change.Actor })
	switch {
	case len(b.Comment) > policy.MaxComment:
		return policy.Errorf(policy.Invalid, "the comment has %d bytes; the limit is %d", len(b.Comment), policy.MaxComment)
	case b.Approve && d.change.Actor == v.Author && !slices.ContainsFunc(v.Reviews, func(r policy.Review) bool { return r.Actor == v.Author }):
		return policy.Errorf(policy.Conflict, "%s wrote draft %s, so someone else must approve it", v.Author, v.ID)
	case !b.Approve && strings.TrimSpace(b.Comment) == "":
		return policy.Errorf(policy.Invalid, "add a comment to say why you reject the draft")
	case b.Approve && len(others) >= policy.MaxReviews:
		return policy.Errorf(policy.Conflict, "draft %s has reached the limit of %d reviews", v.ID, policy.MaxReviews)
	}
	v.Reviews = append(others, policy.Review{Actor: d.change.Actor, At: d.Clock, Approve: b.Approve, Comment: strings.TrimSpace(b.Comment)})
	d.Drafts.Set(v.ID, v)
	d.outcome.Revision = d.Revision
	return nil
}

func (b PublishDraft) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	v, body, _, err := d.publishable(b.ID)
	if err != nil {
		return err
	}
	if d.change.Reason == "" {
		d.change.Reason = v.Title
		if d.change.Actor != v.Author {
			d.change.Reason += " (by " + v.Author + ")"
		}
	}
	c := *d.change
	c.IfMatch = nil
	part := *d
	part.change = &c
	if err := part.make(body); err != nil {
		return ofDraft(v, err)
	}
	d.approved = &v
	v.Body, v.Closed, v.ClosedAt, v.Revision = nil, policy.DraftPublished, d.Clock, d.outcome.Revision
	d.closeDraft(v)
	return nil
}

// publishable is an open draft with its change and the state that this would make, unless something is against it.
func (d *making) publishable(id string) (v policy.Draft, body Body, after *policy.State, err error) {
	if v, err = d.openDraft(id); err != nil {
		return
	}
	if err = d.matchDraft(v); err != nil {
		return
	}
	if _, reject := d.State.Approvers(v); len(reject) > 0 {
		err = policy.Errorf(policy.Conflict, "%s rejected draft %s; update it, or ask them to approve it", strings.Join(reject, ", "), v.ID)
		return
	}
	if body, err = decodeDraft(v.Body); err != nil {
		return
	}
	if after, err = d.trial(body); err != nil {
		err = ofDraft(v, err)
		return
	}
	err = d.untouched(v, after)
	return
}

// ofDraft says of a refusal which draft's change it is about.
func ofDraft(v policy.Draft, err error) error {
	var e *policy.Error
	if !errors.As(err, &e) {
		return err
	}
	return e.WithSummary(message.Sprintf("draft %s no longer applies: %s", v.ID, e.Summary()))
}

// untouched refuses a draft when somebody has changed what it changes since it was made.
func (d *making) untouched(v policy.Draft, after *policy.State) error {
	if v.Base == d.base.Revision {
		return nil
	}
	mine := map[string]bool{}
	list, omitted := edits(d.base, after)
	if omitted > 0 {
		return policy.Errorf(policy.Stale, "draft %s changes %d objects and is out of date (based on revision %d, now %d); submit its content again", v.ID, omitted, v.Base, d.base.Revision)
	}
	for _, e := range list {
		mine[e.ID()] = true
	}
	if d.base.AuditHead == nil || d.base.AuditHead.Since > v.Base {
		return policy.Errorf(policy.Stale, "draft %s is based on revision %d, which is no longer in the history; submit its content again", v.ID, v.Base)
	}
	return backward(d.base, func(_ policy.AuditRecord, e policy.AuditEntry) (bool, error) {
		if e.Revision == 0 || e.Revision <= v.Base {
			return e.Revision == 0, nil
		}
		for _, edit := range e.Edits {
			if mine[edit.ID()] {
				return false, policy.Errorf(policy.Stale, "%s was changed in revision %d by %s, after draft %s was created (revision %d); review that change, then submit the draft's content again", edit.Object, e.Revision, e.Actor, v.ID, v.Base)
			}
		}
		return true, nil
	})
}

func (b CloseDraft) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	v, err := d.openDraft(b.ID)
	if err != nil {
		return err
	}
	v.Body, v.Closed, v.ClosedAt = nil, policy.DraftWithdrawn, d.Clock
	d.closeDraft(v)
	d.outcome.Revision = d.Revision
	return nil
}

// closeDraft keeps what became of a draft, and forgets the oldest of such.
func (d *making) closeDraft(v policy.Draft) {
	if v.Canary != nil && v.Canary.State == policy.CanaryRunning {
		c := *v.Canary
		c.State, c.EndsAt = policy.CanaryPassed, d.Clock
		if v.Closed == policy.DraftWithdrawn {
			c.State = policy.CanaryAborted
			c.Problem, c.Why = d.Explain(message.Coded("withdrawn", "the draft was withdrawn"))
		}
		v.Canary = &c
	}
	d.Drafts.Set(v.ID, v)
	var closed []policy.Draft
	for _, other := range d.Drafts.All {
		if other.Closed != "" {
			closed = append(closed, other)
		}
	}
	slices.SortFunc(closed, func(a, b policy.Draft) int {
		return cmp.Or(cmp.Compare(a.ClosedAt, b.ClosedAt), strings.Compare(a.ID, b.ID))
	})
	for ; len(closed) > policy.MaxClosed; closed = closed[1:] {
		d.Drafts.Delete(closed[0].ID)
	}
}

func others(n int) message.Text {
	if n == 1 {
		return message.Sprintf("1 other person")
	}
	return message.Sprintf("%d other people", n)
}

// reviewed refuses a change of objects that a rule wants others to approve, unless it comes from a draft that they have.
// The rules are those of before the change; a rule that changes, or goes, covers itself.
func (d *making) reviewed() error {
	if d.base.Revision == d.Revision {
		return nil
	}
	return d.mayBecome(d.State, d.approved)
}

// mayBecome is reviewed for a state that a draft, or nil, would make.
func (d *making) mayBecome(after *policy.State, approved *policy.Draft) error {
	if d.base.ReviewRules.Len() == 0 {
		return nil
	}
	list, omitted := edits(d.base, after)
	kinds := map[string]string{} // with an object of each
	rules := map[string]bool{}
	for _, e := range list {
		kind, name, _ := strings.Cut(e.Object, "/")
		kinds[kind] = cmp.Or(kinds[kind], e.Object)
		if kind == "signing-policy" || kind == "dnssec" && !undraftableKeys[KindOf(*d.staged)] {
			kinds[policy.KeyRollover] = cmp.Or(kinds[policy.KeyRollover], e.Object)
		}
		switch kind {
		case "rrset", "signing-policy", "secondary-zone", "zone-transfer":
			kind = "zone"
		case "review-rule":
			rules[name] = true
		}
		if kinds[kind] == "" {
			kinds[kind] = e.Object
		}
	}
	var overridable policy.Problems
	for name, o := range d.base.ReviewRules.All {
		covered := ""
		for _, k := range o.Spec.Kinds {
			if covered == "" {
				covered = kinds[k]
			}
		}
		if rules[name] {
			covered = "review-rule/" + name
		}
		if covered == "" && omitted == 0 {
			continue
		}
		if covered == "" {
			covered = fmt.Sprintf("%d objects", omitted) // more than is looked at: some may be of its kinds
		}
		var have []string
		if approved != nil {
			have, _ = d.State.Approvers(*approved)
		}
		if need := o.Spec.Needed(); len(have) < need {
			if d.restores {
				if !slices.Contains(d.change.Override, name) {
					overridable = append(overridable, policy.Problem{Rule: name}.WithText(message.Sprintf("review rule %q requires %s to approve changes to %s, but a backup cannot be a draft", name, others(need), covered)))
				}
				continue
			}
			if approved != nil {
				return policy.Errorf(policy.Unsafe, "review rule %q requires %s besides %s to approve draft %s; valid approvals so far: %d", name, others(need), approved.Author, approved.ID, len(have)).WithCode(message.NeedsReview)
			}
			return policy.Errorf(policy.Unsafe, "review rule %q requires %s to approve changes to %s; create a draft (meridian draft create)", name, others(need), covered).WithCode(message.NeedsReview)
		}
	}
	if len(overridable) > 0 {
		return &policy.Error{Kind: policy.Unsafe, Message: "the restore is refused", Problems: overridable}
	}
	return nil
}

// checkReviewRules refuses a rule, new or another than before, that wants more approvals than there are others to give them.
func (d *making) checkReviewRules() error {
	n, known := d.Editors()
	for name, o := range d.ReviewRules.All {
		old, was := d.base.ReviewRules.Get(name)
		if known && (!was || old.Spec.Needed() != o.Spec.Needed()) && o.Spec.Needed() > n-1 {
			return policy.Errorf(policy.Unsafe, "review rule %q requires approval from %s besides the author, but only %d tokens and users can edit the configuration; this would block all changes", name, others(o.Spec.Needed()), n)
		}
	}
	return nil
}
