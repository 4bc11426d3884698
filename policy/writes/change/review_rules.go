package change

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// otherPeople returns "1 other person" or "n other people".
func otherPeople(n int) message.Text {
	if n == 1 {
		return message.Sprintf("1 other person")
	}
	return message.Sprintf("%d other people", n)
}

// checkReviewed rejects a change that a review rule covers, unless it comes from a draft with enough approvals. The
// rules from before the change apply, and every rule covers changes to itself.
func (tx *txn) checkReviewed() error {
	if tx.base.Revision == tx.Revision {
		return nil
	}
	return tx.checkApprovals(tx.State, tx.approvedDraft)
}

// checkApprovals is like checkReviewed for a given resulting state and draft. The draft may be nil.
func (tx *txn) checkApprovals(after *policy.State, approved *policy.Draft) error {
	if tx.base.ReviewRules.Len() == 0 {
		return nil
	}

	changed := tx.summarizeForReview(after)
	var overridable apierr.Problems
	for name, o := range tx.base.ReviewRules.All {
		covered := changed.coveredBy(name, &o.Spec)
		if covered == "" {
			continue
		}

		var have []string
		if approved != nil {
			have, _ = tx.State.Approvers(*approved)
		}

		need := o.Spec.Needed()
		if len(have) >= need {
			continue
		}

		switch {
		case tx.isRestore:
			if !slices.Contains(tx.change.Override, name) {
				overridable = append(overridable, apierr.Problem{Rule: name}.WithText(message.Sprintf("review rule %q requires %s to approve changes to %s, but there is no way to approve the restore of a backup; to restore this backup, an admin must override the rule", name, otherPeople(need), covered)))
			}
		case approved != nil:
			return apierr.Errorf(apierr.Unsafe, "review rule %q requires %s besides %s to approve draft %s; valid approvals so far: %d", name, otherPeople(need), approved.Author, approved.ID, len(have)).WithCode(message.NeedsReview)
		default:
			return apierr.Errorf(apierr.Unsafe, "review rule %q requires %s to approve changes to %s; create a draft (meridian draft create)", name, otherPeople(need), covered).WithCode(message.NeedsReview)
		}
	}

	if len(overridable) > 0 {
		return &apierr.Error{Kind: apierr.Unsafe, Message: "the restore is refused", Problems: overridable}
	}
	return nil
}

// reviewSummary is what the review rules need to know about a change.
type reviewSummary struct {
	firstOfKind map[string]string // the first changed object of each kind
	reviewRules map[string]bool   // the names of the changed review rules
	omitted     int               // the number of objects that were too many to list
}

// summarizeForReview summarizes the differences between the transaction's base and after.
func (tx *txn) summarizeForReview(after *policy.State) reviewSummary {
	edits, omitted := auditEdits(tx.base, after, nil)
	changed := reviewSummary{firstOfKind: map[string]string{}, reviewRules: map[string]bool{}, omitted: omitted}
	note := func(kind, object string) {
		changed.firstOfKind[kind] = cmp.Or(changed.firstOfKind[kind], object)
	}

	for _, e := range edits {
		kind, name, _ := strings.Cut(e.Object, "/")
		note(kind, e.Object)
		if kind == "signing-policy" || (kind == "dnssec" && !kindOf(*tx.effectiveBody).has(skipsKeyReview)) {
			note(policy.KeyRollover, e.Object)
		}

		switch kind {
		case "rrset", "signing-policy", "secondary-zone", "zone-transfer":
			note("zone", e.Object)
		case "setting": // geolocation, which steers every service as a place does
			note("place", e.Object)
			note("service", e.Object)
		case "review-rule":
			changed.reviewRules[name] = true
		}
	}
	return changed
}

// coveredBy names a changed object that the review rule covers. It returns "" if there is none.
func (c reviewSummary) coveredBy(name string, rule *policy.ReviewRule) string {
	if c.reviewRules[name] {
		return "review-rule/" + name
	}

	for _, kind := range rule.Kinds {
		if object := c.firstOfKind[kind]; object != "" {
			return object
		}
	}

	if c.omitted != 0 {
		return fmt.Sprintf("%d objects", c.omitted) // too many to list, so some may be of the rule's kinds
	}
	return ""
}

// checkReviewRules rejects a new or changed review rule that requires more approvals than there are other editors.
func (tx *txn) checkReviewRules() error {
	n, known := tx.Editors()
	for name, o := range tx.ReviewRules.All {
		old, was := tx.base.ReviewRules.Get(name)
		if known && (!was || old.Spec.Needed() != o.Spec.Needed()) && o.Spec.Needed() > n-1 {
			return apierr.Errorf(apierr.Unsafe, "review rule %q requires approval from %s besides the author, but only %d tokens and users can edit the configuration; this would block all changes, so require fewer approvals or add editors first", name, otherPeople(o.Spec.Needed()), n)
		}
	}
	return nil
}
