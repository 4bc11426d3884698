package notify

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// bootGrace is how long a new endpoint that has never been up may be down without a notice.
const bootGrace = 5 * time.Minute

// evaluate turns the assessment of a snapshot into the conditions of its endpoints, pools, regions and services, and
// adds those of database primaries and signed zones. last holds the conditions of an earlier state, if there was one.
func evaluate(snap *snapshot.Snapshot, last conditions) *evaluation {
	a := assess.Of(snap, 0)
	ev := &evaluation{assessment: a, snap: snap, state: snap.State, services: snap.State.ServicesByPool(), probes: map[string]probeSummary{}}
	ev.servers = wording.ServersOf(ev.state)
	ev.harm = sync.OnceValue(ev.findHarm)
	ev.calm = map[string]int64{}
	ev.conds = make(conditions, ev.state.Verdicts.Len()+ev.state.Pools.Len()+ev.state.Services.Len())

	a.EachPlace(func(p assess.Place) { ev.addPlace(p, last) })
	ev.nameServers()
	ev.addCauses()
	ev.addServices(a.SteeringOutages())
	ev.addNames(a.NameOutages())
	addPrimaries(a, ev.state, ev.services, ev.conds)
	addSignings(ev.state, ev.conds)

	// The result is kept until the next one is complete, and a lost region has megabytes of these.
	ev.services, ev.failing, ev.calm, ev.probes = nil, nil, nil, nil
	return ev
}

// evaluation holds what the steps of evaluate share, and its result.
type evaluation struct {
	snap     *snapshot.Snapshot
	state    *policy.State
	services map[string][]string // by pool
	servers  wording.Servers
	conds    conditions
	failing  []assess.Place
	calm     map[string]int64        // by pool: the latest calmSince among its endpoints
	probes   map[string]probeSummary // by pool and region

	assessment  *assess.Assessment
	tracedPools int
	hasClients  sync.Map // the results of facts.HasClients, by place and service

	harm func() map[string][]string // the result of findHarm, which only pages need
}

// servicesOf returns the services that use any of the pools, by pool.
func (ev *evaluation) servicesOf(pools []string) (list []string) {
	if len(pools) == 1 {
		return ev.services[pools[0]]
	}

	listed := map[string]bool{}
	for _, pool := range slices.Sorted(slices.Values(pools)) {
		for _, service := range ev.services[pool] {
			if !listed[service] {
				listed[service] = true
				list = append(list, service)
			}
		}
	}
	return list
}

// addPlace adds the condition of an endpoint, pool or region.
func (ev *evaluation) addPlace(p assess.Place, last conditions) {
	kind, _, _ := strings.Cut(p.Target, "/")
	if len(p.Missed) > 0 && !slices.ContainsFunc(p.Missed, func(id string) bool { return !ev.conds[id].booting }) {
		p.Down = false
	}

	c := condition{down: p.Down, flaps: p.Flaps, since: p.Since, regions: p.Regions, services: ev.servicesOf(p.Pools)}
	c.unmonitored, c.planned = p.Unmonitored, p.Planned
	c.deserted, c.weakened = len(p.Missed) > 0, p.Failed > 0
	c.severity = notification.Critical
	if kind == policy.TargetEndpoint || p.Planned || len(c.services) == 0 {
		c.severity = notification.Warning
	}

	if p.Tie != "" {
		c.tie = p.Tie + ". " + assess.TieRemedy
	}

	switch {
	case !p.Down:
		c.markUnreliable(ev.state, p, ev.calmSince(p))
	case kind == policy.TargetEndpoint:
		c.text = cmp.Or(c.tie, describeDownVotes(p.Verdict))
		c.passes = p.Verdict.Waits == policy.WaitsForPenalty
		ev.addProbes(p, c.passes)
	default:
		c.text = cmp.Or(c.tie, ev.snap.DownDomain(p.Target), p.Domain, ev.describeFailed(p))
		c.passes = p.Failed > 0 && ev.probes[p.Target].passing == p.Failed
		c.probeError = ev.probes[p.Target].sample
		switch {
		case p.Planned:
			c.markPlanned()
		case len(c.services) == 0:
			c.text += "; no service uses it"
		case !ev.probes[p.Target].matters && p.Failed == p.All:
			c.markPlanned()
		case c.tie == "":
			c.clients = "; " + ev.describeClients(p, c.services)
		}
	}

	if c.down {
		ev.failing = append(ev.failing, p)
	}
	if kind == policy.TargetEndpoint {
		c.awaitBoot(p, last, ev.state)
	}
	ev.conds[p.Target] = c
}

// probeSummary sums up the probes of a place's endpoints that are down.
type probeSummary struct {
	endpoints []string
	passing   int    // those that only the flap penalty keeps down
	matters   bool   // some are neither drained nor in an unused pool
	sample    string // one of their errors
}

// addProbes adds an endpoint that is down to the summaries of its pool and region.
func (ev *evaluation) addProbes(endpoint assess.Place, passes bool) {
	places := []string{"pool/" + endpoint.Pools[0]}
	for _, region := range endpoint.Regions {
		places = append(places, "region/"+region)
	}

	for _, place := range places {
		sum := ev.probes[place]
		sum.endpoints = append(sum.endpoints, endpoint.Target)
		sum.sample = cmp.Or(sum.sample, snapshot.BallotError(endpoint.Verdict.Ballots))
		sum.matters = sum.matters || (!endpoint.Planned && len(ev.services[endpoint.Pools[0]]) > 0)
		if passes {
			sum.passing++
		}
		ev.probes[place] = sum
	}
}

// awaitBoot keeps an endpoint that was added to a working pool from being down, until it has been up or bootGrace is over.
func (c *condition) awaitBoot(endpoint assess.Place, last conditions, s *policy.State) {
	before, known := last[endpoint.Target]
	if pool, ok := last["pool/"+endpoint.Pools[0]]; !known && ok && !pool.down && !pool.unmonitored {
		before.booting, before.due = true, s.Clock+int64(bootGrace)
	}

	if before.booting && !endpoint.Up && s.Clock < before.due {
		c.booting, c.due, c.down = true, before.due, false
	}
}
