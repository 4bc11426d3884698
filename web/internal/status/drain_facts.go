package status

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
	"github.com/meridian-gtm/meridian/policy/tail"
)

// AddUnreliableFacts adds to the facts about a drain that its clients have moved to unreliable endpoints. That is an
// obstacle if they have nothing better there and the drain holds back a reliable endpoint, and otherwise a caveat.
func AddUnreliableFacts(facts *tail.Facts, snap *snapshot.Snapshot, c *policy.Control) {
	target, err := policy.ParseTarget(c.Target)
	if err != nil || target.Kind == "service" || !hasUnreliable(snap) { // a service's drain leaves the servers in use
		return
	}

	d := drainSurvey{snap: snap, covered: map[string]bool{}, pools: map[string]bool{}}
	for pool, e := range snap.State.CoveredEndpoints(target) {
		d.covered[policy.EndpointID(pool.Name, e.Name)] = true
	}

	seen := map[*atomic.Value]bool{} // identically steered services share it
	for _, svc := range snap.Services.All() {
		if !seen[svc.Common] && hasMember(svc, failsPartly) && hasMember(svc, d.covers) {
			seen[svc.Common] = true
			d.addService(svc)
		}
	}

	text := "its clients get unreliable endpoints of " + joinNames(slices.Sorted(maps.Keys(d.pools)))
	if d.needed {
		facts.Obstacles = append(facts.Obstacles, text+", and may need these servers again (see meridian status)")
	} else if len(d.pools) > 0 {
		facts.Caveats = append(facts.Caveats, text+" (see meridian status)")
	}
}

// A drainSurvey finds the unreliable endpoints to which a drain has moved clients.
type drainSurvey struct {
	snap    *snapshot.Snapshot
	covered map[string]bool // the IDs of the drained endpoints

	pools  map[string]bool // of those unreliable endpoints, as "pool NAME"
	needed bool            // a drained endpoint is reliable, and could replace one that has no reliable neighbour
}

func (d *drainSurvey) covers(m steer.Member) bool { return d.covered[m.ID] }

// addService examines the sites that have taken over a service's clients from the drained endpoints.
func (d *drainSurvey) addService(svc *snapshot.Service) {
	served := map[string]bool{}
	svc.EachServedEndpoint(func(endpoint string, _ uint32) { served[endpoint] = true })

	var drained []snapshot.Site
	heldRoles := map[string]bool{} // of the drained endpoints that are reliable; "" unless they are databases
	failingRoles := map[snapshot.Site][]string{}
	working := map[snapshot.Site]bool{}
	for _, p := range svc.Pools() {
		for _, m := range p.Members {
			site := snapshot.Site{Pool: p.Name, Region: m.Region}
			reliable := m.Measured == policy.Up && !failsPartly(m)
			switch {
			case d.covers(m):
				drained = append(drained, site)
				heldRoles[m.Role] = heldRoles[m.Role] || reliable
			case served[m.ID] && failsPartly(m):
				failingRoles[site] = append(failingRoles[site], m.Role)
			case served[m.ID] && reliable:
				working[site] = true
			}
		}
	}

	if len(failingRoles) == 0 {
		return
	}

	for _, site := range d.destinations(svc, drained) {
		for _, role := range failingRoles[site] {
			d.pools["pool "+site.Pool] = true
			d.needed = d.needed || (heldRoles[role] && !working[site])
		}
	}
}

// destinations returns the sites where the clients of a service's drained sites may be now, those sites included.
func (d *drainSurvey) destinations(svc *snapshot.Service, drained []snapshot.Site) []snapshot.Site {
	sites := slices.Clone(drained)
	for _, moved := range d.snap.Diversions(svc, func(_ *steer.Pool, m *steer.Member) bool { return d.covers(*m) }) {
		if slices.Contains(drained, moved.From) {
			sites = append(sites, moved.To...)
		}
	}
	return sites
}

// hasMember reports whether any member of a service's pools satisfies match.
func hasMember(svc *snapshot.Service, match func(steer.Member) bool) bool {
	return slices.ContainsFunc(svc.Pools(), func(p *steer.Pool) bool { return slices.ContainsFunc(p.Members, match) })
}
