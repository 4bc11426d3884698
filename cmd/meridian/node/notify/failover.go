package notify

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// Limits on the search for where clients went, so that it does not delay the notices of a mass failure.
const (
	maxTracedPools    = 20
	maxTracedServices = 5 // for each pool or region
)

// describeClients names a service of a pool or region that is down, and says where its clients went if they moved.
func (ev *evaluation) describeClients(p assess.Place, services []string) string {
	traced := services[:min(len(services), maxTracedServices)]
	if strings.HasPrefix(p.Target, "pool/") {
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
		if sites := ev.assessment.MovedTo(p, id); len(sites) > 0 {
			return fmt.Sprintf("clients of %s%s went to %s", id, others, siteNames(sites, p.Regions))
		}
	}
	return "it is used by " + services[0] + others
}

// siteNames lists sites by region, or by pool if they have none or it is one of those that the clients come from.
func siteNames(sites []snapshot.Site, from []string) string {
	var names []string
	for _, site := range sites {
		if site.Region == "" || slices.Contains(from, site.Region) {
			names = append(names, "pool "+site.Pool)
		} else {
			names = append(names, site.Region)
		}
	}

	slices.Sort(names)
	return drill.Abridge(slices.Compact(names))
}
