package migrate

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// addDynamicRecord turns a dynamic record into a service in steered, or merges it into the name's service for another
// address family.
func (o *octodnsImporter) addDynamicRecord(r *octoRecord, steered map[dnszone.Name]*policy.Service) {
	if !slices.Contains([]string{"A", "AAAA", "CNAME"}, r.Type) {
		o.noteSkipped(r.at, "%s: dynamic %s records are not supported; octoDNS allows A, AAAA and CNAME", r.owner, r.Type)
		return
	}

	steer, ok := o.translateRules(r)
	if !ok {
		return
	}
	if !o.setLastResort(r, &steer) {
		return
	}

	if s := steered[r.owner]; s != nil {
		if err := o.mergeTrees(&s.Steer, &steer); err != nil {
			o.noteSkipped(r.at, "the %s record of %s is steered differently from that name's earlier record of another type, but Meridian uses one set of steering rules for all of a name's record types: %v", r.Type, r.owner, err)
		}
		o.mergeTTL(r.at, s, r.ttl())
		return
	}
	steered[r.owner] = &policy.Service{Names: []dnszone.Name{r.owner}, TTL: o.serviceTTL(r.at, r.ttl(), r.ttl()), Steer: steer}
}

// setLastResort makes a dynamic record's top-level values the unmonitored last resort of steer. It reports whether the
// values are valid.
func (o *octodnsImporter) setLastResort(r *octoRecord, steer *policy.Steering) bool {
	if !isSet(&r.Value) && !isSet(&r.Values) {
		return true
	}

	values, err := o.rdata(r)
	all := policy.Endpoint{Name: "all"} // the values form a single answer
	var addrs []netip.Addr
	for _, v := range values {
		e, parseErr := parseEndpoint("", v)
		if err = cmp.Or(err, parseErr); err == nil && (e.Hostname != "") != (r.Type == "CNAME") {
			err = fmt.Errorf("%q is not a valid %s value", v, r.Type)
		}
		all.Hostname, addrs = e.Hostname, append(addrs, e.Addrs()...)
	}

	if err != nil {
		o.noteSkipped(r.at, `%s: the record is not imported, because its default answer, in the top-level "value" or "values" field, is not valid: %v`, r.owner, err)
		return false
	}

	setAddresses(&all, addrs...)
	if len(values) > 0 {
		backup := policy.Pool{Name: r.owner.String() + "-backup", Endpoints: []policy.Endpoint{all}}
		steer.LastResort = &policy.LastResort{Steering: poolLeaf(o.addPool(backup))}
	}
	return true
}

// translateRules returns the steering tree for a dynamic record's rules.
func (o *octodnsImporter) translateRules(r *octoRecord) (policy.Steering, bool) {
	var list []policy.Branch
	var fallback *policy.Steering
	for i := range r.Dynamic.Rules {
		n := &r.Dynamic.Rules[i]
		at := position{r.at.file, n.Line}
		var rule octoRule
		if err := n.Decode(&rule); err != nil {
			o.noteSkipped(at, "%s: cannot parse the rule: %v", r.owner, err)
			return policy.Steering{}, false
		}

		o.noteKeys(at, r, "dynamic.rules.", rule.Others)
		tree, ok := o.fallbackChain(r, at, rule.Pool)
		switch {
		case !ok:
			return policy.Steering{}, false
		case fallback != nil:
			o.noteSkipped(at, "%s: this rule follows the catch-all rule, which must be last", r.owner)
			continue
		case len(rule.Geos)+len(rule.Subnets) == 0:
			fallback = &tree
			continue
		}

		m := &policy.Match{}
		for _, g := range rule.Geos {
			o.addGeoCode(at, g, m)
		}

		for _, s := range rule.Subnets {
			if p, err := netip.ParsePrefix(s); err == nil {
				m.CIDRs = append(m.CIDRs, p.Masked())
			} else {
				o.noteSkipped(at, "%v", err)
			}
		}
		list = append(list, policy.Branch{Steering: tree, Match: m})
	}

	switch {
	case len(list) > 0:
		return policy.Steering{Geo: list, Default: fallback}, true
	case fallback != nil:
		return *fallback, true
	}

	o.noteSkipped(r.at, "%s: the dynamic record has no rules", r.owner)
	return policy.Steering{}, false
}

// octoGeoCode matches CONTINENT[-COUNTRY[-SUBDIVISION]], as in NA-US-OR.
var octoGeoCode = regexp.MustCompile(`^([A-Z]{2})(?:-([A-Z]{2})(?:-([A-Z0-9]{1,3}))?)?$`)

// addGeoCode adds a location such as "EU", "EU-DE" or "NA-US-CA" to a match.
func (o *octodnsImporter) addGeoCode(at position, code string, m *policy.Match) {
	p := octoGeoCode.FindStringSubmatch(code)
	switch {
	case p == nil:
		o.noteSkipped(at, "%q is not a valid continent, country or subdivision code", code)
	case p[3] != "":
		m.Subdivisions = append(m.Subdivisions, p[2]+"-"+p[3])
	case p[2] != "":
		m.Countries = append(m.Countries, p[2])
	default:
		m.Continents = append(m.Continents, p[1])
	}
}

// fallbackChain returns a failover tree over the named pool and its fallbacks.
func (o *octodnsImporter) fallbackChain(r *octoRecord, at position, name string) (policy.Steering, bool) {
	var list []policy.Steering
	seen := []string{}
	for ; name != ""; name = r.Dynamic.Pools[name].Fallback {
		if slices.Contains(seen, name) {
			o.noteSkipped(at, "%s: the fallbacks of pool %s lead back to %s", r.owner, seen[0], name)
			return policy.Steering{}, false
		}

		seen = append(seen, name)
		p, ok := r.Dynamic.Pools[name]
		if !ok {
			o.noteSkipped(at, "%s: there is no pool %q", r.owner, name)
			return policy.Steering{}, false
		}

		pool, ok := o.translatePool(r, at, name, p)
		if !ok {
			return policy.Steering{}, false
		}
		list = append(list, poolLeaf(pool))
	}

	if len(list) == 0 {
		o.noteSkipped(at, "%s: the rule names no pool", r.owner)
		return policy.Steering{}, false
	}
	return failoverTree(list), true
}

// translatePool adds a pool of a dynamic record and returns its final name.
func (o *octodnsImporter) translatePool(r *octoRecord, at position, name string, p octoPool) (string, bool) {
	pool := policy.Pool{Name: r.owner.String() + "-" + name}
	always := 0
	for i, v := range p.Values {
		e, err := parseEndpoint(fmt.Sprint(i+1), v.Value)
		if err != nil || (e.Hostname != "") != (r.Type == "CNAME") {
			o.noteSkipped(at, "%s: pool %s: %q is not a valid %s value", r.owner, name, v.Value, r.Type)
			return "", false
		}
		if v.Weight != nil && *v.Weight != 1 { // 1 is the default
			e.Weight = new(int(*v.Weight))
		}

		switch v.Status {
		case "down":
			o.noteSkipped(at, "%s: %s has status down and was left out of pool %s", r.owner, v.Value, name)
			continue
		case "up":
			always++
		case "", "obey":
		default:
			o.noteSkipped(at, "%s: the value %s has the unknown status %q, so the status is ignored and health checks decide whether the value is served", r.owner, v.Value, v.Status)
		}
		pool.Endpoints = append(pool.Endpoints, e)
	}

	switch {
	case len(pool.Endpoints) == 0:
		o.noteSkipped(at, "%s: pool %s has no endpoints left (it is empty, or all its values have status down), so the record cannot be imported", r.owner, name)
		return "", false
	case always < len(pool.Endpoints):
		if always > 0 {
			o.noteSkipped(at, `%s: in pool %s, only some values have "status: up" (always up, never checked); Meridian checks either all of a pool's endpoints or none, so it will check them all`, r.owner, name)
		}
		pool.Monitor = o.monitorFor(r)
	}

	return o.addPool(pool), true
}

// monitorFor adds a monitor for a record's health check and returns its name, or "" if it is unsupported. The octoDNS
// default is GET https://NAME/_dns.
func (o *octodnsImporter) monitorFor(r *octoRecord) string {
	c := octoCheck{}
	if r.Octodns.Healthcheck != nil {
		c = *r.Octodns.Healthcheck
	} else {
		o.note(r.at, "%s has no health check; using the octoDNS default, GET https://%s/_dns", r.owner, r.owner)
	}

	protocol := strings.ToUpper(cmp.Or(c.Protocol, "HTTPS"))
	port := cmp.Or(int(c.Port), 443)
	m := monitor.Monitor{Name: strings.ToLower(fmt.Sprintf("%s-%d", protocol, port)), Interval: units.Duration(10 * time.Second)}
	web := &monitor.HTTPCheck{Port: port, Path: cmp.Or(c.Path, "/_dns"), Host: cmp.Or(c.Host, "{service}")}
	switch protocol {
	case "HTTP":
		m.HTTP = web
	case "HTTPS":
		m.HTTPS = web
	case "ICMP":
		m.Name, m.ICMP = "icmp", &monitor.ICMPCheck{}
	case "TCP":
		m.TCP = &monitor.TCPCheck{Port: port}
	default:
		o.noteSkipped(r.at, "%s: %s health checks cannot be imported; the endpoints are unmonitored", r.owner, protocol)
		return ""
	}

	return o.addMonitor(m)
}
