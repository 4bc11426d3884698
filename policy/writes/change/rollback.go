package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// Rollback restores the configuration document and the zones of an earlier revision, as a new revision. Controls,
// tokens, secrets and members stay as they are.
type Rollback struct {
	Revision uint64 `json:"revision"`
	// Force lets it delete more than DeleteLimit allows (I-04).
	Force bool `json:"force,omitempty"`
}

// AtRevision returns s with the configuration document and the zones as they were at a revision. Everything else stays current.
func AtRevision(s *policy.State, revision uint64) (*policy.State, error) {
	switch {
	case revision > s.Revision:
		return nil, apierr.Errorf(apierr.NotFound, "there is no revision %d yet; the latest is %d", revision, s.Revision)
	case revision == s.Revision:
		return s, nil
	case s.AuditHead == nil:
		return nil, apierr.Errorf(apierr.NotFound, "the cluster keeps no history of earlier revisions yet: revision history needs feature level %d, but the cluster is at %d; to switch on newer features, upgrade every node, then run meridian cluster upgrade", feature.Review, s.Feature)
	case revision < s.AuditHead.Since:
		return nil, apierr.Errorf(apierr.NotFound, "cannot roll back to revision %d; the oldest available is %d (older changes have expired, or one was too large to keep)", revision, s.AuditHead.Since)
	}

	at, fetched := s.Clone(), transferredZones{}
	past := newRewinder(s)
	err := walkRevisionsAfter(s, revision, func(e auditlog.Entry) error {
		for _, edit := range slices.Backward(e.Edits) {
			if fetched.covers(s, edit) {
				continue
			}
			if err := past.undoIn(at, edit, revision); err != nil {
				return apierr.Errorf(apierr.Conflict, "cannot reconstruct the earlier revision: the change to %s in revision %d cannot be undone: %v", edit.Object, e.Revision, err)
			}
		}
		return nil
	})

	past.storePools(at, revision)
	return at, err
}

// undoEdit sets an object back to its value before an audit edit. It leaves single endpoints to a [rewinder].
func undoEdit(s *policy.State, edit auditlog.Edit, rev uint64) error {
	if text, ok := strings.CutPrefix(edit.Object, "zone/"); ok {
		name, err := dnszone.ParseName(text)
		if err != nil {
			return err
		}

		if edit.Before == nil {
			s.Zones.Delete(name.Key())
		} else {
			z := dnszone.New(name)
			z.Rev = rev
			s.Zones.Set(name.Key(), z)
		}
		return nil
	}

	if name, typ, ok := ParseRRsetID(edit.Object); ok {
		z := zoneNamed(s, edit.Zone)
		if z == nil {
			return apierr.Errorf(apierr.Conflict, "there is no zone %s", edit.Zone)
		}

		set, err := ParseRRsetValue(typ, edit.Before)
		if err != nil {
			return err
		}

		z = z.Copy()
		if err := z.Set(name, set); err != nil {
			return err
		}

		z.Rev = rev
		s.Zones.Set(z.Name.Key(), z)
		return nil
	}

	for _, t := range auditTables {
		if key, ok := strings.CutPrefix(edit.Object, t.prefix); ok && t.set != nil {
			return t.set(s, key, edit.Before, rev)
		}
	}
	return nil
}

// scopes returns the configuration objects and the zones that the rollback changed.
func (Rollback) scopes(before, after *policy.State) []string {
	return append(changedObjects(before, after), changedZones(before, after)...)
}

func (b Rollback) apply(tx *txn) error {
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}

	at, err := AtRevision(tx.base, b.Revision)
	if err != nil {
		return err
	}

	if keepNamesAddedAfter(tx.base, b.Revision) {
		tx.carryKeepNames(at)
	}

	tx.isRollback = true
	before, next := tx.Clone(), tx.nextRevision()
	configured, err := tx.copyObjects(at, b.Force, next)
	if err != nil {
		return err
	}

	zones, err := tx.copyZones(at, b.Force, next)
	if err != nil {
		return err
	}

	if !configured && !zones {
		tx.outcome.Revision = tx.Revision
		tx.warnf("the configuration and zones already match that revision")
		return nil
	}

	tx.bumpRevision()
	tx.warnOfOwnedEndpoints(before, "rollback", "meridian undo reverts one revision and leaves them alone")
	return tx.validateConfig(before, configured, b.Force)
}

// copyObjects replaces the configuration objects with those of another state, and reports whether any differed.
func (tx *txn) copyObjects(at *policy.State, force bool, rev uint64) (bool, error) {
	differ := false
	for _, t := range auditTables {
		if t.set == nil {
			continue
		}

		var gone, kept int
		for _, key := range t.touched(tx.base, at) {
			was, is := t.value(tx.State, key), t.value(at, key)
			if string(was) == string(is) {
				continue
			}

			differ = true
			if err := t.set(tx.State, key, is, rev); err != nil {
				return false, apierr.Errorf(apierr.Conflict, "%s%s cannot be brought back to its earlier state: %v", t.prefix, key, err)
			}
			if is == nil {
				gone++
				tx.IDs.Delete(t.prefix + key)
			}
		}

		if gone == 0 {
			continue
		}

		kept = t.count(tx.base)
		if err := checkDeleteLimit(gone, kept, strings.TrimSuffix(t.prefix, "/"), force); err != nil {
			return false, err
		}
	}

	return differ, nil
}

// copyZones replaces the zones with those of another state, and reports whether any differed.
func (tx *txn) copyZones(at *policy.State, force bool, rev uint64) (bool, error) {
	differ, gone := false, 0
	for _, key := range at.Zones.Touched(tx.base.Zones) {
		was, _ := tx.Zones.Get(key)
		is, _ := at.Zones.Get(key)
		switch {
		case is == nil && was == nil, is != nil && was != nil && is.Owners.Sum() == was.Owners.Sum():
			continue
		case is == nil:
			gone++
			tx.Zones.Delete(key)
			tx.IDs.Delete("zone/" + was.Name.String())
		default:
			z := is.Copy()
			if err := tx.adaptReplacement(was, z); err != nil {
				return false, err
			}
			if was != nil && z.Owners.Sum() == was.Owners.Sum() {
				continue
			}
			z.Rev, z.ID = rev, tx.assignID("zone/"+is.Name.String())
			tx.Zones.Set(key, z)
		}
		differ = true
	}

	return differ, checkDeleteLimit(gone, tx.base.Zones.Len(), "zone", force)
}
