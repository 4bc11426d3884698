package policy

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// MaxTargetRate is the maximum number of probes per second that a configuration may make each vantage send to one
// public address or host name (S-17). Addresses that a node's own configuration must allow explicitly are exempt.
const MaxTargetRate = 100

// probeKey is equal for checks that share their probes.
type probeKey struct {
	revision uint64
	sharing  Sharing
}

// hostProbe is a probe and one of the hosts that it connects to.
type hostProbe struct {
	probeKey
	host string
}

// probesOf returns the probes that a pool contributes to validateProbeRates.
func (c *Config) probesOf(pool *Pool, monitors map[string]int) (list []hostProbe) {
	for i := range pool.Endpoints {
		names, _ := pool.SetOf(&pool.Endpoints[i]).Names()
		for _, name := range names {
			if at, ok := monitors[name]; ok {
				m := c.Monitors[at].WithDefaults()
				check := newCheck(pool, &pool.Endpoints[i], m, "")
				for _, host := range check.publicHosts() {
					list = append(list, hostProbe{probeKey{check.Revision, m.Sharing()}, host})
				}
			}
		}
	}
	return list
}

// poolsProbing returns, in order, the pools whose checks connect to one of the hosts. It may return other pools too.
func (s *State) poolsProbing(hosts map[string]bool) (pools []Pool) {
	addrs := map[netip.Addr]bool{}
	for host := range hosts {
		if a, err := netip.ParseAddr(host); err == nil {
			addrs[a] = true
		}
	}
	all := false // a monitor itself names one of the hosts
	for _, m := range s.Monitors.Refs {
		check := newCheck(new(Pool), new(Endpoint), m.Spec.WithDefaults(), "")
		all = all || slices.ContainsFunc(check.publicHosts(), func(host string) bool { return hosts[host] })
	}
	for _, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			if all || addrs[e.Address] || len(e.Addresses) > 0 && addrs[e.Addresses[0]] || e.Probe != nil && addrs[e.Probe.Address] ||
				e.Hostname != "" && hosts[strings.TrimSuffix(e.Hostname.String(), ".")] {
				pools = append(pools, o.Spec)
				break
			}
		}
	}
	return pools
}

// validateProbeRates rejects a document that would probe any host faster than MaxTargetRate.
func (c *Config) validateProbeRates(monitors map[string]int, p *Problems) {
	seen := map[probeKey]bool{} // identical checks of one target share their probes
	rates, reported := map[string]float64{}, map[string]bool{}
	for i := range c.Pools {
		pool := &c.Pools[i]
		for j := range pool.Endpoints {
			e := &pool.Endpoints[j]
			names, _ := pool.SetOf(e).Names()
			for _, name := range names {
				at, ok := monitors[name]
				if !ok {
					continue
				}
				m := c.Monitors[at].WithDefaults()
				check := newCheck(pool, e, m, "")
				key := probeKey{check.Revision, m.Sharing()}
				if m.Signal != nil || m.Exec != nil || m.Interval <= 0 || seen[key] {
					continue
				}
				seen[key] = true
				for _, host := range check.publicHosts() {
					rates[host] += 1 / time.Duration(m.Interval).Seconds()
					if rates[host] > MaxTargetRate && !reported[host] {
						reported[host] = true
						p.Add(fmt.Sprintf("/pools/%d/endpoints/%d", i, j), "with this endpoint, each vantage would probe %s more than %d times a second; use a longer interval or fewer monitors", host, MaxTargetRate)
					}
				}
			}
		}
	}
}

// publicHosts returns the hosts that a probe of the check connects to, except those on private networks.
func (c *Check) publicHosts() []string {
	list := []string{c.Host}
	if r := c.Monitor.Redis; r != nil && r.Sentinels != nil {
		for host := range r.Sentinels.Places() {
			list = append(list, host)
		}
	}
	return slices.DeleteFunc(list, isPrivateHost)
}

// isPrivateHost reports whether host is an address that may be probed only if the node's configuration allows it.
func isPrivateHost(host string) bool {
	a, err := netip.ParseAddr(host)
	return err == nil && (a.IsPrivate() || a.IsLoopback() || a.IsLinkLocalUnicast())
}
