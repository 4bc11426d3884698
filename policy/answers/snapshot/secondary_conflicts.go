package snapshot

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// A hider removes the records that conflict with a service from secondary zones.
type hider struct {
	*Snapshot
	copied map[string]bool // keys of the zones that it has copied
}

// hideConflicts hides the records of secondary zones that conflict with services. It runs after zones and services are
// compiled, and costs nothing when only health has changed.
func (s *Snapshot) hideConflicts(prev *Snapshot) {
	oldState, newState := prev.State, s.State
	if newState.Fetched.Len()+oldState.Fetched.Len() == 0 {
		return
	}

	endpoints := oldState.Pools.Sum() != newState.Pools.Sum() || oldState.Templates.Sum() != newState.Templates.Sum() || oldState.Feature != newState.Feature
	services := newState.Services.Touched(oldState.Services)
	h := hider{s, map[string]bool{}}
	if endpoints || !s.SameZones(prev) {
		services = slices.AppendSeq(services, maps.Keys(s.moved))
		for key, z := range s.zones {
			if (endpoints || z != prev.zones[key]) && (newState.Fetched.Has(key) || oldState.Fetched.Has(key)) {
				for _, over := range z.overlaid {
					h.updateOwner(key, over.name)
				}
			}
		}
	}

	for _, id := range services {
		o, _ := newState.Services.Get(id)
		for _, name := range o.Spec.Owners() {
			if z := newState.ZoneFor(name); z != nil {
				h.updateOwner(z.Name.Key(), name)
			}
		}
	}
}

// updateOwner makes a steered name hold exactly its visible RRsets.
func (h hider) updateOwner(key string, name dnszone.Name) {
	z := h.zones[key]
	given := z.static.Owner(name)
	if given == nil {
		return
	}

	sets := given.RRsets
	if name == z.Name {
		sets = h.State.ServedApex(z.static)
	}
	if z.Signing != nil {
		sets = slices.DeleteFunc(slices.Clone(sets), isProof)
	}

	served, _ := z.Owners.Get(name.Key())
	if served == nil || served.Service == 0 { // its service was deleted
		return
	}

	sets = h.State.VisibleRRsets(h.Services.Last(served.Service-1).Spec(), z.static, name, sets)
	if slices.EqualFunc(sets, served.RRsets, func(a, b dnszone.RRset) bool { return a.Type == b.Type }) {
		return
	}

	z = h.writableZone(key)
	z.edit(name, func(o *dnszone.Owner) { o.RRsets = sets })
	z.Apex, _ = z.Owners.Get(key)
	z.SOA = z.Apex.Find(dnszone.TypeSOA)
}

// writableZone returns a copy of a zone that no other snapshot shares.
func (h hider) writableZone(key string) *Zone {
	if len(h.copied) == 0 {
		h.zones = maps.Clone(h.zones)
	}
	if !h.copied[key] {
		z := *h.zones[key]
		z.Owners = z.Owners.Copy()
		h.zones[key], h.copied[key] = &z, true
	}
	return h.zones[key]
}

// zonesWithChangedExpiry returns the keys of the zones that became or stopped being secondary or expired.
func zonesWithChangedExpiry(oldState, newState *policy.State) []string {
	return slices.DeleteFunc(newState.Fetched.Touched(oldState.Fetched), func(key string) bool {
		before, after := oldState.Fetched.Ref(key), newState.Fetched.Ref(key)
		return before != nil && after != nil && before.Expired == after.Expired
	})
}

// HiddenWarnings describes the first few hidden record sets.
func HiddenWarnings(hidden []policy.HiddenSet) (list []string) {
	const most = 10
	for _, h := range hidden[:min(len(hidden), most)] {
		list = append(list, fmt.Sprintf("zone %s: the primary's %s record at %s is hidden by service %s",
			h.Zone, zonefile.TypeString(h.Type), h.Name, h.Service))
	}
	if more := len(hidden) - most; more > 0 {
		list = append(list, fmt.Sprintf("%d more records are hidden by services; see meridian zone secondary status ZONE", more))
	}
	return list
}
