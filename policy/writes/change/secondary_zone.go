package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

const secondaryPrefix = "secondary-zone/"

// NoSecondary returns the error for a name that is not a secondary zone.
func NoSecondary(zone dnszone.Name) error {
	return apierr.Errorf(apierr.NotFound, "%s is not a secondary zone; list them with meridian zone secondary status", zone)
}

// RefreshZone asks the leader to check a secondary zone now.
type RefreshZone struct {
	Zone dnszone.Name `json:"zone"`
	Full bool         `json:"full,omitempty"` // transfer all of it, even if the primary's serial is older
}

func (b RefreshZone) apply(tx *txn) error {
	f, ok := tx.Fetched.Get(b.Zone.Key())
	if !ok {
		return NoSecondary(b.Zone)
	}

	tx.outcome.Revision = tx.Revision
	if b.Full {
		f.Full = true
		tx.bumpRevision() // it can take the zone back in time, so it belongs in the audit log
	}

	tx.requestRefresh(f)
	return nil
}

// requestRefresh stores f, marked so that the leader refreshes the zone.
func (tx *txn) requestRefresh(f policy.SecondaryZoneState) {
	f.Expired = tx.SecondaryZoneExpired(&f, tx.Clock)
	f.Asked = tx.Index
	f.Pending = true
	tx.Fetched.Set(f.Zone.Key(), f)
	tx.Released.Delete(f.Zone.Key())
}

// RemoveSecondary deletes a secondary zone with its records, or a catalog with all its members.
type RemoveSecondary struct {
	Zone dnszone.Name `json:"zone"`
}

func (b RemoveSecondary) apply(tx *txn) error {
	f, ok := tx.Fetched.Get(b.Zone.Key())
	if !ok {
		return NoSecondary(b.Zone)
	}
	if f.Catalog != "" {
		return apierr.Errorf(apierr.Conflict, "zone %s comes from catalog %s; remove it from the catalog on the primary", b.Zone, f.Catalog)
	}
	if err := tx.dropUnused(append(tx.catalogMembers(b.Zone), f), "meridian zone secondary promote"); err != nil {
		return err
	}

	return DeleteObject{Object: subject(b)}.apply(tx)
}

// syncSecondaries runs after every change. It makes State.Fetched agree with the configuration, and rejects edits to
// fetched zones.
func (tx *txn) syncSecondaries(before *policy.State) error {
	if tx.isTransfer || tx.SecondaryZones.Len()+before.SecondaryZones.Len()+tx.Released.Len() == 0 {
		return nil
	}

	edited := tx.Zones.Touched(before.Zones)
	for _, key := range edited {
		if before.Released.Has(key) {
			tx.Released.Delete(key)
		}
	}

	configured := tx.SecondaryZones.Touched(before.SecondaryZones)
	if err := tx.followSecondaries(before, configured); err != nil {
		return err
	}

	for _, key := range edited {
		if f := tx.Fetched.Ref(key); f != nil && !tx.isRestore && (before.Fetched.Has(key) || tx.IsCatalog(f.Zone)) {
			return apierr.Errorf(apierr.Conflict, "zone %s is a secondary zone, so its records are read-only; change them on the primary, "+
				"or see meridian zone secondary promote and meridian zone secondary remove", f.Zone)
		}
	}

	services := slices.Values(tx.Services.Touched(before.Services))
	if len(configured) > 0 || anyDeleted(before.Zones, tx.Zones) || anyDeleted(before.Signings, tx.Signings) {
		kind, _ := policy.FindObjectKind("service")
		services = kind.Keys(tx.State)
	}

	for id := range services {
		if err := tx.checkUnsigned(id); err != nil && tx.isRestore {
			tx.warnLimited(err.Error())
		} else if err != nil {
			return err
		}
	}
	return nil
}

// anyDeleted reports whether a key of before is missing from after.
func anyDeleted[T cowtree.Table[T, V], V any](before, after T) bool {
	return slices.ContainsFunc(after.Touched(before), func(key string) bool { return !after.Has(key) })
}

// checkUnsigned rejects a service in a zone that is served with its primary's signatures.
func (tx *txn) checkUnsigned(service string) error {
	o, _ := tx.Services.Get(service)
	for _, name := range o.Spec.Owners() {
		if z := tx.ZoneFor(name); z != nil && tx.Presigned(z) {
			return apierr.Errorf(apierr.Conflict, "service %s cannot steer %s: zone %s is signed by its primary, so validating resolvers "+
				"would reject steered answers; take over signing first (meridian zone sign --help)", service, name, z.Name)
		}
	}
	return nil
}

// followSecondaries starts, restarts or ends the fetching of zones whose settings changed.
func (tx *txn) followSecondaries(before *policy.State, ids []string) error {
	var ended []policy.SecondaryZoneState
	for _, id := range ids {
		if is := tx.SecondaryZones.Ref(id); is != nil {
			if err := tx.startSecondary(before, &is.Spec); err != nil {
				return err
			}
		}
	}

	for _, id := range ids {
		was, is := before.SecondaryZones.Ref(id), tx.SecondaryZones.Ref(id)
		if was == nil {
			continue
		}
		if f, ok := tx.Fetched.Get(was.Spec.Name.Key()); ok && is == nil && f.Catalog == "" {
			ended = append(ended, f)
		}
		if was.Spec.Catalog && !tx.IsCatalog(was.Spec.Name) {
			ended = append(ended, tx.catalogMembers(was.Spec.Name)...)
		}
	}

	return tx.promoteZones(ended)
}

// startSecondary validates a secondary zone's settings, and requests a refresh of it and of any catalog members.
func (tx *txn) startSecondary(before *policy.State, spec *policy.SecondaryZone) error {
	if spec.Key != "" && !tx.TSIGKeys.Has(spec.Key.Key()) && !tx.isRestore {
		return apierr.Errorf(apierr.Invalid, "secondary zone %s uses TSIG key %s, which does not exist; add it with meridian tsig import", spec.Name, spec.Key).
			WithSentence(message.UnknownSecondaryKey, spec.Name, spec.Key)
	}
	if spec.Catalog && tx.Zones.Has(spec.Name.Key()) {
		return apierr.Errorf(apierr.Conflict, "%s is served as a zone, so it cannot be a catalog; remove the zone first", spec.Name)
	}

	f, _ := tx.Fetched.Get(spec.Name.Key())
	if before.IsCatalog(spec.Name) && !spec.Catalog {
		f = policy.SecondaryZoneState{}
	}

	f.Zone = spec.Name
	f.Catalog = ""
	f.MemberID = ""
	f.MovesTo = ""
	f.Held = false
	tx.requestRefresh(f)
	if spec.Catalog {
		for _, member := range tx.catalogMembers(spec.Name) {
			tx.requestRefresh(member)
		}
	}
	return nil
}

// promoteZones turns fetched zones into ordinary ones. It deletes the records that services were hiding, so that the
// answers stay the same.
func (tx *txn) promoteZones(zones []policy.SecondaryZoneState) error {
	if len(zones) == 0 {
		return nil
	}

	hidden, kept := tx.HiddenRRsets(), []dnszone.Name(nil)
	for _, f := range zones {
		key := f.Zone.Key()
		if z, ok := tx.Zones.Get(key); ok {
			if tx.Presigned(z) && f.Last != nil && !tx.isRestore {
				return apierr.Errorf(apierr.Conflict, "zone %s is signed by its primary and would be served unsigned once it is no longer a secondary zone; take over signing first (meridian zone sign --help), or delete the zone with meridian zone secondary remove", f.Zone)
			}

			kept = append(kept, f.Zone)
			if f.Catalog != "" && !f.Held {
				tx.Released.Set(key, f.Catalog)
			}

			if z.Rev > tx.nextRevision() { // transfers have counted ahead, and an edit must not arrive at the same revision
				z = z.Copy()
				z.Rev = tx.bumpRevision()
				tx.Zones.Set(key, z)
			}
		}

		tx.Fetched.Delete(key)
		tx.Arrivals.Delete(key)
	}

	for _, h := range hidden {
		if !tx.Fetched.Has(h.Zone.Key()) {
			z, _ := tx.Zones.Get(h.Zone.Key())
			z = z.Copy()
			if err := z.Set(h.Name, dnszone.RRset{Type: h.Type}); err != nil {
				return err
			}
			z.Rev = tx.bumpRevision()
			tx.Zones.Set(h.Zone.Key(), z)
		}
	}

	if len(kept) > 0 {
		which := "zone " + message.ListOf([]string{kept[0].String()}, len(kept))
		tx.outcome.Warnings = append(tx.outcome.Warnings, "transfers have stopped for "+which+"; Meridian keeps serving the current records")
	}
	return nil
}

// isSecondary reports whether a zone is fetched, or will be when this change is complete.
func (tx *txn) isSecondary(zone dnszone.Name) bool {
	return tx.Fetched.Len()+tx.SecondaryZones.Len() > 0 && (tx.Fetched.Has(zone.Key()) || tx.SecondaryZones.Has(zone.String()))
}

// zoneOrExpected is like ZoneFor, but returns an empty zone for a secondary zone that has not been transferred yet. One
// document can therefore declare both the zone and its services.
func (tx *txn) zoneOrExpected(name dnszone.Name) *dnszone.Zone {
	z := tx.ZoneFor(name)
	for ; z == nil && name != ""; name = name.Parent() {
		if o := tx.SecondaryZones.Ref(name.String()); o != nil && !o.Spec.Catalog {
			z = dnszone.New(name)
		}
	}
	return z
}

// transferredZones is the set of zones that a rollback can undo no further, because transfers changed them without
// audit entries.
type transferredZones map[string]bool

// covers reports whether a rollback must skip an edit. It must see the edits newest first.
func (t transferredZones) covers(s *policy.State, edit auditlog.Edit) bool {
	if zone, ok := strings.CutPrefix(edit.Object, secondaryPrefix); ok {
		t[zone] = true
	}

	zone, ok := strings.CutPrefix(edit.Object, "zone/")
	if !ok {
		zone = edit.Zone
	}
	if zone == "" || len(t)+s.Fetched.Len() == 0 {
		return false
	}

	name, err := dnszone.ParseName(zone)
	return t[zone] || (err == nil && s.Fetched.Has(name.Key()))
}
