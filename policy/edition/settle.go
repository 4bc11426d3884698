package edition

import (
	"reflect"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// An updater derives the new zone versions and serials from the states before (was) and after (is) one change.
type settlement struct {
	was, is   *policy.State
	byPattern map[policy.Name][]string // transfer settings by the zone or wildcard that they list; built lazily
	changed   map[string]bool          // keys of zones and catalogs whose generated records differ
	moved     map[policy.Name]bool     // zones whose steered names must all be reevaluated
}

// Settle raises the serial of every managed zone whose content differs between two states. It modifies is.
func Settle(was, is *policy.State) {
	if is.Editions.Len()+is.ZoneTransfers.Len() == 0 {
		return
	}
	s := settlement{was: was, is: is, changed: map[string]bool{}, moved: map[policy.Name]bool{}}
	zones := is.Zones.Touched(was.Zones)
	s.cover(zones)
	s.flatten()
	keys := slices.Concat(zones, is.Signings.Touched(was.Signings), is.Editions.Touched(was.Editions), is.Fetched.Touched(was.Fetched))
	for key := range s.changed {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		if e, ok := is.Editions.Get(key); ok {
			s.put(s.raised(key, e))
		}
	}
}

// put stores e in the new state unless it is unchanged.
func (s *settlement) put(e policy.Edition) {
	if key := e.Zone.Key(); !reflect.DeepEqual(&e, s.is.Editions.Ref(key)) {
		s.is.Editions.Set(key, e)
	}
}

// assignSettings records which transfer settings apply to each zone. touched holds the keys of the edited zones.
func (s *settlement) cover(touched []string) {
	for _, key := range touched {
		if s.was.Zones.Has(key) != s.is.Zones.Has(key) {
			name := policy.NameOfKey(key)
			s.moved[name] = true
			s.coverZone(name)
		}
	}
	if s.was.ZoneTransfers.Sum() != s.is.ZoneTransfers.Sum() {
		for _, z := range s.is.Zones.All {
			s.coverZone(z.Name)
		}
		s.coverCatalogs()
	}
}

// assignZoneSettings records which transfer settings apply to one zone, and marks the catalogs that it joins or leaves
// as changed.
func (s *settlement) coverZone(name policy.Name) {
	z, exists := s.is.Zones.Get(name.Key())
	old, managed := s.is.Editions.Get(name.Key())
	e := policy.Edition{Zone: name, Serial: old.Serial, SignedAt: old.SignedAt}
	if exists {
		e.Transfers = s.settings(name)
	}
	if !managed && !e.Transferred() {
		return
	}
	if !managed {
		if before, ok := s.was.Zones.Get(name.Key()); ok {
			z = before
		}
		e.Serial = z.Serial()
	}
	e.Follows = slices.ContainsFunc(e.Transfers, func(t string) bool { return s.is.ZoneTransfers.Ref(t).Spec.FollowHealth })
	if e.Follows != old.Follows || e.Transferred() != old.Transferred() {
		s.moved[name] = true
	}
	s.put(e)
	before, after := catalogsOf(s.was, name), catalogsOf(s.is, name)
	for _, catalog := range slices.Concat(before, after) {
		if slices.Contains(before, catalog) != slices.Contains(after, catalog) {
			s.changed[catalog.Key()] = true
		}
	}
}

// settingsFor returns the sorted names of the transfer settings that cover a zone.
func (s *settlement) settings(zone policy.Name) []string {
	if s.byPattern == nil {
		s.byPattern = map[policy.Name][]string{}
		for name, o := range s.is.ZoneTransfers.Refs {
			for _, pattern := range o.Spec.Zones {
				s.byPattern[pattern] = append(s.byPattern[pattern], name)
			}
		}
	}
	names := slices.Clone(s.byPattern[zone])
	for above := zone.Parent(); above != ""; above = above.Parent() {
		names = append(names, s.byPattern["\x01*"+above]...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// updateCatalogs gives each catalog zone a version. A new catalog's serial starts at the current Unix time.
func (s *settlement) coverCatalogs() {
	catalogs := Catalogs(s.is)
	for name := range Catalogs(s.was) {
		if e, _ := s.is.Editions.Get(name.Key()); e.Catalog && catalogs[name] == nil {
			s.put(policy.Edition{Zone: name, Serial: e.Serial})
		}
	}
	for name, settings := range catalogs {
		e, known := s.is.Editions.Get(name.Key())
		if !known {
			e.Serial = uint32(s.is.Clock / int64(time.Second))
		}
		if !e.Catalog {
			s.changed[name.Key()] = true
		}
		s.put(policy.Edition{Zone: name, Serial: e.Serial, Transfers: settings, Catalog: true})
	}
}

// updateFlats brings State.Flats in line with the configuration, and marks the zones whose flat records differ as
// changed.
func (s *settlement) flatten() {
	if s.is.ZoneTransfers.Len()+s.is.Flats.Len() == 0 {
		return
	}
	c := declared(s.was, s.is)
	c.zones = s.moved
	for _, id := range c.services {
		if o := s.was.Services.Ref(id); o != nil {
			for _, name := range o.Spec.Owners() {
				s.is.Flats.Delete(name.Key())
			}
		}
	}
	c.refresh(s.is)
	for _, key := range s.is.Flats.Touched(s.was.Flats) {
		before, after := s.was.Flats.Ref(key), s.is.Flats.Ref(key)
		for _, flat := range []*policy.Flat{before, after} {
			if flat != nil && !reflect.DeepEqual(before, after) {
				s.changed[flat.Zone.Key()] = true
			}
		}
	}
}

// withNextSerial returns e with the serial and signing time that it has after the change.
func (s *settlement) raised(key string, e policy.Edition) policy.Edition {
	old, managed := s.was.Editions.Get(key)
	before, existed := s.was.Zones.Get(key)
	z, exists := s.is.Zones.Get(key)
	signing := s.is.Signings.Ref(key)
	rekeyed := !SignsAlike(s.was.Signings.Ref(key), signing)
	if signing == nil || !exists {
		e.SignedAt = 0
	} else if e.SignedAt == 0 {
		e.SignedAt = s.is.Clock / int64(time.Second)
	}
	switch {
	case e.Catalog && s.changed[key]:
		e.Serial = Add(e.Serial, 1)
	case !exists:
	case s.is.Presigned(z): // its SOA record is signed
		e.Serial = z.Serial()
	case (!existed || before.Serial() != z.Serial()) && policy.SerialAfter(z.Serial(), e.Serial):
		e.Serial = z.Serial()
	case !existed && !managed:
	case !existed || s.changed[key] || rekeyed || managed && old.SignedAt != e.SignedAt || !sameRecords(before, z):
		e.Serial = Add(e.Serial, 1)
	}
	return e
}
