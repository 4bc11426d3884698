package change

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// Undoable reports whether an edit is to the configuration document or a zone.
func Undoable(edit auditlog.Edit) bool {
	kind, _, _ := strings.Cut(edit.Whole(), "/")
	_, ok := policy.FindObjectKind(kind)
	return ok || kind == "zone" || kind == "rrset"
}

// Inverse builds a batch that undoes one revision and keeps later ones. Each part carries the revision it is based on,
// so the batch cannot overwrite a concurrent write. Apply never calls it: its errors are not stored. The cache may be nil.
func (cache *ValidationCache) Inverse(s *policy.State, revision uint64, force bool) (Batch, error) {
	target, err := stateWithoutRevision(s, revision)
	if err != nil {
		return Batch{}, err
	}

	config, zones := configParts(s, target, force), zonePartsOf(s, target)
	if err := checkDeleteLimit(len(zones.deleted), s.Zones.Len(), "zone", force); err != nil {
		return Batch{}, err
	}

	// Each part must be valid on its own, and a name cannot have both records and a service. So the order
	// depends on whether names go from records to services, from services to records, or both.
	var first error
	for _, middle := range [][]Part{
		slices.Concat(zones.edited, config),
		slices.Concat(config, zones.edited),
		slices.Concat(zones.cleared, config, zones.edited),
	} {
		batch := Batch{Parts: slices.Concat(zones.created, middle, zones.deleted)}
		_, out, err := cache.Apply(s, s.Index+1, Change{Body: batch, Undoes: revision})
		if err != nil {
			return Batch{}, err
		}
		if out.Refused == nil || out.Refused.Kind == apierr.Unsafe { // safety depends on the caller, and is checked later
			return batch, nil
		}
		if first == nil {
			first = dependencyError(revision, target, out.Refused)
		}
		if len(config) == 0 || len(zones.edited) == 0 {
			break
		}
	}

	return Batch{}, first
}

// dependencyError explains an undo that would leave the configuration or a zone invalid.
func dependencyError(revision uint64, target *policy.State, refusal *apierr.Error) error {
	e := apierr.Errorf(apierr.Conflict, "cannot undo revision %d on its own: the result would be invalid; undo the later changes that depend on it first", revision)
	config := target.Config()
	for _, p := range refusal.Problems {
		if parts := strings.SplitN(p.Pointer, "/", 4); len(parts) == 4 && p.Code != message.InUse { // "/changes/0/pools/3/region"
			if object := objectAt(config, "/"+parts[3]); !strings.HasPrefix(object, "/") {
				p.Message = object + ": " + p.Message
			}
		}
		e.Problems = append(e.Problems, apierr.Problem{Message: p.Message})
	}

	return e
}

// stateWithoutRevision returns s with the edits of one revision reversed.
func stateWithoutRevision(s *policy.State, revision uint64) (*policy.State, error) {
	if h := s.AuditHead; h != nil && revision < h.Since {
		return nil, apierr.Errorf(apierr.NotFound, "cannot undo revision %d: the history reaches back only to revision %d (older changes have expired, or one was too large to keep); make the change by hand", revision, h.Since)
	}

	after, err := AtRevision(s, revision)
	if err != nil {
		return nil, err
	}

	edits, lastChange, err := editsOfRevision(s, revision)
	if err != nil {
		return nil, err
	}

	edits = slices.DeleteFunc(edits, func(e auditlog.Edit) bool { // a later serial stays
		return onlySerial(e, AuditedValue(after, e)) && changedSince(after, s, e)
	})

	conflicts := map[string]auditlog.Edit{} // by the ID of an edit: the object that a later revision changed too
	for i := range edits {
		if changed, ok := keepLaterChanges(after, s, &edits[i]); !ok {
			conflicts[edits[i].ID()] = changed
		}
	}
	if !slices.ContainsFunc(edits, func(e auditlog.Edit) bool { return !bytes.Equal(AuditedValue(s, e), e.Before) }) {
		return nil, apierr.Errorf(apierr.Conflict, "revision %d is already undone", revision)
	}

	target := s.Clone()
	past := newRewinder(s)
	for _, edit := range slices.Backward(edits) {
		if changed, ok := conflicts[edit.ID()]; ok {
			later := lastChange[changed.ID()]
			if _, _, ok := changed.Endpoint(); ok {
				later = lastChangeOfEndpoint(s, changed)
			}
			return nil, apierr.Errorf(apierr.Conflict, "cannot undo revision %d: revision %d also changed %s; undo revision %d first, or make the change by hand",
				revision, later, editedObject(changed), later)
		}
		if err := past.undoIn(target, edit, revision); err != nil {
			return nil, apierr.Errorf(apierr.Conflict, "cannot undo revision %d: %v", revision, err)
		}
	}

	past.storePools(target, revision)
	return target, nil
}

// keepLaterChanges prepares an edit to be undone now, given the state just after it. If the edit is to a pool, the later
// changes of other endpoints are added to its earlier value. If the edit cannot be undone without losing a later change,
// ok is false and conflict names the changed object.
func keepLaterChanges(then, now *policy.State, edit *auditlog.Edit) (conflict auditlog.Edit, ok bool) {
	if !changedSince(then, now, *edit) {
		return conflict, true
	}

	name, isPool := strings.CutPrefix(edit.Object, "pool/")
	base, current := then.Pools.Ref(name), now.Pools.Ref(name)
	if !isPool || base == nil || current == nil {
		return *edit, false
	}

	var earlier policy.Pool // without endpoints if the edit created the pool
	if edit.Before != nil && json.Unmarshal(edit.Before, &earlier) != nil {
		return *edit, false
	}

	merged := earlier
	endpoint := mergeEndpoints(&merged, &earlier, &base.Spec, &current.Spec)
	if edit.Before != nil {
		edit.Before = mustJSON(merged)
	} else if len(merged.Endpoints) > 0 {
		endpoint = merged.Endpoints[len(merged.Endpoints)-1].Name
	}

	switch {
	case !sameSettings(base.Spec, current.Spec):
		return *edit, false
	case endpoint != "":
		return auditlog.Edit{Object: policy.EndpointID(name, endpoint)}, false
	}
	return conflict, true
}

// editsOfRevision returns the undoable edits of a revision, and the latest revision to change each object after it.
func editsOfRevision(s *policy.State, revision uint64) (edits []auditlog.Edit, lastChange map[string]uint64, err error) {
	var entry *auditlog.Entry
	lastChange = map[string]uint64{}
	err = walkAuditBackward(s, func(_ auditlog.Record, e auditlog.Entry) (bool, error) {
		if e.Revision != 0 && e.Revision == revision {
			entry = &e
			return false, nil
		}

		for _, edit := range e.Edits {
			for _, id := range []string{edit.ID(), "zone/" + edit.Zone} {
				lastChange[id] = max(lastChange[id], e.Revision)
			}
		}
		return true, nil
	})

	switch {
	case err != nil:
		return nil, nil, err
	case entry == nil:
		return nil, nil, apierr.Errorf(apierr.NotFound, "revision %d is not in the history", revision)
	case entry.Omitted > 0:
		return nil, nil, apierr.Errorf(apierr.Conflict, "cannot undo revision %d: it was too large to keep in the history; restore a backup instead", revision)
	}

	if len(entry.Edits) == 1 && entry.Edits[0].Object == GeolocationObject {
		return nil, nil, apierr.Errorf(apierr.Conflict, `cannot undo revision %d: it switched the built-in geolocation data, which only a document can do; to switch back, plan and apply one with the line "geolocation: %s"`,
			revision, bytes.Trim(entry.Edits[0].Before, `"`))
	}

	edits = slices.DeleteFunc(entry.Edits, func(e auditlog.Edit) bool { return !Undoable(e) })
	if len(edits) == 0 {
		return nil, nil, apierr.Errorf(apierr.Conflict, "cannot undo revision %d (%s): that revision changed neither the configuration nor a zone, and undo covers only the configuration and zones", revision, entry.Kind)
	}
	return edits, lastChange, nil
}

// lastChangeOfEndpoint returns the latest revision that changed the endpoint of an edit, alone or with its pool.
func lastChangeOfEndpoint(s *policy.State, endpoint auditlog.Edit) (revision uint64) {
	past := newRewinder(s)
	now := past.value(endpoint)
	_ = walkAuditBackward(s, func(_ auditlog.Record, e auditlog.Entry) (bool, error) { // the caller has read these entries
		for _, edit := range slices.Backward(e.Edits) {
			if err := past.undo(edit); err != nil {
				return false, err
			}
		}

		revision = e.Revision
		return bytes.Equal(past.value(endpoint), now), nil
	})
	return revision
}

// changedSince reports whether the object of an edit differs between two states. A zone includes its records.
func changedSince(then, now *policy.State, edit auditlog.Edit) bool {
	if name, ok := strings.CutPrefix(edit.Object, "zone/"); ok {
		if a, b := zoneNamed(then, name), zoneNamed(now, name); a != nil && b != nil {
			return a.Owners.Sum() != b.Owners.Sum()
		}
	}
	return !bytes.Equal(AuditedValue(then, edit), AuditedValue(now, edit))
}

// onlySerial reports whether an edit changed an SOA serial and nothing else.
func onlySerial(edit auditlog.Edit, after []byte) bool {
	if _, typ, ok := ParseRRsetID(edit.Object); !ok || typ != dnszone.TypeSOA {
		return false
	}

	a, errA := ParseRRsetValue(dnszone.TypeSOA, edit.Before)
	b, errB := ParseRRsetValue(dnszone.TypeSOA, after)
	for _, soa := range slices.Concat(a.Data, b.Data) {
		if serial := len(soa) - 20; serial >= 0 { // the first of five 32-bit numbers at the end
			clear(soa[serial : serial+4])
		}
	}
	return errors.Join(errA, errB) == nil && sameRRset(a, b)
}

// editedObject returns the name of an edit's object for use in messages.
func editedObject(edit auditlog.Edit) string {
	if name, typ, ok := ParseRRsetID(edit.Object); ok {
		return "the " + zonefile.TypeString(typ) + " records of " + name.String()
	}
	if _, name, ok := edit.Endpoint(); ok {
		return edit.Whole() + " (its endpoint " + name + ")"
	}
	return edit.Object
}

// configParts returns at most one part, which turns the configuration of s into that of target.
func configParts(s, target *policy.State, force bool) []Part {
	var put policy.Config
	var deleted string
	var rev uint64
	count, exact := 0, false // only a cluster with owners knows Exact
	for _, kind := range policy.ObjectKinds {
		for _, name := range kind.Touched(s, target) {
			now, at, exists := kind.Get(s, name)
			wanted, _, stays := kind.Get(target, name)
			switch {
			case stays && (!exists || !sameJSON(now, wanted)):
				kind.Add(&put, wanted)
			case exists && !stays:
				deleted = kind.ID + "/" + name
			default:
				continue
			}

			count, rev = count+1, at
			exact = exact || (exists && len(kind.OwnersIn(now)) > 0)
		}
	}

	copied := s.Unpruned.Len() > 0 // only then does it matter
	switch configRev := s.ConfigRevision; {
	case count == 0:
		return nil
	case count == 1 && deleted == "":
		return []Part{{IfMatch: &rev, Body: PutObject{Config: put, Force: force, Exact: exact}}}
	case count == 1:
		return []Part{{IfMatch: &rev, Body: DeleteObject{Object: deleted, Force: force, Exact: exact}}}
	case deleted == "":
		return []Part{{IfMatch: &configRev, Body: PutConfig{Config: put, Merge: true, Force: force, Exact: exact, Copy: copied}}}
	default:
		return []Part{{IfMatch: &configRev, Body: PutConfig{Config: *target.Config(), Force: force, Exact: exact, Copy: copied}}}
	}
}

// zoneParts holds the batch parts that turn the zones of one state into those of another.
type zoneParts struct {
	created, edited, deleted []Part
	cleared                  []Part // only the deletions in edited
}

// zonePartsOf returns the batch parts that turn the zones of s into those of target.
func zonePartsOf(s, target *policy.State) (parts zoneParts) {
	for _, key := range target.Zones.Touched(s.Zones) {
		now, _ := s.Zones.Get(key)
		wanted, _ := target.Zones.Get(key)
		switch {
		case now != nil && wanted != nil:
			parts.addEdits(now, wanted)
		case wanted != nil:
			parts.created = append(parts.created, Part{IfMatch: new(uint64), Body: PutZone{Zone: wanted}})
		case now != nil:
			parts.deleted = append(parts.deleted, Part{IfMatch: &now.Rev, Body: DeleteZone{Name: now.Name}})
		}
	}

	return parts
}

// addEdits adds the parts that turn the records of one zone into those wanted.
func (p *zoneParts) addEdits(now, wanted *dnszone.Zone) {
	var deletes, puts []Update
	ZoneDiff(now, wanted, func(name dnszone.Name, old, set *dnszone.RRset) {
		if set == nil {
			deletes = append(deletes, Update{Op: DeleteRRset, Name: name, Type: old.Type})
		} else {
			puts = append(puts, Update{Op: Replace, Name: name, Type: set.Type, TTL: set.TTL, Data: set.Data})
		}
	})

	if all := slices.Concat(deletes, puts); len(all) > 0 {
		p.cleared = append(p.cleared, Part{IfMatch: &now.Rev, Body: EditZone{Zone: now.Name, Updates: deletes}})
		p.edited = append(p.edited, Part{IfMatch: &now.Rev, Body: EditZone{Zone: now.Name, Updates: all}})
	}
}
