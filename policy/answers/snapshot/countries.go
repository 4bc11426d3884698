package snapshot

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Reach describes which regions and endpoints currently answer each country.
type Reach struct {
	Service   string         `json:"service,omitempty"`
	Inside    bool           `json:"inside,omitempty"` // these are the answers for inside sources
	Type      string         `json:"type,omitempty"`   // the RR type of the answers
	Services  int            `json:"services"`         // number of services included, weighted by their demand
	LeftOut   int            `json:"leftOut"`          // number of services omitted to limit the work
	Countries []CountryReach `json:"countries"`        // by descending weight
	Regions   []ReachShare   `json:"regions"`          // largest first
	Endpoints []ReachShare   `json:"endpoints,omitempty"`
	More      int            `json:"more,omitempty"` // number of endpoints omitted
	Nothing   float64        `json:"nothing"`        // share of the world that gets no answer
	Assumed   []string       `json:"assumed,omitempty"`
	Index     uint64         `json:"index"`
	Sources   []string       `json:"sources"` // of the clients' weights; see package capacity

	// These are set only under assumptions.
	Unmonitored []string        `json:"unmonitored,omitempty"` // endpoints that are assumed down, and keep their clients
	Vacated     []VacatedRegion `json:"vacated,omitempty"`
}

// CountryReach is the distribution of answers for the clients of one country.
type CountryReach struct {
	Country      string       `json:"country"` // ISO 3166-1; "" if unknown
	Weight       float64      `json:"weight"`  // share of the world, 0 to 1
	Distribution []ReachShare `json:"distribution"`
	More         int          `json:"more,omitempty"` // number of entries omitted from Distribution
}

// ReachShare is the share of answers that goes to an endpoint or region. An answer with several endpoints is split
// evenly between them.
type ReachShare struct {
	Endpoint    string  `json:"endpoint,omitempty"`
	Region      string  `json:"region"`
	Probability float64 `json:"probability"`
}

// Limits on the size of a Reach and on the work to compute it.
const (
	maxReachShares    = 32        // per country
	maxReachEndpoints = 200       // in total
	maxReachWork      = 4_000_000 // answers examined, about 0.2 s
)

// Reach is like [Comparison.Reach], with clients weighted by population.
func (s *Snapshot) Reach(service string, typ uint16, assume []string) (*Reach, *Service, error) {
	return s.Compare(s, nil).Reach(service, typ, assume)
}

// WorldReach is like [Comparison.WorldReach], with clients weighted by population.
func (s *Snapshot) WorldReach() *Reach { return s.Compare(s, nil).WorldReach() }

// Reach returns the distribution of one service's answers by country, under optional assumptions as in [ExplainQuery].
// It also returns the service as evaluated, for [Comparison.Difference].
func (c *Comparison) Reach(service string, typ uint16, assume []string) (*Reach, *Service, error) {
	return c.reach(service, false, typ, assume)
}

// InsideReach is like [Comparison.Reach] for queries from the service's inside sources.
func (c *Comparison) InsideReach(service string, typ uint16, assume []string) (*Reach, *Service, error) {
	return c.reach(service, true, typ, assume)
}

// reach implements Reach and InsideReach.
func (c *Comparison) reach(service string, inside bool, typ uint16, assume []string) (*Reach, *Service, error) {
	s := c.after
	svc := s.serviceByID(service)
	switch {
	case svc == nil:
		return nil, nil, apierr.Errorf(apierr.NotFound, "there is no service %q", service)
	case inside && svc.inside == nil:
		return nil, nil, apierr.Errorf(apierr.Invalid, "service %s has no \"inside\" section for internal networks, so every source gets the same answers; leave out the \"inside\" parameter", service)
	case inside:
		svc = svc.inside
	case svc.Spec().InsideOnly():
		return nil, nil, apierr.Errorf(apierr.Invalid, "service %s answers only inside sources (queries from your own networks); add the parameter inside=true to see its answers", service)
	}

	r := &Reach{Service: service, Inside: inside, Services: 1, Assumed: assume, Index: s.State.Index}
	if len(assume) > 0 {
		tree, err := s.treeAssuming(svc, assume)
		if err != nil {
			return nil, nil, err
		}
		other := &Service{compiled: svc.compiled}
		other.tree, other.inside = tree, nil
		s.evaluate(other)
		svc = other
		r.Unmonitored, r.Vacated = unnoticedFailures(tree, svc.Sets), s.vacatedRegions(svc)
	}

	k, ok := svc.Kind(typ)
	if !ok {
		return nil, nil, apierr.Errorf(apierr.Invalid, "service %s has no servers with records of that type", service)
	}

	r.Type = k.TypeName()
	w := newReachTally()
	b := c.blendOf(cmp.Or(c.before.serviceByID(service), s.serviceByID(service)))
	if inside {
		b = c.blendOf(svc)
	}

	for _, p := range b.parts {
		w.add(c.countryBlocks(p.origin, svc), []serviceKind{{svc, k, p.share}}, sharesByEndpoint)
	}

	r.Sources = []string{b.source()}
	w.fill(r, 1)
	return r, svc, nil
}

// RegionShares returns each region's share of the answers of one of the later snapshot's services. It uses A records
// where there are any. An answer with several regions is split evenly between them.
func (c *Comparison) RegionShares(svc *Service) map[string]float64 {
	kind, _ := svc.Kind(dnszone.TypeANY)
	weights := make([]float64, len(svc.outcomes[kind])) // by class
	if len(weights) > 0 {
		for _, p := range c.blendOf(svc).parts {
			for _, k := range c.cohorts(p.origin, svc, svc) {
				weights[k.now] += p.share * k.share
			}
		}
	}

	shares := map[string]float64{}
	for class, weight := range weights {
		svc.addRegionShares(kind, uint16(class), weight, shares)
	}
	return shares
}

// Difference returns how the answers of svc for an RR type differ from those of the earlier service with the same ID,
// as a plan would report it.
func (c *Comparison) Difference(svc *Service, typ uint16) Effect {
	k, _ := svc.Kind(typ)
	t := transition{responder{svc: c.before.serviceByID(svc.ID)}, responder{svc: svc}}
	weighted := cmp.Or(t.before.svc, svc)
	if svc.isInside {
		t.before, weighted = t.before.inside(), svc
	}

	e := c.effectForKind(t, k, c.blendOf(weighted))
	e.Service, e.Inside = svc.ID, svc.isInside
	c.addLabels(&e)
	return e
}

// WorldReach returns the distribution of answers by country and region, over all services. It does not list endpoints.
// A country without measured traffic has the distribution that its clients would get.
func (c *Comparison) WorldReach() *Reach {
	type group struct {
		*classifier
		origin
	}
	r := &Reach{Index: c.after.State.Index}
	blends, volumes := c.blends()
	groups, sources := map[group][]serviceKind{}, map[string]float64{}
	preferred := map[origin]bool{}
	var order []group
	var services []serviceKind
	work, total := 0, 0.0
	for _, svc := range c.after.Services.All() {
		k := svc.firstKind()
		if k == policy.AnswerKinds {
			continue
		}

		for i := range svc.outcomes[k] {
			work += 1 + len(svc.outcomes[k][i].sets)
		}

		if work > maxReachWork {
			r.LeftOut++
			continue
		}

		b, ok := blends[svc.ID]
		if !ok { // the change adds it
			b, volumes[svc.ID] = c.blendOf(svc), 1
		}

		for _, p := range b.parts {
			g := group{svc.classifier, p.origin}
			if groups[g] == nil {
				order = append(order, g)
			}
			groups[g] = append(groups[g], serviceKind{svc, k, volumes[svc.ID] * p.share})
			sources[p.source] += volumes[svc.ID] * p.share
			if p.source == b.source() {
				preferred[p.origin] = true
			}
		}

		services = append(services, serviceKind{svc, k, volumes[svc.ID]})
		total += volumes[svc.ID]
		r.Services++
	}

	w, measured := newReachTally(), map[string]bool{}
	for _, g := range order {
		blocks := c.countryBlocks(g.origin, groups[g][0].svc)
		w.add(blocks, groups[g], sharesByRegion)

		if preferred[g.origin] && g.source != capacity.Population {
			for _, b := range blocks {
				measured[b.country] = true
			}
		}
	}

	r.Sources = capacity.MainSources(sources)
	w.fill(r, cmp.Or(total, 1))
	if len(measured) > 0 {
		c.estimateCountries(r, services, measured)
	}
	return r
}

// estimateCountries weights the services by their whole volume in each country that is not measured. A measured service
// has only fallbackShare there, so any idle one would outweigh it.
func (c *Comparison) estimateCountries(r *Reach, services []serviceKind, measured map[string]bool) {
	groups := map[*classifier][]serviceKind{}
	var firsts []*Service
	for _, s := range services {
		if groups[s.svc.classifier] == nil {
			firsts = append(firsts, s.svc)
		}
		groups[s.svc.classifier] = append(groups[s.svc.classifier], s)
	}

	w := newReachTally()
	for _, svc := range firsts {
		w.add(c.countryBlocks(origin{source: capacity.Population}, svc), groups[svc.classifier], sharesByRegion)
	}

	for i := range r.Countries {
		row := &r.Countries[i]
		if total := w.weight[row.Country]; total > 0 && !measured[row.Country] {
			row.Distribution, row.More = topShares(w.countries[row.Country], total, maxReachShares)
		}
	}
}

// firstKind returns the first kind of answer that a service has, or policy.AnswerKinds if it has none.
func (svc *Service) firstKind() (k policy.AnswerKind) {
	for k < policy.AnswerKinds && !svc.tree.Serves[k] {
		k++
	}
	return k
}

// serviceKind is a service with the kind of answer to count for it, and its weight.
type serviceKind struct {
	svc    *Service
	kind   policy.AnswerKind
	weight float64
}

// reachTally sums clients by country and by the endpoint or region that answers them.
type reachTally struct {
	countries map[string]map[ReachShare]float64 // Probability is 0 in the keys
	weight    map[string]float64
}

func newReachTally() *reachTally {
	return &reachTally{countries: map[string]map[ReachShare]float64{}, weight: map[string]float64{}}
}

// add counts services that share a classifier, whose clients are in blocks.
func (w *reachTally) add(blocks []countryBlock, services []serviceKind, shares shareFunc) {
	weight := 0.0
	for _, s := range services {
		weight += s.weight
	}

	var classes []uint16
	for _, b := range blocks {
		classes = append(classes, b.class)
	}
	classes = slices.Compact(classes)

	for i, sum := range shares(services, classes) {
		keys := slices.SortedFunc(maps.Keys(sum), compareShares) // floating-point sums depend on their order
		for ; len(blocks) > 0 && blocks[0].class == classes[i]; blocks = blocks[1:] {
			p := blocks[0]
			into := w.countries[p.country]
			if into == nil {
				into = map[ReachShare]float64{}
				w.countries[p.country] = into
			}
			for _, key := range keys {
				into[key] += sum[key] * p.addresses
			}
			w.weight[p.country] += p.addresses * weight
		}
	}
}

// A shareFunc returns the weighted sum of the services' answer probabilities for each client class.
type shareFunc func(services []serviceKind, classes []uint16) []map[ReachShare]float64

// sharesByEndpoint is a shareFunc that counts by endpoint.
func sharesByEndpoint(services []serviceKind, classes []uint16) (sums []map[ReachShare]float64) {
	for _, class := range classes {
		sum := map[ReachShare]float64{}
		for _, s := range services {
			o := &s.svc.outcomes[s.kind][class]
			for i, at := range o.sets {
				endpoints := s.svc.Sets[at].Endpoints
				for _, e := range endpoints {
					sum[ReachShare{Endpoint: e, Region: s.svc.regionOf(e)}] += s.weight * o.probs[i] / float64(len(endpoints))
				}
			}
		}
		sums = append(sums, sum)
	}

	return sums
}

// sharesByRegion is a shareFunc that counts by region. It visits each service once, because thousands of them do not
// fit in the processor's cache.
func sharesByRegion(services []serviceKind, classes []uint16) (sums []map[ReachShare]float64) {
	byName := make([]map[string]float64, len(classes)) // cheaper to update than the result
	for i := range byName {
		byName[i] = map[string]float64{}
	}

	for _, s := range services {
		for i, class := range classes {
			s.svc.addRegionShares(s.kind, class, s.weight, byName[i])
		}
	}

	for _, regions := range byName {
		sum := map[ReachShare]float64{}
		for region, share := range regions {
			sum[ReachShare{Region: region}] = share
		}
		sums = append(sums, sum)
	}

	return sums
}

// addRegionShares adds the probability that one client class gets each region, times weight, to sum.
func (svc *Service) addRegionShares(k policy.AnswerKind, class uint16, weight float64, sum map[string]float64) {
	o := &svc.outcomes[k][class]
	for i, at := range o.sets {
		regions := svc.Sets[at].Regions
		for _, region := range regions {
			sum[region] += weight * o.probs[i] / float64(len(regions))
		}
	}
}

// regionOf returns the region of one of the service's endpoints.
func (svc *Service) regionOf(endpoint string) string {
	for _, p := range svc.tree.Pools {
		for i := range p.Members {
			if p.Members[i].ID == endpoint {
				return p.Members[i].Region
			}
		}
	}
	return ""
}

// fill stores the tallies in r, as shares of total.
func (w *reachTally) fill(r *Reach, total float64) {
	regions, all := map[ReachShare]float64{}, map[ReachShare]float64{}
	r.Countries, r.Nothing = []CountryReach{}, 1
	for _, country := range slices.Sorted(maps.Keys(w.weight)) {
		c := CountryReach{Country: country, Weight: min(w.weight[country]/total, 1)}
		for _, key := range slices.SortedFunc(maps.Keys(w.countries[country]), compareShares) {
			n := w.countries[country][key]
			regions[ReachShare{Region: key.Region}] += n / total
			r.Nothing -= n / total
			if key.Endpoint != "" {
				all[key] += n / total
			}
		}

		c.Distribution, c.More = topShares(w.countries[country], w.weight[country], maxReachShares)
		r.Countries = append(r.Countries, c)
	}

	slices.SortStableFunc(r.Countries, func(a, b CountryReach) int { return cmp.Compare(b.Weight, a.Weight) })
	if r.Nothing < 1e-9 { // rounding error
		r.Nothing = 0
	}

	r.Regions, _ = topShares(regions, 1, len(regions))
	r.Endpoints, r.More = topShares(all, 1, maxReachEndpoints)
}

// topShares returns the largest entries, up to most, as shares of total, and the number omitted.
func topShares(of map[ReachShare]float64, total float64, most int) (list []ReachShare, more int) {
	list = []ReachShare{}
	for key, n := range of {
		key.Probability = min(n/total, 1) // clamp rounding errors
		list = append(list, key)
	}

	slices.SortFunc(list, func(a, b ReachShare) int {
		return cmp.Or(cmp.Compare(b.Probability, a.Probability), compareShares(a, b))
	})
	more = max(0, len(list)-most)
	if more > 0 {
		list = list[:most]
	}
	return list, more
}

// compareShares orders shares by region, then by endpoint.
func compareShares(a, b ReachShare) int {
	return cmp.Or(strings.Compare(a.Region, b.Region), strings.Compare(a.Endpoint, b.Endpoint))
}
