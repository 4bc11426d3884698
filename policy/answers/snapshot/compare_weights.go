package snapshot

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
)

// A Comparison weighs the clients of two snapshots, which may be the same. It prefers request counts, then the census of
// queries, and then the population. It is not safe for concurrent use.
type Comparison struct {
	before, after *Snapshot
	demand        *capacity.Demand
	samples       map[origin]sampleList
	cohortCache   map[cohortKey][]cohort
	claims        *poolClaims // computed on first use
	effectCache   map[effectKey]Effect
	rough         bool // effects are only good enough to rank services, and have no countries
}

// Compare returns the comparison of s with an earlier snapshot, or with itself. demand may be nil.
func (s *Snapshot) Compare(before *Snapshot, demand *capacity.Demand) *Comparison {
	return &Comparison{
		before: before, after: s, demand: cmp.Or(demand, new(capacity.Demand)),
		samples: map[origin]sampleList{}, cohortCache: map[cohortKey][]cohort{}, effectCache: map[effectKey]Effect{},
	}
}

// roughly returns a rough comparison of the same snapshots.
func (c *Comparison) roughly() *Comparison {
	rough := c.after.Compare(c.before, c.demand)
	rough.samples, rough.claims, rough.rough = c.samples, c.claims, true
	return rough
}

// An origin is one set of counts, or the population.
type origin struct{ source, subject string }

// sampleList holds the networks of an origin. Their shares are counts.
type sampleList struct {
	list  []sample
	total float64
}

// samplesOf locates the counted networks of an origin. It leaves out loopback addresses that have no place, because
// those are tools on the nodes themselves.
func (c *Comparison) samplesOf(o origin) sampleList {
	counts := c.demand.Queries[o.subject]
	if o.source == capacity.Requests {
		counts = c.demand.Requests[o.subject]
	}

	l, ok := c.samples[o]
	if ok || len(counts) == 0 {
		return l
	}

	l.list = make([]sample, 0, len(counts))
	for _, n := range counts {
		addr := n.Network.Addr()
		place, _ := c.after.geo.Lookup(addr)
		if loopback := addr.IsLoopback() || addr.IsUnspecified(); place != 0 || !loopback { // ::1 is truncated to ::
			l.list = append(l.list, sample{addr, n.Network.Bits(), place, n.Count})
			l.total += n.Count
		}
	}

	c.samples[o] = l
	return l
}

// A cohort is the share of some clients that is in one place, and in one class before a change and one after it.
type cohort struct {
	place    uint32
	was, now uint16
	ipv6     bool // their addresses are IPv6
	rehashed bool // they are known by their resolver's address on one side, and by their own on the other
	share    float64
}

// cohortKey identifies a cohort by the origin of its clients and their classifiers before and after a change.
type cohortKey struct {
	origin
	was, now *classifier
}

// classifierOf returns the classifier of a service, or nil for a nil service.
func classifierOf(svc *Service) *classifier {
	if svc == nil {
		return nil
	}
	return svc.classifier
}

// cohorts groups the clients of an origin by their classes in two versions of a service, either of which may be nil.
// The shares sum to 1. The order is fixed, because floating-point sums depend on it.
func (c *Comparison) cohorts(o origin, before, after *Service) []cohort {
	key := cohortKey{o, classifierOf(before), classifierOf(after)}
	list, ok := c.cohortCache[key]
	if ok {
		return list
	}

	index, total := map[cohort]int{}, 0.0
	add := func(v sample) {
		k := cohort{place: v.place, ipv6: v.addr.Is6()}
		if c.rough {
			k.place = 0
		}
		if key.was != nil {
			k.was, _ = key.was.lookup(v.addr, v.bits)
		}
		if key.now != nil {
			k.now, _ = key.now.lookup(v.addr, v.bits)
		}

		i, ok := index[k]
		if !ok {
			i, index[k] = len(list), len(list)
			list = append(list, k)
		}
		list[i].share, total = list[i].share+v.share, total+v.share
	}

	if o.source == capacity.Population {
		c.after.populationSamples(c.onlyPlacesMatter(key.was, key.now), add)
	} else {
		for _, v := range c.samplesOf(o).list {
			add(v)
		}
	}

	for i := range list {
		list[i].share /= total
	}

	c.cohortCache[key] = list
	return list
}

// onlyPlacesMatter reports whether all addresses of a place have the same classes under two classifiers, either of
// which may be nil.
func (c *Comparison) onlyPlacesMatter(was, now *classifier) bool {
	byPlace := func(g *classifier) bool { return g == nil || len(g.prefixes)+len(g.asns) == 0 }
	return byPlace(was) && byPlace(now) && sameGeography(c.before.State, c.after.State)
}

// allCohorts returns a cohort without a share for every pair of classes that any address has under two classifiers,
// either of which may be nil.
func (c *Comparison) allCohorts(was, now *classifier) []cohort {
	key := cohortKey{was: was, now: now}
	list, ok := c.cohortCache[key]
	if ok {
		return list
	}

	if was == now && was != nil {
		for class := range uint16(len(was.orders)) {
			list = append(list, cohort{was: class, now: class})
		}
		return list
	}

	seen := map[cohort]bool{}
	add := func(addr netip.Addr) bool {
		var k cohort
		if was != nil {
			k.was, _ = was.lookup(addr, addr.BitLen())
		}
		if now != nil {
			k.now, _ = now.lookup(addr, addr.BitLen())
		}

		if !seen[k] {
			seen[k] = true
			k.place, _ = c.after.geo.Lookup(addr)
			list = append(list, k)
		}
		return true
	}

	add(netip.IPv4Unspecified())
	for _, g := range []*classifier{was, now} {
		switch {
		case g == nil || g.classes == nil:
		case c.onlyPlacesMatter(was, now):
			g.table.Representatives(add)
		default:
			g.classes.Boundaries(add) // hundreds of thousands of addresses
		}
	}

	list = append(list, privateCohorts(was, now)...)
	c.cohortCache[key] = list
	return list
}

// privateCohorts returns the cohorts of the private networks that only one of two classifiers names. The other steers
// them by their resolver, which may be in any class. Either classifier may be nil.
func privateCohorts(was, now *classifier) (list []cohort) {
	if was == nil || now == nil {
		return nil
	}

	classesOnlyIn := func(g, other *classifier) (classes []uint16) {
		for _, p := range g.private.Without(&other.private) {
			if class, _ := g.lookup(p.Addr(), p.Bits()); !slices.Contains(classes, class) {
				classes = append(classes, class)
			}
		}
		return classes
	}

	for _, own := range classesOnlyIn(now, was) {
		for class := range uint16(len(was.orders)) {
			list = append(list, cohort{was: class, now: own, rehashed: true})
		}
	}
	for _, own := range classesOnlyIn(was, now) {
		for class := range uint16(len(now.orders)) {
			list = append(list, cohort{was: own, now: class, rehashed: true})
		}
	}
	return list
}

// A blend describes the clients of a service as a weighted sum of origins.
type blend struct {
	parts             []blendPart // the preferred source first; the shares sum to 1
	requests, queries float64     // 0 if there are too few to count
}

// blendPart is one origin's share in a blend of client weights.
type blendPart struct {
	origin
	share float64
}

// source returns the preferred source.
func (b *blend) source() string { return b.parts[0].source }

// fallbackShare is the weight of a source relative to the next better one. It is too small to affect a result, except for
// endpoints that the better source has no clients for.
const fallbackShare = 1e-6

// blendOf selects the origins for a service.
func (c *Comparison) blendOf(svc *Service) (b blend) {
	own := "service/" + svc.ID
	var requests, queries []blendPart
	if len(c.demand.Requests) > 0 && !svc.isInside { // demand is measured for the outside
		evidence := 0.0
		add := func(subject string, share float64) {
			o := origin{capacity.Requests, subject}
			if total := c.samplesOf(o).total; total > 0 {
				requests = append(requests, blendPart{o, total * share})
				evidence, b.requests = evidence+total, b.requests+total*share
			}
		}

		add(own, 1)
		for _, p := range svc.tree.Pools {
			add("pool/"+p.Name, c.poolShare(svc, p.Name))
		}
		for i := range requests {
			requests[i].share /= b.requests
		}

		if evidence < capacity.MinCount {
			requests, b.requests = nil, 0
		}
	}

	if o := (origin{capacity.Queries, own}); !svc.isInside && c.samplesOf(o).total >= capacity.MinCount {
		queries, b.queries = []blendPart{{o, 1}}, c.samplesOf(o).total
	}
	if requests != nil && queries != nil && !c.covers(svc, requests, queries) {
		requests, b.requests = nil, 0
	}

	left := 1.0
	for _, parts := range [][]blendPart{requests, queries} {
		for _, p := range parts {
			b.parts = append(b.parts, blendPart{p.origin, p.share * left * (1 - fallbackShare)})
		}
		if parts != nil {
			left *= fallbackShare
		}
	}

	b.parts = append(b.parts, blendPart{origin{source: capacity.Population}, left})
	return b
}

// covers reports whether there are requests for every region that gets at least a tenth of the queries. If not, the logs
// are from only some of the servers, as when they are sent just for a drain.
func (c *Comparison) covers(svc *Service, requests, queries []blendPart) bool {
	kind := svc.firstKind()
	if kind == policy.AnswerKinds || !svc.ready {
		return true
	}

	regions := func(parts []blendPart) map[string]float64 {
		shares := map[string]float64{}
		for _, p := range parts {
			for _, k := range c.cohorts(p.origin, svc, svc) {
				o := &svc.outcomes[kind][k.was]
				for i, set := range o.sets {
					for _, region := range svc.Sets[set].Regions {
						shares[region] += p.share * k.share * o.probs[i]
					}
				}
			}
		}

		return shares
	}

	logged := regions(requests)
	for region, share := range regions(queries) {
		if share >= 0.1 && logged[region] == 0 {
			return false
		}
	}
	return true
}

// blends returns the blend of each service of c.before, and its volume relative to the others. Requests and queries are
// made comparable by their ratio among the services that have both. A service with neither counts as one too small to
// be measured.
func (c *Comparison) blends() (blends map[string]blend, volumes map[string]float64) {
	n := c.before.State.Services.Len()
	blends, volumes = make(map[string]blend, n), make(map[string]float64, n)
	requests, queries := 0.0, 0.0
	for _, svc := range c.before.Services.All() {
		b := c.blendOf(svc)
		blends[svc.ID] = b
		if b.requests > 0 && b.queries > 0 {
			requests, queries = requests+b.requests, queries+b.queries
		}
	}

	perQuery := 1.0
	if queries > 0 {
		perQuery = requests / queries
	}

	for id, b := range blends {
		few := c.samplesOf(origin{capacity.Queries, "service/" + id}).total
		volumes[id] = cmp.Or(b.requests, max(few, 1)*perQuery)
	}
	return blends, volumes
}

// countryBlocks returns the shares of an origin's clients by class and country, sorted by class.
func (c *Comparison) countryBlocks(o origin, svc *Service) (list []countryBlock) {
	if o.source == capacity.Population { // exact, so that the smallest countries appear too
		blocks, _ := c.after.countryBlocksIn(svc.classifier)
		perAddress := c.after.population().perAddress
		for _, b := range blocks {
			list = append(list, countryBlock{b.country, b.class, b.addresses * perAddress[b.country]})
		}
		return list
	}

	for _, k := range c.cohorts(o, svc, svc) {
		list = append(list, countryBlock{c.after.geo.Places()[k.place].Country, k.now, k.share})
	}

	slices.SortStableFunc(list, func(a, b countryBlock) int { return cmp.Compare(a.class, b.class) })
	return list
}
