package drill

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// A Suggester finds the stored plan to run for a failure.
type Suggester struct {
	s     *policy.State
	plans []candidate
}

// A candidate is a plan that can run as a real failover, and does more than a drain would.
type candidate struct {
	name      string
	plan      policy.DrillPlan // as a real failover runs it
	endpoints func() map[string]bool
	hasTarget bool
	rehearsed bool          // there is a report of a drill of it that was no practice run
	met       int64         // when a drill last met its target, or 0
	last      *policy.Drill // its latest real run that is running or has acted, or nil
}

// NewSuggester returns a Suggester for the plans in s.
func NewSuggester(s *policy.State) *Suggester {
	g := &Suggester{s: s}
	if s.Feature < feature.Failovers || s.DrillPlans.Len() == 0 {
		return g
	}

	met, last := map[string]int64{}, map[string]*policy.Drill{}
	rehearsed := map[string]bool{}
	for _, v := range s.Reports.Refs {
		if !v.Real && !practiced(v) && v.Result != policy.DrillSkipped {
			rehearsed[v.Plan] = true
		}
		if TargetResult(v) == TargetMet {
			met[v.Plan] = max(met[v.Plan], v.At.Ended)
		}
	}
	for _, r := range s.Drills.Refs {
		if other := last[r.Plan.Name]; r.Real && (!r.Ended() || r.Acted()) && (other == nil || other.CreatedAt < r.CreatedAt) {
			last[r.Plan.Name] = r
		}
	}

	for name, o := range s.DrillPlans.Refs {
		if plan, err := realPlan(o.Spec); err == nil && (slices.ContainsFunc(plan.Steps, goesBeyondDraining) || replacesLostPrimary(s, &plan)) {
			endpoints := sync.OnceValue(func() map[string]bool { return affectedEndpoints(s, &plan) })
			g.plans = append(g.plans, candidate{name, plan, endpoints, o.Spec.RTO > 0, rehearsed[name], met[name], last[name]})
		}
	}
	return g
}

// goesBeyondDraining reports whether a step involves another system or a person.
func goesBeyondDraining(st policy.DrillStep) bool {
	return st.Webhook != nil || st.WaitFor != "" || st.ApprovalsNeeded > 0 || slices.ContainsFunc(st.Parallel, goesBeyondDraining)
}

// replacesLostPrimary reports whether a plan's drains would ask for the switchover of a pool that has lost its primary.
func replacesLostPrimary(s *policy.State, p *policy.DrillPlan) bool {
	for name, primary := range s.Primaries.Refs {
		o := s.Pools.Ref(name)
		if primary.Lost != 0 && o != nil && o.Spec.OnDrain == policy.DrainSwitchover && affectedEndpoints(s, p)[policy.EndpointID(name, primary.Endpoint)] {
			return true
		}
	}
	return false
}

// Advise returns the plan that best covers what has failed in a target, and what to know about it, without a final full
// stop. Both are empty if there is none. If its work has been done for this outage, only the plan is empty. If target is
// not one, the first of the services takes its place. told is what the reader has been told of the failure.
func (g *Suggester) Advise(target string, services []string, told string) (plan, text string) {
	t, err := policy.ParseTarget(target)
	if len(g.plans) == 0 || (err != nil && len(services) == 0) {
		return "", ""
	}
	if err != nil {
		t = policy.Target{Kind: policy.TargetService, Name: services[0]}
	}

	sites := failedSites(g.s, t)
	var best candidate
	var bestRank []int64
	for _, c := range g.plans {
		if rank := c.rank(sites, t.Kind == policy.TargetService, g.hasRun(c, sites)); slices.Compare(rank, bestRank) > 0 {
			best, bestRank = c, rank
		}
	}

	if bestRank == nil {
		return "", ""
	}
	return g.advise(best, slices.DeleteFunc(sites, func(at site) bool { return !within(at.endpoints, best.endpoints()) }), told)
}

// rank returns a key that is greater for a better plan, or nil if c covers none of the sites. With byTime, the site that
// failed last counts most, because one that was down before it is a cold standby. Of the plans that cover as much, one that
// has run comes first, so that no other is recommended after it.
func (c candidate) rank(sites []site, byTime, hasRun bool) []int64 {
	var covered, latest int64
	for _, at := range sites {
		if within(at.endpoints, c.endpoints()) {
			covered++
			latest = max(latest, at.since)
		}
	}

	if covered == 0 {
		return nil
	}
	if !byTime {
		latest = 0
	}

	var run int64
	if hasRun {
		run = 1
	}
	return []int64{latest, covered, run, -int64(len(c.endpoints())), c.met}
}

func (c candidate) describe() string {
	switch {
	case c.met != 0:
		return fmt.Sprintf("Plan %s covers this, and last met its target on %s", c.name, time.Unix(0, c.met).UTC().Format(time.DateOnly))
	case c.hasTarget && !c.rehearsed:
		return fmt.Sprintf("Plan %s covers this, but has not been rehearsed in a recorded drill", c.name)
	case c.hasTarget:
		return fmt.Sprintf("Plan %s covers this, but none of its recorded drills met its target", c.name)
	}
	return fmt.Sprintf("Plan %s covers this, but has no recovery target that a drill could have met", c.name)
}

// A site is the failed endpoints that one pool has in one region.
type site struct {
	endpoints map[string]bool
	since     int64 // the latest of their failures
}

// failedSites returns the sites in a target that have failed.
func failedSites(s *policy.State, t policy.Target) (list []site) {
	seen := map[[2]string]bool{}
	for pool, e := range s.CoveredEndpoints(t) {
		key := [2]string{pool.Name, e.RegionOr(pool)}
		if seen[key] {
			continue
		}

		seen[key] = true
		if at, ok := siteFailure(s, pool, key[1], t.Kind != policy.TargetEndpoint && t.Kind != policy.TargetAddress); ok {
			list = append(list, at)
		}
	}
	return list
}

// siteFailure reports whether a pool has lost its primary in a region, or else all its endpoints there. If partly is set,
// half of them are enough.
func siteFailure(s *policy.State, pool *policy.Pool, region string, partly bool) (at site, failed bool) {
	primary, _ := s.Primaries.Get(pool.Name)
	at.endpoints = map[string]bool{}
	all := 0
	for i := range pool.Endpoints {
		v := endpoint{pool, &pool.Endpoints[i]}
		if v.e.RegionOr(pool) != region {
			continue
		}
		if v.e.Name == primary.Endpoint && primary.Lost != 0 {
			return site{map[string]bool{v.id(): true}, primary.Lost}, true
		}

		all++
		if h := s.Health(pool, v.e, nil); h.Status == policy.Down {
			at.endpoints[v.id()] = true
			at.since = max(at.since, h.Since)
		}
	}

	down := len(at.endpoints)
	return at, primary.Endpoint == "" && (down == all || (partly && 2*down >= all))
}
