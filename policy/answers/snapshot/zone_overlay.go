package snapshot

import (
	"maps"
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// An overlay marks a name in a zone as steered by a service. index is the value for Owner.Service.
type overlay struct {
	name  dnszone.Name
	index int32
}

// overlays returns the overlays for the names of the service at an index, which may be deletedIndex.
func overlays(svc *policy.Service, index int32) (list []overlay) {
	for _, name := range svc.Owners() {
		list = append(list, overlay{name, index + 1})
	}
	return list
}

// overlayZones builds s.zones, reusing the zones of prev whose records and steered names are unchanged. The cost of
// rebuilding a zone depends on its steered names and not on its records, because the record tree is shared.
func (s *Snapshot) overlayZones(prev *Snapshot) {
	stale := zonesWithChangedApex(prev.State, s.State)
	if len(prev.moved)+len(stale) == 0 && s.sameRecordsAndNames(prev) && !catalogsDiffer(prev.State, s.State) {
		s.zones = prev.zones
		return
	}

	s.zones = make(map[string]*Zone, s.State.Zones.Len())
	steered := map[dnszone.Name][]overlay{}
	for i := range int32(s.Services.Len()) {
		for _, n := range s.Services.Last(i).spec.Spec.Owners() {
			if z := s.State.ZoneFor(n); z != nil {
				steered[z.Name] = append(steered[z.Name], overlay{n, i + 1})
			}
		}
	}

	for key, static := range s.State.Zones.All {
		over := steered[static.Name]
		_, differs := slices.BinarySearch(stale, key)
		if old := prev.zones[key]; old != nil && !differs && old.static == static && !old.overlaysEdited && slices.Equal(old.overlaid, over) {
			s.zones[key] = old
			continue
		}
		s.zones[key] = newZone(s.State, static, over)
	}
	s.addCatalogs()
}

// sameRecordsAndNames reports whether prev has the same records, and the same names in the same services.
func (s *Snapshot) sameRecordsAndNames(prev *Snapshot) bool {
	oldState, newState := prev.State, s.State
	edited, related := newState.Zones.Since(oldState.Zones)
	changed, ok := newState.Services.Since(oldState.Services)
	if !ok || !related || len(edited) > 0 || prev.zones == nil {
		return false
	}

	return !slices.ContainsFunc(changed, func(id string) bool {
		old, had := oldState.Services.Get(id)
		svc, has := newState.Services.Get(id)
		return !had || !has || !slices.Equal(old.Spec.Owners(), svc.Spec.Owners())
	})
}

// Zones returns all zones, by Name.Key. The caller must not modify them.
func (s *Snapshot) Zones() map[string]*Zone { return s.zones }

// SameZones reports whether another snapshot shares the same map of zones. It does not compare their contents.
func (s *Snapshot) SameZones(other *Snapshot) bool {
	return reflect.ValueOf(s.zones).Pointer() == reflect.ValueOf(other.zones).Pointer()
}

// newZone returns the served form of a zone, with the given steered names overlaid.
func newZone(state *policy.State, static *dnszone.Zone, over []overlay) *Zone {
	z := &Zone{Name: static.Name, Owners: static.Owners, static: static, overlaid: over}
	if len(over) > 0 {
		z.Owners = static.Owners.Copy()
		for _, o := range over {
			z.applyOverlay(o)
		}
	}
	z.updateApex(state)
	return z
}

// editZones applies edited records to the zones, and then the names of added, deleted or moved services. It touches no
// other name.
func (s *Snapshot) editZones(edited []string, steered []overlay) {
	if len(edited)+len(steered) == 0 {
		return
	}

	own := map[string]*Zone{}
	open := func(key string) *Zone {
		if own[key] == nil {
			z := *s.zones[key]
			z.Owners = z.Owners.Copy()
			z.dropWildcardCopies()
			own[key] = &z
		}
		return own[key]
	}

	for _, key := range edited {
		static, _ := s.State.Zones.Get(key)
		z := open(key)
		for _, owner := range static.Owners.Touched(z.static.Owners) {
			var sets []dnszone.RRset
			if o, ok := static.Owners.Get(owner); ok {
				sets = o.RRsets
			}
			z.edit(dnszone.NameOfKey(owner), func(o *dnszone.Owner) { o.RRsets = sets })
		}
		z.static = static
	}

	for _, over := range steered {
		if static := s.State.ZoneFor(over.name); static != nil {
			z := open(static.Name.Key())
			z.applyOverlay(over)
			z.overlaysEdited = true
		}
	}

	s.zones = maps.Clone(s.zones)
	for key, z := range own {
		z.updateApex(s.State)
		s.zones[key] = z
	}
}

// applyOverlay points a name at its service, or clears the service.
func (z *Zone) applyOverlay(over overlay) {
	z.wildcards.steered = z.wildcards.steered || over.name.Wildcard()
	z.edit(over.name, func(o *dnszone.Owner) { o.Service = over.index })
}

// edit replaces the owner at a name with a changed copy. It adds and removes empty non-terminals as needed.
func (z *Zone) edit(name dnszone.Name, change func(*dnszone.Owner)) {
	key, next := name.Key(), new(dnszone.Owner)
	old, existed := z.Owners.Get(key)
	if existed {
		*next = *old
	}

	change(next)
	z.hideProofs(next)
	if len(next.RRsets) > 0 || next.Children > 0 || next.Service > 0 {
		z.Owners.Set(key, next)
		if !existed {
			dnszone.LinkOwner(z.Owners, z.Name, name)
		}
	} else if existed {
		z.Owners.Delete(key)
		dnszone.UnlinkOwner(z.Owners, z.Name, name)
	}
}
