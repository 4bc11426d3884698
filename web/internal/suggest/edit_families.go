package suggest

import (
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// families says which address families a region has, and whether a hostname may give it others at any time.
type families struct{ ipv4, ipv6, alias, flattened bool }

// familiesOf returns the families of each region of one side of a service, and of all together.
func familiesOf(s *policy.State, side *policy.Service) (regions map[string]*families, all families) {
	regions = map[string]*families{}
	for name := range s.PoolsOf(side) {
		pool := &s.Pools.Ref(name).Spec
		for i := range pool.Endpoints {
			e := &pool.Endpoints[i]
			region := e.RegionOr(pool)
			if regions[region] == nil {
				regions[region] = &families{}
			}

			for _, f := range []*families{regions[region], &all} {
				f.ipv4 = f.ipv4 || slices.ContainsFunc(e.Addrs(), netip.Addr.Is4)
				f.ipv6 = f.ipv6 || slices.ContainsFunc(e.Addrs(), netip.Addr.Is6)
				f.alias = f.alias || e.IsCNAME()
				f.flattened = f.flattened || e.Flattens()
			}
		}
	}
	return regions, all
}

// passedOver returns the regions that may get no clients under "families: together", because others have both families.
func passedOver(s *policy.State, svc *policy.Service) (list []string) {
	for side := range svc.Sides {
		regions, _ := familiesOf(s, side)
		var preferred, partial []string
		for name, f := range regions {
			both := f.ipv4 && (f.ipv6 || f.alias)
			if both || f.flattened {
				preferred = append(preferred, name)
			}
			if !both && (f.ipv4 || f.ipv6 || f.flattened) {
				partial = append(partial, name)
			}
		}

		if len(preferred) > 0 && len(regions) > 1 {
			list = append(list, partial...)
		}
	}
	return distinct(list)
}

// keepFamilies keeps a region's new or lost address family from moving the clients of the other family, where the
// service's setting allows that.
func (ed *editor) keepFamilies() {
	var separated, lone []string
	for _, id := range ed.affectedServices() {
		if !ed.next.Services.Has(id) {
			continue
		}

		old, svc := &ed.State.Services.Ref(id).Spec, ed.service(id)
		ed.checkLostFamily(old, svc)
		if svc.Families == "" && ed.State.Feature >= feature.IPv4First {
			continue
		}

		if _, had := familiesOf(ed.State, old); !had.ipv6 && hasIPv6InOneRegion(ed.next, svc) {
			lone = append(lone, id)
		}
		if svc.Families == policy.FamiliesIndependent {
			continue
		}

		was, is := passedOver(ed.State, old), passedOver(ed.next, svc)
		switch {
		case slices.Equal(was, is):
		case len(was) > 0: // separating the families would move clients too
			ed.warn("%s prefers the regions that have both IPv4 and IPv6, so clients of either may move; "+
				"to steer them separately, set families: independent", id)
		case svc.Families != "":
			ed.needForce("%s has families: together, so clients would avoid %s, which lacks IPv4 or IPv6; "+
				"set families: independent on the service", id, brief(is))
		default:
			separated = append(separated, id)
		}
	}

	if len(lone) > 0 {
		ed.warn("only one region has IPv6 for %s, so IPv6 clients cannot fail over, and that region cannot be drained; "+
			"add IPv6 in a second region", brief(lone))
	}
	ed.separateFamilies(separated)
}

// hasIPv6InOneRegion reports whether exactly one of a service's several regions can answer IPv6 clients.
func hasIPv6InOneRegion(s *policy.State, svc *policy.Service) bool {
	regions, all := familiesOf(s, svc)
	n := 0
	for _, f := range regions {
		if f.ipv6 {
			n++
		}
	}
	return n == 1 && len(regions) > 1 && !all.alias && !all.flattened
}

// checkLostFamily objects if a service loses its last address of a family.
func (ed *editor) checkLostFamily(old, svc *policy.Service) {
	_, was := familiesOf(ed.State, old)
	switch _, is := familiesOf(ed.next, svc); {
	case is.alias || is.flattened:
	case was.ipv4 && !is.ipv4:
		ed.needForce("%s would have no IPv4 address, so clients without IPv6 could not connect; add one first", svc.ID())
	case was.ipv6 && !is.ipv6:
		ed.warn("%s has no IPv6 address left", svc.ID())
	}
}
