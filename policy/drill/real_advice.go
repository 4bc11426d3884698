package drill

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/wording"
)

// cutOffCaveat stands beside the advice to run a plan if nothing shows that the failed site is really down.
const cutOffCaveat = "The site may only be cut off, so make sure that it is down before anything promotes a replica"

// advise returns the result of [Suggester.Advise] for the plan that covers some failed sites.
func (g *Suggester) advise(c candidate, sites []site, told string) (plan, text string) {
	moved, stranded := g.writersOf(c)
	var sentences []string
	if len(moved) > 0 {
		sentences = append(sentences, "The writers have moved already: "+Abridge(moved))
	}

	switch r := c.last; {
	case r != nil && !r.Ended():
		sentences = append(sentences, fmt.Sprintf("Plan %s is running as failover %s", c.name, r.ID))
	case r != nil && g.ranFor(r, sites):
		sentences = append(sentences, fmt.Sprintf("Plan %s has run for this outage as failover %s, which %s; see meridian failover show %[2]s", c.name, r.ID, wording.DrillPhase(r.Phase)))
	case len(moved) > 0 && !stranded && !lacksStandby(g.s, &c.plan):
		sentences = append(sentences, fmt.Sprintf("Plan %s might promote again, so do its remaining steps by hand, and drain the site to keep clients away", c.name))
	default:
		plan = c.name
		sentences = append(sentences, c.describe()+g.earlierLag(c, told))
		if slices.ContainsFunc(sites, g.mayBeCutOff) {
			sentences = append(sentences, cutOffCaveat)
		}
	}
	return plan, strings.Join(sentences, ". ")
}

// earlierLag returns a clause for each lost primary that a plan covers, which says whether its replicas had lagged. It leaves
// out what the reader has been told.
func (g *Suggester) earlierLag(c candidate, told string) (clauses string) {
	for pool, primary := range g.s.Primaries.All {
		if primary.Lost == 0 || !c.endpoints()[policy.EndpointID(pool, primary.Endpoint)] {
			continue
		}
		if lag := g.s.DescribeEarlierLag(pool, primary); !strings.Contains(told, lag) {
			clauses += "; " + lag
		}
	}
	return clauses
}

// ranFor reports whether a run that has ended answered the present failure of some sites. So it did if its drains still keep
// the clients away, or if none of the sites has failed since.
func (g *Suggester) ranFor(r *policy.Drill, sites []site) bool {
	return len(Drains(g.s, r)) > 0 || !slices.ContainsFunc(sites, func(at site) bool { return at.since > r.EndedAt })
}

// writersOf describes the pools whose writers have left a dead primary at the plan's site. stranded reports whether another
// pool there still has none.
func (g *Suggester) writersOf(c candidate) (moved []string, stranded bool) {
	if g.s.Primaries.Len() == 0 {
		return nil, false
	}

	regions := map[string]bool{}
	for id := range c.endpoints() {
		if pool, e := endpointByID(g.s, id); e != nil && e.RegionOr(pool) != "" {
			regions[e.RegionOr(pool)] = true
		}
	}

	deadAtSite := func(poolName, name string) bool {
		id := policy.EndpointID(poolName, name)
		pool, e := endpointByID(g.s, id)
		return e != nil && (c.endpoints()[id] || regions[e.RegionOr(pool)]) && !(endpoint{pool, e}).up(g.s)
	}

	for pool, primary := range g.s.Primaries.Refs {
		switch {
		case primary.Lost != 0:
			stranded = stranded || deadAtSite(pool, primary.Endpoint)
		case primary.BeforeStale && deadAtSite(pool, primary.Before):
			moved = append(moved, "pool "+pool+" to "+primary.Endpoint)
		}
	}
	return moved, stranded
}

// mayBeCutOff reports whether the servers of a failed site may still work for the clients there. They do not if one has
// responded with an error, or if a vantage in their own region finds one down.
func (g *Suggester) mayBeCutOff(at site) bool {
	regionOf := map[string]string{} // by vantage
	for _, m := range g.s.Members.Refs {
		regionOf[m.Node] = m.Region
	}

	for id := range at.endpoints {
		pool, e := endpointByID(g.s, id)
		localDown := func(b policy.Ballot) bool {
			return b.Absent == "" && b.Status == policy.Down && regionOf[b.Vantage] != "" && regionOf[b.Vantage] == e.RegionOr(pool)
		}

		h := g.s.Health(pool, e, nil)
		if h.Status != policy.Down { // a primary that has lost its role
			return false
		}
		for _, check := range h.Down {
			if v, _ := g.s.Verdicts.Get(check); v.Reach != policy.Unreachable || slices.ContainsFunc(v.Ballots, localDown) {
				return false
			}
		}
	}
	return true
}
