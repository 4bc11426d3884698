package capacity

import (
	"math"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// siteLoads holds the load of each site.
type siteLoads []siteLoad

// siteLoad is the load of a site. If it is not known, the values are lower bounds.
type siteLoad struct {
	own   float64
	extra float64 // its part of the difference between its region's reported load and that of the region's pools
	known bool
	// A site that no client is sent to need not report. It counts as idle if its region has another report.
	idle bool

	// These are set only for current loads.
	origin    string // where the load came from
	at        int64  // state clock of the oldest report in it
	unsettled bool   // the site has lost its clients, and some of them may be in no report
}

// siteLoads divides reported loads among the sites. A pool's report comes first, then those of its endpoints, its
// region and its services.
func (m *Model) siteLoads(loads Loads) siteLoads {
	list := make(siteLoads, len(m.sites))
	for _, p := range m.pools {
		if v, ok := loads[p.target]; ok {
			m.divide(p.sites, v, func(i int, part float64) { list[i] = siteLoad{own: part, known: true} })
			continue
		}
		for _, i := range p.sites {
			list[i] = m.sites[i].endpointLoad(loads)
		}
	}

	for _, r := range m.regions {
		if v, ok := loads[r.target]; ok {
			m.divideRegionLoad(r.sites, v, list)
		}
	}

	m.addServiceLoads(loads, list)
	for _, r := range m.regions {
		reported := false
		for _, i := range r.sites {
			reported = reported || list[i].known
		}
		for _, i := range r.sites {
			list[i].idle = reported && !list[i].known && m.sites[i].flow == 0
		}
	}

	return list
}

// endpointLoad sums the loads of a site's endpoints. The sum is known if every endpoint that serves has reported.
func (s *site) endpointLoad(loads Loads) (l siteLoad) {
	missing := false
	for i, id := range s.endpoints {
		v, ok := loads[id]
		l.own += v
		l.known = l.known || ok
		missing = missing || (!ok && s.serving[i])
	}
	l.known = (l.known && !missing) || len(s.endpoints) == 0 // a site that the change creates starts empty
	return l
}

// divide passes each site its part of a load: by the clients that they have, or else had, or else evenly.
func (m *Model) divide(sites []int, load float64, set func(site int, part float64)) {
	for _, weight := range []func(*site) float64{
		func(s *site) float64 { return s.flow }, func(s *site) float64 { return s.former }, func(*site) float64 { return 1 },
	} {
		total := 0.0
		for _, i := range sites {
			total += weight(&m.sites[i])
		}

		if total > 0 {
			for _, i := range sites {
				set(i, float64(load*(weight(&m.sites[i])/total)))
			}
			return
		}
	}
}

// divideRegionLoad gives the part of a region's load that no pool reported to the sites without a report.
func (m *Model) divideRegionLoad(sites []int, load float64, list siteLoads) {
	var unreported []int
	var reported, unreportedFlow, flow float64
	for _, i := range sites {
		reported, flow = reported+list[i].own, flow+m.sites[i].flow
		if !list[i].known {
			unreported, unreportedFlow = append(unreported, i), unreportedFlow+m.sites[i].flow
		}
		list[i].known = true
	}

	switch rest := load - reported; {
	case rest < 0:
		for _, i := range sites {
			list[i].extra = rest * list[i].own / reported
		}
	case unreportedFlow > 0 || (len(unreported) > 0 && flow == 0):
		m.divide(unreported, rest, func(i int, part float64) { list[i].own += part })
	default:
		m.divide(sites, rest, func(i int, part float64) { list[i].extra = part })
	}
}

// addServiceLoads estimates the loads that are still unknown from those of the services that use the sites.
func (m *Model) addServiceLoads(loads Loads, list siteLoads) {
	estimates := make([]struct {
		load          float64
		some, missing bool
	}, len(m.sites))
	for _, u := range m.units {
		load, missing := 0.0, false
		for _, target := range u.services {
			v, ok := loads[target]
			load, missing = load+v, missing || !ok
		}

		for _, s := range u.flows {
			if s.site != nowhere {
				e := &estimates[s.site]
				e.load, e.missing = e.load+float64(load*s.share), e.missing || missing
				e.some = true
			}
		}

		if missing || u.tree == nil {
			continue
		}

		for _, p := range u.tree.Pools { // a standby is known to get none of this load
			for i := range p.Members {
				estimates[m.siteIndex[siteKey{p.Name, p.Members[i].Region}]].some = true
			}
		}
	}

	for i, e := range estimates {
		if l := &list[i]; !l.known {
			l.own, l.known = max(l.own, e.load), e.some && !e.missing
		}
	}
}

// negligible is the share of a site's clients below which a move is ignored. Every node must decide the same for
// a safety rule, although processors may differ in the last bits of a share. So it is about 1e-4, but no value that
// round weights can add up to. For the same reason, float64 conversions keep products from being fused with sums.
const negligible = 3e-4 / math.Pi

// siteChange is what transfers do to one site.
type siteChange struct {
	stays   float64 // share of its own load
	arrives float64 // load
	gained  float64 // sum of the shares of other sites' clients that move here now
	unknown float64 // the same for the clients that bring an unknown load, including those that are still arriving
	volume  float64 // net volume gained
}

// changes applies transfers to loads. The last element is for the clients that go nowhere.
func (m *Model) changes(transfers []transfer, loads siteLoads) []siteChange {
	list := make([]siteChange, len(m.sites)+1)
	for i := range list {
		list[i].stays = 1
	}

	for _, t := range transfers {
		from := &list[t.from]
		to := &list[(t.to+len(list))%len(list)]
		l := loads[t.from]

		if !t.relayed {
			from.stays -= t.fraction
		}
		if t.vague == "" {
			to.arrives += float64(t.fraction * (l.own + l.extra))
		}
		if t.vague != "" || l.unsettled || (!t.pending && !l.known) {
			to.unknown += t.fraction
		}
		if !t.pending || (t.lost && l.unsettled) {
			to.gained += t.fraction
		}
		if t.pending || t.vague != "" {
			continue
		}

		volume := float64(t.unit.weights[t.class] * t.part)
		to.volume += volume
		if !t.relayed {
			from.volume -= volume
		}
	}

	return list
}

// A limit is a region or pool, with its capacities after and before the change. Either may be nil.
type limit struct {
	siteSet
	region           bool
	capacity, former *policy.Capacity
}

// addLimits lists all regions, and the pools that have a capacity or no region.
func (m *Model) addLimits() {
	for _, r := range m.regions {
		m.limits = append(m.limits, limit{r, true, capacityOf(m.after.state, r.name, true), capacityOf(m.before.state, r.name, true)})
	}

	for _, p := range m.pools {
		c, listed := capacityOf(m.after.state, p.name, false), false
		for _, i := range p.sites {
			m.sites[i].bounded, listed = c != nil, listed || c != nil || m.sites[i].region == ""
		}
		if listed {
			m.limits = append(m.limits, limit{p, false, c, capacityOf(m.before.state, p.name, false)})
		}
	}
}

// capacityOf returns the capacity of a region or pool, or nil.
func capacityOf(s *policy.State, name string, region bool) *policy.Capacity {
	if r := s.Region(name); region && r != nil {
		return r.Capacity
	}
	if o := s.Pools.Ref(name); !region && o != nil {
		return o.Spec.Capacity
	}
	return nil
}

// sum returns the load of a region or pool before and after changes. Unknown loads count with their lower bounds.
func (l *limit) sum(loads siteLoads, changes []siteChange) (now, then float64) {
	for _, i := range l.sites {
		load := loads[i].own
		if l.region {
			load += loads[i].extra
		}
		now, then = now+load, then+float64(load*max(0, changes[i].stays))+changes[i].arrives
	}
	return now, then
}

// highestUse returns the highest share of a capacity that is used after transfers. Without capacities, it returns a
// small number that grows with the total load.
func (m *Model) highestUse(transfers []transfer, loads siteLoads) (use float64) {
	changes, total := m.changes(transfers, loads), 0.0
	for i := range m.limits {
		l := &m.limits[i]
		_, then := l.sum(loads, changes)
		total += then
		if l.capacity != nil {
			use = max(use, then/l.capacity.Limit)
		}
	}

	if use == 0 {
		return total / feed.MaxLoad / feed.MaxLoads
	}
	return use
}

// ReportedLoad returns the load of a region or pool from its own report, or else from those of its parts. ok is false
// if there is none.
func ReportedLoad(s *policy.State, target string, loads Loads) (load float64, ok bool) {
	t, err := policy.ParseTarget(target)
	if load, ok = loads[target]; ok || err != nil {
		return load, ok
	}

	counted := map[string]bool{}
	for pool, e := range s.CoveredEndpoints(t) {
		id := "pool/" + pool.Name
		if _, whole := loads[id]; !whole || (t.Kind == policy.TargetRegion && pool.Region != t.Name) {
			id = policy.EndpointID(pool.Name, e.Name)
		}
		if v, reported := loads[id]; reported && !counted[id] {
			load += v
			ok = true
			counted[id] = true
		}
	}

	return load, ok
}
