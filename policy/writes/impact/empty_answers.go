package impact

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// EmptyAnswerWarnings warns of the settings that a change adds to steer clients with an empty answer. Resolvers do not
// treat that as a result of steering: they may share it between all clients, and give it the zone's negative TTL.
func EmptyAnswerWarnings(before, after *policy.State) []string {
	ids := after.Services.Touched(before.Services)
	if before.Templates.Sum() != after.Templates.Sum() {
		ids = nil
		for id := range after.Services.Refs {
			ids = append(ids, id)
		}
	}

	var fenced []string
	outlasted := map[dnszone.Name][]string{} // by zone
	for _, id := range ids {
		is := emptySettingsOf(after, id)
		if is.noData+is.fences == 0 {
			continue
		}

		was := emptySettingsOf(before, id)
		if is.fences > was.fences {
			fenced = append(fenced, id)
		}
		for _, zone := range is.slowZones {
			if is.noData > was.noData || !slices.Contains(was.slowZones, zone) {
				outlasted[zone] = append(outlasted[zone], id)
			}
		}
	}

	var warnings []string
	for _, zone := range slices.Sorted(maps.Keys(outlasted)) {
		z, _ := after.Zones.Get(zone.Key())
		warnings = append(warnings, fmt.Sprintf("with lastResort: nodata, resolvers may keep an empty answer of %s for the negative TTL of zone %s, %d s, "+
			"which exceeds the service's TTL; lower the minimum in the zone's SOA record, or choose another lastResort", listServices(outlasted[zone]), zone, negativeTTL(z)))
	}

	warnings = limitWarnings(warnings, "zones also have a negative TTL that exceeds that of a service with lastResort: nodata")
	if fenced != nil {
		warnings = append(warnings, fmt.Sprintf(`a branch of %s has "fence: true" and no default, so clients that match no branch get an empty answer, `+
			`and a shared resolver may give it to matching clients too; add a "default" branch`, listServices(fenced)))
	}
	return warnings
}

// emptySettings describes the settings that can make a service's answer empty, on both of its sides.
type emptySettings struct {
	noData    int            // how many last resorts are nodata
	fences    int            // how many fences have no default
	slowZones []dnszone.Name // with noData: its zones whose negative TTL exceeds its TTL
}

// emptySettingsOf returns the settings of a service, which need not exist.
func emptySettingsOf(s *policy.State, id string) (found emptySettings) {
	o := s.Services.Ref(id)
	if o == nil {
		return found
	}

	for side := range o.Spec.Sides {
		found.addTree(s, &side.Steer, side.LastResort, 1)
	}
	if found.noData == 0 {
		return found
	}

	for _, name := range o.Spec.Owners() {
		z := s.ZoneFor(name)
		if z != nil && negativeTTL(z) > uint32(o.Spec.TTLRange(s.Feature).Max) && !slices.Contains(found.slowZones, z.Name) {
			found.slowZones = append(found.slowZones, z.Name)
		}
	}
	return found
}

// addTree counts the settings of a tree and its templates. resort applies if the tree's root has no last resort.
func (found *emptySettings) addTree(s *policy.State, tree *policy.Steering, resort *policy.LastResort, depth int) {
	if depth > policy.MaxDepth {
		return
	}
	if tree.Template != "" {
		if t := s.Template(tree.Template); t != nil {
			found.addTree(s, t.ExpandedAt(tree), resort, depth+1)
		}
		return
	}

	if tree.Fence && tree.Default == nil {
		found.fences++
	}

	_, children := tree.Kind()
	for i := range children {
		found.addTree(s, &children[i].Steering, nil, depth+1)
	}

	switch resort = cmp.Or(tree.LastResort, resort); {
	case resort == nil:
	case resort.Mode == policy.ResortNoData:
		found.noData++
	case resort.Mode == "":
		found.addTree(s, &resort.Steering, nil, depth+1)
	}
}

// negativeTTL returns the smaller of the TTL of a zone's SOA record and its last field (RFC 2308 section 3).
func negativeTTL(z *dnszone.Zone) uint32 {
	soa := z.SOA()
	if soa == nil || len(soa.Data[0]) < 4 {
		return 0
	}
	return min(soa.TTL, binary.BigEndian.Uint32(soa.Data[0][len(soa.Data[0])-4:]))
}
