package impact

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// An Override is a record set that decides where the clients of a steered name go, in place of the service.
type Override struct {
	Service string
	Name    dnszone.Name // the steered name
	At      dnszone.Name // the owner of the records
	Type    uint16
	Removed bool
}

// Cut reports whether the records are a delegation or a DNAME, which hide the service altogether.
func (o Override) Cut() bool { return o.Type == dnszone.TypeNS || o.Type == dnszone.TypeDNAME }

// String describes the override's effect.
func (o Override) String() string {
	records := fmt.Sprintf("the %s records at %s", zonefile.TypeString(o.Type), o.At)
	switch {
	case o.Removed:
		return fmt.Sprintf("%s no longer override service %s", records, o.Service)
	case o.Cut():
		return fmt.Sprintf("%s hide service %s: queries for %s are sent elsewhere", records, o.Service, o.Name)
	}
	return fmt.Sprintf("%s bypass service %s: clients that use them are not steered", records, o.Service)
}

// bypassTypes lists the record types that direct clients to a server. A zone can have them at a steered name if the
// service has no answers of that type.
var bypassTypes = []uint16{dnszone.TypeA, dnszone.TypeAAAA, dnszone.TypeSVCB, dnszone.TypeHTTPS}

// Hiding returns the delegation or DNAME that hides a steered name, if there is one.
func Hiding(s *policy.State, service string, name dnszone.Name) (Override, bool) {
	at, set := findCut(s, name)
	return Override{Service: service, Name: name, At: at, Type: set.Type}, at != ""
}

// HiddenByPrimaries lists the delegations and DNAME records that hide services in secondary zones, by zone.
func HiddenByPrimaries(s *policy.State) map[dnszone.Name][]Override {
	if s.Fetched.Len() == 0 {
		return nil
	}

	found := map[dnszone.Name][]Override{}
	for id, service := range s.Services.Refs {
		for _, name := range service.Spec.Owners() {
			if z := s.ZoneFor(name); z != nil && s.Fetched.Has(z.Name.Key()) {
				if o, hidden := Hiding(s, id, name); hidden {
					found[z.Name] = append(found[z.Name], o)
				}
			}
		}
	}

	return found
}

// findCut returns the owner and the RRset of the delegation or DNAME that hides a name. The owner is "" if there is
// none.
func findCut(s *policy.State, name dnszone.Name) (dnszone.Name, dnszone.RRset) {
	z := s.ZoneFor(name)
	if z == nil {
		return "", dnszone.RRset{}
	}

	owner, at, hidden := dnszone.Lookup(z.Owners, z.Name, name)
	switch {
	case !hidden:
		return "", dnszone.RRset{}
	case at != z.Name && owner.Find(dnszone.TypeNS) != nil:
		return at, *owner.Find(dnszone.TypeNS)
	}
	return at, *owner.Find(dnszone.TypeDNAME)
}

// Overrides returns the overrides that were added, changed or removed between two states, for names that both steer. It
// ignores TTLs. Its running time grows with the number of services only if zones were added or removed, or NS or DNAME
// records changed.
func Overrides(before, after *policy.State) (list []Override) {
	if before.Services.Len() == 0 {
		return nil
	}

	names := affectedNames(before, after)
	if len(names) == 0 {
		return nil
	}

	was, is := before.SteeredBy(names...), after.SteeredBy(names...)
	for _, name := range names {
		if was[name] == "" || is[name] == "" {
			continue
		}

		oldAt, old := findCut(before, name)
		at, set := findCut(after, name)
		switch {
		case at == "" && oldAt != "":
			list = append(list, Override{is[name], name, oldAt, old.Type, true})
		case at != oldAt || !sameData(&old, &set):
			list = append(list, Override{is[name], name, at, set.Type, false})
		case at == "":
			a := recordsBesideService(before, was[name], name)
			b := recordsBesideService(after, is[name], name)
			for _, typ := range bypassTypes {
				if !sameData(a.Find(typ), b.Find(typ)) {
					list = append(list, Override{is[name], name, name, typ, b.Find(typ) == nil})
				}
			}
		}
	}

	return list
}

// recordsBesideService returns the zone's records that are served at a steered name, besides the service's answers.
func recordsBesideService(s *policy.State, service string, name dnszone.Name) *dnszone.Owner {
	z := s.ZoneFor(name)
	if z == nil || z.Owner(name) == nil {
		return &dnszone.Owner{}
	}
	return &dnszone.Owner{RRsets: s.VisibleRRsets(&s.Services.Ref(service).Spec, z, name, z.Owner(name).RRsets)}
}

// affectedNames returns the sorted names whose overrides may differ between two states.
func affectedNames(before, after *policy.State) []dnszone.Name {
	names, subtrees := map[dnszone.Name]bool{}, map[dnszone.Name]bool{}
	for _, key := range after.Zones.Touched(before.Zones) {
		was, _ := before.Zones.Get(key)
		is, _ := after.Zones.Get(key)
		if was == nil || is == nil {
			subtrees[dnszone.NameOfKey(key)] = true
			continue
		}

		for _, key := range is.Owners.Touched(was.Owners) {
			a, _ := was.Owners.Get(key)
			b, _ := is.Owners.Get(key)
			differs := func(typ uint16) bool { return !sameData(findRRset(a, typ), findRRset(b, typ)) }
			if differs(dnszone.TypeNS) || differs(dnszone.TypeDNAME) {
				subtrees[dnszone.NameOfKey(key)] = true
			} else if slices.ContainsFunc(bypassTypes, differs) {
				names[dnszone.NameOfKey(key)] = true
			}
		}
	}

	if len(subtrees) > 0 {
		for _, o := range after.Services.Refs {
			for _, name := range o.Spec.Owners() {
				for above := name; above != ""; above = above.Parent() {
					if subtrees[above] {
						names[name] = true
					}
				}
			}
		}
	}

	return slices.Sorted(maps.Keys(names))
}

// findRRset is like Owner.Find, but accepts a nil owner.
func findRRset(o *dnszone.Owner, typ uint16) *dnszone.RRset {
	if o == nil {
		return nil
	}
	return o.Find(typ)
}

// sameData reports whether two RRsets, which may be nil, are equal apart from their TTLs.
func sameData(a, b *dnszone.RRset) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Type == b.Type && slices.EqualFunc(a.Data, b.Data, bytes.Equal)
}

// maxWarnings is how many overrides Warnings describes one by one.
const maxWarnings = 10

// Warnings returns a warning for each of the first overrides, and one that counts the rest.
func Warnings(list []Override) (warnings []string) {
	for _, o := range list[:min(len(list), maxWarnings)] {
		warnings = append(warnings, o.String())
	}
	if more := len(list) - maxWarnings; more > 0 {
		warnings = append(warnings, fmt.Sprintf("records also change the answers of steered names in %d more places", more))
	}
	return warnings
}
