package policy

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/statehash"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Check is a monitor applied to one endpoint, or to one of its addresses. Vantages probe checks, and each check has a
// verdict.
type Check struct {
	ID       string // "POOL/ENDPOINT@MONITOR", and then "#ADDRESS" in the check of an address
	Endpoint string // EndpointID
	Region   string // the endpoint's region
	Host     string // address or host name to connect to
	Port     int    // 0 for the monitor's own
	Service  string // replaces "{service}" in the monitor: the first service by name that uses the pool
	Monitor  monitor.Monitor
	Revision uint64 // changes whenever the probe's target or settings change
	Key      uint64 // CheckKey of ID and Revision; identifies the check in reports

	// OtherHost is the endpoint's first address of the other family, for vantages that lack the family of Host. It is ""
	// if there is none, or if the address to probe is configured.
	OtherHost string `json:",omitempty"`

	// These are set by [State.AllChecks]. An endpoint's check with Addresses is not probed itself. Each vantage gives it
	// the opinion of its best address.
	Addresses int        `json:",omitempty"` // the number of address checks that follow it in the list
	NeedsIPv4 bool       `json:",omitempty"` // IPv6 alone does not keep it up
	Address   netip.Addr `json:",omitzero"`  // in the check of an address: where to connect, even if Host is a name

	// Neighbourhood names the pools that can take one another's clients. It is "" unless one of their monitors avoids
	// unreliable endpoints.
	Neighbourhood string `json:",omitempty"`

	// These are set for one vantage, by health.Workload.
	Phase   units.Duration `json:",omitempty"` // if not 0, probe whenever Unix time is this far past a multiple of the interval
	StandIn bool           `json:",omitempty"` // the vantage replaces missing ones, so its first probe is urgent
}

// Pool returns the name of the endpoint's pool.
func (c *Check) Pool() string {
	pool, _, _ := strings.Cut(c.ID, "/")
	return pool
}

// revision hashes the settings that decide whether a probe succeeds. It leaves out the rules for judging samples, such
// as interval, rise and fall.
func (c Check) revision() uint64 { return c.revisionWith(c.Monitor.Fingerprint()) }

// revisionWith is like revision, given the monitor's fingerprint, which takes most of the time.
func (c *Check) revisionWith(fingerprint string) uint64 {
	text := fmt.Sprintf("%s %d %s %s", c.Host, c.Port, c.Service, fingerprint)
	if c.Monitor.Exec != nil { // the program gets the endpoint as input
		text += " " + c.Endpoint
	}
	if c.Address.IsValid() && c.Address.String() != c.Host {
		text += " at " + c.Address.String()
	}
	return statehash.JSON("check", text)
}

// publicHosts returns the hosts that a probe of the check connects to, except those on private networks.
func (c *Check) publicHosts() []string {
	list := []string{c.Host}
	if r := c.Monitor.Redis; r != nil && r.Sentinels != nil {
		for host := range r.Sentinels.HostPorts() {
			list = append(list, host)
		}
	}
	return slices.DeleteFunc(list, isPrivateHost)
}

// CheckKey returns the hash of a check's ID and revision.
func CheckKey(id string, revision uint64) uint64 {
	return statehash.Bytes(id, binary.LittleEndian.AppendUint64(nil, revision))
}

// CheckID returns the ID of the check of an endpoint by the named monitor.
func CheckID(pool *Pool, e *Endpoint, monitorName string) string {
	return pool.Name + "/" + e.Name + "@" + monitorName
}

// Monitor returns the named monitor with the defaults of the state's feature level, or nil.
func (s *State) Monitor(name string) *monitor.Monitor {
	if o := s.Monitors.Ref(name); o != nil {
		return new(o.Spec.AtLevel(s.Feature))
	}
	return nil
}

// Checks returns the checks of all endpoints, sorted by ID. Callers can cache the list until ConfigRevision or Feature
// changes.
func (s *State) Checks() []Check {
	var pools []*Pool
	service := map[string]string{} // by monitored pool: the first service that uses it
	for name, o := range s.Pools.Refs {
		if o.Spec.Monitored() {
			pools, service[name] = append(pools, &o.Spec), ""
		}
	}

	unused := len(pools)
	for id, o := range s.Services.Refs {
		if unused == 0 {
			break
		}
		for pool := range s.PoolsOf(&o.Spec) {
			if first, ok := service[pool]; ok && first == "" {
				service[pool] = id
				unused--
			}
		}
	}

	monitors := map[string]*preparedMonitor{} // their checks share the settings that these point to
	for name, o := range s.Monitors.Refs {
		monitors[name] = prepareMonitor(o.Spec.AtLevel(s.Feature))
	}

	list := slices.Grow([]Check(nil), len(pools))
	for _, pool := range pools {
		for i := range pool.Endpoints {
			e := &pool.Endpoints[i]
			names, _ := pool.MonitorsOf(e).Names()
			for _, name := range names {
				if m, ok := monitors[name]; ok {
					list = append(list, newCheck(pool, e, m, service[pool.Name]))
				}
			}
		}
	}

	slices.SortFunc(list, func(a, b Check) int { return strings.Compare(a.ID, b.ID) })
	s.assignNeighbourhoods(list)
	return list
}

// ProbeHost returns the address or host name at which a monitor probes the endpoint. The monitor's target takes
// precedence over the endpoint's probe target, and that over the endpoint's address. m may be nil.
func (e *Endpoint) ProbeHost(m *monitor.Monitor) string {
	switch a := e.Addrs(); {
	case m != nil && m.Target != nil && m.Target.Address.IsValid():
		return m.Target.Address.String()
	case e.Probe != nil && e.Probe.Address.IsValid():
		return e.Probe.Address.String()
	case len(a) > 0:
		return a[0].String()
	}
	return strings.TrimSuffix(e.Hostname.String(), ".")
}

// otherFamilyHost returns the first of the endpoint's addresses whose family differs from that of the first, or "".
func (e *Endpoint) otherFamilyHost() string {
	addrs := e.Addrs()
	for _, a := range addrs {
		if a.Is4() != addrs[0].Is4() {
			return a.String()
		}
	}
	return ""
}

// preparedMonitor is a monitor with its defaults and its fingerprint, which are too slow to compute for each endpoint.
type preparedMonitor struct {
	monitor.Monitor
	fingerprint string
}

// prepareMonitor prepares m, which must have its defaults.
func prepareMonitor(m monitor.Monitor) *preparedMonitor {
	return &preparedMonitor{m, m.Fingerprint()}
}

// preparedMonitors holds a document's monitors by their index.
type preparedMonitors map[int]*preparedMonitor

// get returns a monitor of c, and prepares it on its first use.
func (p preparedMonitors) get(c *Config, at int) *preparedMonitor {
	if p[at] == nil {
		p[at] = prepareMonitor(c.Monitors[at].WithFixedDefaults())
	}
	return p[at]
}

// newCheck applies a monitor to an endpoint.
func newCheck(pool *Pool, e *Endpoint, m *preparedMonitor, service string) Check {
	c := Check{
		ID: CheckID(pool, e, m.Name), Endpoint: EndpointID(pool.Name, e.Name), Region: e.RegionOr(pool), Service: service,
		Host: e.ProbeHost(&m.Monitor), OtherHost: e.otherFamilyHost(), Monitor: m.Monitor,
	}

	for _, t := range []*monitor.ProbeTarget{e.Probe, m.Target} {
		if t != nil && t.Port != 0 {
			c.Port = t.Port
		}
		if t != nil && t.Address.IsValid() {
			c.OtherHost = ""
		}
	}

	c.Revision = c.revisionWith(m.fingerprint)
	c.Key = CheckKey(c.ID, c.Revision)
	return c
}

// MaxTargetRate is the maximum number of probes per second that a configuration may make each vantage send to one
// public address or host name (S-17). Addresses that a node's own configuration must allow explicitly are exempt.
const MaxTargetRate = 100

// probeKey is equal for checks that share their probes.
type probeKey struct {
	revision uint64
	sharing  monitor.Sharing
}

// hostProbe is a probe and one of the hosts that it connects to.
type hostProbe struct {
	probeKey
	host string
}

// probesOf returns the probes that a pool contributes to validateProbeRates.
func (c *Config) probesOf(pool *Pool, monitors map[string]int) (list []hostProbe) {
	prepared := preparedMonitors{}
	for i := range pool.Endpoints {
		names, _ := pool.MonitorsOf(&pool.Endpoints[i]).Names()
		for _, name := range names {
			if at, ok := monitors[name]; ok {
				m := prepared.get(c, at)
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
		check := newCheck(new(Pool), new(Endpoint), prepareMonitor(m.Spec.WithFixedDefaults()), "")
		all = all || slices.ContainsFunc(check.publicHosts(), func(host string) bool { return hosts[host] })
	}

	for _, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			if all || addrs[e.Address] || (len(e.Addresses) > 0 && addrs[e.Addresses[0]]) || (e.Probe != nil && addrs[e.Probe.Address]) ||
				(e.Hostname != "" && hosts[strings.TrimSuffix(e.Hostname.String(), ".")]) {
				pools = append(pools, o.Spec)
				break
			}
		}
	}

	return pools
}

// validateProbeRates rejects a document that would probe any host faster than MaxTargetRate.
func (c *Config) validateProbeRates(monitors map[string]int, p *apierr.Problems) {
	seen := map[probeKey]bool{} // identical checks of one target share their probes
	prepared := preparedMonitors{}
	rates, reported := map[string]float64{}, map[string]bool{}
	for i := range c.Pools {
		pool := &c.Pools[i]
		for j := range pool.Endpoints {
			e := &pool.Endpoints[j]
			names, _ := pool.MonitorsOf(e).Names()
			for _, name := range names {
				at, ok := monitors[name]
				if !ok {
					continue
				}

				m := prepared.get(c, at)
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
						p.Add(fmt.Sprintf("/pools/%d/endpoints/%d", i, j), "with this endpoint added, each node or agent would probe the host %s more than %d times a second in total; use a longer interval or fewer monitors", host, MaxTargetRate)
					}
				}
			}
		}
	}
}

// isPrivateHost reports whether host is an address that may be probed only if the node's configuration allows it.
func isPrivateHost(host string) bool {
	a, err := netip.ParseAddr(host)
	return err == nil && (a.IsPrivate() || a.IsLoopback() || a.IsLinkLocalUnicast())
}
