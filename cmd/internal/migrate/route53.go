package migrate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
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
	TTL                                                        *uint32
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
		HostedZoneId         irrelevant // DNSName identifies the target
		EvaluateTargetHealth bool
	}
	TrafficPolicyInstanceId string

	origin
	owner  dnszone.Name
	copied bool // an alias that was replaced by its target's static records
}

// route53TTL is the TTL, in seconds, where the export has none. Route 53 gives it to an alias to a load balancer.
const route53TTL = 60

// ttl returns the set's TTL. If it has none, that is 0 for an alias, which takes its target's, and otherwise the default.
func (r *recordSet) ttl() uint32 {
	switch {
	case r.TTL != nil:
		return *r.TTL
	case r.AliasTarget != nil:
		return 0
	}
	return route53TTL
}

// hasRoutingPolicy reports whether the set is one of several among which Route 53 chooses.
func (r *recordSet) hasRoutingPolicy() bool { return r.SetIdentifier != "" }

// routingPolicies reports which of the routing policies with settings the set has.
func (r *recordSet) routingPolicies() [6]bool {
	return [...]bool{r.Weight != nil, r.Failover != "", r.Region != "", r.GeoLocation != nil, r.GeoProximityLocation != nil, r.CidrRoutingConfig != nil}
}

// needsService reports whether the set becomes part of a service instead of the zone: it has a routing policy or is an
// alias.
func (r *recordSet) needsService() bool {
	return r.hasRoutingPolicy() || (r.AliasTarget != nil && !r.copied)
}

// setKey identifies the records of one name and type.
type setKey struct {
	name dnszone.Name
	typ  string
}

// steerableTypes lists the record types that a service can answer with.
var steerableTypes = []string{"A", "AAAA", "CNAME", "MX", "TXT", "SRV", "HTTPS", "SVCB"}

// route53Importer holds the state of one Route 53 translation.
type route53Importer struct {
	*builder
	sets      map[dnszone.Name][]*recordSet
	checks    map[string]*healthCheck
	cidrs     map[string][]string // CIDR blocks by location name
	files     Route53Files
	trees     map[setKey]*route53Tree
	resolving []setKey
}

// route53Tree is the translated steering tree of a name, with its answer count and TTL.
type route53Tree struct {
	steer   policy.Steering
	answers int
	ttl     uint32
	// evaluated lists the external aliases whose health Route 53 would pass on to a routing policy above this tree.
	evaluated []*recordSet
}

// Route53 translates the record sets of a hosted zone.
func Route53(f Route53Files) (*Result, error) {
	r := &route53Importer{builder: &builder{prefix: "route53"}, sets: map[dnszone.Name][]*recordSet{}, files: f, trees: map[setKey]*route53Tree{}}
	list, err := readAWSList[recordSet](r.builder, f.Records, f.RecordsName, "ResourceRecordSets")
	if err != nil {
		return nil, err
	}
	if err := r.readChecksAndCIDRs(); err != nil {
		return nil, err
	}

	var order []dnszone.Name
	for i := range list {
		s := &list[i]
		s.Type = strings.ToUpper(strings.TrimSpace(s.Type))
		if s.owner, err = parseRoute53Name(s.Name); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", s.at.file, s.at.line, err)
		}

		r.noteUnusedFields(s)
		if r.sets[s.owner] == nil {
			order = append(order, s.owner)
		}
		r.sets[s.owner] = append(r.sets[s.owner], s)
	}

	if len(order) > 0 {
		r.prefix = commonAncestor(order).String()
	}

	r.copyStaticTargets(list)
	r.addStaticZone(list)
	for _, n := range order {
		i := slices.IndexFunc(r.sets[n], (*recordSet).needsService)
		if i < 0 {
			continue
		}
		if t := r.treeForName(n); t != nil {
			ttl := units.Seconds(cmp.Or(t.ttl, route53TTL))
			first := r.sets[n][i]
			r.addService(first.at, policy.Service{Name: n, TTL: r.serviceTTL(first.at, ttl, ttl), Steer: t.steer, Answers: t.answers})
		}
	}

	return r.finish()
}

// noteUnusedFields reports the fields of a record set that are unknown, or that do not apply to its kind.
func (r *route53Importer) noteUnusedFields(s *recordSet) {
	r.noteUnknown(s.at, s.owner.String()+" "+s.Type, s.unknown...)
	policies := 0
	for _, set := range s.routingPolicies() {
		if set {
			policies++
		}
	}

	if s.MultiValueAnswer {
		policies++
	}

	for _, c := range []struct {
		is   bool
		text string
	}{
		{s.TrafficPolicyInstanceId != "", "comes from a traffic policy; only its record sets are translated"},
		{policies > 1, "has several routing policies in one record set; only one is used"},
		{policies > 0 && !s.hasRoutingPolicy(), "has a routing policy but no SetIdentifier; the policy is skipped"},
		{s.Failover != "" && s.Failover != "PRIMARY" && s.Failover != "SECONDARY", "has a Failover value other than PRIMARY or SECONDARY"},
		{s.AliasTarget != nil && len(s.ResourceRecords) > 0, "has both an alias and values; the values are skipped"},
		{s.AliasTarget == nil && len(s.ResourceRecords) == 0, "has a record set without values"},
		{s.TTL == nil && s.AliasTarget == nil && len(s.ResourceRecords) > 0, fmt.Sprintf("has a record set without a TTL; the default of %d s is used", route53TTL)},
		{s.HealthCheckId != "" && !s.needsService(), "has a health check but no routing policy; it stays a static record, unmonitored"},
	} {
		if c.is {
			r.noteSkipped(s.at, "%s %s", s.owner, c.text)
		}
	}
}

// addStaticZone builds the zone from the record sets that do not need a service.
func (r *route53Importer) addStaticZone(list []recordSet) {
	i := slices.IndexFunc(list, func(s recordSet) bool { return s.Type == "SOA" })
	if i < 0 {
		r.noteSkipped(position{file: r.files.RecordsName}, "there is no SOA record, so the zone is not written; export all record sets of the hosted zone")
		return
	}

	zone := dnszone.New(list[i].owner)
	for _, s := range list {
		if s.needsService() {
			continue
		}
		if err := addRecords(zone, s.owner, s.Type, s.ttl(), recordValues(&s)); err != nil {
			r.noteSkipped(s.at, "%s %s: %v", s.owner, s.Type, err)
		}
	}
	r.addZone(position{file: r.files.RecordsName}, zone)
}

// parseRoute53Name parses a DNS name with Route 53's octal escapes.
func parseRoute53Name(text string) (dnszone.Name, error) {
	return dnszone.ParseName(octalToDecimalEscapes(text))
}

// octalToDecimalEscapes converts the octal escapes in Route 53's names and values to the decimal escapes of zone files.
func octalToDecimalEscapes(text string) string {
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
func commonAncestor(names []dnszone.Name) dnszone.Name {
	zone := names[0]
	for _, n := range names {
		for !n.Under(zone) {
			zone = zone.Parent()
		}
	}

	if zone == dnszone.Root {
		return names[0]
	}
	return zone
}

// recordValues returns a set's values in zone file syntax.
func recordValues(s *recordSet) (list []string) {
	for _, v := range s.ResourceRecords {
		list = append(list, octalToDecimalEscapes(v.Value))
	}
	return list
}

// treeForName translates each record type of a name and merges the trees. It returns nil, after noting the reason, if
// the name cannot be translated.
func (r *route53Importer) treeForName(n dnszone.Name) *route53Tree {
	var whole *route53Tree
	for _, typ := range steerableTypes {
		group := r.setsOf(setKey{n, typ})
		if !slices.ContainsFunc(group, (*recordSet).needsService) {
			continue
		}

		t := r.treeFor(setKey{n, typ})
		switch {
		case t == nil:
		case whole == nil:
			whole = new(*t)
		default:
			if err := r.mergeTrees(&whole.steer, &t.steer); err != nil {
				r.noteSkipped(group[0].at, "the %s records of %s are steered differently from that name's records of another type, but Meridian uses one set of steering rules for all of a name's record types: %v", typ, n, err)
				continue
			}
			if t.ttl != 0 && whole.ttl != 0 && t.ttl != whole.ttl {
				r.note(group[0].at, "%s: its record sets have TTLs of %d and %d s, but a service has only one TTL; using the smaller", n, whole.ttl, t.ttl)
			}
			whole.ttl = min(cmp.Or(whole.ttl, t.ttl), cmp.Or(t.ttl, whole.ttl))
			whole.answers = max(whole.answers, t.answers)
		}
	}

	for _, s := range r.sets[n] {
		if s.needsService() && !slices.Contains(steerableTypes, s.Type) {
			r.noteSkipped(s.at, "%s: %s records cannot be steered", n, s.Type)
		}
	}
	return whole
}

// setsOf returns the record sets of one name and type.
func (r *route53Importer) setsOf(key setKey) (list []*recordSet) {
	for _, s := range r.sets[key.name] {
		if s.Type == key.typ {
			list = append(list, s)
		}
	}
	return list
}

// treeFor is like treeForType, but detects loops of aliases and caches its results.
func (r *route53Importer) treeFor(key setKey) *route53Tree {
	if t, ok := r.trees[key]; ok {
		return t
	}

	group := r.setsOf(key)
	if slices.Contains(r.resolving, key) {
		r.noteSkipped(group[0].at, "%s is an alias that leads back to itself", key.name)
		return nil
	}

	r.resolving = append(r.resolving, key)
	t := r.treeForType(key.name, key.typ, group)
	r.resolving = r.resolving[:len(r.resolving)-1]
	r.trees[key] = t
	return t
}

// treeForType translates the record sets of one name and type according to their routing policy. It returns nil on
// failure.
func (r *route53Importer) treeForType(n dnszone.Name, typ string, group []*recordSet) *route53Tree {
	t := &route53Tree{}
	var branches []policy.Branch
	var from []*recordSet
	for _, s := range group {
		child := r.translateRecordSet(s)
		if child == nil {
			continue
		}

		if child.ttl != 0 {
			if t.ttl != 0 && t.ttl != child.ttl {
				r.note(s.at, "%s: its record sets have TTLs of %d and %d s, but a service has only one TTL; using the smaller", n, t.ttl, child.ttl)
			}
			t.ttl = min(cmp.Or(t.ttl, child.ttl), child.ttl)
		}

		t.answers = max(t.answers, child.answers)
		t.evaluated = append(t.evaluated, child.evaluated...)
		branches = append(branches, policy.Branch{Steering: child.steer})
		from = append(from, s)
	}

	if len(branches) == 0 {
		r.noteSkipped(group[0].at, "%s %s: none of its record sets can be translated", n, typ)
		return nil
	}

	first := from[0]
	if first.hasRoutingPolicy() {
		r.noteTargetHealth(t.evaluated)
	}

	switch {
	case !first.hasRoutingPolicy():
		for _, s := range from[1:] {
			r.noteSkipped(s.at, "%s %s: an earlier record set of this type has no routing policy, so this one is skipped", n, typ)
		}
		t.steer = branches[0].Steering
	case slices.ContainsFunc(from, func(s *recordSet) bool { return s.routingPolicies() != first.routingPolicies() }):
		r.noteSkipped(first.at, "%s %s: its record sets have different routing policies, which Route 53 does not allow; export them again", n, typ)
		return nil
	case first.Weight != nil:
		for i := range branches {
			branches[i].Weight = from[i].Weight
		}
		t.steer = policy.Steering{Weighted: branches}
	case first.Failover != "":
		t.steer = primaryFirst(branches, from)
	case first.Region != "":
		t.steer = r.latencyTree(branches, from)
	case first.GeoLocation != nil:
		t.steer = r.geolocationTree(branches, from)
	case first.GeoProximityLocation != nil:
		t.steer = r.geoproximityTree(branches, from)
	case first.CidrRoutingConfig != nil:
		t.steer = r.cidrTree(branches, from)
	case first.MultiValueAnswer:
		t.steer, t.answers = r.multivalueTree(n, branches), 8
	default:
		r.noteSkipped(first.at, "%s %s: its routing policy has no equivalent in Meridian", n, typ)
		return nil
	}

	if len(branches) == 1 && (first.Weight != nil || first.Failover != "") {
		t.steer = branches[0].Steering
	}
	if kind, children := t.steer.Kind(); kind == policy.BranchGeo && len(children) == 0 {
		r.noteSkipped(first.at, "%s %s: none of its locations can be translated", n, typ)
		return nil
	}
	return t
}
