package client

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// legacyServers is like mergedServers for a node of release 0.7.0 or earlier, which cannot merge them.
func legacyServers(ctx context.Context, conn *cli.Connection, filter api.ListServersParams) ([]api.ServerSummary, error) {
	list, _, err := cli.Decode[api.ServerList](cli.ReadResponse(conn.ListServers(ctx, &filter)))
	return mergeFamilies(list.Items), err
}

// mergeFamilies returns one entry for each server. Such a node lists several, one after another, if only some pools
// have the server's further addresses.
func mergeFamilies(list []api.ServerSummary) (merged []api.ServerSummary) {
	place := func(s api.ServerSummary) [2]string {
		lowest, _, _ := strings.Cut(s.Address, "+")
		return [2]string{s.Region, lowest}
	}

	for len(list) > 0 {
		n := 1
		for n < len(list) && place(list[n]) == place(list[0]) {
			n++
		}

		merged = append(merged, mergeServer(list[:n]))
		list = list[n:]
	}
	return merged
}

// mergeServer combines the entries of one machine, as the node combines endpoints. If their states differ, Why says
// where it is not up.
func mergeServer(parts []api.ServerSummary) api.ServerSummary {
	all := parts[0]
	states := map[api.EndpointState]bool{}
	var addresses, reasons, exceptions []string
	for _, s := range parts {
		for address := range strings.SplitSeq(s.Address, "+") {
			if !slices.Contains(addresses, address) {
				addresses = append(addresses, address)
			}
		}

		all.Services = sortedDistinct(slices.Concat(all.Services, s.Services))
		all.Owners = sortedDistinct(slices.Concat(all.Owners, s.Owners))
		all.Jobs = cmp.Or(all.Jobs, s.Jobs)
		states[s.State] = true
		if s.Why != "" {
			reasons = append(reasons, s.Why)
		}
		if s.State != "up" {
			exceptions = append(exceptions, string(s.State)+" in pool "+cli.ShortList(poolsOf(s.Endpoints)))
		}
	}

	switch {
	case len(states) == 1:
		exceptions = nil
	case states["down"] && !states["up"] && !states["degraded"]:
		all.State = "down"
	case states["down"] || states["degraded"]:
		all.State = "degraded"
	case states["unknown"]:
		all.State = "unknown"
	default: // it is drained only in part, so it still has clients
		all.State = "up"
	}

	all.Address = strings.Join(addresses, "+")
	all.Why = strings.Join(append(exceptions, sortedDistinct(reasons)...), "; ")
	return all
}

func poolsOf(endpoints []string) (pools []string) {
	for _, id := range endpoints {
		pools = append(pools, policy.PoolOf(id))
	}
	return pools
}
