package policy

import (
	"slices"
	"strings"
)

// SteeredNames indexes the names that the cluster steers and their servers, for probes that follow redirects. A nil
// SteeredNames has no names.
type SteeredNames struct {
	Pools map[string][]string `json:"pools"` // by service name, including wildcards
	Hosts map[string][]string `json:"hosts"` // the addresses and hostnames in each of those pools
}

// SteeredNames builds the index of all services.
func (s *State) SteeredNames() *SteeredNames {
	x := &SteeredNames{Pools: map[string][]string{}, Hosts: map[string][]string{}}
	for _, o := range s.Services.Refs {
		pools := slices.Compact(slices.Sorted(s.PoolsOf(&o.Spec)))
		for _, name := range o.Spec.Owners() {
			x.Pools[name.String()] = pools
		}
		for _, name := range pools {
			if pool := s.Pools.Ref(name); pool != nil && x.Hosts[name] == nil {
				x.Hosts[name] = pool.Spec.hosts()
			}
		}
	}
	return x
}

// hosts returns the host names and addresses of the pool's endpoints.
func (p *Pool) hosts() []string {
	var hosts []string
	for i := range p.Endpoints {
		e := &p.Endpoints[i]
		if e.Hostname != "" {
			hosts = append(hosts, e.Hostname.String())
		}
		for _, a := range e.Addrs() {
			hosts = append(hosts, a.String())
		}
	}
	return hosts
}

// Lookup reports whether a service steers host, and if so, whether it can return the server that check probes.
func (x *SteeredNames) Lookup(host string, check *Check) (steered, serves bool) {
	name, err := ParseName(host)
	if x == nil || err != nil {
		return false, false
	}
	pools, steered := x.Pools[name.String()]
	for !steered && name.Labels() > 1 {
		name = name.Parent()
		pools, steered = x.Pools["*."+name.String()]
	}
	own, _, _ := strings.Cut(check.ID, "/")
	if t := check.Monitor.Target; t != nil && t.Address.IsValid() {
		own = "" // the check probes another server than its endpoint
	}
	return steered, slices.ContainsFunc(pools, func(pool string) bool { return pool == own || slices.Contains(x.Hosts[pool], check.Host) })
}
