package cmdutil

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// Coverage lists the endpoints that a target covers, and the pools and services that depend on them.
type Coverage struct {
	target    string
	Endpoints []string          // POOL/ENDPOINT
	Servers   map[string]string // their names, by POOL/ENDPOINT
	Pools     []string          // pools with a covered endpoint
	Services  []string          // services that use one of those pools
}

// CoverageOf returns the endpoints under a target such as region/us-east, and the pools and services that use them.
func CoverageOf(cfg *policy.Config, target string) (r Coverage, err error) {
	t, err := policy.ParseTarget(target)
	if err != nil {
		return r, err
	}
	if t.Kind == policy.TargetService {
		return coverageOfService(cfg, target, t.Name), nil
	}
	return CoverageWhere(cfg, target, t.Covers), nil
}

// CoverageOfControl is like [CoverageOf] for all the targets of a control.
func CoverageOfControl(cfg *policy.Config, v api.Control) (Coverage, error) {
	if len(v.Also) == 0 {
		return CoverageOf(cfg, v.Target)
	}

	c := policy.Control{Target: v.Target, Also: v.Also}
	return CoverageWhere(cfg, v.Target, c.Selection().Covers), nil
}

// coverageOfService returns the pools and endpoints that one service uses. It omits other services that share them.
func coverageOfService(cfg *policy.Config, target, id string) Coverage {
	used := map[string]bool{}
	for i := range cfg.Services {
		if s := &cfg.Services[i]; s.ID() == id {
			for pool := range cfg.PoolsOf(s) {
				used[pool] = true
			}
		}
	}

	r := CoverageWhere(cfg, target, func(_ *policy.Region, p *policy.Pool, _ *policy.Endpoint) bool { return used[p.Name] })
	r.Services = nil
	if len(used) > 0 {
		r.Services = []string{id}
	}
	return r
}

// CoverageWhere returns the coverage of the endpoints for which covers returns true.
func CoverageWhere(cfg *policy.Config, target string, covers func(*policy.Region, *policy.Pool, *policy.Endpoint) bool) Coverage {
	r := Coverage{target: target, Servers: map[string]string{}}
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
			r.Endpoints = append(r.Endpoints, p.Name+"/"+e.Name)
			r.Servers[p.Name+"/"+e.Name] = wording.ServerName(p.Name, e)
			if !pools[p.Name] {
				pools[p.Name] = true
				r.Pools = append(r.Pools, p.Name)
			}
		}
	}

	for i := range cfg.Services {
		s := &cfg.Services[i]
		for pool := range cfg.PoolsOf(s) {
			if pools[pool] {
				r.Services = append(r.Services, s.ID())
				break
			}
		}
	}
	return r
}

// String describes the coverage as a sentence without a final period.
func (r Coverage) String() string {
	if len(r.Endpoints) == 0 {
		return r.target + " covers no server"
	}

	names := slices.Compact(slices.Sorted(maps.Values(r.Servers)))
	text := fmt.Sprintf("%s covers %s in %s", r.target, ShortList(names), CountText(len(r.Pools), "pool"))
	if len(r.Services) == 0 {
		return text + ", which no service uses"
	}
	return text + ", used by " + ShortList(r.Services)
}

// Covers reports whether the endpoint, with or without the endpoint/ prefix, is covered.
func (r Coverage) Covers(endpoint string) bool {
	for _, e := range r.Endpoints {
		if e == policy.EndpointPath(endpoint) {
			return true
		}
	}
	return false
}

// CheckedBy reports whether the monitor checks endpoint e, either directly or as the default of pool p.
func CheckedBy(p *policy.Pool, e *policy.Endpoint, monitor string) bool {
	one, several := p.Monitor, p.Monitors
	if e.Monitor != "" || e.Monitors != nil {
		one, several = e.Monitor, e.Monitors
	}
	return one == monitor || (several != nil && slices.Contains(slices.Concat(several.All, several.Any, several.Of), monitor))
}
