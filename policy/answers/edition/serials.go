package edition

import (
	"reflect"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// An updater derives the new zone versions and serials from the states before and after one change.
type updater struct {
	oldState, newState *policy.State
	byPattern          map[dnszone.Name][]string // transfer settings by the zone or wildcard that they list; built lazily
	changed            map[string]bool           // keys of zones and catalogs whose generated records differ
	reevaluate         map[dnszone.Name]bool     // zones whose steered names must all be reevaluated
}

// UpdateSerials raises the serial of every managed zone whose content differs between two states. It modifies newState.
func UpdateSerials(oldState, newState *policy.State) {
	if newState.Editions.Len()+newState.ZoneTransfers.Len() == 0 {
		return
	}

	s := updater{oldState: oldState, newState: newState, changed: map[string]bool{}, reevaluate: map[dnszone.Name]bool{}}
	zones := newState.Zones.Touched(oldState.Zones)
	s.assignSettings(zones)
	s.updateFlats()

	keys := slices.Concat(zones, newState.Signings.Touched(oldState.Signings), newState.Editions.Touched(oldState.Editions), newState.Fetched.Touched(oldState.Fetched))
	for key := range s.changed {
		keys = append(keys, key)
	}

	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		if e, ok := newState.Editions.Get(key); ok {
			s.put(s.withNextSerial(key, e))
		}
	}
}

// levelRose reports whether the change raised the feature level, which may alter anything that secondaries get. Below
// feature.LiveTransfers, only the rises that updateFlats lists count.
func (u *updater) levelRose() bool {
	return u.newState.Feature > u.oldState.Feature && u.newState.Feature >= feature.LiveTransfers
}

// put stores e in the new state unless it is unchanged.
func (u *updater) put(e policy.ZoneVersion) {
	if key := e.Zone.Key(); !reflect.DeepEqual(&e, u.newState.Editions.Ref(key)) {
		u.newState.Editions.Set(key, e)
	}
}

// assignSettings records which transfer settings apply to each zone. touched holds the keys of the edited zones.
func (u *updater) assignSettings(touched []string) {
	for _, key := range touched {
		if u.oldState.Zones.Has(key) != u.newState.Zones.Has(key) {
			name := dnszone.NameOfKey(key)
			u.reevaluate[name] = true
			u.assignZoneSettings(name)
		}
	}

	if u.oldState.ZoneTransfers.Sum() != u.newState.ZoneTransfers.Sum() || u.levelRose() {
		for _, z := range u.newState.Zones.All {
			u.assignZoneSettings(z.Name)
		}
		u.updateCatalogs()
	}
}

// assignZoneSettings records which transfer settings apply to one zone, and marks the catalogs that it joins or leaves
// as changed.
func (u *updater) assignZoneSettings(name dnszone.Name) {
	z, exists := u.newState.Zones.Get(name.Key())
	old, managed := u.newState.Editions.Get(name.Key())
	e := policy.ZoneVersion{Zone: name, Serial: old.Serial, SignedAt: old.SignedAt}
	if exists {
		e.Transfers = u.settingsFor(name)
	}
	if !managed && !e.Transferred() {
		return
	}

	if !managed {
		if before, ok := u.oldState.Zones.Get(name.Key()); ok {
			z = before
		}
		e.Serial = z.Serial()
	}

	e.Follows = slices.ContainsFunc(e.Transfers, func(t string) bool { return u.newState.ZoneTransfers.Ref(t).Spec.FollowsHealth(u.newState.Feature) })
	if e.Follows != old.Follows || e.Transferred() != old.Transferred() {
		u.reevaluate[name] = true
	}

	u.put(e)
	before, after := catalogsOf(u.oldState, name), catalogsOf(u.newState, name)
	for _, catalog := range slices.Concat(before, after) {
		if slices.Contains(before, catalog) != slices.Contains(after, catalog) {
			u.changed[catalog.Key()] = true
		}
	}
}

// settingsFor returns the sorted names of the transfer settings that cover a zone.
func (u *updater) settingsFor(zone dnszone.Name) []string {
	if u.byPattern == nil {
		u.byPattern = map[dnszone.Name][]string{}
		for name, o := range u.newState.ZoneTransfers.Refs {
			for _, pattern := range o.Spec.Zones {
				u.byPattern[pattern] = append(u.byPattern[pattern], name)
			}
		}
	}

	names := slices.Clone(u.byPattern[zone])
	for above := zone.Parent(); above != ""; above = above.Parent() {
		names = append(names, u.byPattern["\x01*"+above]...)
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// updateCatalogs gives each catalog zone a version. A new catalog's serial starts at the current Unix time.
func (u *updater) updateCatalogs() {
	catalogs := Catalogs(u.newState)
	for name := range Catalogs(u.oldState) {
		if e, _ := u.newState.Editions.Get(name.Key()); e.Catalog && catalogs[name] == nil {
			u.put(policy.ZoneVersion{Zone: name, Serial: e.Serial})
		}
	}

	for name, settings := range catalogs {
		e, known := u.newState.Editions.Get(name.Key())
		if !known {
			e.Serial = uint32(u.newState.Clock / int64(time.Second))
		}
		if !e.Catalog {
			u.changed[name.Key()] = true
		}
		u.put(policy.ZoneVersion{Zone: name, Serial: e.Serial, Transfers: settings, Catalog: true})
	}
}

// updateFlats brings State.Flats in line with the configuration, and marks the zones whose flat records differ as
// changed.
func (u *updater) updateFlats() {
	if u.newState.ZoneTransfers.Len()+u.newState.Flats.Len() == 0 {
		return
	}

	c := affectedByConfig(u.oldState, u.newState)
	c.zones = u.reevaluate
	c.all = c.all || u.levelRose()
	if u.newState.Feature >= feature.Secondaries {
		c.all = c.all || u.oldState.Feature < feature.Secondaries
		c.all = c.all || (u.oldState.Feature < feature.IPv6Answers && u.newState.Feature >= feature.IPv6Answers)
		c.all = c.all || (u.oldState.Feature < feature.ServerRates && u.newState.Feature >= feature.ServerRates)
		c.all = c.all || (u.oldState.Feature < feature.NAT64 && u.newState.Feature >= feature.NAT64)
		for _, key := range u.newState.Signings.Touched(u.oldState.Signings) {
			if u.oldState.Signings.Has(key) != u.newState.Signings.Has(key) {
				c.zones[dnszone.NameOfKey(key)] = true
			}
		}
	}

	if u.newState.Feature >= feature.Unsteered { // see hidesIPv6
		for _, key := range u.newState.Fetched.Touched(u.oldState.Fetched) {
			if u.oldState.Fetched.Has(key) != u.newState.Fetched.Has(key) {
				c.zones[dnszone.NameOfKey(key)] = true
			}
		}
	}

	for _, id := range c.services {
		if o := u.oldState.Services.Ref(id); o != nil {
			for _, name := range o.Spec.Owners() {
				u.newState.Flats.Delete(name.Key())
			}
		}
	}

	c.refresh(u.newState)
	if u.oldState.Feature < feature.Wildcards && u.newState.Feature >= feature.Wildcards { // wildcardCopies takes effect
		for key, flat := range u.newState.Flats.Refs {
			if dnszone.NameOfKey(key).Wildcard() {
				u.changed[flat.Zone.Key()] = true
			}
		}
	}

	for _, key := range u.newState.Flats.Touched(u.oldState.Flats) {
		before, after := u.oldState.Flats.Ref(key), u.newState.Flats.Ref(key)
		for _, flat := range []*policy.TransferRRsets{before, after} {
			if flat != nil && !reflect.DeepEqual(before, after) {
				u.changed[flat.Zone.Key()] = true
			}
		}
	}
}

// withNextSerial returns e with the serial and signing time that it has after the change.
func (u *updater) withNextSerial(key string, e policy.ZoneVersion) policy.ZoneVersion {
	old, managed := u.oldState.Editions.Get(key)
	before, existed := u.oldState.Zones.Get(key)
	z, exists := u.newState.Zones.Get(key)
	signing := u.newState.Signings.Ref(key)
	rekeyed := !SameSigning(u.oldState.Signings.Ref(key), signing)

	if signing == nil || !exists {
		e.SignedAt = 0
	} else if e.SignedAt == 0 {
		e.SignedAt = u.newState.Clock / int64(time.Second)
	}

	switch {
	case e.Catalog && u.changed[key]:
		e.Serial = AddSerial(e.Serial, 1)
	case !exists:
	case u.newState.Presigned(z): // its SOA record is signed
		e.Serial = z.Serial()
	case (!existed || before.Serial() != z.Serial()) && dnszone.SerialAfter(z.Serial(), e.Serial):
		e.Serial = z.Serial()
	case !existed && !managed:
	case !existed || u.changed[key] || rekeyed || (managed && old.SignedAt != e.SignedAt) || !sameRecords(before, z):
		e.Serial = AddSerial(e.Serial, 1)
	}

	return e
}
