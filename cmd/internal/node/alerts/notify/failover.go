package notify

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// Limits on the search for where clients went, so that it does not delay the notices of a mass failure.
const (
	maxTracedPools    = 20
	maxTracedServices = 5 // for each pool or region
)

// describeClients names a service of a pool or region that is down, and says where its clients went if they moved.
func (ev *evaluation) describeClients(p assess.Place, services []string) string {
	traced := services[:min(len(services), maxTracedServices)]
	if policy.TargetKind(p.Target) == policy.TargetPool {
		ev.tracedPools++
		if ev.tracedPools > maxTracedPools {
			traced = nil
		}
	}

	others := ""
	if len(services) > 1 {
		others = fmt.Sprintf(" (one of %d services)", len(services))
	}

	for _, id := range traced {
		var to assess.Arrivals
		if ev.assessment.AddMoves(&to, p.Target, id) {
			return fmt.Sprintf("clients of %s%s went to %s", id, others, drill.Abridge(to.Names(p.Regions...)))
		}
	}
	return "it is used by " + services[0] + others
}
