package policy

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
)

func (o *Pool) validate(at string, regions, monitors map[string]int, list []Region, all []Monitor, p *Problems) {
	if o.Monitor != "" {
		if _, ok := monitors[o.Monitor]; !ok {
			p.Add(at+"/monitor", "there is no monitor %q", o.Monitor)
		}
	}
	if o.Monitor != "" && o.Monitors != nil {
		p.Add(at+"/monitors", "pool %q has both monitor (%s) and monitors; use only one", o.Name, o.Monitor)
	}
	o.Monitors.Validate(at+"/monitors", monitors, p)
	for i := range o.Endpoints {
		e, at := &o.Endpoints[i], fmt.Sprintf("%s/endpoints/%d", at, i)
		if _, ok := monitors[e.Monitor]; e.Monitor != "" && !ok {
			p.Add(at+"/monitor", "there is no monitor %q", e.Monitor)
		}
		if e.Monitor != "" && e.Monitors != nil {
			p.Add(at+"/monitors", "endpoint %q has both monitor (%s) and monitors; use only one", e.Name, e.Monitor)
		}
		e.Monitors.Validate(at+"/monitors", monitors, p)
	}
	if o.Region != "" {
		if _, ok := regions[o.Region]; !ok {
			p.Add(at+"/region", "there is no region %q", o.Region)
		}
	}
	if len(o.Endpoints) == 0 {
		p.Add(at+"/endpoints", "pool %q needs at least one endpoint", o.Name)
	}
	if len(o.Endpoints) > MaxEndpoints {
		p.Add(at+"/endpoints", "pool %q has %d endpoints; the limit is %d", o.Name, len(o.Endpoints), MaxEndpoints)
	}
	o.MinAvailable.Validate(at+"/minAvailable", "minAvailable", len(o.Endpoints), p)
	if o.PanicThreshold != 0 {
		o.PanicThreshold.Validate(at+"/panicThreshold", "panicThreshold", p)
		if !slices.ContainsFunc(o.Endpoints, func(e Endpoint) bool { return o.SetOf(&e) != nil }) {
			p.Add(at+"/panicThreshold", "panicThreshold has no effect because pool %q has no monitor; add a monitor, or remove panicThreshold", o.Name)
		}
	}
	o.Capacity.validate(at+"/capacity", p)
	o.validateOnDrain(at, monitors, all, p)
	if o.Unconfirmed != "" {
		oneOf(p, at+"/unconfirmed", "unconfirmed", o.Unconfirmed, UnconfirmedKeep, UnconfirmedRefuse)
		if !o.allMonitoredBy(monitors, all, (*Monitor).SeesRoles) {
			p.Add(at+"/unconfirmed", "unconfirmed applies to a database primary, but not every endpoint of pool %q has a monitor that observes roles; add role: observe to the monitor (roles for http and https), or remove unconfirmed", o.Name)
		}
	}
	names := map[string]bool{}
	addrs := map[netip.Addr]string{}
	for i := range o.Endpoints {
		e, at := &o.Endpoints[i], fmt.Sprintf("%s/endpoints/%d", at, i)
		if err := CheckLabel(e.Name); err != nil {
			p.Add(at+"/name", "%v", err)
		} else if names[e.Name] {
			p.Add(at+"/name", "pool %q already has an endpoint named %q", o.Name, e.Name)
		}
		names[e.Name] = true
		e.validate(at, o, regions, list, p)
		for _, a := range e.Addrs() {
			if other, ok := addrs[a]; ok {
				p.Add(at, "address %s is already used by endpoint %q", a, other)
			}
			addrs[a] = e.Name
		}
	}
}

func (e *Endpoint) validate(at string, pool *Pool, regions map[string]int, list []Region, p *Problems) {
	addrs := e.Addrs()
	switch {
	case e.Hostname != "" && len(addrs) > 0:
		p.Add(at, "endpoint %q has both a hostname (%s) and an address (%s); use only one", e.Name, e.Hostname, addrs[0])
	case e.Hostname == "" && len(addrs) == 0 && len(e.Records) == 0:
		p.Add(at, "endpoint %q needs an address, a hostname or records", e.Name)
	case e.Hostname == "" && len(addrs) == 0 && pool.SetOf(e) != nil && (e.Probe == nil || !e.Probe.Address.IsValid()):
		p.Add(at, "endpoint %q has only records, so there is no address to probe; set probe: {address: ...}, or move it to a pool without a monitor", e.Name)
	}
	switch {
	case e.Resolve != "" && e.Resolve != "flatten":
		p.Add(at+"/resolve", "unknown resolve value %q; use flatten, or omit it to return the hostname as a CNAME", e.Resolve)
	case e.Resolve != "" && e.Hostname == "":
		p.Add(at+"/resolve", "resolve applies only to a hostname, and endpoint %q has none", e.Name)
	}
	e.validateRecords(at+"/records", p)
	for _, a := range addrs {
		switch {
		case !a.IsValid() || a.Zone() != "":
			p.Add(at, "address %q is not valid in an A or AAAA record", a)
		case a.Is4In6():
			p.Add(at, "address %s is IPv4 written as IPv6; write %s", a, a.Unmap())
		case a.IsUnspecified() || a.IsMulticast():
			p.Add(at, "%s is not a host address", a)
		}
	}
	if w := e.WeightOr1(); w < 0 || w > MaxWeight {
		p.Add(at+"/weight", "weight must be between 0 and %d, not %d", MaxWeight, w)
	}
	name := e.RegionOr(pool)
	i, ok := regions[name]
	if e.Region != "" && !ok {
		p.Add(at+"/region", "there is no region %q", e.Region)
	}
	if e.AZ != "" && !ok && e.Region == "" && pool.Region == "" {
		p.Add(at+"/az", "endpoint %q has an availability zone but no region", e.Name)
	}
	if e.AZ != "" && ok && len(list[i].AZs) > 0 && !slices.Contains(list[i].AZs, e.AZ) {
		p.Add(at+"/az", "region %q has no availability zone %q; it has %s", name, e.AZ, strings.Join(list[i].AZs, ", "))
	}
	if e.Probe != nil && e.Probe.Port != 0 {
		port(p, at+"/probe/port", e.Probe.Port)
	}
}

// validateRecords checks the types and numbers of an endpoint's records. Their data is parsed by policy/zonefile when a
// document is read.
func (e *Endpoint) validateRecords(at string, p *Problems) {
	if e.Alias() && len(e.Records) > 0 {
		p.Add(at, "the hostname of endpoint %q is returned as a CNAME, which cannot coexist with other records (RFC 2181 section 10.1); set resolve: flatten, or remove the records", e.Name)
	}
	for _, key := range slices.Sorted(maps.Keys(e.Records)) {
		_, known := recordKind(key)
		n := len(e.Records[key])
		switch at := at + "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(key); {
		case key == "A" || key == "AAAA":
			p.Add(at, "use address or addresses for an endpoint, not %s records", key)
		case key == "CNAME":
			p.Add(at, "use hostname for an endpoint's CNAME")
		case !known:
			p.Add(at, "%q records cannot be steered; use MX, TXT, SRV, SVCB or HTTPS", key)
		case n < 1 || n > MaxRecords:
			p.Add(at, "there are %d %s records; the allowed range is 1 to %d", n, key, MaxRecords)
		}
	}
}
