package notify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// addServices adds the conditions of the services. The pools must have been added.
func (ev *evaluation) addServices(outages []*assess.Outage) {
	byService := make(map[string]*assess.Outage, len(outages))
	for _, o := range outages {
		byService[o.Detail.Service] = o
	}

	for id, o := range ev.state.Services.Refs {
		c := condition{severity: notification.Critical, services: []string{id}, text: "all of its pools are down"}
		allDown, urgent, flaps := true, false, false
		for name := range ev.state.PoolsOf(&o.Spec) {
			pool := ev.conds["pool/"+name]
			allDown = allDown && pool.down && !pool.unreliable
			urgent = urgent || (pool.down && pool.severity == notification.Critical)
			flaps = flaps || pool.flaps
			c.text = cmp.Or(pool.tie, c.text)
			if c.probeError == "" || pool.since > c.since { // the last pool to fail began the outage
				c.probeError = cmp.Or(pool.probeError, c.probeError)
			}
			c.since = max(c.since, pool.since)
			c.regions = union(c.regions, pool.regions)
		}

		switch outage := byService[id]; {
		case outage == nil || outage.Planned:
		case outage.Code == assess.NoPrimary: // addPrimaries has the alert for its cause
			c.down = allDown
			if !urgent {
				c.markPlanned()
			}
		case flaps && len(outage.Detail.Holding) == 0: // it comes and goes within the incident of a pool
		default:
			c.down = outage.Severity == policy.SeverityCritical
			if c.down && !(allDown && urgent) {
				c.event, c.since = "service", 0
				c.downText, c.upText = outage.Detail.Summary(), "service "+id+" is up again"
			}
			ev.addHolding(&outage.Detail, c)
		}
		ev.conds["service/"+id] = c
	}
}

// addNames adds a condition for each cause that keeps queries from services. The services must have been added.
func (ev *evaluation) addNames(outages []*assess.Outage) {
	for _, o := range outages {
		key, upText := string(o.Code), "no service is in an expired zone any more"
		if o.Code == assess.NameHidden {
			key += "/" + o.HiddenAt.String()
			upText = fmt.Sprintf("the records at %s no longer hide a service", o.HiddenAt)
		}

		if !o.Planned {
			ev.addShared(key, ev.conds[o.Target], notification.Critical, o.Text, upText)
		}
	}
}

// addHolding adds a condition for each control that withholds a working endpoint from a service.
func (ev *evaluation) addHolding(o *safety.Outage, service condition) {
	for _, control := range o.Holding {
		upText := fmt.Sprintf("the %s no longer covers the last working servers of a service", wording.ControlName(ev.state, control))
		switch {
		case o.GaveWay && control.AwaitsDestination: // it pages as assess.NoDestination
		case o.GaveWay:
			ev.addShared("gave-way/"+control.ID, service, notification.Warning, ev.servers.InText(o.String()), upText)
		default:
			remedy := ev.servers.InText(safety.Remedy(control))
			if drill.IsFailoverDrain(ev.state, control.ID) {
				remedy += ". A real failover drained it, so first check that it has current data"
			}
			ev.addShared("stranded/"+control.ID, service, notification.Critical, o.Summary()+"; "+remedy, upText)
		}
	}
}

// addShared adds a service to the condition of a cause that may affect many. The first service gives it its texts.
func (ev *evaluation) addShared(key string, service condition, severity, downText, upText string) {
	c, ok := ev.conds[key]
	if !ok {
		c = condition{event: "service", down: true, severity: severity, downText: downText, upText: upText}
	}

	c.services = append(c.services, service.services...)
	c.regions = union(c.regions, service.regions)
	ev.conds[key] = c
}

// union appends to a short list the names of more that it lacks.
func union(list, more []string) []string {
	for _, name := range more {
		if !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
}

// leaderlessFailures returns notices for failures that ended before there was a leader to decide a verdict.
func leaderlessFailures(old, next *policy.State) (list []notification.Notice) {
	for _, id := range next.Reports.Touched(old.Reports) {
		v, _ := next.Reports.Get(id)
		if v.Code != drill.CodeNoLeader || old.Reports.Has(id) {
			continue
		}

		n := notification.Notice{Event: "endpoint", What: "was-down", Severity: notification.Warning, Key: "report/" + id}
		subject, wholeRegion := drill.Abridge(wording.ServersOf(next).Failed(v.Targets)), true

		regions, pools := map[string]bool{}, map[string]bool{}
		for _, target := range v.Targets {
			endpoint, _ := policy.SplitCheckID(target) // without its address
			if t, err := policy.ParseTarget(endpoint); err == nil {
				for pool, e := range next.CoveredEndpoints(t) {
					regions[e.RegionOr(pool)], pools[pool.Name] = true, true
				}
			}
		}

		for name := range pools { // only endpoints that were in answers can have left them
			pool := &next.Pools.Ref(name).Spec
			wholeRegion = wholeRegion && (v.Cut || !slices.ContainsFunc(pool.Endpoints, func(e policy.Endpoint) bool {
				return regions[e.RegionOr(pool)] && e.WeightOr1() > 0 && !slices.Contains(v.Targets, policy.EndpointID(name, e.Name))
			}))
		}

		delete(regions, "")
		n.Regions = slices.Sorted(maps.Keys(regions))
		if wholeRegion && len(regions) > 0 {
			n.Event = "region"
			n.Severity = notification.Critical
			subject = fmt.Sprintf("%s in region %s", subject, strings.Join(n.Regions, ", "))
		}

		for service, o := range next.Services.Refs {
			if slices.ContainsFunc(slices.Collect(next.PoolsOf(&o.Spec)), func(pool string) bool { return pools[pool] }) {
				n.Services = append(n.Services, service)
			}
		}

		n.Text = fmt.Sprintf("%s was found down at %s, while the cluster had no leader, and is up now; see meridian failover report %s",
			subject, time.Unix(0, v.At.Decided).UTC().Format(time.RFC3339), id)
		if i := slices.IndexFunc(v.Timeline, func(note policy.DrillNote) bool { return note.Phase == drill.CodeOutage }); i >= 0 {
			n.Text = v.Timeline[i].Text + ": " + n.Text
		}
		list = append(list, stampNotice(next, n, v.At.Decided))
	}

	return list
}
