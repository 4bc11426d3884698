package migrate

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zonefile"
)

// Route53Files holds the JSON output of the aws command, and the file names to use in messages. Only Records is
// required.
type Route53Files struct {
	Records, HealthChecks, CIDRBlocks []byte
	RecordsName, ChecksName, CIDRName string
}

// recordSet is a Route 53 ResourceRecordSet.
type recordSet struct {
	Name, Type, SetIdentifier, Region, Failover, HealthCheckId string
	TTL                                                        uint32
	Weight                                                     *int
	MultiValueAnswer                                           bool
	GeoLocation                                                *struct{ ContinentCode, CountryCode, SubdivisionCode string }
	GeoProximityLocation                                       *struct {
		AWSRegion, LocalZoneGroup string
		Bias                      int
		Coordinates               *struct{ Latitude, Longitude string }
	}
	CidrRoutingConfig *struct{ CollectionId, LocationName string }
	ResourceRecords   []struct{ Value string }
	AliasTarget       *struct {
		DNSName              string
		EvaluateTargetHealth bool
	}
	TrafficPolicyInstanceId string

	at    place
	owner policy.Name
}

// hasRoutingPolicy reports whether the set is one of several among which Route 53 chooses.
func (r *recordSet) steered() bool { return r.SetIdentifier != "" }

// routingPolicies reports which of the routing policies with settings the set has.
func (r *recordSet) routing() [6]bool {
	return [...]bool{r.Weight != nil, r.Failover != "", r.Region != "", r.GeoLocation != nil, r.GeoProximityLocation != nil, r.CidrRoutingConfig != nil}
}

// needsService reports whether the set becomes part of a service instead of the zone: it has a routing policy or is an
// alias.
func (r *recordSet) forService() bool { return r.steered() || r.AliasTarget != nil }

// steerableTypes lists the record types that a service can answer with.
var types = []string{"A", "AAAA", "CNAME", "MX", "TXT", "SRV", "HTTPS", "SVCB"}

// route53Importer holds the state of one Route 53 translation.
type route53 struct {
	*builder
	sets   map[policy.Name][]*recordSet
	checks map[string]*healthCheck
	cidrs  map[string][]string // CIDR blocks by location name
	given  Route53Files
	done   map[policy.Name]*tree53
	way    []policy.Name
}

// route53Tree is the translated steering tree of a name, with its answer count and TTL.
type tree53 struct {
	steer   policy.Steering
	answers int
	ttl     uint32
}

// Route53 translates the record sets of a hosted zone.
func Route53(f Route53Files) (*Result, error) {
	r := &route53{builder: &builder{prefix: "route53"}, sets: map[policy.Name][]*recordSet{}, given: f, done: map[policy.Name]*tree53{}}
	list, err := elements(r.builder, f.Records, f.RecordsName, "ResourceRecordSets", func(s *recordSet, at place) { s.at = at })
	if err != nil {
		return nil, err
	}
	if err := r.readChecks(); err != nil {
		return nil, err
	}
	var order []policy.Name
	for i := range list {
		s := &list[i]
		s.Type = strings.ToUpper(strings.TrimSpace(s.Type))
		if s.owner, err = parseName53(s.Name); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", s.at.file, s.at.line, err)
		}
		if s.TrafficPolicyInstanceId != "" {
			r.left(s.at, "%s comes from a traffic policy; only its record sets are translated", s.owner)
		}
		if r.sets[s.owner] == nil {
			order = append(order, s.owner)
		}
		r.sets[s.owner] = append(r.sets[s.owner], s)
	}
	if len(order) > 0 {
		r.prefix = zoneOfAll(order).String()
	}
	r.plain(list)
	for _, n := range order {
		i := slices.IndexFunc(r.sets[n], (*recordSet).forService)
		if i < 0 {
			continue
		}
		if t := r.tree(n); t != nil {
			ttl := policy.Seconds(cmp.Or(t.ttl, policy.DefaultTTL))
			first := r.sets[n][i]
			r.service(first.at, policy.Service{Name: n, TTL: r.ttl(first.at, ttl, ttl), Steer: t.steer, Answers: t.answers})
		}
	}
	return r.finish()
}

// addStaticZone builds the zone from the record sets that do not need a service.
func (r *route53) plain(list []recordSet) {
	i := slices.IndexFunc(list, func(s recordSet) bool { return s.Type == "SOA" })
	if i < 0 {
		r.left(place{file: r.given.RecordsName}, "there is no SOA record, so the zone is not written; export all record sets of the hosted zone")
		return
	}
	zone := policy.NewZone(list[i].owner)
	for _, s := range list {
		if s.forService() {
			continue
		}
		if err := addRecords(zone, s.owner, s.Type, s.TTL, values(&s)); err != nil {
			r.left(s.at, "%s %s: %v", s.owner, s.Type, err)
		}
	}
	r.addZone(place{file: r.given.RecordsName}, zone)
}

// parseRoute53Name parses a DNS name with Route 53's octal escapes.
func parseName53(text string) (policy.Name, error) { return policy.ParseName(decimal(text)) }

// octalToDecimalEscapes converts the octal escapes in Route 53's names and values to the decimal escapes of zone files.
func decimal(text string) string {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		b.WriteByte(text[i])
		if text[i] != '\\' || i+1 == len(text) {
			continue
		}
		if i+3 < len(text) {
			if n, err := strconv.ParseUint(text[i+1:i+4], 8, 8); err == nil {
				fmt.Fprintf(&b, "%03d", n)
				i += 3
				continue
			}
		}
		i++
		b.WriteByte(text[i])
	}
	return b.String()
}

// commonAncestor returns the closest name that all names are at or below. If that is the root, it returns the first
// name.
func zoneOfAll(names []policy.Name) policy.Name {
	zone := names[0]
	for _, n := range names {
		for !n.Under(zone) {
			zone = zone.Parent()
		}
	}
	if zone == policy.Root {
		return names[0]
	}
	return zone
}

// addRecords parses records in zone file syntax and stores them in zone as one RRset.
func addRecords(zone *policy.Zone, owner policy.Name, typ string, ttl uint32, data []string) error {
	t, err := zonefile.ParseType(typ)
	if err == nil {
		err = zonefile.Storable(t)
	}
	if err != nil {
		return err
	}
	set := policy.RRset{Type: t, TTL: ttl}
	for _, text := range data {
		rdata, err := zonefile.ParseRData(t, text, policy.Root)
		if err != nil {
			return err
		}
		set.Data = append(set.Data, rdata)
	}
	slices.SortFunc(set.Data, bytes.Compare)
	set.Data = slices.CompactFunc(set.Data, bytes.Equal)
	return zone.Set(owner, set)
}

// addZone adds a zone to the result and notes its errors. An invalid zone is still written, so that the user can repair
// it.
func (b *builder) addZone(at place, zone *policy.Zone) {
	mistakes, _ := zonefile.Check(zone)
	for _, p := range mistakes {
		b.left(at, "zone %s must be repaired before it can be imported: %s", zone.Name, p.Message)
	}
	b.zones = append(b.zones, zone)
}

// recordValues returns a set's values in zone file syntax.
func values(s *recordSet) (list []string) {
	for _, v := range s.ResourceRecords {
		list = append(list, decimal(v.Value))
	}
	return list
}

// treeForName translates each record type of a name and merges the trees. It returns nil, after noting the reason, if
// the name cannot be translated. Results are cached.
func (r *route53) tree(n policy.Name) *tree53 {
	if t, ok := r.done[n]; ok {
		return t
	}
	if i := slices.Index(r.way, n); i >= 0 {
		r.left(r.sets[n][0].at, "%s is an alias that leads back to itself", n)
		return nil
	}
	r.way = append(r.way, n)
	defer func() { r.way = r.way[:len(r.way)-1] }()
	var whole *tree53
	for _, typ := range types {
		group := r.group(n, typ)
		if len(group) == 0 {
			continue
		}
		t := r.ofType(n, typ, group)
		switch {
		case t == nil:
		case whole == nil:
			whole = t
		default:
			if err := r.merge(&whole.steer, &t.steer); err != nil {
				r.left(group[0].at, "the %s records of %s are steered differently from the previous ones, but a name can have only one steering tree: %v", typ, n, err)
				continue
			}
			if t.ttl != 0 && whole.ttl != 0 && t.ttl != whole.ttl {
				r.note(group[0].at, "%s: has TTLs of %d and %d s; using the smaller", n, whole.ttl, t.ttl)
			}
			whole.ttl = min(cmp.Or(whole.ttl, t.ttl), cmp.Or(t.ttl, whole.ttl))
			whole.answers = max(whole.answers, t.answers)
		}
	}
	for _, s := range r.sets[n] {
		if s.forService() && !slices.Contains(types, s.Type) {
			r.left(s.at, "%s: %s records cannot be steered", n, s.Type)
		}
	}
	r.done[n] = whole
	return whole
}

// steeredSets returns the sets of a name and type that form its tree: those that need a service or, if the name has
// none, as for an alias target, its plain A, AAAA or CNAME sets.
func (r *route53) group(n policy.Name, typ string) (list []*recordSet) {
	plain := !slices.ContainsFunc(r.sets[n], (*recordSet).forService) && slices.Contains([]string{"A", "AAAA", "CNAME"}, typ)
	for _, s := range r.sets[n] {
		if s.Type == typ && (plain || s.forService()) {
			list = append(list, s)
		}
	}
	return list
}

// multivalueTree translates multivalue routing: one pool of all endpoints if they share a monitor, or else a weighted
// tree over the branches.
func (r *route53) together(n policy.Name, branches []policy.Branch) policy.Steering {
	pool := policy.Pool{Name: n.String()}
	for i, b := range branches {
		p := r.findPool(b.Pool)
		if b.Pool == "" || i > 0 && p.Monitor != pool.Monitor || len(pool.Endpoints) == policy.MaxEndpoints {
			return policy.Steering{Weighted: branches}
		}
		pool.Monitor = p.Monitor
		pool.Endpoints = append(pool.Endpoints, p.Endpoints...)
	}
	return inPool(r.pool(pool))
}

// treeForType translates the record sets of one name and type according to their routing policy. It returns nil on
// failure.
func (r *route53) ofType(n policy.Name, typ string, group []*recordSet) *tree53 {
	t := &tree53{}
	var branches []policy.Branch
	var from []*recordSet
	for _, s := range group {
		child, answers, ok := r.leaf(s)
		if !ok {
			continue
		}
		if s.TTL != 0 {
			t.ttl = min(cmp.Or(t.ttl, s.TTL), s.TTL)
		}
		t.answers = max(t.answers, answers)
		branches = append(branches, policy.Branch{Steering: child})
		from = append(from, s)
	}
	if len(branches) == 0 {
		r.left(group[0].at, "%s %s: none of its record sets can be translated", n, typ)
		return nil
	}
	first := from[0]
	switch {
	case !first.steered():
		t.steer = branches[0].Steering
	case slices.ContainsFunc(from, func(s *recordSet) bool { return s.routing() != first.routing() }):
		r.left(first.at, "%s %s: its record sets have different routing policies, which Route 53 does not allow; export them again", n, typ)
		return nil
	case first.Weight != nil:
		for i := range branches {
			branches[i].Weight = from[i].Weight
		}
		t.steer = policy.Steering{Weighted: branches}
	case first.Failover != "":
		t.steer = primaryFirst(branches, from)
	case first.Region != "":
		t.steer = r.latency(branches, from)
	case first.GeoLocation != nil:
		t.steer = r.location(branches, from)
	case first.GeoProximityLocation != nil:
		t.steer = r.proximity(branches, from)
	case first.CidrRoutingConfig != nil:
		t.steer = r.cidr(branches, from)
	case first.MultiValueAnswer:
		t.steer, t.answers = r.together(n, branches), 8
	default:
		r.left(first.at, "%s %s: its routing policy has no equivalent in Meridian", n, typ)
		return nil
	}
	if len(branches) == 1 && (first.Weight != nil || first.Failover != "") {
		t.steer = branches[0].Steering
	}
	if kind, children := t.steer.Kind(); kind == "geo" && len(children) == 0 {
		r.left(first.at, "%s %s: none of its locations can be translated", n, typ)
		return nil
	}
	return t
}

// primaryFirst returns a failover tree with the PRIMARY branches before the SECONDARY ones.
func primaryFirst(branches []policy.Branch, from []*recordSet) policy.Steering {
	s := policy.Steering{Failover: []policy.Branch{}}
	for _, role := range []string{"PRIMARY", "SECONDARY"} {
		for i, f := range from {
			if f.Failover == role {
				s.Failover = append(s.Failover, branches[i])
			}
		}
	}
	return s
}

func number(text string) (float64, bool) {
	f, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	return f, err == nil
}
