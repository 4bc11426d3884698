package change

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// keepNamesRule is the rule against mass deletions that every cluster gets.
var keepNamesRule = policy.SafetyRule{Name: "keep-names", MaxRemoved: largeLoss}

// reaches reports whether the change takes the cluster to a feature level, by creating it or by raising its level.
func (tx *txn) reaches(level int) bool { return tx.base.Feature < level && tx.Feature >= level }

// MissingKeepNames returns the rule against mass deletions that s gets when it reaches feature.KeptNames. ok is false if
// it is past that level, has such a rule, or has no room for another.
func MissingKeepNames(s *policy.State) (rule policy.SafetyRule, ok bool) {
	if s.Feature >= feature.KeptNames {
		return rule, false
	}
	return fitMaxRemoved(s, keepNamesRule)
}

// addKeepNames adds the missing rule against mass deletions. No safety rule or review may hold back a rise of the level,
// so it runs after those checks.
func (tx *txn) addKeepNames() {
	rule, ok := MissingKeepNames(tx.base)
	if !ok {
		return
	}

	if tx.base.Cluster.ID == "" { // the log begins with the rule, and the revisions after it
		tx.auditBase = tx.Clone()
	}

	tx.ConfigRevision = tx.bumpRevision()
	tx.SafetyRules.Set(rule.Name, policy.Object[policy.SafetyRule]{Spec: rule, Rev: tx.Revision})
	tx.Unpruned.Set("safety-rule/"+rule.Name, true)
}

// carryKeepNames gives a state from before feature.KeptNames the cluster's rule against mass deletions, so that a
// return to that state does not delete it. If the cluster has none, it was deleted on purpose.
func (tx *txn) carryKeepNames(past *policy.State) {
	current := firstMaxRemoved(tx.State)
	if current == nil {
		return
	}

	// Its other settings may refer to objects that past lacks.
	if rule, ok := fitMaxRemoved(past, policy.SafetyRule{Name: current.Name, Owner: current.Owner, MaxRemoved: current.MaxRemoved}); ok {
		past.SafetyRules.Set(rule.Name, policy.Object[policy.SafetyRule]{Spec: rule, Rev: tx.nextRevision()})
		if rule.Name != current.Name {
			tx.Unpruned.Set("safety-rule/"+rule.Name, true)
		}
	}
}

// keepNamesAddedAfter reports whether a rise of the level added the rule against mass deletions after a revision.
func keepNamesAddedAfter(s *policy.State, revision uint64) (added bool) {
	if s.Feature < feature.KeptNames {
		return false
	}

	isRule := func(edit auditlog.Edit) bool { return strings.HasPrefix(edit.Object, "safety-rule/") }
	_ = walkRevisionsAfter(s, revision, func(e auditlog.Entry) error { // AtRevision has read the same entries
		added = added || (e.Kind == KindOf(RaiseFeature{}) && slices.ContainsFunc(e.Edits, isRule))
		return nil
	})
	return added
}

// fitMaxRemoved returns a rule under a name that is free in s. ok is false if s has a rule with maxRemoved, or no room.
func fitMaxRemoved(s *policy.State, rule policy.SafetyRule) (_ policy.SafetyRule, ok bool) {
	if firstMaxRemoved(s) != nil || s.SafetyRules.Len() >= policy.MaxSafetyRules {
		return rule, false
	}

	for n := 2; s.SafetyRules.Has(rule.Name); n++ {
		rule.Name = fmt.Sprintf("%s-%d", keepNamesRule.Name, n)
	}
	return rule, true
}

// firstMaxRemoved returns the first safety rule of s that sets maxRemoved, or nil.
func firstMaxRemoved(s *policy.State) *policy.SafetyRule {
	for _, o := range s.SafetyRules.Refs {
		if o.Spec.MaxRemoved != 0 {
			return &o.Spec
		}
	}
	return nil
}
