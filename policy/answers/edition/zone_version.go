package edition

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// TransferZone returns a zone as secondaries get it, before signing: with the served apex, and with steered names as plain
// records. Its cost grows with the number of steered names, and of the records beside a wildcard service.
func TransferZone(s *policy.State, z *dnszone.Zone) *dnszone.Zone {
	flat, steered := withSteeredNames(s, z)
	for name, sets := range wildcardCopies(s, flat, steered) {
		replaceOwner(flat, name, sets)
	}
	return flat
}

// withSteeredNames returns a copy of z with the served apex and the steered names' records, and those names.
func withSteeredNames(s *policy.State, z *dnszone.Zone) (flat *dnszone.Zone, steered []dnszone.Name) {
	flat = z.Copy()
	replaceOwner(flat, z.Name, s.ServedApex(z))
	if apex := z.Name.Key(); s.Editions.Ref(apex).Transferred() {
		s.Flats.Ascend(apex, func(key string, f policy.TransferRRsets) bool {
			if f.Zone == z.Name {
				name := dnszone.NameOfKey(key)
				overlay(flat, name, f)
				steered = append(steered, name)
			}
			return strings.HasPrefix(key, apex)
		})
		return flat, steered
	}

	e := newEvaluator(s)
	for _, o := range s.Services.Refs {
		for _, name := range o.Spec.Owners() {
			if in := s.ZoneFor(name); in != nil && in.Name == z.Name {
				overlay(flat, name, e.flat(z.Name, &o.Spec, false))
				steered = append(steered, name)
			}
		}
	}
	return flat, steered
}

// overlay replaces the records of z that conflict with a steered name's records, unless a delegation or DNAME hides the
// name.
func overlay(z *dnszone.Zone, name dnszone.Name, steered policy.TransferRRsets) {
	if _, _, hidden := dnszone.Lookup(z.Owners, z.Name, name); hidden {
		return
	}
	if steered.Alone && name != z.Name {
		replaceOwner(z, name, steered.Sets)
		return
	}

	for _, set := range steered.Sets {
		put(z, name, set)
	}

	if o := z.Owner(name); o != nil && o.Find(dnszone.TypeCNAME) != nil {
		put(z, name, dnszone.RRset{Type: dnszone.TypeCNAME})
	}
}

// replaceOwner replaces all RRsets at name with sets.
func replaceOwner(z *dnszone.Zone, name dnszone.Name, sets []dnszone.RRset) {
	if o := z.Owner(name); o != nil {
		for _, old := range o.RRsets {
			put(z, name, dnszone.RRset{Type: old.Type})
		}
	}
	for _, set := range sets {
		put(z, name, set)
	}
}

// put stores an RRset in z, or deletes it if it has no data.
func put(z *dnszone.Zone, name dnszone.Name, set dnszone.RRset) {
	_ = z.Set(name, set) // the name is in the zone, and the records were validated on input
}

// Version is a transferred zone or catalog at one serial.
type Version struct {
	policy.ZoneVersion
	state *policy.State
}

// VersionOf returns the version of a zone or catalog in s. ok is false if it is not transferred.
func VersionOf(s *policy.State, zone dnszone.Name) (v Version, ok bool) {
	e, _ := s.Editions.Get(zone.Key())
	return Version{e, s}, e.Transferred()
}

// TrimState returns the part of a state that its zone versions depend on. Keeping only this part lets the rest be freed.
func TrimState(s *policy.State) *policy.State {
	return &policy.State{Header: s.Header, Zones: s.Zones, Editions: s.Editions, Flats: s.Flats, Signings: s.Signings, Fetched: s.Fetched}
}

// static returns the zone's stored records, without steered names.
func (v Version) static() *dnszone.Zone {
	z, _ := v.state.Zones.Get(v.Zone.Key())
	return z
}

// Records returns the zone's content before signing.
func (v Version) Records() *dnszone.Zone {
	if v.Catalog {
		return catalog(v.state, &v.ZoneVersion)
	}
	return TransferZone(v.state, v.static())
}

// SOA returns the SOA RRset of [Version.Records] without building the rest of the zone.
func (v Version) SOA() dnszone.RRset {
	if v.Catalog {
		return *EmptyCatalog(&v.ZoneVersion).SOA()
	}
	apex := dnszone.Owner{RRsets: v.state.ServedApex(v.static())}
	return *apex.Find(dnszone.TypeSOA)
}

// Signing returns the zone's DNSSEC state, or nil if Meridian does not sign it.
func (v Version) Signing() *zonesign.Signing {
	if v.Catalog {
		return nil
	}
	return v.state.Signings.Ref(v.Zone.Key())
}

// ChangedKeys returns the sorted keys of the names whose records may differ from those of an earlier version. ok is false
// if either version is a catalog, whose differences are not tracked.
func (v Version) ChangedKeys(earlier Version) (keys []string, ok bool) {
	if v.Catalog || earlier.Catalog {
		return nil, false
	}

	apex := v.Zone.Key()
	keys = append(v.static().Owners.Touched(earlier.static().Owners), apex)
	wildcard := false
	for _, version := range []Version{earlier, v} { // all steered names, because a delegation may hide any
		version.state.Flats.Ascend(apex, func(key string, f policy.TransferRRsets) bool {
			if f.Zone == v.Zone {
				keys, wildcard = append(keys, key), wildcard || strings.HasSuffix(key, "\x00*\x00")
			}
			return strings.HasPrefix(key, apex)
		})
	}

	if wildcard {
		keys = append(keys, changedCopyKeys(earlier, v)...)
	}

	slices.Sort(keys)
	return slices.Compact(keys), true
}
