package drill

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// cutOffCaveat stands beside the advice to run a plan if nothing shows that the failed site is really down.
const cutOffCaveat = "The site may only be cut off, so make sure that it is down before anything promotes a replica"

// advise returns the result of [Suggester.Advise] for the plan that covers some failed sites.
func (g *Suggester) advise(c candidate, sites []site, told string) (plan, text string) {
	first := slices.MinFunc(sites, func(a, b site) int { return cmp.Compare(a.since, b.since) })
	moved, promoted := g.writersOf(c, first.since)

	var sentences []string
	if len(moved) > 0 {
		sentences = append(sentences, "The writers have moved already: "+Abridge(moved))
	}

	switch r := c.last; {
	case r != nil && r.Phase == policy.DrillApproval:
		sentences = append(sentences, fmt.Sprintf("Plan %s has been started as failover %s, but needs approval", c.name, r.ID))
	case r != nil && !r.Ended():
		sentences = append(sentences, fmt.Sprintf("Plan %s is running as failover %s", c.name, r.ID))
	case g.hasRun(c, sites):
		sentences = append(sentences, fmt.Sprintf("Plan %s has run for this outage as failover %s, which %s; see meridian failover show %[2]s", c.name, r.ID, wording.DrillPhase(r.Phase)))
	case promoted && !lacksStandby(g.s, &c.plan):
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

// hasRun reports whether a plan has been started for the present failure of some sites. So it has if it is running, if the
// drains of its last run still keep the clients away, or if none of the sites has failed since that ended.
func (g *Suggester) hasRun(c candidate, sites []site) bool {
	r := c.last
	if r == nil {
		return false
	}
	return !r.Ended() || len(Drains(g.s, r)) > 0 || !slices.ContainsFunc(sites, func(at site) bool { return at.since > r.EndedAt })
}

// promotionSlack is how long a promotion may precede the verdicts of the outage that caused it.
const promotionSlack = int64(time.Minute)

// writersOf describes the pools whose writers have left a dead primary at the plan's site for one elsewhere. done reports
// whether some did so since a time, and no primary is left at the site.
func (g *Suggester) writersOf(c candidate, since int64) (moved []string, done bool) {
	if g.s.Primaries.Len() == 0 {
		return nil, false
	}

	regions := map[string]bool{}
	for id := range c.endpoints() {
		if pool, e := endpointByID(g.s, id); e != nil && e.RegionOr(pool) != "" {
			regions[e.RegionOr(pool)] = true
		}
	}

	atSite := func(poolName, name string) (endpoint, bool) {
		id := policy.EndpointID(poolName, name)
		pool, e := endpointByID(g.s, id)
		return endpoint{pool, e}, e != nil && (c.endpoints()[id] || regions[e.RegionOr(pool)])
	}

	recent, left := false, false
	for pool, primary := range g.s.Primaries.Refs {
		if _, ok := atSite(pool, primary.Endpoint); ok {
			left = true
		} else if old, ok := atSite(pool, primary.Before); ok && primary.BeforeStale && primary.Lost == 0 && !old.up(g.s) {
			moved = append(moved, "pool "+pool+" to "+primary.Endpoint)
			recent = recent || primary.Since >= since-promotionSlack
		}
	}
	return moved, recent && !left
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
