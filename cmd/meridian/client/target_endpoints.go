package client

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/wording"
)

// coverage lists the endpoints that a target covers, and the pools and services that depend on them.
type coverage struct {
	target    string
	endpoints []string          // POOL/ENDPOINT
	servers   map[string]string // their names, by POOL/ENDPOINT
	pools     []string          // pools with a covered endpoint
	services  []string          // services that use one of those pools
}

// coverageOf returns the endpoints under a target such as region/us-east, and the pools and services that use them.
func coverageOf(cfg *policy.Config, target string) (r coverage, err error) {
	t, err := policy.ParseTarget(target)
	if err != nil {
		return r, err
	}
	if t.Kind == "service" {
		return coverageOfService(cfg, target, t.Name), nil
	}
	return coverageWhere(cfg, target, t.Covers), nil
}

// coverageOfService returns the pools and endpoints that one service uses. It omits other services that share them.
func coverageOfService(cfg *policy.Config, target, id string) coverage {
	used := map[string]bool{}
	for i := range cfg.Services {
		if s := &cfg.Services[i]; s.ID() == id {
			for pool := range cfg.PoolsOf(s) {
				used[pool] = true
			}
		}
	}

	r := coverageWhere(cfg, target, func(_ *policy.Region, p *policy.Pool, _ *policy.Endpoint) bool { return used[p.Name] })
	r.services = nil
	if len(used) > 0 {
		r.services = []string{id}
	}
	return r
}

// coverageWhere returns the coverage of the endpoints for which covers returns true.
func coverageWhere(cfg *policy.Config, target string, covers func(*policy.Region, *policy.Pool, *policy.Endpoint) bool) coverage {
	r := coverage{target: target, servers: map[string]string{}}
	regions, pools := map[string]*policy.Region{}, map[string]bool{}
	for i := range cfg.Regions {
		regions[cfg.Regions[i].Name] = &cfg.Regions[i]
	}

	for i := range cfg.Pools {
		p := &cfg.Pools[i]
		for j := range p.Endpoints {
			e := &p.Endpoints[j]
			if !covers(regions[e.RegionOr(p)], p, e) {
				continue
			}
			r.endpoints = append(r.endpoints, p.Name+"/"+e.Name)
			r.servers[p.Name+"/"+e.Name] = wording.ServerName(p.Name, e)
			if !pools[p.Name] {
				pools[p.Name] = true
				r.pools = append(r.pools, p.Name)
			}
		}
	}

	for i := range cfg.Services {
		s := &cfg.Services[i]
		for pool := range cfg.PoolsOf(s) {
			if pools[pool] {
				r.services = append(r.services, s.ID())
				break
			}
		}
	}
	return r
}

// String describes the coverage as a sentence without a final period.
func (r coverage) String() string {
	if len(r.endpoints) == 0 {
		return r.target + " covers no server"
	}

	names := slices.Compact(slices.Sorted(maps.Values(r.servers)))
	text := fmt.Sprintf("%s covers %s in %s", r.target, shortList(names), countText(len(r.pools), "pool"))
	if len(r.services) == 0 {
		return text + ", which no service uses"
	}
	return text + ", used by " + shortList(r.services)
}

// covers reports whether the endpoint, with or without the endpoint/ prefix, is covered.
func (r coverage) covers(endpoint string) bool {
	for _, e := range r.endpoints {
		if e == strings.TrimPrefix(endpoint, "endpoint/") {
			return true
		}
	}
	return false
}

// checkedBy reports whether the monitor checks endpoint e, either directly or as the default of pool p.
func checkedBy(p *policy.Pool, e *policy.Endpoint, monitor string) bool {
	one, several := p.Monitor, p.Monitors
	if e.Monitor != "" || e.Monitors != nil {
		one, several = e.Monitor, e.Monitors
	}
	return one == monitor || (several != nil && slices.Contains(slices.Concat(several.All, several.Any, several.Of), monitor))
}
