package notify

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// maxNamedServers is how many failed servers of a pool or region a notice names. It counts any larger number.
const maxNamedServers = 3

// nameServers names the endpoints of each server that fails anywhere. Those that fare alike share a name, which gives
// their pools unless they are all that the server has.
func (ev *evaluation) nameServers() {
	named := map[*wording.Server]bool{}
	for _, p := range ev.failing {
		if !policy.IsEndpointID(p.Target) {
			continue
		}

		if server := ev.servers.Of(p.Target); !named[server] {
			named[server] = true
			ev.nameServer(server)
		}
	}
}

func (ev *evaluation) nameServer(server *wording.Server) {
	type fate struct{ down, unreliable bool }

	alike := map[fate][]string{}
	for _, id := range server.Endpoints {
		if c, ok := ev.conds[id]; ok {
			f := fate{c.down, c.unreliable}
			alike[f] = append(alike[f], id)
		}
	}

	for _, endpoints := range alike {
		name := ev.servers.Names(endpoints...)[0]
		for _, id := range endpoints {
			c := ev.conds[id]
			c.server = name
			c.address = server.Address
			ev.conds[id] = c
		}
	}
}

// describeReplacement says that the failed server of the condition with a key has been replaced, or returns "".
func (c condition) describeReplacement(s *policy.State, key string) string {
	if c.address == "" {
		return ""
	}

	successor := wording.ServersOf(s).Of(key)
	if successor.Address == "" || successor.Address == c.address {
		return ""
	}
	return "server " + c.server + " was replaced by " + successor.Name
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
		return "server " + names[0] + ", its only one, is down"
	case n == 1:
		return fmt.Sprintf("server %s, 1 of its %d servers, is down", names[0], all)
	default:
		return fmt.Sprintf("%d of its %d servers, %s and %s, are down", n, all, strings.Join(names[:n-1], ", "), names[n-1])
	}
}
