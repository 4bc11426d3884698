package policy

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// Pool is a group of interchangeable endpoints.
type Pool struct {
	Name         string       `json:"name"`
	Owner        *string      `json:"owner,omitempty"` // who manages it; see OwnerName
	Region       string       `json:"region,omitempty"`
	Monitor      string       `json:"monitor,omitempty"`
	Monitors     *monitor.Set `json:"monitors,omitempty"`    // several, instead of Monitor
	MinAvailable units.Amount `json:"minAvailable,omitzero"` // endpoints, or a share of them; default 1
	// PanicThreshold is the percentage of endpoints that must be up for health to remove any from answers: 1 to 100,
	// default off. Below it the whole pool is served, as long as one endpoint is up.
	PanicThreshold units.Percent `json:"panicThreshold,omitempty"`
	Capacity       *Capacity     `json:"capacity,omitempty"`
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
		if p.MonitorsOf(&p.Endpoints[i]) != nil {
			return true
		}
	}
	return false
}

// Endpoint is one server. It has IPv4 and IPv6 addresses, or a host name that is answered as a CNAME or, with resolve:
// flatten, by its addresses. Records holds further answers by type (MX, TXT, SRV, SVCB, HTTPS), each in zone file
// syntax with absolute names.
type Endpoint struct {
	Name      string               `json:"name"`
	Owner     *string              `json:"owner,omitempty"` // who manages it; see OwnerName
	Address   netip.Addr           `json:"address,omitzero"`
	Addresses []netip.Addr         `json:"addresses,omitempty"`
	Hostname  dnszone.Name         `json:"hostname,omitempty"`
	Resolve   string               `json:"resolve,omitempty"` // "flatten": answer with the host name's addresses
	Records   map[string][]string  `json:"records,omitempty"`
	Region    string               `json:"region,omitempty"` // default the pool's
	AZ        string               `json:"az,omitempty"`
	Weight    *int                 `json:"weight,omitempty"` // 0 to 1,000,000, default 1; 0 makes it a standby
	Labels    map[string]string    `json:"labels,omitempty"`
	Probe     *monitor.ProbeTarget `json:"probe,omitempty"`
	Monitor   string               `json:"monitor,omitempty"`  // replaces the pool's
	Monitors  *monitor.Set         `json:"monitors,omitempty"` // several, replacing the pool's
	// RemoveAfter is how long the endpoint may be down before the leader deletes it. It needs feature.Endpoints.
	RemoveAfter units.Duration `json:"removeAfter,omitempty"`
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

// IsCNAME reports whether the endpoint is answered as a CNAME.
func (e *Endpoint) IsCNAME() bool { return e.Hostname != "" && e.Resolve == "" }

// Flattens reports whether the endpoint is answered with the addresses of its host name.
func (e *Endpoint) Flattens() bool { return e.Hostname != "" && e.Resolve == "flatten" }

// Has reports whether the endpoint itself has an answer of kind k. A CNAME counts for both address families. For a
// flattened host name, use [State.EndpointHas].
func (e *Endpoint) Has(k AnswerKind) bool {
	if !k.IsAddress() {
		return len(e.Records[k.String()]) > 0
	}
	if e.IsCNAME() {
		return true
	}

	for _, a := range e.Addrs() {
		if a.Is4() == (k == IPv4) {
			return true
		}
	}
	return false
}

// AddressSet returns the endpoint's addresses of one family as an dnszone.RRset, in configuration order. The set may be empty,
// and its TTL is dnszone.MaxTTL.
func (e *Endpoint) AddressSet(k AnswerKind) dnszone.RRset {
	set := dnszone.RRset{Type: k.Type(), TTL: dnszone.MaxTTL}
	for _, a := range e.Addrs() {
		if a.Is4() == (k == IPv4) {
			set.Data = append(set.Data, a.AsSlice())
		}
	}
	return set
}

// MonitorsOf returns the monitors of an endpoint, which are its own or else the pool's. It returns nil if there are none.
func (o *Pool) MonitorsOf(e *Endpoint) *monitor.Set {
	one, many := e.Monitor, e.Monitors
	if one == "" && many == nil {
		one, many = o.Monitor, o.Monitors
	}
	if one == "" || many != nil {
		return many
	}
	return &monitor.Set{All: []string{one}} // outside a loop, so that it can stay on the caller's stack
}

// AnswerKind is a kind of answer that an endpoint can provide: addresses of one family, or records of another steerable
// type.
type AnswerKind uint8

// The answer kinds. An endpoint that is answered as a CNAME has only the first two.
const (
	IPv4 AnswerKind = iota
	IPv6
	MX
	TXT
	SRV
	SVCB
	HTTPS
	AnswerKinds // the number of kinds
)

// answerKinds holds the display name and record type of each kind of answer.
var answerKinds = [AnswerKinds]struct {
	name string
	typ  uint16
}{{"IPv4", dnszone.TypeA}, {"IPv6", dnszone.TypeAAAA}, {"MX", dnszone.TypeMX}, {"TXT", dnszone.TypeTXT}, {"SRV", dnszone.TypeSRV}, {"SVCB", dnszone.TypeSVCB}, {"HTTPS", dnszone.TypeHTTPS}}

// String returns "IPv4", "IPv6" or the name of the record type.
func (k AnswerKind) String() string {
	if k < AnswerKinds {
		return answerKinds[k].name
	}
	return "nothing"
}

// TypeName returns the name of the kind's record type, such as "A", "AAAA" or "MX".
func (k AnswerKind) TypeName() string {
	switch k {
	case IPv4:
		return "A"
	case IPv6:
		return "AAAA"
	}
	return k.String()
}

// Type returns the kind's record type.
func (k AnswerKind) Type() uint16 { return answerKinds[k].typ }

// IsAddress reports whether the kind is an address family.
func (k AnswerKind) IsAddress() bool { return k <= IPv6 }

// AnswerKindOf returns the kind for a record type, and whether the type can be steered.
func AnswerKindOf(typ uint16) (AnswerKind, bool) {
	for k := range AnswerKinds {
		if answerKinds[k].typ == typ {
			return k, true
		}
	}
	return 0, false
}

// recordKind returns the kind for a key of Endpoint.Records.
func recordKind(key string) (AnswerKind, bool) {
	for k := IPv6 + 1; k < AnswerKinds; k++ {
		if answerKinds[k].name == key {
			return k, true
		}
	}
	return 0, false
}

func (o *Pool) validate(at string, regions, monitors map[string]int, list []Region, all []monitor.Monitor, p *apierr.Problems) {
	if o.Monitor != "" {
		if _, ok := monitors[o.Monitor]; !ok {
			p.AddMissing("monitor/"+o.Monitor, at+"/monitor", "there is no monitor %q", o.Monitor)
		}
	}

	if o.Monitor != "" && o.Monitors != nil {
		p.Add(at+"/monitors", `pool %q has both monitor (%s) and monitors as keys; use only one: "monitor" for a single monitor, or "monitors" for several`, o.Name, o.Monitor)
	}

	o.Monitors.Validate(at+"/monitors", monitors, p)
	for i := range o.Endpoints {
		e, at := &o.Endpoints[i], fmt.Sprintf("%s/endpoints/%d", at, i)
		if _, ok := monitors[e.Monitor]; e.Monitor != "" && !ok {
			p.AddMissing("monitor/"+e.Monitor, at+"/monitor", "there is no monitor %q", e.Monitor)
		}
		if e.Monitor != "" && e.Monitors != nil {
			p.Add(at+"/monitors", `endpoint %q has both monitor (%s) and monitors as keys; use only one: "monitor" for a single monitor, or "monitors" for several`, e.Name, e.Monitor)
		}
		e.Monitors.Validate(at+"/monitors", monitors, p)
	}

	if o.Region != "" {
		if _, ok := regions[o.Region]; !ok {
			p.AddMissing("region/"+o.Region, at+"/region", "there is no region %q", o.Region)
		}
	}

	shared := OwnerName(o.Owner) != "" // others add and remove its endpoints, in any order
	if len(o.Endpoints) == 0 && !shared {
		p.Add(at+"/endpoints", "pool %q needs at least one endpoint", o.Name)
	}
	if len(o.Endpoints) > MaxEndpoints {
		p.Add(at+"/endpoints", "pool %q has %d endpoints; the limit is %d", o.Name, len(o.Endpoints), MaxEndpoints)
	}
	if n := o.MinAvailable.Count; !shared || n <= len(o.Endpoints) || n > MaxEndpoints {
		o.MinAvailable.Validate(at+"/minAvailable", "minAvailable", len(o.Endpoints), p)
	}

	if o.PanicThreshold != 0 {
		o.PanicThreshold.Validate(at+"/panicThreshold", "panicThreshold", p)
		if !o.Monitored() && (!shared || len(o.Endpoints) > 0) {
			p.Add(at+"/panicThreshold", "panicThreshold has no effect because pool %q has no monitor; add a monitor, or remove panicThreshold", o.Name)
		}
	}

	o.Capacity.validate(at+"/capacity", p)
	o.validateOnDrain(at, monitors, all, p)
	if o.Unconfirmed != "" {
		validate.OneOf(p, at+"/unconfirmed", "unconfirmed", o.Unconfirmed, UnconfirmedKeep, UnconfirmedRefuse)
		if !o.allMonitoredBy(monitors, all, (*monitor.Monitor).ObservesRoles) {
			p.Add(at+"/unconfirmed", `the setting "unconfirmed" is only for database pools, but not every endpoint of pool %q has a monitor that tells primary from replica; remove the setting, or add "role: observe" to the monitor ("roles" for http or https)`, o.Name)
		}
	}

	names := map[string]bool{}
	addrs := map[netip.Addr]string{}
	for i := range o.Endpoints {
		e, at := &o.Endpoints[i], fmt.Sprintf("%s/endpoints/%d", at, i)
		if err := apierr.CheckLabel(e.Name); err != nil {
			p.Add(at+"/name", "%v", err)
		} else if names[e.Name] {
			p.Add(at+"/name", "pool %q already has an endpoint named %q", o.Name, e.Name)
		}

		names[e.Name] = true
		e.validate(at, o, regions, list, p)
		o.validateRemoveAfter(at, e, monitors, all, p)
		for _, a := range e.Addrs() {
			if other, ok := addrs[a]; ok {
				p.Add(at, "address %s is already used by endpoint %q", a, other)
			}
			addrs[a] = e.Name
		}
	}
}

func (e *Endpoint) validate(at string, pool *Pool, regions map[string]int, list []Region, p *apierr.Problems) {
	addrs := e.Addrs()
	switch {
	case e.Hostname != "" && len(addrs) > 0:
		p.Add(at, "endpoint %q has both a hostname (%s) and an address (%s); use only one", e.Name, e.Hostname, addrs[0])
	case e.Hostname == "" && len(addrs) == 0 && len(e.Records) == 0:
		p.Add(at, "endpoint %q needs an address, a hostname or records", e.Name)
	case e.Hostname == "" && len(addrs) == 0 && pool.MonitorsOf(e) != nil && (e.Probe == nil || !e.Probe.Address.IsValid()):
		p.Add(at, "endpoint %q has only records, so there is no address to probe; tell its monitor where to connect with probe: {address: ...}, or move the endpoint to a pool without a monitor", e.Name)
	}

	switch {
	case e.Resolve != "" && e.Resolve != "flatten":
		p.Add(at+"/resolve", `unknown resolve value %q; use flatten, or omit it to return the hostname as a CNAME ("flatten" returns the hostname's addresses instead)`, e.Resolve)
	case e.Resolve != "" && e.Hostname == "":
		p.Add(at+"/resolve", "the key \"resolve\" applies only to a hostname, and endpoint %q has none; remove the key", e.Name)
	}

	e.validateRecords(at+"/records", p)
	for _, a := range addrs {
		switch {
		case !a.IsValid() || a.Zone() != "":
			p.Add(at, "address %q is not valid in an A or AAAA record", a)
		case a.Is4In6():
			p.Add(at, "address %s is IPv4 written as IPv6; write %s", a, a.Unmap())
		case a.IsUnspecified() || a.IsMulticast():
			p.Add(at, "%s is not a host address: an endpoint cannot have an unspecified (all-zero) or multicast address", a)
		}
	}

	if w := e.WeightOr1(); w < 0 || w > MaxWeight {
		p.Add(at+"/weight", "weight must be between 0 and %d, not %d", MaxWeight, w)
	}

	name := e.RegionOr(pool)
	i, ok := regions[name]
	if e.Region != "" && !ok {
		p.AddMissing("region/"+e.Region, at+"/region", "there is no region %q", e.Region)
	}
	if e.AZ != "" && !ok && e.Region == "" && pool.Region == "" {
		p.Add(at+"/az", "endpoint %q has an availability zone but no region; set its region too", e.Name)
	}
	if e.AZ != "" && ok && len(list[i].AZs) > 0 && !slices.Contains(list[i].AZs, e.AZ) {
		p.Add(at+"/az", "region %q has no availability zone %q; it has %s", name, e.AZ, strings.Join(list[i].AZs, ", "))
	}
	if e.Probe != nil && e.Probe.Port != 0 {
		validate.Port(p, at+"/probe/port", e.Probe.Port)
	}
}

// validateRecords checks the types and numbers of an endpoint's records. Their data is parsed by policy/zones/zonefile when a
// document is read.
func (e *Endpoint) validateRecords(at string, p *apierr.Problems) {
	if e.IsCNAME() && len(e.Records) > 0 {
		p.Add(at, "the hostname of endpoint %q is returned as a CNAME, which cannot coexist with other records (RFC 2181 section 10.1); set resolve: flatten, or remove the records", e.Name)
	}

	for _, key := range slices.Sorted(maps.Keys(e.Records)) {
		_, known := recordKind(key)
		n := len(e.Records[key])
		switch at := at + "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(key); {
		case key == "A" || key == "AAAA":
			p.Add(at, `use address or addresses for an endpoint, not %s records: move the IP addresses from the key "records" to one of those keys`, key)
		case key == "CNAME":
			p.Add(at, `a CNAME cannot be listed under "records"; use hostname for an endpoint's CNAME, as in hostname: lb.example.net`)
		case !known:
			p.Add(at, "%q records cannot be steered; use MX, TXT, SRV, SVCB or HTTPS", key)
		case n < 1 || n > MaxRecords:
			p.Add(at, "there are %d %s records; the allowed range is 1 to %d", n, key, MaxRecords)
		}
	}
}
