package migrate

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
)

// octoRecord is a record in an octoDNS zone file. Others collects the keys that the importer does not support.
type octoRecord struct {
	Type    string
	TTL     *octoNumber
	Value   yaml.Node
	Values  yaml.Node
	Geo     yaml.Node
	Dynamic *struct {
		Pools map[string]octoPool
		Rules []yaml.Node
	}
	Octodns struct {
		Healthcheck *octoCheck
		Ignored     bool
		Lenient     bool
		Others      map[string]any `yaml:",inline"`
	}
	Others map[string]any `yaml:",inline"`

	at    position
	owner policy.Name
}

// octoPool is a pool of a dynamic octoDNS record.
type octoPool struct {
	Fallback string
	Values   []struct {
		Value, Status string
		Weight        *octoNumber
	}
}

// octoRule maps locations and subnets to a pool of a dynamic octoDNS record.
type octoRule struct {
	Pool          string
	Geos, Subnets []string
}

// octoCheck holds the octodns.healthcheck settings of a record.
type octoCheck struct {
	Host, Path, Protocol string
	Port                 octoNumber
	Others               map[string]any `yaml:",inline"`
}

// octoNumber is a non-negative YAML integer, which may be quoted.
type octoNumber int

func (n *octoNumber) UnmarshalYAML(v *yaml.Node) error {
	i, err := strconv.ParseUint(v.Value, 10, 31)
	if err != nil {
		return fmt.Errorf("line %d: %q is not a number", v.Line, v.Value)
	}
	*n = octoNumber(i)
	return nil
}

// octodnsImporter holds the state of one octoDNS translation.
type octodnsImporter struct {
	*builder
	apex policy.Name
	zone *policy.Zone
}

// Octodns translates an octoDNS zone file such as "example.com.yaml". If name is empty, the zone's name comes from the
// file's.
func Octodns(text []byte, file string, name policy.Name) (*Result, error) {
	if name == "" {
		n, err := policy.ParseName(strings.TrimSuffix(strings.TrimSuffix(filepath.Base(file), ".yaml"), ".yml"))
		if err != nil || file == "-" {
			return nil, fmt.Errorf("%s: cannot tell the zone from the file name; name it like example.com.yaml or pass --name", file)
		}
		name = n
	}
	root, err := document.Tree(text, file)
	if err != nil {
		return nil, err
	}
	if root == nil || root.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("%s: expected a mapping of names to records", file)
	}
	o := &octodnsImporter{builder: &builder{prefix: name.String()}, apex: name, zone: policy.NewZone(name)}
	steered := map[policy.Name]*policy.Service{}
	var order []*octoRecord
	top := root.Content
	for i := 0; i+1 < len(top); i += 2 {
		list := []*yaml.Node{top[i+1]}
		if top[i+1].Kind == yaml.SequenceNode {
			list = top[i+1].Content
		}
		for _, n := range list {
			r := &octoRecord{at: position{file, n.Line}}
			if err := n.Decode(r); err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
			owner, err := absoluteName(cmp.Or(top[i].Value, "@"), name)
			if err != nil {
				o.noteSkipped(r.at, "%v", err)
				continue
			}
			r.owner = owner
			order = append(order, r)
		}
	}
	for _, r := range order {
		o.noteUnknownKeys(r)
		switch {
		case r.Octodns.Ignored:
			o.note(r.at, "%s %s is marked as ignored and was skipped", r.owner, r.Type)
		case r.Dynamic != nil:
			o.addDynamicRecord(r, steered)
		case !r.Geo.IsZero():
			o.noteSkipped(r.at, "%s %s: geo is octoDNS's legacy format; convert it to dynamic. Its values were added to the zone as static records", r.owner, r.Type)
			fallthrough
		default:
			o.addStaticRecord(r)
		}
	}
	o.finishZone(position{file: file})
	for _, r := range order {
		if s := steered[r.owner]; s != nil {
			o.addService(r.at, *s)
			delete(steered, r.owner)
		}
	}
	return o.finish()
}

// noteUnknownKeys notes each key of a record that the importer does not support.
func (o *octodnsImporter) noteUnknownKeys(r *octoRecord) {
	for _, key := range slices.Sorted(maps.Keys(r.Others)) {
		o.noteSkipped(r.at, "%s %s: %s", r.owner, r.Type, key)
	}
	for _, key := range slices.Sorted(maps.Keys(r.Octodns.Others)) {
		o.noteSkipped(r.at, "%s %s: octodns.%s is provider-specific", r.owner, r.Type, key)
	}
	if c := r.Octodns.Healthcheck; c != nil {
		for _, key := range slices.Sorted(maps.Keys(c.Others)) {
			o.noteSkipped(r.at, "%s %s: octodns.healthcheck.%s is not supported", r.owner, r.Type, key)
		}
	}
}

// finishZone adds the SOA record, which octoDNS leaves to the provider, and adds the zone to the result.
func (o *octodnsImporter) finishZone(at position) {
	server := policy.MustName("ns1." + o.apex.FQDN())
	if len(o.apex)+4 > policy.MaxName {
		server = o.apex
	}
	if owner := o.zone.Owner(o.apex); owner != nil && owner.Find(policy.TypeNS) != nil {
		server = policy.Name(owner.Find(policy.TypeNS).Data[0])
	} else {
		o.noteSkipped(at, "zone %s has no NS record: add NS records for your nodes before you import it", o.apex)
	}
	soa := fmt.Sprintf("%s hostmaster.%s 1 7200 1800 1209600 300", server.FQDN(), o.apex.FQDN())
	if err := addRecords(o.zone, o.apex, "SOA", 3600, []string{soa}); err != nil {
		o.noteSkipped(at, "%v", err)
	}
	o.note(at, "octoDNS has no SOA record, so this one was added: %s", soa)
	o.addZone(at, o.zone)
}

// addStaticRecord adds a record that is not steered to the zone.
func (o *octodnsImporter) addStaticRecord(r *octoRecord) {
	ttl := uint32(defaultRecordTTL)
	if r.TTL != nil {
		ttl = uint32(*r.TTL)
	}
	data, err := octoRData(r)
	if err == nil {
		err = addRecords(o.zone, r.owner, r.Type, ttl, data)
	}
	if err != nil {
		o.noteSkipped(r.at, "%s %s: %v", r.owner, r.Type, err)
	}
}

// addDynamicRecord turns a dynamic record into a service in steered, or merges it into the name's service for another
// address family.
func (o *octodnsImporter) addDynamicRecord(r *octoRecord, steered map[policy.Name]*policy.Service) {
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
			o.noteSkipped(r.at, "the %s record of %s is steered differently from the previous one, but a name can have only one steering tree: %v", r.Type, r.owner, err)
		}
		return
	}
	ttl := policy.Seconds(defaultRecordTTL)
	if r.TTL != nil {
		ttl = policy.Seconds(*r.TTL)
	}
	steered[r.owner] = &policy.Service{Names: []policy.Name{r.owner}, TTL: o.serviceTTL(r.at, ttl, ttl), Steer: steer}
}

// setLastResort makes a dynamic record's top-level values the unmonitored last resort of steer. It reports whether the
// values are valid.
func (o *octodnsImporter) setLastResort(r *octoRecord, steer *policy.Steering) bool {
	if (r.Value.IsZero() || r.Value.Tag == "!!null") && r.Values.IsZero() {
		return true
	}
	values, err := octoRData(r)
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
		o.noteSkipped(r.at, "%s: last resort: %v", r.owner, err)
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
		tree, ok := o.fallbackChain(r, at, rule.Pool)
		switch {
		case !ok:
			return policy.Steering{}, false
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
			e.Weight = ptr(int(*v.Weight))
		}
		switch v.Status {
		case "down":
			o.noteSkipped(at, "%s: %s has status down and was left out of pool %s", r.owner, v.Value, name)
			continue
		case "up":
			always++
		}
		pool.Endpoints = append(pool.Endpoints, e)
	}
	switch {
	case len(pool.Endpoints) == 0:
		o.noteSkipped(at, "%s: pool %s has no endpoints left", r.owner, name)
		return "", false
	case always < len(pool.Endpoints):
		if always > 0 {
			o.noteSkipped(at, "%s: pool %s: status up is only supported for a whole pool, so all its endpoints are monitored", r.owner, name)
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
	m := policy.Monitor{Name: strings.ToLower(fmt.Sprintf("%s-%d", protocol, port)), Interval: policy.Duration(10 * time.Second)}
	web := &policy.HTTPCheck{Port: port, Path: cmp.Or(c.Path, "/_dns"), Host: cmp.Or(c.Host, "{service}")}
	switch protocol {
	case "HTTP":
		m.HTTP = web
	case "HTTPS":
		m.HTTPS = web
	case "TCP":
		m.TCP = &policy.TCPCheck{Port: port}
	default:
		o.noteSkipped(r.at, "%s: %s health checks cannot be imported; the endpoints are unmonitored", r.owner, protocol)
		return ""
	}
	return o.addMonitor(m)
}
