package snapshot

import (
	"cmp"
	"math"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// client holds everything that steering can know about the client of a query.
type client struct {
	place geo.Place
	asn   uint32
	// prefixes holds the tree's prefixes that contain the client, longest first.
	prefixes []netip.Prefix
}

// A ranker orders the children of one nearest, latency or geo branch for a client.
type ranker struct {
	kind       string
	candidates []geo.Candidate // for nearest and latency: each child's place
	regions    [][]string      // for latency: the regions whose round-trip times count for each child
	fence      bool            // for geo
	fallback   int             // for geo: index of the default child, or -1
	match      map[string]int  // for geo: child index by the text of a match entry
	tallies    *tallies        // for latency
}

// newRanker returns a ranker for the children of n, with their match rules indexed.
func newRanker(n *steer.Node) ranker {
	a := ranker{kind: n.Kind, fence: n.Fence, fallback: -1, tallies: new(tallies)}
	for i, c := range n.Children {
		a.candidates = append(a.candidates, c.Place)
		a.regions = append(a.regions, c.Regions)
		if n.Kind == policy.BranchGeo && c.Match == nil {
			a.fallback = i
		}

		if m := c.Match; m != nil {
			if a.match == nil {
				a.match = map[string]int{}
			}

			for _, p := range m.CIDRs {
				a.match[p.String()] = i
			}

			for _, asn := range m.ASNs {
				a.match[asnText(asn)] = i
			}

			for _, list := range [][]string{m.Subdivisions, m.Countries} {
				for _, s := range list {
					a.match[s] = i
				}
			}

			for _, s := range m.Continents {
				a.match[continentText(s)] = i
			}
		}
	}

	return a
}

// continentText returns the match key of a continent. It has a prefix because some countries have the same code (NA,
// SA, AF, AS).
func continentText(code string) string { return "continent " + code }

// geoMatches returns the children of a geo branch that match a client, most specific first, and the entry that matched
// each.
func (r *ranker) geoMatches(c *client) (children []int, by []string) {
	try := func(text string) {
		if i, ok := r.match[text]; ok && !slices.Contains(children, i) {
			children = append(children, i)
			by = append(by, text)
		}
	}

	for _, p := range c.prefixes {
		try(p.String())
	}

	if c.asn != 0 {
		try(asnText(c.asn))
	}

	for _, subdivision := range []string{c.place.InnerSubdivision, c.place.Subdivision} {
		if subdivision != "" {
			try(c.place.Country + "-" + subdivision)
		}
	}

	if c.place.Country != "" {
		try(c.place.Country)
	}
	if c.place.Continent != "" {
		try(continentText(c.place.Continent))
	}
	return children, by
}

// geoOrder returns the order in which a client tries the children of a geo branch.
func (r *ranker) geoOrder(c *client) []uint8 {
	matched, _ := r.geoMatches(c)
	order := []uint8{}
	for _, i := range matched {
		order = append(order, uint8(i))
	}

	switch {
	case r.fence && len(order) > 0:
		return order[:1]
	case r.fence && r.fallback >= 0:
		return append(order, uint8(r.fallback))
	case r.fence:
		return order
	case r.fallback >= 0 && !slices.Contains(order, uint8(r.fallback)):
		order = append(order, uint8(r.fallback))
	}

	for i := range r.candidates {
		if !slices.Contains(order, uint8(i)) {
			order = append(order, uint8(i))
		}
	}
	return order
}

// kmPerMs converts distance to round-trip time when a latency branch has measurements for only some children. Light in
// fibre covers 100 km there and back in a millisecond, and fibre takes detours.
const kmPerMs = 50

// sameLatency is the difference, in milliseconds, up to which two children count as equally fast.
const sameLatency = 1.0

// childCost is the distance or latency from a client to one child of a nearest or latency branch.
type childCost struct {
	km      float64 // great-circle distance; infinite if either place is unknown
	ms      float64 // measured round-trip time, or 0
	subject string  // subject of the measurement, or ""
	region  string  // region of the measurement
	at      int64   // time of the measurement, on the state clock
	cost    float64 // the value to rank by: km or ms, with the bias applied
}

// costs returns the cost of each child for a client. A latency branch uses distance where it has no measurement.
func (r *ranker) costs(c *client, rtt *latencies) []childCost {
	costs := make([]childCost, len(r.candidates))
	measured := false
	for i, to := range r.candidates {
		l := &costs[i]
		l.km, l.cost = math.Inf(1), math.Inf(1)
		if c.place.Located && to.Located {
			l.km = geo.Distance(c.place.Point, to.Point)
		}
		if r.kind == policy.BranchLatency {
			rtt.lowest(c, r.regions[i], l)
			measured = measured || l.subject != ""
		}
	}

	for i := range costs {
		l, bias := &costs[i], r.candidates[i].Bias
		switch {
		case l.subject != "":
			l.cost = geo.Biased(l.ms, bias)
		case measured:
			l.cost = geo.Biased(l.km/kmPerMs, bias)
		default:
			l.cost = geo.Biased(l.km, bias)
		}
	}

	if measured && rtt.strict {
		r.keepEstimatesBehind(costs)
	}
	return costs
}

// keepEstimatesBehind raises the cost of each unmeasured child above that of the measured ones that are nearer. A slow
// measurement says nothing in favor of a child that is farther away.
func (r *ranker) keepEstimatesBehind(costs []childCost) {
	for i := range costs {
		l := &costs[i]
		for j, m := range costs {
			if l.subject == "" && m.subject != "" && geo.Biased(m.km, r.candidates[j].Bias) < geo.Biased(l.km, r.candidates[i].Bias) {
				l.cost = max(l.cost, m.cost+2*sameLatency)
			}
		}
	}
}

// order returns the order in which a client tries the branch's children, and their costs. A geo branch has no costs.
func (r *ranker) order(c *client, rtt *latencies) ([]uint8, []childCost) {
	if r.kind == policy.BranchGeo {
		return r.geoOrder(c), nil
	}
	costs := r.costs(c, rtt)
	order := rank(costs)
	promote(order, costs, r.talliesFor(c, rtt), nil)
	return order, costs
}

// rank orders children by their costs.
func rank(costs []childCost) []uint8 {
	cost := make([]float64, len(costs))
	same := geo.SameDistance
	for i, l := range costs {
		cost[i] = l.cost
		if l.subject != "" {
			same = sameLatency
		}
	}
	return geo.Rank(cost, geo.DefaultNearest, same)
}

// latencies holds the measured round-trip times by subject (a prefix, AS number or country).
type latencies struct {
	sum       uint64 // see latenciesSum
	bySubject map[string][]feed.RTT
	// From feature.Beacons, strict is true, and the times from beacons are in audiences instead of bySubject.
	strict    bool
	audiences map[audience][]sampledNetwork
}

// lowest stores in l the lowest round-trip time from a client to any of the regions. It uses the longest prefix that
// has one, then the AS number, then the country.
func (t *latencies) lowest(c *client, regions []string, l *childCost) {
	if t == nil {
		return
	}

	try := func(subject string) bool {
		for _, r := range t.bySubject[subject] {
			if slices.Contains(regions, r.Region) && (l.subject != subject || r.Ms < l.ms) {
				l.ms = r.Ms
				l.subject = subject
				l.region = r.Region
				l.at = r.At
			}
		}
		return l.subject != ""
	}

	for _, p := range c.prefixes {
		if try(p.String()) {
			return
		}
	}

	if c.asn != 0 && try(feed.LatencySubject{ASN: c.asn}.String()) {
		return
	}
	if c.place.Country != "" {
		try(feed.LatencySubject{Country: c.place.Country}.String())
	}
}

// longestFirst orders prefixes by descending length, then by address.
func longestFirst(a, b netip.Prefix) int {
	return cmp.Or(cmp.Compare(b.Bits(), a.Bits()), a.Addr().Compare(b.Addr()))
}
