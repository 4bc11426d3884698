package policy

import "net/netip"

// Pool is a group of interchangeable endpoints.
type Pool struct {
	Name         string      `json:"name"`
	Region       string      `json:"region,omitempty"`
	Monitor      string      `json:"monitor,omitempty"`
	Monitors     *MonitorSet `json:"monitors,omitempty"`    // several, instead of Monitor
	MinAvailable Amount      `json:"minAvailable,omitzero"` // endpoints, or a share of them; default 1
	// PanicThreshold is the percentage of endpoints that must be up for health to remove any from answers: 1 to 100,
	// default off. Below it the whole pool is served, as long as one endpoint is up.
	PanicThreshold Percent   `json:"panicThreshold,omitempty"`
	Capacity       *Capacity `json:"capacity,omitempty"`
	// OnDrain selects what a drain of the pool's primary does: DrainWait (default), DrainSwitchover or DrainRefuse.
	OnDrain    string      `json:"onDrain,omitempty"`
	Switchover *Switchover `json:"switchover,omitempty"` // how to promote another primary
	// Unconfirmed selects the answer for writers on a node that has no leader and sees no cluster manager name a
	// primary.
	Unconfirmed string     `json:"unconfirmed,omitempty"`
	Endpoints   []Endpoint `json:"endpoints"`
}

// The values of Pool.Unconfirmed.
const (
	UnconfirmedKeep   = "keep"   // the last primary, at the smallest TTL; the default
	UnconfirmedRefuse = "refuse" // SERVFAIL, so that resolvers ask another node
)

// Monitored reports whether any endpoint of the pool has a monitor.
func (p *Pool) Monitored() bool {
	for i := range p.Endpoints {
		if p.SetOf(&p.Endpoints[i]) != nil {
			return true
		}
	}
	return false
}

// Endpoint is one server. It has IPv4 and IPv6 addresses, or a host name that is answered as a CNAME or, with resolve:
// flatten, by its addresses. Records holds further answers by type (MX, TXT, SRV, SVCB, HTTPS), each in zone file
// syntax with absolute names.
type Endpoint struct {
	Name      string              `json:"name"`
	Address   netip.Addr          `json:"address,omitzero"`
	Addresses []netip.Addr        `json:"addresses,omitempty"`
	Hostname  Name                `json:"hostname,omitempty"`
	Resolve   string              `json:"resolve,omitempty"` // "flatten": answer with the host name's addresses
	Records   map[string][]string `json:"records,omitempty"`
	Region    string              `json:"region,omitempty"` // default the pool's
	AZ        string              `json:"az,omitempty"`
	Weight    *int                `json:"weight,omitempty"` // 0 to 1,000,000, default 1; 0 makes it a standby
	Labels    map[string]string   `json:"labels,omitempty"`
	Probe     *ProbeTarget        `json:"probe,omitempty"`
	Monitor   string              `json:"monitor,omitempty"`  // replaces the pool's
	Monitors  *MonitorSet         `json:"monitors,omitempty"` // several, replacing the pool's
}

// ProbeTarget overrides the address or port at which an endpoint is probed.
type ProbeTarget struct {
	Address netip.Addr `json:"address,omitzero"`
	Port    int        `json:"port,omitempty"`
}

// Addrs returns the endpoint's addresses in configuration order.
func (e *Endpoint) Addrs() []netip.Addr {
	if e.Address.IsValid() {
		return append([]netip.Addr{e.Address}, e.Addresses...)
	}
	return e.Addresses
}

// WeightOr1 returns the weight, or 1 if it is unset.
func (e *Endpoint) WeightOr1() int {
	if e.Weight == nil {
		return 1
	}
	return *e.Weight
}

// RegionOr returns the endpoint's region, or the pool's if it has none.
func (e *Endpoint) RegionOr(pool *Pool) string {
	if e.Region != "" {
		return e.Region
	}
	return pool.Region
}

// Alias reports whether the endpoint is answered as a CNAME.
func (e *Endpoint) Alias() bool { return e.Hostname != "" && e.Resolve == "" }

// Flattens reports whether the endpoint is answered with the addresses of its host name.
func (e *Endpoint) Flattens() bool { return e.Hostname != "" && e.Resolve == "flatten" }

// Has reports whether the endpoint itself has an answer of kind k. A CNAME counts for both address families. For a
// flattened host name, use [State.Has].
func (e *Endpoint) Has(k AnswerKind) bool {
	if !k.Family() {
		return len(e.Records[k.String()]) > 0
	}
	if e.Alias() {
		return true
	}
	for _, a := range e.Addrs() {
		if a.Is4() == (k == IPv4) {
			return true
		}
	}
	return false
}

// AddressSet returns the endpoint's addresses of one family as an RRset, in configuration order. The set may be empty,
// and its TTL is MaxTTL.
func (e *Endpoint) AddressSet(k AnswerKind) RRset {
	set := RRset{Type: k.Type(), TTL: MaxTTL}
	for _, a := range e.Addrs() {
		if a.Is4() == (k == IPv4) {
			set.Data = append(set.Data, a.AsSlice())
		}
	}
	return set
}
