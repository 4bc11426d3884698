package assess

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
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
	troubles := slices.DeleteFunc(destinationCodes(), func(c Code) bool { return c.Kind().IsOutage() }) // those are Stranded
	d := drainSurvey{
		Assessment: a, drained: map[string]bool{}, found: map[[2]string]Destination{},
		conditions: append(troubles, Working),
	}
	for _, id := range endpoints {
		d.drained[id] = true
	}

	moves := map[*atomic.Value]bool{} // identically steered services share it
	moved := map[string]bool{}
	for _, svc := range a.snap.Services.All() {
		if _, seen := moves[svc.Common]; !seen {
			moves[svc.Common] = d.moves(svc)
			if moves[svc.Common] {
				d.addService(svc)
			}
			if moves[svc.Common] || everywhere {
				ev.Failures = append(ev.Failures, d.abandoned(svc)...)
			}
		}
		moved[svc.ID] = moves[svc.Common]
	}

	for _, o := range a.SteeringOutages() {
		switch {
		case moved[o.Detail.Service] && (o.Down() || o.Code == OnDrained):
			ev.Stranded = append(ev.Stranded, o.Detail.Service)
		case everywhere && o.Down() && !o.Planned:
			ev.Failures = append(ev.Failures, o.Finding)
		}
	}

	ev.Destinations = slices.SortedFunc(maps.Values(d.found), func(x, y Destination) int {
		return cmp.Or(cmp.Compare(x.Pool, y.Pool), cmp.Compare(x.Condition, y.Condition))
	})
	ev.Unreported = d.unreported(ev.Destinations)
	ev.Logged = slices.ContainsFunc(ev.Destinations, d.hasLog)
	ev.Own = d.ownFailures()
	return ev
}

// hasLog reports whether an endpoint in a destination's pool has an access log that is reporting.
func (d *drainSurvey) hasLog(to Destination) bool {
	return slices.ContainsFunc(d.state.Pools.Ref(to.Pool).Spec.Endpoints, func(e policy.Endpoint) bool {
		l, ok := d.logs.Endpoints[policy.EndpointID(to.Pool, e.Name)]
		return ok && !l.Silent
	})
}

// moves reports whether a service has, or would have, clients at the sites of the drained endpoints. It is false while
// a database's primary is among them or is changing, because the switchover decides where those clients go.
func (d *drainSurvey) moves(svc *snapshot.Service) bool {
	left := map[snapshot.Site]bool{}
	for _, p := range svc.Pools() {
		_, onlyPrimary := d.selection(p)
		primary, _ := d.state.Primaries.Get(p.Name)
		switched := onlyPrimary && d.drained[policy.EndpointID(p.Name, primary.Before)]

		for i := range p.Members {
			switch m := &p.Members[i]; {
			case switched && m.Role == monitor.RolePrimary && m.Measured == policy.Down: // just promoted, and waiting for rise
				return false
			case !d.drained[m.ID]:
			case m.Primary && primary.NeedsPromotion(&d.state.Pools.Ref(p.Name).Spec):
				return false
			default:
				left[snapshot.Site{Pool: p.Name, Region: m.Region}] = true
			}
		}
	}
	if len(left) == 0 {
		return false
	}

	for site := range servedSites(svc) {
		if left[site] {
			return true
		}
	}
	return slices.ContainsFunc(d.snap.Diversions(svc, d.isDrained), func(v snapshot.Diversion) bool { return left[v.From] })
}

// servedSites returns the sites that have clients of a service.
func servedSites(svc *snapshot.Service) map[snapshot.Site]bool {
	sites, served := map[snapshot.Site]bool{}, servedBy(svc)
	for _, p := range svc.Pools() {
		for i := range p.Members {
			if m := &p.Members[i]; served(m.ID) {
				sites[snapshot.Site{Pool: p.Name, Region: m.Region}] = true
			}
		}
	}
	return sites
}

// failureAt returns a finding about target if member i of a pool is down or unreliable.
func (a *Assessment) failureAt(p *steer.Pool, i int, target string) (f Finding, ok bool) {
	f = Finding{Code: a.Endpoint(p, i), Target: target, Since: p.Members[i].Since}
	switch f.Code {
	case Down:
	case Unreliable:
		f.Since = p.Members[i].Failures.Since
	default:
		return f, false
	}

	k := f.Code.Kind()
	f.Severity, f.Text = k.Severity, target+" "+k.Singular
	return f, true
}

// abandoned returns the failures of the sites that all clients of a service have left because of them.
func (d *drainSurvey) abandoned(svc *snapshot.Service) (list []Finding) {
	failed, latest := map[string]bool{}, map[snapshot.Site]Finding{}
	for _, p := range svc.Pools() {
		for i := range p.Members {
			m := &p.Members[i]
			f, ok := d.failureAt(p, i, "pool/"+p.Name)
			if !ok || d.drained[m.ID] || m.Drained != "" {
				continue
			}

			failed[m.ID] = true
			if site := (snapshot.Site{Pool: p.Name, Region: m.Region}); f.Since >= latest[site].Since {
				latest[site] = f
			}
		}
	}
	if len(failed) == 0 {
		return nil
	}

	served := servedSites(svc)
	for _, moved := range d.snap.Diversions(svc, func(_ *steer.Pool, m *steer.Member) bool { return failed[m.ID] }) {
		if f, ok := latest[moved.From]; ok && !served[moved.From] {
			list = append(list, f)
		}
	}
	return list
}

// ownFailures returns a finding for each drained endpoint that is down or unreliable.
func (d *drainSurvey) ownFailures() (list []Finding) {
	for _, p := range d.snap.Pools() {
		for i := range p.Members {
			if f, ok := d.failureAt(p, i, p.Members[i].ID); ok && d.drained[f.Target] {
				list = append(list, f)
			}
		}
	}
	return list
}

// unreported returns the pools of the destinations in which an overload would not be found.
func (d *drainSurvey) unreported(list []Destination) (pools []string) {
	measured := map[string]bool{} // by region
	for name, o := range d.state.Regions.Refs {
		if o.Spec.Capacity != nil {
			_, measured[name] = d.state.RegionLoad(name)
		}
	}

	for _, to := range list {
		pool := &d.state.Pools.Ref(to.Pool).Spec
		if _, known := d.state.PoolLoad(pool); known && pool.Capacity != nil {
			continue
		}

		if slices.ContainsFunc(pool.Endpoints, func(e policy.Endpoint) bool {
			return !measured[e.RegionOr(pool)] && !d.drained[policy.EndpointID(pool.Name, e.Name)]
		}) {
			pools = append(pools, to.Pool)
		}
	}
	return slices.Compact(pools)
}
