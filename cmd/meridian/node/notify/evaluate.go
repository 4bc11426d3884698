package notify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// evaluate turns the assessment of a snapshot into the conditions of its endpoints, pools, regions and services, and
// adds those of database primaries and signed zones.
func evaluate(snap *snapshot.Snapshot) conditions {
	a := assess.Of(snap, 0)
	ev := evaluation{assessment: a, snap: snap, state: snap.State, services: servicesByPool(snap.State)}
	ev.conds = make(conditions, ev.state.Verdicts.Len()+ev.state.Pools.Len()+ev.state.Services.Len())

	a.EachPlace(ev.addPlace)
	ev.addServices(a.SteeringOutages())
	ev.addNames(a.NameOutages())
	addPrimaries(ev.state, ev.services, ev.conds)
	addSignings(ev.state, ev.conds)
	return ev.conds
}

// evaluation holds what the steps of evaluate share.
type evaluation struct {
	snap     *snapshot.Snapshot
	state    *policy.State
	services map[string][]string // by pool
	conds    conditions

	assessment  *assess.Assessment
	tracedPools int
}

// servicesByPool returns the IDs of the services that use each pool.
func servicesByPool(s *policy.State) map[string][]string {
	services := make(map[string][]string, s.Pools.Len())
	for id, o := range s.Services.Refs {
		for pool := range s.PoolsOf(&o.Spec) {
			if list := services[pool]; len(list) == 0 || list[len(list)-1] != id {
				services[pool] = append(list, id)
			}
		}
	}
	return services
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
func (ev *evaluation) addPlace(p assess.Place) {
	kind, name, _ := strings.Cut(p.Target, "/")
	c := condition{down: p.Down, flaps: p.Flaps, since: p.Since, regions: p.Regions, services: ev.servicesOf(p.Pools)}
	c.unmonitored = p.Unmonitored
	c.severity = notification.Critical
	if kind == "endpoint" || p.Planned {
		c.severity = notification.Warning
	}

	if p.Tie != "" {
		c.tie = p.Tie + ". " + assess.TieRemedy
	}

	switch {
	case !p.Down:
		c.markUnreliable(kind, name, p.Incident)
	case kind == "endpoint":
		c.text = cmp.Or(c.tie, describeDownVotes(p.Verdict))
	default:
		c.text = cmp.Or(c.tie, ev.snap.DownDomain(p.Target), describeFailed(p))
		if p.Planned {
			c.markPlanned()
		} else if c.tie == "" && len(c.services) > 0 {
			c.text += "; " + ev.describeClients(p, c.services)
		}
	}
	ev.conds[p.Target] = c
}

// markUnreliable keeps the condition of an endpoint or pool open while it is in an incident, although it is not down.
// i may be the zero Incident.
func (c *condition) markUnreliable(event, name string, i policy.Incident) {
	if i.FailureVerdict == nil {
		return
	}

	c.down, c.unreliable = true, true
	c.since, c.event = i.Began, event
	c.downText = fmt.Sprintf("%s %s is %s; %s", event, name, i.Text(), i.Effect())
	c.upText = fmt.Sprintf("%s %s is reliable again", event, name)
	if !i.Impaired() {
		c.downText = fmt.Sprintf("%s %s was unreliable, and is being watched for a relapse", event, name)
	}
}
