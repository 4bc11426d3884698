package migrate

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// translateRecordSet returns the tree for one record set: a pool whose single endpoint has all the values or, for an
// alias within the zone, the target's tree. It returns nil on failure.
func (r *route53Importer) translateRecordSet(s *recordSet) *route53Tree {
	t := &route53Tree{ttl: s.ttl()}
	name := s.owner.String()
	if s.hasRoutingPolicy() {
		name += "-" + s.SetIdentifier
	}

	pool := policy.Pool{Name: name, Endpoints: []policy.Endpoint{{Name: objectName(cmp.Or(s.SetIdentifier, "all"))}}}
	e := &pool.Endpoints[0]
	if s.Region != "" {
		pool.Region = r.addRegion("aws-"+s.Region, r.awsRegionPlace(s.at, s.Region))
	}

	switch {
	case s.AliasTarget != nil:
		target, err := parseRoute53Name(s.AliasTarget.DNSName)
		if err != nil {
			r.noteSkipped(s.at, "%s: %v", s.owner, err)
			return nil
		}
		if len(r.sets[target]) > 0 {
			return r.aliasTree(s, target)
		}
		if s.Type != "A" && s.Type != "AAAA" && s.Type != "CNAME" {
			r.noteSkipped(s.at, "%s %s: this alias points to the external name %s, which Meridian can follow only for A, AAAA and CNAME records; copy that name's %s records into the zone", s.owner, s.Type, target, s.Type)
			return nil
		}
		if s.AliasTarget.EvaluateTargetHealth {
			t.evaluated = []*recordSet{s}
		}
		e.Hostname = target
	case s.Type == "A" || s.Type == "AAAA":
		var addrs []netip.Addr
		for _, v := range recordValues(s) {
			a, err := netip.ParseAddr(v)
			if err != nil {
				r.noteSkipped(s.at, "%s %s: %q is not an address", s.owner, s.Type, v)
				return nil
			}
			addrs = append(addrs, a)
		}
		setAddresses(e, addrs...)
	case s.Type == "CNAME":
		target, err := dnszone.ParseName(strings.Join(recordValues(s), " "))
		if err != nil {
			r.noteSkipped(s.at, "%s CNAME: %v", s.owner, err)
			return nil
		}
		e.Hostname = target
	default:
		typ, err := zonefile.ParseType(s.Type)
		var list []string
		for _, v := range recordValues(s) {
			var data []byte
			if data, err = zonefile.ParseRData(typ, v, dnszone.Root); err != nil { // Route 53 treats names without a final dot as absolute
				break
			}
			text, _ := zonefile.FormatRData(typ, data) // cannot fail for data that was just parsed
			list = append(list, text)
		}

		if err != nil {
			r.noteSkipped(s.at, "%s %s: %v", s.owner, s.Type, err)
			return nil
		}
		e.Records = map[string][]string{s.Type: list}
	}

	r.attachHealthCheck(s, &pool)
	t.steer = poolLeaf(r.addPool(pool))
	return t
}

// multivalueTree translates multivalue routing: one pool of all endpoints if they share a monitor, or else a weighted
// tree over the branches.
func (r *route53Importer) multivalueTree(n dnszone.Name, branches []policy.Branch) policy.Steering {
	pool := policy.Pool{Name: n.String()}
	for i, b := range branches {
		p := r.findPool(b.Pool)
		if b.Pool == "" || (i > 0 && p.Monitor != pool.Monitor) || len(pool.Endpoints) == policy.MaxEndpoints {
			return policy.Steering{Weighted: branches}
		}
		pool.Monitor = p.Monitor
		pool.Endpoints = append(pool.Endpoints, p.Endpoints...)
	}
	return poolLeaf(r.addPool(pool))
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

func parseFloat(text string) (float64, bool) {
	f, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	return f, err == nil
}

// awsRegionPlace returns the place of an AWS region, or nil if it is unknown.
func (r *route53Importer) awsRegionPlace(at position, region string) *location.Place {
	p := &location.Place{Cloud: "aws/" + region}
	if _, _, ok := p.Coordinates(); !ok {
		r.noteSkipped(at, `unknown AWS region %q; set its location yourself, in the "place" field of its steering branch`, region)
		return nil
	}
	return p
}

// latencyTree translates latency-based routing.
func (r *route53Importer) latencyTree(branches []policy.Branch, from []*recordSet) policy.Steering {
	for i, f := range from {
		branches[i].Place = r.awsRegionPlace(f.at, f.Region)
	}
	return policy.Steering{Latency: branches}
}

// geoproximityTree translates geoproximity routing into a nearest tree.
func (r *route53Importer) geoproximityTree(branches []policy.Branch, from []*recordSet) policy.Steering {
	for i, f := range from {
		g := f.GeoProximityLocation
		branches[i].Bias = g.Bias
		switch {
		case g.AWSRegion != "":
			branches[i].Place = r.awsRegionPlace(f.at, g.AWSRegion)
		case g.Coordinates != nil:
			lat, ok := parseFloat(g.Coordinates.Latitude)
			lon, ok2 := parseFloat(g.Coordinates.Longitude)
			if !ok || !ok2 {
				r.noteSkipped(f.at, "cannot parse the coordinates %q, %q", g.Coordinates.Latitude, g.Coordinates.Longitude)
				continue
			}
			branches[i].Place = placeAt(lat, lon)
		default:
			r.noteSkipped(f.at, `cannot locate the local zone group %q; set its location yourself, in the "place" field of its steering branch`, g.LocalZoneGroup)
		}
	}

	return policy.Steering{Nearest: branches}
}

// geoTree returns a geo tree over branches. It is fenced, because Route 53 never gives a client the record of a location
// that it is not in: an unhealthy record gives way to those that wider returns for its match, and then to the fallback.
func (r *route53Importer) geoTree(branches []policy.Branch, wider func(*policy.Match) []policy.Steering, fallback *policy.Steering, at position) policy.Steering {
	if fallback == nil {
		r.note(at, `there is no default record, so, as in Route 53, clients that match no location get NODATA. To change that, add a "default" to the imported service`)
	}

	tree := policy.Steering{Geo: []policy.Branch{}, Default: fallback, Fence: true}
	for _, b := range branches {
		order := append([]policy.Steering{b.Steering}, wider(b.Match)...)
		if fallback != nil {
			order = append(order, *fallback)
		}

		b.Steering = failoverTree(order)
		tree.Geo = append(tree.Geo, b)
	}
	return tree
}

// geolocationTree translates geolocation routing.
func (r *route53Importer) geolocationTree(branches []policy.Branch, from []*recordSet) policy.Steering {
	var list []policy.Branch
	var fallback *policy.Steering
	countries, continents := map[string][]policy.Steering{}, map[string][]policy.Steering{}
	for i, f := range from {
		g := f.GeoLocation
		b := branches[i]
		switch {
		case g.CountryCode == "*":
			fallback = &branches[i].Steering
			continue
		case g.SubdivisionCode != "":
			b.Match = &policy.Match{Subdivisions: []string{g.CountryCode + "-" + g.SubdivisionCode}}
		case g.CountryCode != "":
			b.Match = &policy.Match{Countries: []string{g.CountryCode}}
			countries[g.CountryCode] = []policy.Steering{b.Steering}
		default:
			b.Match = &policy.Match{Continents: []string{g.ContinentCode}}
			continents[g.ContinentCode] = []policy.Steering{b.Steering}
		}
		list = append(list, b)
	}

	if len(list) == 0 && fallback != nil {
		return *fallback
	}

	continentOf := func(country string) []policy.Steering {
		place, _ := geo.CountryPlace(country)
		return continents[place.Continent]
	}

	wider := func(m *policy.Match) []policy.Steering {
		switch {
		case m.Subdivisions != nil:
			country, _, _ := strings.Cut(m.Subdivisions[0], "-")
			return slices.Concat(countries[country], continentOf(country))
		case m.Countries != nil:
			return continentOf(m.Countries[0])
		}
		return nil
	}
	return r.geoTree(list, wider, fallback, from[0].at)
}

// cidrTree translates IP-based routing.
func (r *route53Importer) cidrTree(branches []policy.Branch, from []*recordSet) policy.Steering {
	list := []policy.Branch{}
	var fallback *policy.Steering
	for i, f := range from {
		where := f.CidrRoutingConfig.LocationName
		if where == "*" {
			fallback = &branches[i].Steering
			continue
		}

		b := branches[i]
		b.Match = &policy.Match{}
		for _, text := range r.cidrs[where] {
			if p, err := netip.ParsePrefix(text); err == nil {
				b.Match.CIDRs = append(b.Match.CIDRs, p.Masked())
			} else {
				r.noteSkipped(f.at, "%s: %v", where, err)
			}
		}

		if len(b.Match.CIDRs) == 0 {
			r.noteSkipped(f.at, "%s: the networks of CIDR location %q are missing; pass --cidr-blocks with the output of aws route53 list-cidr-blocks --collection-id %s", f.owner, where, f.CidrRoutingConfig.CollectionId)
			continue
		}
		list = append(list, b)
	}

	if len(list) == 0 && fallback != nil {
		return *fallback
	}
	return r.geoTree(list, func(*policy.Match) []policy.Steering { return nil }, fallback, from[0].at)
}
