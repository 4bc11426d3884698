package capacity

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// maxChain limits the CNAME records that are followed from an endpoint's host name.
const maxChain = 8

// addAliases finds the sites whose endpoints send clients on to a service of the cluster.
func (m *Model) addAliases() {
	s := m.after.state
	chains := map[dnszone.Name][]dnszone.Name{}
	for _, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			if name := o.Spec.Endpoints[i].Hostname; name != "" && chains[name] == nil {
				chains[name] = answeringNames(s, name)
			}
		}
	}

	if len(chains) == 0 {
		return
	}

	steeredBy := s.SteeredBy(slices.Concat(slices.Collect(maps.Values(chains))...)...)
	m.unitOf = map[string]*unit{}
	for _, u := range m.units {
		for _, target := range u.services {
			m.unitOf[strings.TrimPrefix(target, "service/")] = u
		}
	}

	for pool, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			site := &m.sites[m.siteIndex[siteKey{pool, e.RegionOr(&o.Spec)}]]
			chain := chains[e.Hostname]
			if at := slices.IndexFunc(chain, func(n dnszone.Name) bool { return steeredBy[n] != "" }); at >= 0 {
				site.aliases = append(site.aliases, steeredBy[chain[at]])
			} else {
				site.terminal = true
			}
		}
	}
}

// answeringNames returns the names whose service would answer for a host name, in order: the name, those to which
// CNAME records lead from it, and the wildcards that match the last of them.
func answeringNames(s *policy.State, name dnszone.Name) []dnszone.Name {
	names := []dnszone.Name{name}
	for range maxChain {
		zone := s.ZoneFor(name)
		if zone == nil {
			break
		}

		owner := zone.Owner(name)
		if owner == nil {
			for above := name; zone.Owner(above) == nil && above != zone.Name; {
				above = above.Parent()
				names = append(names, above.WildcardChild())
			}
			break
		}

		cname := owner.Find(dnszone.TypeCNAME)
		if cname == nil {
			break
		}
		name = dnszone.Name(cname.Data[0])
		names = append(names, name)
	}

	return names
}

// forwards reports whether the site only sends its clients on to other services.
func (s *site) forwards() bool { return len(s.aliases) > 0 && !s.terminal }

// appendRelays appends, for each transfer to a site with aliases, the transfers to the sites where its clients end up in
// w. If there are several, it is not known how the clients divide.
func (m *Model) appendRelays(list []transfer, w *World, lost map[string]policy.Status) []transfer {
	ends := map[int][]int{}
	for _, t := range list {
		if t.to == nowhere || len(m.sites[t.to].aliases) == 0 {
			continue
		}

		via := &m.sites[t.to]
		if _, ok := ends[t.to]; !ok {
			ends[t.to] = m.endsOf(via, w, lost)
		}

		relay := t
		relay.relayed = true
		if len(ends[t.to]) > 1 || via.terminal {
			relay.vague = via.pool
		}

		for _, relay.to = range ends[t.to] {
			list = append(list, relay)
		}
	}

	return list
}

// endsOf returns the sorted sites at which the clients of a site's aliases end up in w.
func (m *Model) endsOf(via *site, w *World, lost map[string]policy.Status) []int {
	ends, seen := map[int]bool{}, map[*unit]bool{}
	for services := slices.Clone(via.aliases); len(services) > 0; services = services[1:] {
		u := m.unitOf[services[0]]
		if u == nil || seen[u] {
			continue
		}

		seen[u] = true
		for _, shares := range m.evaluate(u, w, m.treeIn(w, u), true, lost) {
			for _, s := range shares {
				if s.site != nowhere {
					services = append(services, m.sites[s.site].aliases...)
				}
				if s.site == nowhere || !m.sites[s.site].forwards() {
					ends[s.site] = true
				}
			}
		}
	}

	if len(ends) == 0 { // a loop, or a service whose clients are unknown
		return []int{nowhere}
	}
	return slices.Sorted(maps.Keys(ends))
}
