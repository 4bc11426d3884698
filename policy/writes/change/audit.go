package change

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// recordAudit appends an audit entry for a change or its rejection. If the change had too many edits to keep, it
// returns their number.
func recordAudit(was, is *policy.State, c *Change, body Body, byEndpoint map[string]bool, refused *apierr.Error) (omitted int) {
	k := kindOf(body)
	if was.Feature < feature.Review || k.has(unaudited) {
		return 0
	}

	e := auditlog.Entry{
		Index: is.Index, Clock: is.Clock, Actor: c.Actor, From: c.From, Request: c.Request, Kind: k.name, Object: k.subject(body), Reason: c.Reason, Override: c.Override,
	}
	e.Forced = was.Feature >= feature.ForcedDrains && isForced(body)
	if k.name == "oidc.put" && was.Feature >= feature.Grants {
		e.Object = oidcTable.prefix
	}
	if is.Revision != was.Revision {
		e.Revision = is.Revision
	}
	if e.Revision != 0 && was.Feature >= feature.Undos {
		e.Undoes = c.Undoes
	}

	switch {
	case refused == nil:
		e.Edits, e.Omitted = auditEdits(was, is, byEndpoint)
		e.Down = failedEndpoints(was, is, e.Edits)
	case was.Feature < feature.Codes:
		e.Refused = refused.Error()
	default:
		why := refused.Text().Reason()
		e.Code = why.Code
		e.Refused = strings.Join(append([]string{why.Code}, why.Args...), " ")
		e.Note = refused.Error()
	}

	decidesStep := was.Feature >= feature.RealRuns && (k.name == "failover.skip" || k.name == "failover.retry") // the phase may stay
	if refused == nil && e.Revision == 0 && len(e.Edits) == 0 && e.Omitted == 0 && !k.has(alwaysAudited) && !decidesStep {
		return 0 // nothing changed
	}

	is.AppendAudit(e)
	return e.Omitted
}

// subject returns the ID of the one object that a change is about, or "" if there is no single object.
func subject(b Body) string { return kindOf(b).subject(b) }

// NonConfigEdits returns the differences between two states outside the configuration document and the zones, such as controls,
// tokens, users and secrets. It is used to preview a restore.
func NonConfigEdits(was, is *policy.State) (list []auditlog.Edit) {
	for _, t := range nonConfigTables {
		for _, key := range t.touched(was, is) {
			before, after := t.value(was, key), t.value(is, key)
			if t.prefix != "session/" && !bytes.Equal(before, after) {
				list = append(list, auditlog.Edit{Object: t.prefix + key, Before: before, After: auditlog.Sum(after)})
			}
		}
	}
	return list
}

// maxNewOwners is the most owner names that a new zone can have for the audit log to list its RRsets. Omitting them
// loses nothing, because undoing the change deletes the zone.
const maxNewOwners = 10_000

// auditEdits returns the differences between two states. If they exceed auditlog.MaxEditsSize bytes, it returns only
// their number. The pools in byEndpoint get an edit for each changed endpoint, if nothing else in them differs.
func auditEdits(was, is *policy.State, byEndpoint map[string]bool) (list []auditlog.Edit, omitted int) {
	size, n := 0, 0
	add := func(edits ...auditlog.Edit) {
		for _, edit := range edits {
			n++
			size += len(edit.Object) + len(edit.Zone) + len(edit.Before) + 64
			if size <= auditlog.MaxEditsSize {
				list = append(list, edit)
			}
		}
	}
	note := func(object, zone string, before, after json.RawMessage) {
		if !bytes.Equal(before, after) {
			add(auditlog.Edit{Object: object, Zone: zone, Before: before, After: auditlog.Sum(after)})
		}
	}

	for _, t := range auditTables {
		keys := t.touched(was, is)
		list = slices.Grow(list, len(keys))
		for _, key := range keys {
			if byEndpoint[t.prefix+key] {
				if edits, ok := endpointEdits(was.Pools.Ref(key), is.Pools.Ref(key)); ok {
					add(edits...)
					continue
				}
			}
			note(t.prefix+key, "", t.value(was, key), t.value(is, key))
		}
	}

	for _, key := range is.Zones.Touched(was.Zones) {
		old, _ := was.Zones.Get(key)
		now, _ := is.Zones.Get(key)
		z := now
		if z == nil {
			z = old
		}

		zone := z.Name.String()
		whole := func() { note("zone/"+zone, "", zoneValue(old), zoneValue(now)) }
		if old == nil {
			whole()
		}

		if old != nil || now.Owners.Len() <= maxNewOwners {
			ZoneDiff(old, now, func(name dnszone.Name, a, b *dnszone.RRset) {
				set := a
				if set == nil {
					set = b
				}
				note(rrsetID(name, set.Type), zone, rrsetValue(a), rrsetValue(b))
			})
		}

		if now == nil { // last, so that a rollback, which goes backwards, creates the zone first
			whole()
		}
	}

	if size > auditlog.MaxEditsSize {
		return nil, n
	}
	return list, 0
}

// ZoneDiff calls differ for each RRset that differs between two zones, in order of name and type. old or now is nil if
// the RRset does not exist on that side. A nil zone counts as empty.
func ZoneDiff(was, is *dnszone.Zone, differ func(name dnszone.Name, old, now *dnszone.RRset)) {
	none := dnszone.New("")
	if was == nil {
		was = none
	}
	if is == nil {
		is = none
	}

	for _, key := range is.Owners.Touched(was.Owners) {
		a, _ := was.Owners.Get(key)
		b, _ := is.Owners.Get(key)
		if a == nil {
			a = &dnszone.Owner{}
		}
		if b == nil {
			b = &dnszone.Owner{}
		}
		if slices.EqualFunc(a.RRsets, b.RRsets, sameRRset) { // the common case when the trees share no structure
			continue
		}

		name := dnszone.NameOfKey(key)
		for _, typ := range unionOfTypes(a, b) {
			old, now := a.Find(typ), b.Find(typ)
			if old == nil || now == nil || !sameRRset(*old, *now) {
				differ(name, old, now)
			}
		}
	}
}

// sameRRset reports whether two RRsets have the same type, TTL and records, in the same order.
func sameRRset(a, b dnszone.RRset) bool {
	return a.Type == b.Type && a.TTL == b.TTL && slices.EqualFunc(a.Data, b.Data, bytes.Equal)
}

// unionOfTypes returns the sorted RR types that either owner has.
func unionOfTypes(a, b *dnszone.Owner) (types []uint16) {
	for _, o := range []*dnszone.Owner{a, b} {
		for i := range o.RRsets {
			types = append(types, o.RRsets[i].Type)
		}
	}
	slices.Sort(types)
	return slices.Compact(types)
}

// AuditedValue returns the value in s of the object that an audit edit refers to, or nil if the object does not exist.
func AuditedValue(s *policy.State, edit auditlog.Edit) json.RawMessage {
	if zone, ok := strings.CutPrefix(edit.Object, "zone/"); ok {
		return zoneValue(zoneNamed(s, zone))
	}

	if name, typ, ok := ParseRRsetID(edit.Object); ok {
		z := zoneNamed(s, edit.Zone)
		if z == nil || z.Owner(name) == nil {
			return nil
		}
		return rrsetValue(z.Owner(name).Find(typ))
	}

	if pool, name, ok := edit.Endpoint(); ok {
		o, _ := s.Pools.Get(pool)
		return endpointValue(findEndpoint(&o.Spec, name))
	}

	for _, t := range auditTables {
		if key, ok := strings.CutPrefix(edit.Object, t.prefix); ok {
			return t.value(s, key)
		}
	}
	return nil
}

// zoneNamed returns the zone with the name given as text, or nil.
func zoneNamed(s *policy.State, text string) *dnszone.Zone {
	name, err := dnszone.ParseName(text)
	if err != nil {
		return nil
	}
	z, _ := s.Zones.Get(name.Key())
	return z
}

// Audit calls yield for each audit entry, newest first, until yield returns false. after holds the values of the
// entry's objects after the change, keyed by auditlog.Edit.ID.
func Audit(s *policy.State, yield func(r auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) bool) error {
	return walkAuditBackward(s, withNewValues(s, yield))
}

// AuditWithKept is like [Audit], but goes on with the older entries that were kept after their eviction. Those have
// gaps between them, so more of their new values are unknown.
func AuditWithKept(s *policy.State, yield func(r auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) bool) error {
	more := true
	visit := withNewValues(s, func(r auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) bool {
		more = yield(r, e, after)
		return more
	})
	if err := walkAuditBackward(s, visit); err != nil || !more {
		return err
	}

	var kept []auditlog.Record
	for _, r := range s.AuditKept.All {
		kept = append(kept, r)
	}
	slices.SortFunc(kept, func(a, b auditlog.Record) int { return cmp.Compare(b.Seq, a.Seq) })

	for _, r := range kept {
		e, err := r.Decode()
		if err != nil {
			return apierr.Errorf(apierr.Conflict, "entry %d of the audit log cannot be read: %v", r.Seq, err)
		}
		if more, err := visit(r, e); err != nil || !more {
			return err
		}
	}
	return nil
}

// withNewValues returns a visitor for a backward walk from s, which passes each entry to yield with its new values.
func withNewValues(s *policy.State, yield func(auditlog.Record, auditlog.Entry, map[string]json.RawMessage) bool) func(auditlog.Record, auditlog.Entry) (bool, error) {
	past := newRewinder(s)
	return func(r auditlog.Record, e auditlog.Entry) (bool, error) {
		after := make(map[string]json.RawMessage, len(e.Edits))
		for _, edit := range slices.Backward(e.Edits) {
			if v := past.value(edit); v != nil && auditlog.Sum(v) == edit.After { // otherwise an unaudited change modified it, or its encoding has changed
				after[edit.ID()] = v
			}
			_ = past.undo(edit) // the checksums reveal the values that a failure leaves wrong
		}

		return yield(r, e, after), nil
	}
}

// walkRevisionsAfter calls visit for the audit entry of each later revision, newest first, until visit returns an error.
func walkRevisionsAfter(s *policy.State, revision uint64, visit func(auditlog.Entry) error) error {
	return walkAuditBackward(s, func(_ auditlog.Record, e auditlog.Entry) (bool, error) {
		if e.Revision <= revision {
			return e.Revision == 0, nil
		}
		return true, visit(e)
	})
}

// walkAuditBackward calls visit for each audit entry, newest first, until visit returns false or an error.
func walkAuditBackward(s *policy.State, visit func(r auditlog.Record, e auditlog.Entry) (more bool, err error)) error {
	if s.AuditHead == nil {
		return nil
	}

	for seq := s.AuditHead.Seq; seq >= s.AuditHead.First; seq-- {
		r, ok := s.Audit.Get(auditlog.Key(seq))
		if !ok {
			return apierr.Errorf(apierr.Conflict, "entry %d of the audit log is missing", seq)
		}

		e, err := r.Decode()
		if err != nil {
			return apierr.Errorf(apierr.Conflict, "entry %d of the audit log cannot be read: %v", seq, err)
		}
		if more, err := visit(r, e); err != nil || !more {
			return err
		}
	}

	return nil
}
