package change

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

const secondaryPrefix = "secondary-zone/"

// NoSecondary returns the error for a name that is not a secondary zone.
func NoSecondary(zone policy.Name) error {
	return policy.Errorf(policy.NotFound, "%s is not a secondary zone; list them with meridian zone secondary status", zone)
}

// RefreshZone asks the leader to check a secondary zone now.
type RefreshZone struct {
	Zone policy.Name `json:"zone"`
	Full bool        `json:"full,omitempty"` // transfer all of it, even if the primary's serial is older
}

func (RefreshZone) level() int        { return policy.FeatureZones }
func (b RefreshZone) subject() string { return secondaryPrefix + b.Zone.String() }

func (b RefreshZone) apply(d *making) error {
	f, ok := d.Fetched.Get(b.Zone.Key())
	if !ok {
		return NoSecondary(b.Zone)
	}
	if d.outcome.Revision = d.Revision; b.Full {
		f.Full = true
		d.revise() // it can take the zone back in time, so it belongs in the audit log
	}
	d.askRefresh(f)
	return nil
}

// requestRefresh stores f, marked so that the leader refreshes the zone.
func (d *making) askRefresh(f policy.Fetched) {
	f.Asked, f.Pending, f.Expired = d.Index, true, d.Lapsed(&f, d.Clock)
	d.Fetched.Set(f.Zone.Key(), f)
	d.Released.Delete(f.Zone.Key())
}

// RemoveSecondary deletes a secondary zone with its records, or a catalog with all its members.
type RemoveSecondary struct {
	Zone policy.Name `json:"zone"`
}

func (RemoveSecondary) level() int        { return policy.FeatureZones }
func (b RemoveSecondary) subject() string { return secondaryPrefix + b.Zone.String() }

func (b RemoveSecondary) apply(d *making) error {
	f, ok := d.Fetched.Get(b.Zone.Key())
	if !ok {
		return NoSecondary(b.Zone)
	}
	if f.Catalog != "" {
		return policy.Errorf(policy.Conflict, "zone %s comes from catalog %s; remove it from the catalog on the primary", b.Zone, f.Catalog)
	}
	if err := d.dropUnused(append(d.members(b.Zone), f), "meridian zone secondary promote"); err != nil {
		return err
	}
	return DeleteObject{Object: b.subject()}.apply(d)
}

// syncSecondaries runs after every change. It makes State.Fetched agree with the configuration, and rejects edits to
// fetched zones.
func (d *making) settleSecondaries(before *policy.State) error {
	if d.fetches || d.SecondaryZones.Len()+before.SecondaryZones.Len()+d.Released.Len() == 0 {
		return nil
	}
	edited := d.Zones.Touched(before.Zones)
	for _, key := range edited {
		if before.Released.Has(key) {
			d.Released.Delete(key)
		}
	}
	configured := d.SecondaryZones.Touched(before.SecondaryZones)
	if err := d.followSecondaries(before, configured); err != nil {
		return err
	}
	for _, key := range edited {
		if f := d.Fetched.Ref(key); f != nil && !d.restores && (before.Fetched.Has(key) || d.IsCatalog(f.Zone)) {
			return policy.Errorf(policy.Conflict, "zone %s is a secondary zone, so its records are read-only; change them on the primary, "+
				"or see meridian zone secondary promote and meridian zone secondary remove", f.Zone)
		}
	}
	services := slices.Values(d.Services.Touched(before.Services))
	if len(configured) > 0 || lost(before.Zones, d.Zones) || lost(before.Signings, d.Signings) {
		kind, _ := policy.KindOfObject("service")
		services = kind.Keys(d.State)
	}
	for id := range services {
		if err := d.checkUnsigned(id); err != nil && d.restores {
			d.warnBriefly(err.Error())
		} else if err != nil {
			return err
		}
	}
	return nil
}

// anyDeleted reports whether a key of before is missing from after.
func lost[V any](before, after *policy.Tree[V]) bool {
	return slices.ContainsFunc(after.Touched(before), func(key string) bool { return !after.Has(key) })
}

// checkUnsigned rejects a service in a zone that is served with its primary's signatures.
func (d *making) checkUnsigned(service string) error {
	o, _ := d.Services.Get(service)
	for _, name := range o.Spec.Owners() {
		if z := d.ZoneFor(name); z != nil && d.Presigned(z) {
			return policy.Errorf(policy.Conflict, "service %s cannot steer %s: zone %s is signed by its primary, so validating resolvers "+
				"would reject steered answers; take over signing first (meridian zone sign --help)", service, name, z.Name)
		}
	}
	return nil
}

// followSecondaries starts, restarts or ends the fetching of zones whose settings changed.
func (d *making) followSecondaries(before *policy.State, ids []string) error {
	var ended []policy.Fetched
	for _, id := range ids {
		if is := d.SecondaryZones.Ref(id); is != nil {
			if err := d.startSecondary(before, &is.Spec); err != nil {
				return err
			}
		}
	}
	for _, id := range ids {
		was, is := before.SecondaryZones.Ref(id), d.SecondaryZones.Ref(id)
		if was == nil {
			continue
		}
		if f, ok := d.Fetched.Get(was.Spec.Name.Key()); ok && is == nil && f.Catalog == "" {
			ended = append(ended, f)
		}
		if was.Spec.Catalog && !d.IsCatalog(was.Spec.Name) {
			ended = append(ended, d.members(was.Spec.Name)...)
		}
	}
	return d.release(ended)
}

// startSecondary validates a secondary zone's settings, and requests a refresh of it and of any catalog members.
func (d *making) startSecondary(before *policy.State, spec *policy.SecondaryZone) error {
	if spec.Key != "" && !d.TSIGKeys.Has(spec.Key.Key()) && !d.restores {
		return policy.Errorf(policy.Invalid, "secondary zone %s uses TSIG key %s, which does not exist; add it with meridian tsig import", spec.Name, spec.Key)
	}
	if spec.Catalog && d.Zones.Has(spec.Name.Key()) {
		return policy.Errorf(policy.Conflict, "%s is served as a zone, so it cannot be a catalog; remove the zone first", spec.Name)
	}
	f, _ := d.Fetched.Get(spec.Name.Key())
	if before.IsCatalog(spec.Name) && !spec.Catalog {
		f = policy.Fetched{}
	}
	f.Zone, f.Catalog, f.MemberID, f.MovesTo, f.Held = spec.Name, "", "", "", false
	d.askRefresh(f)
	if spec.Catalog {
		for _, member := range d.members(spec.Name) {
			d.askRefresh(member)
		}
	}
	return nil
}

// promoteZones turns fetched zones into ordinary ones. It deletes the records that services were hiding, so that the
// answers stay the same.
func (d *making) release(zones []policy.Fetched) error {
	if len(zones) == 0 {
		return nil
	}
	hidden, kept := d.Hidden(), []policy.Name(nil)
	for _, f := range zones {
		key := f.Zone.Key()
		if z, ok := d.Zones.Get(key); ok {
			if d.Presigned(z) && f.Last != nil && !d.restores {
				return policy.Errorf(policy.Conflict, "zone %s is signed by its primary and would be served unsigned without it; "+
					"take over signing first (meridian zone sign --help), or delete it with meridian zone secondary remove", f.Zone)
			}
			if kept = append(kept, f.Zone); f.Catalog != "" && !f.Held {
				d.Released.Set(key, f.Catalog)
			}
			if z.Rev > d.next() { // transfers have counted ahead, and an edit must not arrive at the same revision
				z = z.Copy()
				z.Rev = d.revise()
				d.Zones.Set(key, z)
			}
		}
		d.Fetched.Delete(key)
		d.Arrivals.Delete(key)
	}
	for _, h := range hidden {
		if z, _ := d.Zones.Get(h.Zone.Key()); !d.Fetched.Has(h.Zone.Key()) {
			z = z.Copy()
			if err := z.Set(h.Name, policy.RRset{Type: h.Type}); err != nil {
				return err
			}
			z.Rev = d.revise()
			d.Zones.Set(h.Zone.Key(), z)
		}
	}
	if len(kept) > 0 {
		which := "zone " + kept[0].String()
		if len(kept) > 1 {
			which += fmt.Sprintf(" and %d more", len(kept)-1)
		}
		d.outcome.Warnings = append(d.outcome.Warnings, "transfers have stopped for "+which+"; Meridian keeps serving the current records")
	}
	return nil
}

// isSecondary reports whether a zone is fetched, or will be when this change is complete.
func (d *making) secondary(zone policy.Name) bool {
	return d.Fetched.Len()+d.SecondaryZones.Len() > 0 && (d.Fetched.Has(zone.Key()) || d.SecondaryZones.Has(zone.String()))
}

// zoneOrExpected is like ZoneFor, but returns an empty zone for a secondary zone that has not been transferred yet. One
// document can therefore declare both the zone and its services.
func (d *making) zoneOrExpected(name policy.Name) *policy.Zone {
	z := d.ZoneFor(name)
	for ; z == nil && name != ""; name = name.Parent() {
		if o := d.SecondaryZones.Ref(name.String()); o != nil && !o.Spec.Catalog {
			z = policy.NewZone(name)
		}
	}
	return z
}

// transferredZones is the set of zones that a rollback can undo no further, because transfers changed them without
// audit entries.
type transferred map[string]bool

// covers reports whether a rollback must skip an edit. It must see the edits newest first.
func (t transferred) covers(s *policy.State, edit policy.AuditEdit) bool {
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
	name, err := policy.ParseName(zone)
	return t[zone] || err == nil && s.Fetched.Has(name.Key())
}
