package snapshot

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// LossWarnings describes what a change takes out of DNS without deleting it: the names that new services take from
// wildcards, and the zones that are no longer transferred. before is the snapshot from before the change.
func (s *Snapshot) LossWarnings(before *Snapshot) []string {
	return append(s.wildcardLosses(before), stoppedTransfers(before.State, s.State)...)
}

// changedRecords returns the number of ordinary records that differ from those in before. It leaves out those that a
// service answers for on either side.
func (s *Snapshot) changedRecords(before *Snapshot) (count int) {
	none, empty := dnszone.New(""), new(dnszone.Owner)
	for _, zone := range s.State.Zones.Touched(before.State.Zones) {
		was, _ := before.State.Zones.Get(zone)
		is, _ := s.State.Zones.Get(zone)
		was, is = cmp.Or(was, none), cmp.Or(is, none)

		for _, key := range is.Owners.Touched(was.Owners) {
			old, _ := was.Owners.Get(key)
			now, _ := is.Owners.Get(key)
			old, now = cmp.Or(old, empty), cmp.Or(now, empty)

			add := func(typ uint16) {
				if n := countChangedRecords(old.Find(typ), now.Find(typ)); n > 0 {
					if name := dnszone.NameOfKey(key); !before.Steers(name, typ) && !s.Steers(name, typ) {
						count += n
					}
				}
			}
			for _, set := range now.RRsets {
				add(set.Type)
			}
			for _, set := range old.RRsets {
				if now.Find(set.Type) == nil {
					add(set.Type)
				}
			}
		}
	}
	return count
}

// countChangedRecords returns the number of records that differ between two versions of an RRset. It ignores the SOA
// serial, which follows from other changes.
func countChangedRecords(old, now *dnszone.RRset) int {
	switch {
	case old == nil:
		return len(now.Data)
	case now == nil:
		return len(old.Data)
	case old.TTL != now.TTL:
		return max(len(old.Data), len(now.Data))
	case now.Type == dnszone.TypeSOA && bytes.Equal(withoutSerial(old.Data[0]), withoutSerial(now.Data[0])):
		return 0
	case slices.EqualFunc(old.Data, now.Data, bytes.Equal):
		return 0
	}

	same := 0
	for _, data := range now.Data {
		if slices.ContainsFunc(old.Data, func(before []byte) bool { return bytes.Equal(before, data) }) {
			same++
		}
	}
	return max(len(old.Data), len(now.Data)) - same
}

// withoutSerial returns SOA RDATA without its serial, which is the first of the five numbers at its end.
func withoutSerial(soa []byte) []byte {
	serial := max(len(soa)-20, 0)
	return slices.Delete(slices.Clone(soa), serial, min(serial+4, len(soa)))
}

// stoppedTransfers warns of the zones that were transferred, and that nobody may transfer any more.
func stoppedTransfers(before, after *policy.State) []string {
	stopped := zonesWithOtherTransfers(before, after, func(is []policy.ZoneTransfer) bool { return len(is) == 0 })
	return describeZones(stopped, "transfers of %s stop, so any secondaries keep serving their old copy until it expires")
}

// zoneChanges describes the zones whose transfers, primaries or signing a change alters, apart from stoppedTransfers.
func zoneChanges(before, after *policy.State) []string {
	transferred := zonesWithOtherTransfers(before, after, func(is []policy.ZoneTransfer) bool { return len(is) > 0 })
	fetched := changedObjects(before.SecondaryZones, after.SecondaryZones, func(z *policy.SecondaryZone) dnszone.Name {
		z.Owner = nil
		return z.Name
	})

	signed := changedObjects(before.SigningPolicies, after.SigningPolicies, func(p *zonesign.Policy) dnszone.Name {
		p.Owner = nil
		return p.Name
	})
	for _, key := range after.SigningsTouched(before) {
		if !reflect.DeepEqual(before.SigningOf(key), after.SigningOf(key)) {
			signed = append(signed, dnszone.NameOfKey(key))
		}
	}

	return slices.Concat(
		describeZones(transferred, "the transfers of %s change, and with them what secondaries answer"),
		describeZones(fetched, "the transfers of %s from the primaries change, and may bring other records"),
		describeZones(signed, "the DNSSEC signing of %s changes"),
	)
}

// transferredChanges describes the zones in which secondaries get other records of a service. That can happen while no
// node answers differently, because secondaries get the answers of a client without a location.
func transferredChanges(before, after *policy.State) []string {
	var zones []dnszone.Name
	for _, key := range after.Flats.Touched(before.Flats) {
		if was, is := before.Flats.Ref(key), after.Flats.Ref(key); !reflect.DeepEqual(was, is) {
			zones = append(zones, cmp.Or(was, is).Zone)
		}
	}
	return describeZones(zones, "secondaries get other records for the services in %s")
}

// zonesWithOtherTransfers returns the zones and catalogs whose transfer settings differ between two states, if wanted
// accepts the new ones.
func zonesWithOtherTransfers(before, after *policy.State, wanted func([]policy.ZoneTransfer) bool) (zones []dnszone.Name) {
	if before.ZoneTransfers.Sum() == after.ZoneTransfers.Sum() {
		return nil
	}

	settings := func(s *policy.State, zone dnszone.Name) (list []policy.ZoneTransfer) {
		for _, t := range s.TransfersOf(zone) {
			own := *t
			own.Name, own.Owner, own.Zones = "", nil, nil
			own.FollowHealth = t.FollowsHealth(s.Feature)
			list = append(list, own)
		}
		return list
	}

	for _, e := range after.Editions.Refs {
		if is := settings(after, e.Zone); wanted(is) && !reflect.DeepEqual(settings(before, e.Zone), is) {
			zones = append(zones, e.Zone)
		}
	}
	return zones
}

// changedObjects returns the zones of the objects that differ between two tables. zoneOf returns the zone of a copy of
// an object, and clears the fields that do not count.
func changedObjects[T cowtree.Table[T, policy.Object[V]], V any](before, after T, zoneOf func(*V) dnszone.Name) (zones []dnszone.Name) {
	for _, key := range after.Touched(before) {
		was, _ := before.Get(key)
		is, _ := after.Get(key)
		if zone := cmp.Or(zoneOf(&was.Spec), zoneOf(&is.Spec)); !reflect.DeepEqual(was.Spec, is.Spec) {
			zones = append(zones, zone)
		}
	}
	return zones
}

// describeZones returns one sentence about some zones, or none if there are none.
func describeZones(zones []dnszone.Name, format string) []string {
	if len(zones) == 0 {
		return nil
	}

	slices.SortFunc(zones, func(a, b dnszone.Name) int { return cmp.Compare(a.Key(), b.Key()) })
	zones = slices.Compact(zones)
	return []string{fmt.Sprintf(format, dnszone.List(zones, len(zones)))}
}
