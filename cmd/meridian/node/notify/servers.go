package notify

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/wording"
)

// maxNamedServers is how many failed servers of a pool or region a notice names. It counts any larger number.
const maxNamedServers = 3

// nameServers gives all failing endpoints of a server the same name.
func (ev *evaluation) nameServers() {
	failing := map[*wording.Server][]string{}
	for _, p := range ev.failing {
		if strings.HasPrefix(p.Target, "endpoint/") {
			server := ev.servers.Of(p.Target)
			failing[server] = append(failing[server], p.Target)
		}
	}

	for _, endpoints := range failing {
		name := ev.servers.Names(endpoints...)[0]
		for _, id := range endpoints {
			c := ev.conds[id]
			c.server = name
			ev.conds[id] = c
		}
	}
}

// describeFailed says which servers of a pool or region are down.
func (ev *evaluation) describeFailed(p assess.Place) string {
	var names []string
	for _, id := range ev.probes[p.Target].endpoints {
		names = append(names, ev.servers.Of(id).Name)
	}
	slices.Sort(names)
	names = slices.Compact(names)

	all := p.All
	if region, ok := strings.CutPrefix(p.Target, "region/"); ok {
		all = ev.servers.InRegion(region)
	}

	switch n := len(names); {
	case n == 0 || n > maxNamedServers:
		return fmt.Sprintf("%d of its %d servers are down", n, all)
	case all == 1:
		return "its only server, " + names[0] + ", is down"
	case n == 1:
		return fmt.Sprintf("1 of its %d servers, %s, is down", all, names[0])
	default:
		return fmt.Sprintf("%d of its %d servers, %s and %s, are down", n, all, strings.Join(names[:n-1], ", "), names[n-1])
	}
}
