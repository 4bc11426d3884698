package notify

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/safety"
)

// addOutages adds conditions for services without a working endpoint, and for controls that withhold a working one from
// them. It skips the services of the flapping pools, whose outages come and go within those pools' incidents.
func addOutages(s *policy.State, conds conditions, flapping map[string]bool) {
	for _, o := range safety.Outages(s, nil) {
		if o.Pool != "" { // see addPrimaries
			continue
		}
		if len(o.Holding) == 0 && usesAny(s, o.Service, flapping) {
			continue
		}

		service := conds["service/"+o.Service]
		if !o.GaveWay && (!service.down || service.severity != notification.Critical) {
			service.down = true
			service.severity = notification.Critical
			service.since = 0
			service.downText = o.Summary()
			service.upText = "service " + o.Service + " is up again"
			service.event = "service"
			conds["service/"+o.Service] = service
		}

		for _, control := range o.Holding {
			key := "stranded/" + control.ID
			severity := notification.Critical
			text := o.Summary() + "; " + safety.Remedy(control)

			if o.GaveWay {
				key = "gave-way/" + control.ID
				severity = notification.Warning
				text = o.String()
			}

			c, ok := conds[key]
			if !ok {
				c = condition{event: "service", down: true, severity: severity, downText: text,
					upText: fmt.Sprintf("the %s of %s no longer covers the last working endpoints of a service", control.Action, control.Target)}
			}

			c.services = append(c.services, o.Service)
			for _, region := range service.regions {
				if !slices.Contains(c.regions, region) {
					c.regions = append(c.regions, region)
				}
			}
			conds[key] = c
		}
	}
}

// leaderlessFailures returns notices for failures that ended before there was a leader to decide a verdict.
func leaderlessFailures(old, next *policy.State) (list []notification.Notice) {
	for _, id := range next.Reports.Touched(old.Reports) {
		v, _ := next.Reports.Get(id)
		if v.Code != drill.CodeNoLeader || old.Reports.Has(id) {
			continue
		}

		n := notification.Notice{Event: "endpoint", What: "was-down", Severity: notification.Warning, Key: "report/" + id}
		subject, wholeRegion := strings.Join(v.Targets[:min(len(v.Targets), 4)], ", "), true
		if more := len(v.Targets) - 4; more > 0 {
			subject += fmt.Sprintf(" and %d more", more)
		}

		regions, pools := map[string]bool{}, map[string]bool{}
		for _, target := range v.Targets {
			if t, err := policy.ParseTarget(target); err == nil {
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
			subject = fmt.Sprintf("region %s (%s)", strings.Join(n.Regions, ", "), subject)
		}

		for service, o := range next.Services.Refs {
			if slices.ContainsFunc(slices.Collect(next.PoolsOf(&o.Spec)), func(pool string) bool { return pools[pool] }) {
				n.Services = append(n.Services, service)
			}
		}

		n.Text = fmt.Sprintf("%s was found down at %s, while the cluster had no leader, and is up now; see meridian drill report %s",
			subject, time.Unix(0, v.At.Decided).UTC().Format(time.RFC3339), id)
		list = append(list, stampNotice(next, n, v.At.Decided))
	}

	return list
}
