package snapshot

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
)

// Reach describes which regions and endpoints currently answer each country. Countries are weighted by their share of
// the located IPv4 addresses.
type Reach struct {
	Service   string         `json:"service,omitempty"`
	Type      string         `json:"type,omitempty"` // the RR type of the answers
	Services  int            `json:"services"`       // number of services included, with equal weight
	LeftOut   int            `json:"leftOut"`        // number of services omitted to limit the work
	Countries []CountryReach `json:"countries"`      // by descending weight
	Regions   []ReachShare   `json:"regions"`        // largest first
	Endpoints []ReachShare   `json:"endpoints,omitempty"`
	More      int            `json:"more,omitempty"` // number of endpoints omitted
	Nothing   float64        `json:"nothing"`        // share of the world that gets no answer
	Assumed   []string       `json:"assumed,omitempty"`
	Index     uint64         `json:"index"`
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

// Reach returns the distribution of one service's answers by country, under optional assumptions as in [ExplainQuery].
// It also returns the service as evaluated, for [Snapshot.ReachFrom].
func (s *Snapshot) Reach(service string, typ uint16, assume []string) (*Reach, *Service, error) {
	svc := s.serviceByID(service)
	if svc == nil {
		return nil, nil, apierr.Errorf(apierr.NotFound, "there is no service %q", service)
	}
	if len(assume) > 0 {
		tree, err := s.treeAssuming(svc, assume)
		if err != nil {
			return nil, nil, err
		}
		other := &Service{compiled: svc.compiled}
		other.tree = tree
		s.evaluate(other)
		svc = other
	}
	r := &Reach{Service: service, Services: 1, Assumed: assume, Index: s.State.Index}
	k, ok := svc.Kind(typ)
	if !ok {
		return nil, nil, apierr.Errorf(apierr.Invalid, "service %s has no endpoints with records of that type", service)
	}
	r.Type = k.TypeName()
	w := newReachTally()
	s.tallyReach(w, svc.classifier, []serviceKind{{svc, k}}, true)
	w.fill(r, s.census.total)
	return r, svc, nil
}

// ReachFrom returns how the answers of svc for an RR type differ from those of the service with the same ID in before,
// as a plan would report it.
func (s *Snapshot) ReachFrom(before *Snapshot, svc *Service, typ uint16) Effect {
	k, _ := svc.Kind(typ)
	return effectForKind(svc.ID, before.serviceByID(svc.ID), svc, k, s.newAddressSample())
}

// WorldReach returns the distribution of answers by country and region, averaged over all services. It does not list
// endpoints.
func (s *Snapshot) WorldReach() *Reach {
	r := &Reach{Index: s.State.Index}
	groups := map[*classifier][]serviceKind{}
	var order []*classifier
	work := 0
	for _, svc := range s.Services.All() {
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
		if groups[svc.classifier] == nil {
			order = append(order, svc.classifier)
		}
		groups[svc.classifier] = append(groups[svc.classifier], serviceKind{svc, k})
		r.Services++
	}
	w := newReachTally()
	for _, g := range order {
		s.tallyReach(w, g, groups[g], false)
	}
	w.fill(r, s.census.load(s.geo).total*float64(max(1, r.Services)))
	return r
}

// firstKind returns the first kind of answer that a service has, or policy.AnswerKinds if it has none.
func (svc *Service) firstKind() (k policy.AnswerKind) {
	for k < policy.AnswerKinds && !svc.tree.Serves[k] {
		k++
	}
	return k
}

// serviceKind is a service and the kind of answer to count for it.
type serviceKind struct {
	svc  *Service
	kind policy.AnswerKind
}

// reachTally sums addresses by country and by the endpoint or region that answers them.
type reachTally struct {
	countries map[string]map[ReachShare]float64 // Probability is 0 in the keys
	weight    map[string]float64
}

func newReachTally() *reachTally {
	return &reachTally{countries: map[string]map[ReachShare]float64{}, weight: map[string]float64{}}
}

// tallyReach adds services that share the classifier g to w. It counts by endpoint if endpoints is set, and otherwise
// by region.
func (s *Snapshot) tallyReach(w *reachTally, g *classifier, services []serviceKind, endpoints bool) {
	blocks, _ := s.countryBlocksIn(g)
	for i := 0; i < len(blocks); {
		class, from := blocks[i].class, i
		for i < len(blocks) && blocks[i].class == class {
			i++
		}
		sum := map[ReachShare]float64{}
		for _, r := range services {
			r.svc.addShares(r.kind, class, endpoints, sum)
		}
		for _, p := range blocks[from:i] {
			into := w.countries[p.country]
			if into == nil {
				into = map[ReachShare]float64{}
				w.countries[p.country] = into
			}
			for _, key := range slices.SortedFunc(maps.Keys(sum), compareShares) { // floating-point sums depend on their order
				into[key] += sum[key] * p.addresses
			}
			w.weight[p.country] += p.addresses * float64(len(services))
		}
	}
}

// addShares adds the answer probabilities of one client class to sum.
func (svc *Service) addShares(k policy.AnswerKind, class uint16, endpoints bool, sum map[ReachShare]float64) {
	o := &svc.outcomes[k][class]
	for i, at := range o.sets {
		set := &svc.Sets[at]
		if !endpoints {
			for _, region := range set.Regions {
				sum[ReachShare{Region: region}] += o.probs[i] / float64(len(set.Regions))
			}
			continue
		}
		for _, e := range set.Endpoints {
			sum[ReachShare{Endpoint: e, Region: svc.regionOf(e)}] += o.probs[i] / float64(len(set.Endpoints))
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
	if more = max(0, len(list)-most); more > 0 {
		list = list[:most]
	}
	return list, more
}

// compareShares orders shares by region, then by endpoint.
func compareShares(a, b ReachShare) int {
	return cmp.Or(strings.Compare(a.Region, b.Region), strings.Compare(a.Endpoint, b.Endpoint))
}
