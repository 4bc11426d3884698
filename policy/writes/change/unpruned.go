package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// A team's file does not know the receiver that "notify add" makes, the rule against mass deletions, or the transfers and
// secondary zones of the zone commands. So a file that omits them does not delete them, until one has listed them. The
// mark is not part of the objects, because earlier versions of the Terraform provider can read no new field, and change
// nothing that has another owner.

// sparedZoneKinds holds the IDs of the kinds that are marked from feature.SparedZones.
var sparedZoneKinds = []string{"secondary-zone", "zone-transfer"}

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

// spareNewZoneSettings marks a transfer or secondary zone that was just created, without a file or an owner. One that an
// undo brings back stays as it was.
func (tx *txn) spareNewZoneSettings(kind policy.ObjectKind, name string) {
	if tx.Feature >= feature.SparedZones && tx.change.Undoes == 0 && slices.Contains(sparedZoneKinds, kind.ID) {
		tx.dropStaleMarks()
		tx.Unpruned.Set(kind.ID+"/"+name, true)
	}
}

// markUnfiledZones marks the transfers and secondary zones of a state from before feature.SparedZones, except those that
// known has too, that have an owner, or that its audit log shows a document to have written.
func (tx *txn) markUnfiledZones(old, known *policy.State) {
	for _, id := range sparedZoneKinds {
		kind, _ := policy.FindObjectKind(id)
		if kind.Len(old) == 0 {
			continue
		}

		filed := writtenByDocuments(old, id+"/")
		for name := range kind.Keys(old) {
			object, _, _ := kind.Get(old, name)
			if key := id + "/" + name; kind.OwnerOf(object) == nil && !filed[key] && !hasObject(known, key) {
				tx.Unpruned.Set(key, true)
			}
		}
	}
}

// writtenByDocuments returns the IDs with a prefix whose objects a document has written since they were last created, as
// far as the audit log of s tells.
func writtenByDocuments(s *policy.State, prefix string) map[string]bool {
	filed := map[string]bool{}
	for _, r := range s.Audit.All {
		if auditlog.CountEdits(r, prefix) == 0 {
			continue
		}

		e, _ := r.Decode() // a damaged entry has no edits
		isDocument := e.Kind == KindOf(PutConfig{})
		for _, edit := range e.Edits {
			if strings.HasPrefix(edit.Object, prefix) && (isDocument || edit.Before == nil) {
				filed[edit.Object] = isDocument
			}
		}
	}
	return filed
}

// dropStaleMarks forgets the marks of deleted objects, once there are many more marks than there can be objects with one.
func (tx *txn) dropStaleMarks() {
	limit := policy.MaxSafetyRules
	if tx.Feature >= feature.SparedZones {
		limit += 2 * (tx.SecondaryZones.Len() + tx.ZoneTransfers.Len())
	}
	if tx.Unpruned.Len() < limit {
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
	if from.Feature < feature.SparedZones && tx.Feature >= feature.SparedZones {
		tx.markUnfiledZones(from, tx.base)
	}

	for id := range from.Unpruned.All {
		if tx.Feature >= feature.Unpruned && hasObject(from, id) {
			tx.Unpruned.Set(id, true)
		}
	}
}
