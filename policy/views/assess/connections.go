package assess

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// ShouldClose reports whether the server with some endpoints should close its clients' connections once their TTL
// window has closed: no service answers with it, a failure or control is the reason, and its clients have a working
// place to go.
func (a *Assessment) ShouldClose(endpoints []string) bool {
	pools, services := a.snap.PoolsOf(endpoints), a.snap.ServicesOf(endpoints)
	own := setOf(endpoints)
	if answersWith(services, own) {
		return false
	}

	// A drained server may have clients from before its pool went out of use.
	removed := slices.ContainsFunc(membersOf(pools, own), func(m member) bool { return m.Drained != "" })
	for _, svc := range services {
		for _, m := range membersOf(svc.Pools(), own) {
			if !a.keptOut(svc, m) {
				continue
			}
			if !a.canLeave(svc, m) {
				return false
			}
			removed = true
		}
	}
	return removed
}

// ServedTTL returns the largest TTL with which any service answers with one of some endpoints. served is false if none does.
func (a *Assessment) ServedTTL(endpoints []string) (ttl uint32, served bool) {
	own := setOf(endpoints)
	for _, svc := range a.snap.ServicesOf(endpoints) {
		svc.EachServedEndpoint(func(id string, seconds uint32) {
			if own[id] {
				ttl, served = max(ttl, seconds), true
			}
		})
	}
	return ttl, served
}

// Impaired reports whether a failure or control takes all clients from one of some endpoints, or may do so.
func (a *Assessment) Impaired(endpoints []string) bool {
	return slices.ContainsFunc(a.members(endpoints), func(m member) bool { return impaired(m.pool, m.Member) })
}

// A member is an endpoint with its position in its pool.
type member struct {
	*steer.Member
	pool  *steer.Pool
	index int
}

func (m member) site() snapshot.Site { return snapshot.Site{Pool: m.pool.Name, Region: m.Region} }

// members returns the members that are some endpoints.
func (a *Assessment) members(endpoints []string) []member {
	return membersOf(a.snap.PoolsOf(endpoints), setOf(endpoints))
}

// membersOf returns the members of some pools that are among endpoints.
func membersOf(pools []*steer.Pool, endpoints map[string]bool) (list []member) {
	for _, p := range pools {
		for i := range p.Members {
			if endpoints[p.Members[i].ID] {
				list = append(list, member{&p.Members[i], p, i})
			}
		}
	}
	return list
}

// setOf returns the set of some IDs. One address can have thousands of endpoints.
func setOf(ids []string) map[string]bool {
	set := make(map[string]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}

// answersWith reports whether any of the services answers with any of the endpoints.
func answersWith(services []*snapshot.Service, endpoints map[string]bool) bool {
	return slices.ContainsFunc(services, func(svc *snapshot.Service) (found bool) {
		svc.EachServedEndpoint(func(id string, _ uint32) { found = found || endpoints[id] })
		return found
	})
}

// impaired reports whether a failure or control takes all clients from a member, or may do so.
func impaired(_ *steer.Pool, m *steer.Member) bool {
	return m.Drained != "" || m.Share == 0 || m.Status == policy.Down || m.Failures.Impaired
}

// impairedInPool is like impaired, for the members of m's pool only.
func (m member) impairedInPool(p *steer.Pool, other *steer.Member) bool {
	return p.Name == m.pool.Name && impaired(p, other)
}

// keptOut reports whether a failure or control is why a service does not answer with a member. It may be that of other
// members, as under minAvailable. A standby that fails its requests counts too, for the clients that a failback left there.
func (a *Assessment) keptOut(svc *snapshot.Service, m member) bool {
	switch condition := a.Endpoint(m.pool, m.index); {
	case m.Drained != "", m.Share == 0, m.Forced != "" && m.Status == policy.Down:
		return true
	case condition == Down, condition == Unreliable, a.failsRequests(m.pool, m.index):
		return true
	case condition == Standby, m.Weight == 0, servedSites(svc)[m.site()]:
		return false
	}

	// If the first choice has failed too, only the repair of the member's own pool would bring it clients.
	leftIt := func(d snapshot.Diversion) bool { return d.From == m.site() && !d.Shed }
	return slices.ContainsFunc(a.snap.Diversions(svc, m.impairedInPool), leftIt) || slices.ContainsFunc(a.snap.Diversions(svc, impaired), leftIt)
}

// canLeave reports whether a member's clients find a working endpoint if they look a service's name up again. The
// clients of a server that still works have more to lose, so all of their destinations must work.
func (a *Assessment) canLeave(svc *snapshot.Service, m member) bool {
	dead, outage := m.Measured == policy.Down, a.steeringOutage(svc)
	if !dead && outage != nil && !outage.Planned && slices.Contains(outage.Detail.Controls, m.Drained) {
		return false
	}

	var working, failing []snapshot.Site
	served := servedBy(svc)
	for _, p := range svc.Pools() {
		for i := range p.Members {
			switch other := (member{&p.Members[i], p, i}); {
			case !served(other.ID):
			case a.works(other), dead && a.Endpoint(p, i) == Unreliable:
				working = append(working, other.site())
			default:
				failing = append(failing, other.site())
			}
		}
	}
	if failing == nil && outage == nil { // it does not matter where they go
		return working != nil
	}

	works := func(site snapshot.Site) bool { return slices.Contains(working, site) }
	fails := func(site snapshot.Site) bool { return !works(site) }
	for _, d := range a.snap.Diversions(svc, m.impairedInPool) {
		if d.From == m.site() {
			return slices.ContainsFunc(d.To, works) && (dead || !slices.ContainsFunc(d.To, fails))
		}
	}

	// The rest of its site has its clients, or it would have none anyway.
	return works(m.site()) || (working != nil && !slices.Contains(failing, m.site()))
}

// works reports whether a member passed its last probes, or is trusted without any, and its logs do not contradict that.
func (a *Assessment) works(m member) bool {
	if a.failsRequests(m.pool, m.index) || a.suspected(m.pool, m.index) {
		return false
	}

	condition := a.Endpoint(m.pool, m.index)
	if condition == Unknown {
		return m.Status == policy.Up || m.Provisional
	}
	return condition == Working || condition == Unmonitored
}
