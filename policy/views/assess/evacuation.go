package assess

import (
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// An Evacuation says what has become of the clients of the endpoints that a drill takes out.
type Evacuation struct {
	Destinations []Destination // in every condition, sorted
	Unreported   []string      // those of their pools whose load cannot be compared with a capacity, sorted
	Stranded     []string      // the services that have nowhere to send some of them, sorted
	Logged       bool          // an endpoint in their pools has an access log that is reporting

	Failures []Finding // of other places, which would have clients of the same services
	Own      []Finding // the real failures among the endpoints themselves
}

// Evacuation assesses the services whose clients have to leave some endpoints. With everywhere, its Failures cover all
// other services too.
func (a *Assessment) Evacuation(endpoints []string, everywhere bool) (ev Evacuation) {
	d := a.newDrainSurvey(endpoints, evacuationCodes())

	evacuated := map[string]bool{} // by service ID
	for _, group := range a.serviceGroups() {
		mustLeave := d.clientsMustLeave(group.first)
		if mustLeave {
			d.addService(group.first)
			for _, id := range group.ids {
				evacuated[id] = true
			}
		}
		if mustLeave || everywhere {
			ev.Failures = append(ev.Failures, d.failuresElsewhere(group.first)...)
		}
	}

	for _, outage := range a.SteeringOutages() {
		service := outage.Detail.Service
		switch {
		case evacuated[service] && (outage.Down() || outage.Code == OnDrained):
			ev.Stranded = append(ev.Stranded, service)
		case everywhere && outage.Down() && !outage.Planned:
			ev.Failures = append(ev.Failures, outage.Finding)
		}
	}

	ev.Destinations = d.destinations()
	ev.Unreported = d.unreportedPools(ev.Destinations)
	ev.Logged = slices.ContainsFunc(ev.Destinations, d.hasAccessLog)
	ev.Own = d.ownFailures()
	return ev
}

// evacuationCodes returns the conditions in which an evacuation lists a destination. They include Working, because a
// drill must also show where all went well. They exclude outages, whose services are listed as stranded.
func evacuationCodes() []Code {
	isOutage := func(c Code) bool { return c.Kind().IsOutage() }
	return append(slices.DeleteFunc(destinationCodes(), isOutage), Working)
}

// A serviceGroup holds services that are steered identically, so that examining the first is enough.
type serviceGroup struct {
	first *snapshot.Service
	ids   []string // of all, including the first
}

// serviceGroups returns the groups of all services, in the order of their first services.
func (a *Assessment) serviceGroups() (groups []*serviceGroup) {
	byCommon := map[*atomic.Value]*serviceGroup{} // identically steered services have the same Common
	for _, svc := range a.snap.Services.All() {
		group := byCommon[svc.Common]
		if group == nil {
			group = &serviceGroup{first: svc}
			byCommon[svc.Common] = group
			groups = append(groups, group)
		}
		group.ids = append(group.ids, svc.ID)
	}
	return groups
}

// clientsMustLeave reports whether a service has, or would have, clients at the sites of the drained endpoints. It is
// false during the switchover of a database, because that decides where the clients go.
func (d *drainSurvey) clientsMustLeave(svc *snapshot.Service) bool {
	if slices.ContainsFunc(svc.Pools(), d.awaitsSwitchover) {
		return false
	}

	drained := sitesWith(svc, func(id string) bool { return d.drained[id] })
	if len(drained) == 0 {
		return false
	}

	for site := range servedSites(svc) {
		if drained[site] {
			return true
		}
	}

	// No client is there now. Those that have left count, but a standby that would be idle anyway has none.
	leftDrainedSite := func(diversion snapshot.Diversion) bool { return drained[diversion.From] }
	return slices.ContainsFunc(d.snap.Diversions(svc, d.isDrained), leftDrainedSite)
}

// awaitsSwitchover reports whether a pool's primary is drained, and no other has taken over its writers yet.
func (d *drainSurvey) awaitsSwitchover(p *steer.Pool) bool {
	primary, _ := d.state.Primaries.Get(p.Name)

	// Before the promotion, a drained endpoint is still the primary.
	isDrainedPrimary := func(m steer.Member) bool { return m.Primary && d.drained[m.ID] }
	if slices.ContainsFunc(p.Members, isDrainedPrimary) && primary.NeedsPromotion(&d.state.Pools.Ref(p.Name).Spec) {
		return true
	}

	// After it, a monitor that requires the primary keeps the successor down until it has passed enough probes.
	_, requiresPrimary := d.selection(p)
	replaced := d.drained[policy.EndpointID(p.Name, primary.Before)]
	isRising := func(m steer.Member) bool { return m.Role == monitor.RolePrimary && m.Measured == policy.Down }
	return requiresPrimary && replaced && slices.ContainsFunc(p.Members, isRising)
}

// servedSites returns the sites that have clients of a service.
func servedSites(svc *snapshot.Service) map[snapshot.Site]bool { return sitesWith(svc, servedBy(svc)) }

// sitesWith returns the sites of a service that have an endpoint whose ID matches.
func sitesWith(svc *snapshot.Service, match func(id string) bool) map[snapshot.Site]bool {
	sites := map[snapshot.Site]bool{}
	for _, p := range svc.Pools() {
		for i := range p.Members {
			if m := &p.Members[i]; match(m.ID) {
				sites[snapshot.Site{Pool: p.Name, Region: m.Region}] = true
			}
		}
	}
	return sites
}

// hasAccessLog reports whether an endpoint in a destination's pool has an access log that is reporting.
func (d *drainSurvey) hasAccessLog(to Destination) bool {
	return slices.ContainsFunc(d.state.Pools.Ref(to.Pool).Spec.Endpoints, func(e policy.Endpoint) bool {
		log, ok := d.logs.Endpoints[policy.EndpointID(to.Pool, e.Name)]
		return ok && !log.Silent
	})
}

// unreportedPools returns the pools of some sorted destinations in which an overload would not be found.
func (d *drainSurvey) unreportedPools(destinations []Destination) (pools []string) {
	measuredRegions := d.measuredRegions()
	for _, to := range destinations {
		if !d.isMeasured(&d.state.Pools.Ref(to.Pool).Spec, measuredRegions) {
			pools = append(pools, to.Pool)
		}
	}
	return slices.Compact(pools)
}

// measuredRegions returns the regions that have both a capacity and a known load.
func (d *drainSurvey) measuredRegions() map[string]bool {
	measured := map[string]bool{}
	for name, o := range d.state.Regions.Refs {
		if o.Spec.Capacity != nil {
			_, measured[name] = d.state.RegionLoad(name)
		}
	}
	return measured
}

// isMeasured reports whether a pool's load can be compared with a capacity: its own, or that of every region in which it
// has an undrained endpoint.
func (d *drainSurvey) isMeasured(pool *policy.Pool, measuredRegions map[string]bool) bool {
	if _, known := d.state.PoolLoad(pool); known && pool.Capacity != nil {
		return true
	}

	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		if !d.drained[policy.EndpointID(pool.Name, e.Name)] && !measuredRegions[e.RegionOr(pool)] {
			return false
		}
	}
	return true
}
