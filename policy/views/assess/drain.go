package assess

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// A Destination is a pool that has taken over clients from drained endpoints, and is not simply working. Under
// NoAnswer, it is the drained pool, whose clients nobody has taken.
type Destination struct {
	Pool      string
	Condition Code
	Rate      int  // of failed probes in percent, if it is unreliable
	Needs     bool // the clients have nothing better there, and a drained endpoint works and could relieve them
}

// Destinations returns the pools in any of the conditions that have the clients of some drained endpoints, sorted.
func (a *Assessment) Destinations(endpoints []string, conditions ...Code) []Destination {
	d := a.newDrainSurvey(endpoints, conditions)
	d.cautious = true

	pools := map[string]bool{}
	for _, id := range endpoints {
		pool := policy.PoolOf(id)
		pools[pool] = true
	}

	seen := map[*atomic.Value]bool{} // identically steered services share it
	for _, svc := range a.snap.Services.All() {
		if !seen[svc.Common] && slices.ContainsFunc(svc.Pools(), func(p *steer.Pool) bool { return pools[p.Name] }) {
			seen[svc.Common] = true
			d.addService(svc)
		}
	}
	return d.destinations()
}

// A drainSurvey finds the destinations of a drain.
type drainSurvey struct {
	*Assessment
	conditions []Code
	cautious   bool // errors in logs count before they have lasted, because a server may be powered off meanwhile
	drained    map[string]bool
	found      map[[2]string]Destination // by pool and condition
}

// newDrainSurvey returns an empty survey of the destinations that are in any of the conditions.
func (a *Assessment) newDrainSurvey(endpoints []string, conditions []Code) *drainSurvey {
	d := &drainSurvey{Assessment: a, conditions: conditions, drained: map[string]bool{}, found: map[[2]string]Destination{}}
	for _, id := range endpoints {
		d.drained[id] = true
	}
	return d
}

// destinations returns the destinations of the services that have been added, sorted by pool and condition.
func (d *drainSurvey) destinations() []Destination {
	return slices.SortedFunc(maps.Values(d.found), func(x, y Destination) int {
		return cmp.Or(cmp.Compare(x.Pool, y.Pool), cmp.Compare(x.Condition, y.Condition))
	})
}

// addService examines the sites that have taken over a service's clients from the drained endpoints.
func (d *drainSurvey) addService(svc *snapshot.Service) {
	type trouble struct {
		site      snapshot.Site
		condition Code
		member    *steer.Member
	}

	var troubles []trouble
	var left []snapshot.Site
	var spareRoles []string  // of the drained endpoints that work; "" unless they are databases
	var frozenRoles []string // of those that worked when that was last known, which is better than a known failure
	served := servedBy(svc)
	for _, p := range svc.Pools() {
		depleted := false
		if slices.Contains(d.conditions, Depleted) {
			_, depleted = d.depletion(p, served)
		}

		for i := range p.Members {
			m, condition := &p.Members[i], d.Endpoint(p, i)
			site := snapshot.Site{Pool: p.Name, Region: m.Region}
			if d.failsRequests(p, i) || (d.cautious && !d.drained[m.ID] && d.suspected(p, i)) {
				condition = FailingRequests
			}

			if d.drained[m.ID] {
				left = append(left, site)
				if condition == Working || condition == Unmonitored {
					spareRoles = append(spareRoles, m.Role)
				} else if condition == Unknown && m.Measured == policy.Up {
					frozenRoles = append(frozenRoles, m.Role)
				}
				continue
			}

			if slices.Contains(d.conditions, condition) {
				troubles = append(troubles, trouble{site, condition, m})
			}
			if depleted {
				troubles = append(troubles, trouble{site, Depleted, m})
			}
			for _, f := range d.byPlace().at(p, m) {
				if slices.Contains(d.conditions, f.Code) {
					troubles = append(troubles, trouble{site, f.Code, m})
				}
			}
		}
	}

	if (spareRoles != nil || frozenRoles != nil) && slices.Contains(d.conditions, NoAnswer) {
		d.addUnanswered(svc, left)
	}

	troubles = slices.DeleteFunc(troubles, func(t trouble) bool { return !served(t.member.ID) })
	if len(troubles) == 0 {
		return
	}

	sites := d.sitesAfter(svc, slices.Compact(left), served)
	for _, t := range troubles {
		working, reached := sites[t.site]
		if !reached {
			continue
		}

		key := [2]string{t.site.Pool, string(t.condition)}
		helps := slices.Contains(spareRoles, t.member.Role) || (t.condition != Unknown && slices.Contains(frozenRoles, t.member.Role))
		d.found[key] = Destination{
			Pool: t.site.Pool, Condition: t.condition, Rate: max(d.found[key].Rate, t.member.Failures.Rate),
			Needs: d.found[key].Needs || (helps && clientsSuffer(t.condition, working)),
		}
	}
}

// clientsSuffer reports whether a condition harms the clients of a site. working is true if the site also serves a
// working endpoint.
func clientsSuffer(condition Code, working bool) bool {
	state := condition.Kind().State
	if condition == Unreliable || state == StateUnknown {
		return !working
	}
	return state == StateDegraded
}

// addUnanswered records the drained sites of a service whose clients now get no address.
func (d *drainSurvey) addUnanswered(svc *snapshot.Service, left []snapshot.Site) {
	if !slices.ContainsFunc(svc.Offers(), func(o snapshot.Offer) bool { return o.Tier == steer.Withheld }) {
		return
	}

	for _, moved := range d.snap.Diversions(svc, d.isDrained) {
		if pool := moved.From.Pool; len(moved.To) == 0 && slices.Contains(left, moved.From) {
			d.found[[2]string{pool, string(NoAnswer)}] = Destination{Pool: pool, Condition: NoAnswer, Needs: true}
		}
	}
}

func (d *drainSurvey) isDrained(_ *steer.Pool, m *steer.Member) bool { return d.drained[m.ID] }

// sitesAfter returns the sites where the clients of a service's drained sites may be now, those included, and whether
// each serves a working endpoint.
func (d *drainSurvey) sitesAfter(svc *snapshot.Service, left []snapshot.Site, served func(string) bool) map[snapshot.Site]bool {
	sites := map[snapshot.Site]bool{}
	for _, site := range left {
		sites[site] = false
	}

	for _, moved := range d.snap.Diversions(svc, d.isDrained) {
		if slices.Contains(left, moved.From) {
			for _, site := range moved.To {
				sites[site] = false
			}
		}
	}

	for _, p := range svc.Pools() {
		for i, m := range p.Members {
			site := snapshot.Site{Pool: p.Name, Region: m.Region}
			if _, ok := sites[site]; ok && served(m.ID) && d.Endpoint(p, i) == Working {
				sites[site] = true
			}
		}
	}
	return sites
}

// destinationCodes returns the kinds of finding that matter where the clients of a drain go.
func destinationCodes() (codes []Code) {
	for _, k := range kinds {
		if k.afterDrain != "" {
			codes = append(codes, k.Code)
		}
	}
	return codes
}

// AddDrainFacts adds the condition of the clients' new places to the facts about some drained endpoints. Trouble there
// is an obstacle only if those endpoints could help, so a broken server can always be powered off.
func (a *Assessment) AddDrainFacts(facts *tail.Facts, endpoints []string) {
	const maxPools = 3
	conditions := destinationCodes()
	all := a.Destinations(endpoints, conditions...)

	for _, condition := range conditions {
		var pools []string
		needed := false
		for _, d := range all {
			if d.Condition == condition {
				pools = append(pools, "pool "+d.Pool)
				needed = needed || d.Needs
			}
		}

		names := message.List(pools, maxPools)
		k := condition.Kind()
		switch text := fmt.Sprintf(k.afterDrain, names); {
		case pools == nil:
		case needed:
			facts.Obstacles = append(facts.Obstacles, text+", and may need these servers again (see meridian status)")
		case k.State != StateDown && k.State != StateDegraded:
			facts.Notes = append(facts.Notes, text)
		default:
			facts.Caveats = append(facts.Caveats, text+" (see meridian status)")
		}
	}

	if a.hasLastIPv6(endpoints) {
		facts.Notes = append(facts.Notes, "IPv6 clients return whenever a drained server passes its probes, because their service has no other IPv6 address")
	}
}

// hasLastIPv6 reports whether one of some endpoints is down, and has an IPv6 address of a service that has no undrained one,
// and would give it out if it were up.
func (a *Assessment) hasLastIPv6(endpoints []string) bool {
	up := map[string]policy.Status{}
	for _, id := range endpoints {
		up[id] = policy.Up
	}

	isDown := func(m steer.Member) bool {
		return m.Status == policy.Down && m.Has[policy.IPv6] && !m.Alias && up[m.ID] == policy.Up
	}
	isSpare := func(m steer.Member) bool { return m.Has[policy.IPv6] && m.Drained == "" }
	hasDown := func(p *steer.Pool) bool { return slices.ContainsFunc(p.Members, isDown) }
	hasSpare := func(p *steer.Pool) bool { return slices.ContainsFunc(p.Members, isSpare) }

	wouldReturn := func(svc *snapshot.Service) bool {
		for answer := range a.snap.Assuming(svc, whatif.Statuses(up)) {
			if answer.Kind == policy.IPv6 && answer.Has(whatif.Drained) {
				return true
			}
		}
		return false
	}

	seen := map[*atomic.Value]bool{} // identically steered services share it
	for _, svc := range a.snap.Services.All() {
		if !seen[svc.Common] && slices.ContainsFunc(svc.Pools(), hasDown) && !slices.ContainsFunc(svc.Pools(), hasSpare) && wouldReturn(svc) {
			return true
		}
		seen[svc.Common] = true
	}
	return false
}

// Endpoints returns the IDs of the endpoints whose clients a control sends elsewhere. A control on a service has none,
// because its clients have no other pool to go to.
func Endpoints(s *policy.State, c *policy.Control) (ids []string) {
	target := c.Selection()
	if target.Kind == policy.TargetService || c.Action == policy.ForceUp {
		return nil
	}
	return s.EndpointsOf(target)
}

// Untroubled reports whether nothing in a snapshot has failed, so that no control can lead to an unplanned outage or an
// unreliable place. It evaluates no service, and so leaves the CPU to a drain that is being published.
func Untroubled(snap *snapshot.Snapshot) bool {
	for _, v := range snap.State.Verdicts.Refs {
		if v.Status == policy.Down || v.Failures.Impaired() {
			return false
		}
	}
	return len(snap.LocallyDown()) == 0
}
