package snapshot

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// explainClient determines the client that a query is about, and adds its location, the source of that location and the
// scope to x.
func (s *Snapshot) explainClient(x *Explanation, svc *Service, q ExplainQuery) client {
	var cl client
	source := s.geo.Source()
	from := "no geographic data is loaded"
	if source.Kind != "" {
		from = fmt.Sprintf("%s (%s)", source.Name, source.Kind)
	}
	if source.Subdivisions {
		from = source.Name
	}

	switch {
	case q.City != nil:
		cl.place, from = q.City.Place, "the built-in city list"
		if source.Subdivisions && geo.HasBuiltinSubdivisions(cl.place.Country) {
			x.Reasons = append(x.Reasons, "this node locates addresses by state or province, so real clients in this city get the answer for its center; load a city database to steer by city")
		} else if source.Kind == geo.KindCountry {
			x.Reasons = append(x.Reasons, "this node locates addresses by country only, so real clients in this city get the answer for "+q.Somebody.String()+"; load a city database to steer by city")
		}
	case q.Somebody.ASN != 0:
		cl.asn, from = q.Somebody.ASN, "the request, which gives no location"
	case q.Somebody.Country != "":
		cl.place = geo.Place{Country: q.Somebody.Country}
		if p, ok := geo.CountryPlace(q.Somebody.Country); ok {
			cl.place = p
		}
		from = "the request, using the center of the country"
	default:
		w := svc.clientSource(q.query())
		_, scope := svc.classifier.lookup(w.addr, w.bits)
		if svc.sticky != nil {
			_, length := stickyHash(svc.sticky, w.addr, w.bits)
			scope = max(scope, length)
		}

		x.Scope = w.scope(scope)
		if w.isResolver {
			by := "address unknown"
			if w.addr.IsValid() {
				by = w.addr.String()
			}
			x.Reasons = append(x.Reasons, fmt.Sprintf("%s is private and not listed in cidrs or places, so the answer is based on its resolver (%s)", q.Client, by))
			if !w.addr.IsValid() {
				from = "the resolver"
				break
			}
		}

		addr, _, _ := geo.Normalize(w.addr, w.bits)
		cl = svc.classifier.clientAt(addr)
		if f := s.geo.Find(addr); f.Override != "" {
			from = "the configuration: places, " + f.Override
		}
	}

	p := cl.place
	x.Place = &ExplainedPlace{
		Country: p.Country, Continent: p.Continent, City: p.City, Subdivision: p.Subdivision, ASN: cl.asn,
		Lat: p.Point.Lat, Lon: p.Point.Lon, Located: p.Located, Source: from,
	}
	return cl
}

// explainOrder adds to x the matches or distances that order a branch's children for the client.
func (s *Snapshot) explainOrder(x *Explanation, svc *Service, n *steer.Node, a *ranker, cl *client) {
	add := func(format string, args ...any) { x.Reasons = append(x.Reasons, fmt.Sprintf(format, args...)) }
	if a.kind == policy.BranchGeo {
		children, by := a.geoMatches(cl)
		for i, c := range children {
			add("%s matches %s", n.Children[c].Path, strings.TrimPrefix(by[i], "continent "))
		}
		if len(children) == 0 {
			add("%s: no branch matches this client", n.Path)
		}
		return
	}

	costs := a.costs(cl, svc.classifier.rtt)
	measured := 0
	for _, l := range costs {
		if l.subject != "" {
			measured++
		}
	}

	tallies, paths := a.talliesFor(cl, svc.classifier.rtt), make([]string, len(costs))
	for i, l := range costs {
		paths[i] = n.Children[i].Path
		beacons, of := childBeacons(tallies, i)
		to := BranchDistance{Branch: n.Children[i].Path, Km: l.km, Ms: l.ms, Biased: l.cost}
		switch {
		case l.subject != "":
			age := time.Duration(max(0, s.State.Clock-l.at)).Round(time.Second)
			to.Source = fmt.Sprintf("measured for %s to %s %s ago", l.subject, l.region, age)
		case beacons.networks > 0:
			to.Ms = beacons.ms
			to.Samples = beacons.samples
			to.Networks = beacons.networks
			to.Source = "median of " + samplesText(beacons.samples, beacons.networks, of)
		case math.IsInf(l.km, 1):
			continue
		case a.kind == policy.BranchLatency && measured > 0:
			to.Source = fmt.Sprintf("no recent measurement: estimated from distance, at %d km per ms", kmPerMs)
		case a.kind == policy.BranchLatency:
			to.Source = "no recent measurement: estimated from distance"
		}

		if math.IsInf(to.Km, 1) {
			to.Km = 0
		}
		x.Distances = append(x.Distances, to)
	}

	if len(tallies) > 0 && measured < len(costs) {
		x.explainBeacons(n.Path, paths, costs, tallies)
	} else if a.kind == policy.BranchLatency && measured < len(costs) {
		add("%s: round-trip times are known for %d of %d branches; the others are estimated from distance", n.Path, measured, len(costs))
	}
}

// addPoolReasons adds a reason for each pool that is unreliable, or serves down endpoints in panic mode.
func (x *Explanation) addPoolReasons(tree *steer.Tree, k policy.AnswerKind) {
	x.Reasons = append(x.Reasons, tree.FailureReasons()...)
	for _, p := range tree.Pools {
		if p.Panics(k) {
			x.Reasons = append(x.Reasons, fmt.Sprintf("pool %s is served as if healthy: %s", p.Name, p.Panic))
		}
	}
}

// addReasons adds the reasons for the client's location, the branches taken, the tier and the TTL.
func (x *Explanation) addReasons(svc *Service, r steer.Result, ttl uint32, place geo.Place) {
	add := func(format string, args ...any) { x.Reasons = append(x.Reasons, fmt.Sprintf(format, args...)) }
	if len(svc.classifier.rankers) > 0 {
		if place.Located {
			x.addRoutineReason("the client is in %s, according to %s", placeText(x.Place), x.Place.Source)
		} else {
			add("the client's location is unknown (%s), so branches are tried in their configured order", x.Place.Source)
		}
	}

	x.addBranchReasons()
	if from := answeredFrom(r); from == "answered from: available servers" {
		x.addRoutineReason("%s", from)
	} else {
		add("%s", from)
	}
	if r.Together {
		add(`answers use only regions that have both IPv4 and IPv6, so that A and AAAA queries lead to the same regions while their IPv6 works (the service's setting "families: together")`)
	}

	switch {
	case x.TTL < ttl:
		add("TTL %d s comes from a flattened hostname's records, and is below the service's %d s (flattened: Meridian resolves the hostname and returns its addresses)", x.TTL, ttl)
	case svc.minTTL < svc.TTL && r.Need == 0:
		add("TTL %d s is the maximum of the service's range (%d to %d s), because no change is expected in the health of the servers behind this answer", x.TTL, svc.minTTL, svc.TTL)
	case svc.minTTL < svc.TTL && r.Need == 1:
		add("TTL %d s is the minimum of the service's range (%d to %d s): a change is coming, so resolvers should not cache this answer for long", x.TTL, svc.minTTL, svc.TTL)
	case svc.minTTL < svc.TTL:
		add("TTL %d s was chosen from the service's range (%d to %d s), because no server that affects this answer can be newly declared up or down in less than %v", x.TTL, svc.minTTL, svc.TTL, r.Need)
	default:
		x.addRoutineReason("TTL %d s is set by the service", x.TTL)
	}
}

// addScopeReason explains the ECS scope. Only a query for an address has one.
func (x *Explanation) addScopeReason(svc *Service) {
	switch {
	case x.Scope == 0:
		x.addRoutineReason("scope 0: the answer does not depend on the client's address")
	case svc.sticky != nil:
		x.addRoutineReason(`ECS scope /%d is the widest network around the client that is steered the same way; it is never wider than the prefix length in the service's "sticky" setting`, x.Scope)
	default:
		x.addRoutineReason("ECS scope /%d is the widest network around the client that is steered the same way", x.Scope)
	}
}

// explainSplit adds to x whether this client gets an alias or addresses. tmp holds the answer sets of o.
func (x *Explanation) explainSplit(svc, tmp *Service, o *outcome, q ExplainQuery) {
	x.Reasons = append(x.Reasons, "each client network gets either a hostname or addresses, the same for every type, because a CNAME holds for all types")
	src := svc.clientSource(q.query())
	if q.Somebody != (feed.LatencySubject{}) || !src.addr.IsValid() {
		return
	}

	tmp.sticky = svc.sticky
	d := tmp.decideSplit(q.query(), &src, o, x.Scope)
	x.Scope = d.Scope

	gets := "addresses"
	switch {
	case d.Set < 0:
		gets = "addresses, and there are none of this type"
	case tmp.Sets[d.Set].CNAME != "":
		gets = "a hostname"
	}

	x.Reasons = append(x.Reasons, fmt.Sprintf("this client (scope /%d) gets %s", x.Scope, gets))
	if svc.sticky != nil && d.Set >= 0 {
		x.Sticky = tmp.Sets[d.Set].Endpoints[0]
	}
}
