package health

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// maxStandbys limits the connections that a node opens to test its own network.
const maxStandbys = 16

// Standbys returns a check for each address of the unmonitored endpoints that share a service with a monitored one, using that
// endpoint's monitor. A node whose probes all time out tries them to learn whether its own network works.
func Standbys(s *policy.State) (list []policy.Check) {
	seen := map[[2]string]bool{}
	for id, svc := range s.Services.Refs {
		monitor, standbys := standbysOf(s, &svc.Spec)
		if monitor == nil {
			continue
		}

		for _, c := range standbys {
			if seen[[2]string{c.Host, monitor.Name}] {
				continue
			}

			seen[[2]string{c.Host, monitor.Name}] = true
			c.Service, c.Monitor = id, monitor.AtLevel(s.Feature)
			if t := monitor.Target; t != nil && t.Port != 0 {
				c.Port = t.Port
			}

			list = append(list, c)
			if len(list) == maxStandbys {
				return list
			}
		}
	}

	return list
}

// standbysOf returns the first probing monitor of a service, or nil, and the targets of its unmonitored endpoints.
func standbysOf(s *policy.State, svc *policy.Service) (monitor *monitor.Monitor, standbys []policy.Check) {
	for name := range s.PoolsOf(svc) {
		pool := s.Pools.Ref(name)
		if pool == nil {
			continue
		}

		for i := range pool.Spec.Endpoints {
			e := &pool.Spec.Endpoints[i]
			names, _ := pool.Spec.MonitorsOf(e).Names()
			probed := false
			for _, name := range names {
				if m := s.Monitors.Ref(name); m != nil && m.Spec.Signal == nil {
					probed = true
					if monitor == nil {
						monitor = &m.Spec
					}
				}
			}

			if probed {
				continue
			}

			c := policy.Check{Endpoint: policy.EndpointID(name, e.Name), Region: e.RegionOr(&pool.Spec)}
			if e.Probe != nil {
				c.Port = e.Probe.Port
			}

			for _, c.Host = range probeHosts(e) {
				standbys = append(standbys, c)
			}
		}
	}

	return monitor, standbys
}

// probeHosts returns the addresses or the hostname at which an endpoint is probed.
func probeHosts(e *policy.Endpoint) (hosts []string) {
	if e.Probe != nil && e.Probe.Address.IsValid() {
		return []string{e.Probe.Address.String()}
	}
	if e.Hostname != "" {
		return []string{strings.TrimSuffix(e.Hostname.String(), ".")}
	}

	for _, a := range e.Addrs() {
		hosts = append(hosts, a.String())
	}
	return hosts
}
