package status

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// requestProblems returns a line for each server that fails most of its requests, or one for its pool if all do.
func (v *survey) requestProblems() (list []problem) {
	byPool := map[string][]assess.Finding{}
	for _, f := range v.findings {
		if f.Code == assess.FailingRequests {
			pool := policy.PoolOf(f.Target)
			byPool[pool] = append(byPool[pool], f)
		}
	}

	var servers []*wording.Server
	byServer := map[*wording.Server][]assess.Finding{}
	for _, name := range slices.Sorted(maps.Keys(byPool)) {
		findings, pool := byPool[name], &v.snap.State.Pools.Ref(name).Spec
		if len(findings) > 1 && len(findings) == len(pool.Endpoints) {
			list = append(list, v.describeRequests("pool/"+name, findings...))
			continue
		}

		for _, f := range findings {
			server := v.servers.Of(f.Target)
			if byServer[server] == nil {
				servers = append(servers, server)
			}
			byServer[server] = append(byServer[server], f)
		}
	}

	for _, server := range servers {
		findings := byServer[server]
		address := v.servers.AddressTarget(server.Endpoints...)
		if address != "" && len(findings) > 1 && len(findings) == len(server.Endpoints) {
			list = append(list, v.describeRequests(address, findings...))
			continue
		}

		for _, f := range findings { // each needs a drain of its own
			list = append(list, v.describeRequests(f.Target, f))
		}
	}
	return list
}

// describeRequests returns the line about a target, given the findings about its endpoints.
func (v *survey) describeRequests(target string, findings ...assess.Finding) problem {
	var requests assess.Requests
	var endpoints []string
	for _, f := range findings {
		requests.Add(v.logs.Endpoints[f.Target].Requests)
		endpoints = append(endpoints, f.Target)
	}

	all := merge(findings)
	all.Target, all.Cause = target, requests.Describe()
	p := v.describeFindings(all)
	region := v.servers.Of(endpoints[0]).Region
	if !slices.ContainsFunc(endpoints, func(id string) bool { return v.servers.Of(id).Region != region }) {
		p.Region = region
	}

	if c := v.snap.State.Controls.Ref(v.assessment.WithholdingDrain(endpoints)); c != nil {
		p.Next = "Repair it, or bring " + v.servers.Target(c.Target) + " back if that is ready (" + liftCommand(c) + "). To move the clients that remain"
	}
	return p
}

// connectionProblems returns one line for the failed and drilled endpoints that clients have not left. It is not urgent,
// because anybody can send requests to an address.
func (v *survey) connectionProblems(windowClosed func([]string) (time.Time, bool)) []problem {
	if windowClosed == nil {
		return nil
	}

	endpoints, rate := v.assessment.Remaining(windowClosed)
	if endpoints == nil {
		return nil
	}

	p := problem{rank: rankSpare,
		Kind: "open-connections", Tone: toneDegraded, Manual: manualPrepare,
		Summary: fmt.Sprintf("Clients still send %.9g requests/s to %s after the TTL window", math.Ceil(10*rate)/10, joinNames(v.servers.Names(endpoints...))),
		Cause:   "DNS does not move open connections",
		Next:    "Have the servers close their connections, or stop them"}
	if i := slices.IndexFunc(endpoints, func(id string) bool { return v.logs.Endpoints[id].FailingSince != 0 }); i >= 0 {
		p.Cause += ", and at " + v.servers.Of(endpoints[i]).Name + " " + v.logs.Endpoints[endpoints[i]].Describe()
	}
	if len(endpoints) == 1 {
		p.Target = endpoints[0]
	}
	return []problem{p}
}
