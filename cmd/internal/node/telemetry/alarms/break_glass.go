package alarms

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// AddBreakGlassOutage raises an alarm if a service is down in the answers of a node that has break-glass drains. The
// leader assesses its own answers, and so would not notice.
func AddBreakGlassOutage(a *policy.Alarms, outages []*assess.Outage) {
	if i := slices.IndexFunc(outages, (*assess.Outage).Down); i >= 0 {
		alarm.BreakGlassOutage.Raise(a, "it has a break-glass drain, and no working server for service %s; "+
			"undrain its target if that works", outages[i].Detail.Service)
	}
}
