package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// A team's file does not know the receiver that "notify add" makes, or the safety rule of "init". So a file that omits
// them does not delete them, until one has listed them. The mark is not part of the objects, because earlier versions of
// the Terraform provider can read no new field, and change nothing that has another owner.

// preventPruning marks the object that a PutObject has written, if it is a receiver or safety rule without an owner,
// and the request could only create it. That is how those commands and the UI's editor make one.
func (tx *txn) preventPruning(kind policy.ObjectKind, name string) {
	createOnly := tx.change.IfMatch != nil && *tx.change.IfMatch == 0 && !tx.inBatch
	if tx.Feature < feature.Unpruned || !createOnly || (kind.ID != "notification" && kind.ID != "safety-rule") {
		return
	}

	if object, _, _ := kind.Get(tx.State, name); kind.OwnerOf(object) == nil {
		tx.dropStaleMarks()
		tx.Unpruned.Set(kind.ID+"/"+name, true)
	}
}

// dropStaleMarks forgets the marks of deleted objects, once there are more marks than there can be rules.
func (tx *txn) dropStaleMarks() {
	if tx.Unpruned.Len() < policy.MaxSafetyRules {
		return
	}

	for id := range tx.Unpruned.Copy().All {
		if !hasObject(tx.State, id) {
			tx.Unpruned.Delete(id)
		}
	}
}

// hasObject reports whether s has the configuration object with an ID.
func hasObject(s *policy.State, id string) (found bool) {
	prefix, name, _ := strings.Cut(id, "/")
	if kind, ok := policy.FindObjectKind(prefix); ok {
		_, _, found = kind.Get(s, name)
	}
	return found
}

// allowPruning removes the mark of an object that a file lists, or that has an owner. A caller with scopes may list it,
// but cannot write it.
func (tx *txn) allowPruning(kind policy.ObjectKind, name string) {
	if id := kind.ID + "/" + name; len(tx.change.Scopes) == 0 && tx.Unpruned.Has(id) {
		tx.Unpruned.Delete(id)
	}
}

// withoutUnpruned returns the names of the objects that a file may delete by omitting them, and warns of the others.
func (tx *txn) withoutUnpruned(kind policy.ObjectKind, names []string) []string {
	return slices.DeleteFunc(names, func(name string) bool {
		id := kind.ID + "/" + name
		if !tx.Unpruned.Has(id) {
			return false
		}

		tx.warnCoded(message.NotPruned, "%s stays, because no file has listed it yet; copy it into yours from meridian get config, or run meridian delete %[1]s", id)
		return true
	})
}

// unprunedIDs returns the IDs of the marked objects.
func (tx *txn) unprunedIDs() (ids []string) {
	for id := range tx.Unpruned.All {
		ids = append(ids, id)
	}
	return ids
}

// checkDraftPrunes rejects a draft that deletes an object which has lost its mark since the draft was written. That makes
// no revision, and the reviewers did not see the deletion.
func (tx *txn) checkDraftPrunes(v policy.Draft, after *policy.State) error {
	for _, id := range v.Unpruned {
		if !tx.Unpruned.Has(id) && hasObject(tx.State, id) && !hasObject(after, id) {
			return apierr.Errorf(apierr.Stale, "draft %s would delete %s, which a file has listed since the draft was created; "+
				"add it to the draft's file if it should stay, then submit the draft's content again", v.ID, id)
		}
	}
	return nil
}

// restoreUnpruned adds the marks of a backup.
func (tx *txn) restoreUnpruned(from *policy.State) {
	for id := range from.Unpruned.All {
		if tx.Feature >= feature.Unpruned && hasObject(from, id) {
			tx.Unpruned.Set(id, true)
		}
	}
}
