package edition

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// maxWarnings limits the warnings that Warnings returns.
const maxWarnings = 10

// Warnings describes how a change harms secondaries: they stop getting a zone, cannot load it, ignore its serial, or
// answer for a service in an unexpected way. [UpdateSerials] must have run.
func Warnings(before, after *policy.State) (list []string) {
	keys := after.Editions.Touched(before.Editions)
	if before.ZoneTransfers.Sum() != after.ZoneTransfers.Sum() {
		keys = nil
		for key := range after.Editions.Refs {
			keys = append(keys, key)
		}
	}

	for _, key := range keys {
		if z, ok := after.Zones.Get(key); ok && len(list) <= maxWarnings {
			list = append(list, zoneWarnings(before, after, z)...)
		}
	}

	e := newEvaluator(after)
	var names []dnszone.Name
	for _, key := range after.Flats.Touched(before.Flats) {
		if after.Flats.Has(key) {
			names = append(names, dnszone.NameOfKey(key))
		}
	}

	if len(names) > 0 {
		steered := after.SteeredBy(names...)
		for _, name := range names {
			if o := after.Services.Ref(steered[name]); o != nil && len(list) <= maxWarnings {
				list = append(list, e.serviceWarnings(&o.Spec, name)...)
			}
		}
	}

	if len(list) > maxWarnings {
		list = append(list[:maxWarnings], "secondaries are affected in more places")
	}
	return list
}

// zoneWarnings returns the warnings about the static records, serial and secondaries of z.
func zoneWarnings(before, after *policy.State, z *dnszone.Zone) (list []string) {
	key := z.Name.Key()
	was, is := before.Editions.Ref(key), after.Editions.Ref(key)
	kept := after.Secondaries(z.Name)
	for _, old := range before.Secondaries(z.Name) {
		if !slices.ContainsFunc(kept, func(s policy.Secondary) bool { return s.Address.Addr() == old.Address.Addr() }) && mayBeNameserver(after, z, old.Address.Addr()) {
			list = append(list, fmt.Sprintf("%s is no longer a secondary of zone %s, so its copy and any signatures will go stale; remove it from the zone's NS records and delegation, if it is there", old.Address.Addr(), z.Name))
		}
	}

	if !is.Transferred() {
		return list
	}
	if was != nil && dnszone.SerialAfter(was.Serial, is.Serial) {
		list = append(list, fmt.Sprintf("the serial of zone %s falls from %d to its primary's %d, so its secondaries ignore changes; raise the serial at the primary past %[2]d", z.Name, was.Serial, is.Serial))
	}

	old, existed := before.Zones.Get(key)
	if !existed || !was.Transferred() {
		if text := Obstacle(z); text != "" {
			list = append(list, text)
		}
		return list
	}

	for _, owner := range z.Owners.Touched(old.Owners) {
		if o, ok := z.Owners.Get(owner); ok && len(list) <= maxWarnings {
			if text := obstacleAt(owner, o); text != "" {
				list = append(list, text)
			}
		}
	}
	return list
}

// mayBeNameserver reports whether the NS records of z list an address, or a server whose address no zone here holds.
func mayBeNameserver(s *policy.State, z *dnszone.Zone, addr netip.Addr) bool {
	ns := z.Owner(z.Name).Find(dnszone.TypeNS)
	return ns != nil && slices.ContainsFunc(ns.Data, func(data []byte) bool {
		sets, err := s.Flatten(dnszone.NameFromRData(data))
		return err != nil || slices.ContainsFunc(slices.Concat(sets[0].Data, sets[1].Data), func(a []byte) bool { return slices.Equal(a, addr.AsSlice()) })
	})
}

// Obstacle describes the first records for which BIND rejects a zone, or returns "". It reads the whole zone.
func Obstacle(z *dnszone.Zone) string {
	for key, o := range z.Owners.All {
		if text := obstacleAt(key, o); text != "" {
			return text
		}
	}
	return ""
}

// obstacleAt is like Obstacle for the owner with the given key.
func obstacleAt(key string, o *dnszone.Owner) string {
	const rejects = "BIND secondaries reject the whole zone, because "
	if len(o.RRsets) > maxTypesPerName {
		return fmt.Sprintf(rejects+"%s has %d types; keep it to %d, or raise max-types-per-name there", dnszone.NameOfKey(key), len(o.RRsets), maxTypesPerName)
	}

	for _, set := range o.RRsets {
		if len(set.Data) > maxRecordsPerType && set.Type != dnszone.TypeRRSIG {
			return fmt.Sprintf(rejects+"%s has %d %s records; keep it to %d, or raise max-records-per-type there",
				dnszone.NameOfKey(key), len(set.Data), zonefile.TypeString(set.Type), maxRecordsPerType)
		}
		for _, data := range set.Data {
			if err := zonefile.CheckRData(set.Type, data); err != nil {
				return fmt.Sprintf(rejects+"%s has a bad %s record: %v", dnszone.NameOfKey(key), zonefile.TypeString(set.Type), err)
			}
		}
	}

	return ""
}

// serviceWarnings returns the warnings about a transferred name whose records are not what the service's tree gives.
func (e *evaluator) serviceWarnings(svc *policy.Service, name dnszone.Name) (list []string) {
	flat := e.state.Flats.Ref(name.Key())
	unusual := func(set dnszone.RRset) bool { return len(set.Data) == maxRecordsPerType || isEmpty(set) }
	if !e.state.Signings.Has(flat.Zone.Key()) && !slices.ContainsFunc(flat.Sets, unusual) {
		return nil
	}

	given := &dnszone.Owner{RRsets: flat.Sets}
	sets := e.rrsets(svc, e.state.Editions.Ref(flat.Zone.Key()).Follows, false)
	usesIPv4 := e.state.Feature >= feature.IPv4First && slices.ContainsFunc(sets, hasIPv4)
	for _, set := range sets {
		typ, got := zonefile.TypeString(set.Type), given.Find(set.Type)
		switch {
		case len(set.Data) > maxRecordsPerType:
			list = append(list, fmt.Sprintf("secondaries get only %d of the %d %s records of %s, because BIND rejects a zone with more; split the service's endpoints", maxRecordsPerType, len(set.Data), typ, name))
		case hasData(set):
		case usesIPv4 && set.Type == dnszone.TypeAAAA && (got == nil || isEmpty(*got)): // the nodes answer alike
		case got != nil && isEmpty(*got):
			list = append(list, fmt.Sprintf("secondaries have no %s records for %s, because the service gives a client without a location none; add a default, or leave the secondaries out of the NS records", typ, name))
		default:
			list = append(list, fmt.Sprintf("secondaries answer every %s query for %s, whatever its fence or lastResort, because resolvers would apply a signed denial to all clients; "+
				"add a default, or move the name to a zone without secondaries", typ, name))
		}
	}

	return list
}
