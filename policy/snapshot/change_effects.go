package snapshot

import (
	"cmp"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// Effect describes how a change alters one service's answers for clients worldwide. Each located part of the IPv4
// address space is weighted by its size.
type Effect struct {
	Service string  `json:"service"`
	Type    string  `json:"type"`           // the RR type that was compared, "A" where the service has it
	Moved   float64 `json:"moved"`          // share of all clients whose answer changes, 0 to 1
	Moves   []Move  `json:"moves"`          // largest first
	More    int     `json:"more,omitempty"` // number of moves omitted from Moves

	unlisted []Move
}

// AllMoves returns Moves and the moves omitted from it.
func (e *Effect) AllMoves() []Move { return slices.Concat(e.Moves, e.unlisted) }

// Move describes clients of one country whose answer changes from one region or endpoint to another.
type Move struct {
	Country   string  `json:"country"`   // ISO 3166-1; "" if unknown
	From      string  `json:"from"`      // a region, or an endpoint for a move within a region; "nothing" for no answer
	To        string  `json:"to"`        // as From
	Share     float64 `json:"share"`     // share of all clients
	OfCountry float64 `json:"ofCountry"` // share of the country's clients
}

// Limits on effects, so that no plan takes minutes.
const (
	maxEffects = 100 // services listed
	maxMoves   = 30  // moves listed per service
)

// addressSample is a sample of the IPv4 address space: one address from each /18, if it has a place.
type addressSample struct {
	addresses   []netip.Addr
	countries   []string
	perCountry  map[string]float64 // number of samples in each country
	cohortCache map[[2]*classifier][]cohort
}

// A cohort counts the samples of one country that share a class before a change and a class after it.
type cohort struct {
	country  string
	was, now uint16
	samples  float64
}

// maxCachedCohorts limits the pairs of classifiers whose cohorts are cached.
const maxCachedCohorts = 256

// cohorts groups the sample by its classes in two versions of a service, either of which may be nil. The order is
// fixed, because floating-point sums depend on it.
func (w *addressSample) cohorts(before, after *Service) []cohort {
	var key [2]*classifier
	for i, svc := range []*Service{before, after} {
		if svc != nil {
			key[i] = svc.classifier
		}
	}
	list, ok := w.cohortCache[key]
	if ok {
		return list
	}
	count := map[cohort]float64{}
	for i, a := range w.addresses {
		c := cohort{country: w.countries[i]}
		if before != nil {
			c.was, _ = before.classifier.lookup(a, 32)
		}
		if after != nil {
			c.now, _ = after.classifier.lookup(a, 32)
		}
		count[c]++
	}
	for c, n := range count {
		c.samples = n
		list = append(list, c)
	}
	slices.SortFunc(list, func(a, b cohort) int {
		return cmp.Or(strings.Compare(a.country, b.country), cmp.Compare(a.was, b.was), cmp.Compare(a.now, b.now))
	})
	if len(w.cohortCache) < maxCachedCohorts {
		w.cohortCache[key] = list
	}
	return list
}

// sampleAddresses iterates over the addresses of the sample, each with the index of its place.
func (s *Snapshot) sampleAddresses(yield func(addr netip.Addr, place int) bool) {
	for i := range uint32(1 << 18) {
		a := i<<14 | uint32(mix(uint64(i)))>>18 // a fixed pseudo-random address in the /18
		addr := netip.AddrFrom4([4]byte{byte(a >> 24), byte(a >> 16), byte(a >> 8), byte(a)})
		if at, _ := s.geo.Lookup(addr); at != 0 && !yield(addr, int(at)) {
			return
		}
	}
}

// Client is a sample client address and the kind of answer that it asks for.
type Client struct {
	Address netip.Addr
	Kind    policy.AnswerKind
}

// ClientOf returns a sample client that a service can answer with the given endpoint.
func (s *Snapshot) ClientOf(service, endpoint string) (c Client, ok bool) {
	svc := s.serviceByID(service)
	if svc == nil {
		return c, false
	}
	for k := range policy.AnswerKinds {
		if !svc.tree.Serves[k] {
			continue
		}
		given := make([]bool, len(svc.outcomes[k]))
		any := false
		for class := range svc.outcomes[k] {
			for _, at := range svc.outcomes[k][class].sets {
				given[class] = given[class] || slices.Contains(svc.Sets[at].Endpoints, endpoint)
			}
			any = any || given[class]
		}
		if !any {
			continue
		}
		for addr := range s.sampleAddresses {
			if class, _ := svc.classifier.lookup(addr, 32); given[class] {
				return Client{addr, k}, true
			}
		}
	}
	return c, false
}

// newAddressSample collects the sample for the snapshot's geolocation table.
func (s *Snapshot) newAddressSample() *addressSample {
	w := &addressSample{perCountry: map[string]float64{}, cohortCache: map[[2]*classifier][]cohort{}}
	indexes := s.geo.Places()
	for addr, at := range s.sampleAddresses {
		w.addresses = append(w.addresses, addr)
		w.countries = append(w.countries, indexes[at].Country)
		w.perCountry[indexes[at].Country]++
	}
	if len(w.addresses) == 0 { // without data, one address stands for all clients
		w.addresses, w.countries = []netip.Addr{netip.AddrFrom4([4]byte{})}, []string{""}
		w.perCountry[""] = 1
	}
	return w
}

// EffectsFrom returns the effect on each service whose answers differ from those in before, largest first. It lists at
// most 100 services. more is the number of further changed services, which were not compared.
func (s *Snapshot) EffectsFrom(before *Snapshot) (list []Effect, more int) {
	return s.effectsFrom(before, maxEffects)
}

// AllEffectsFrom is like EffectsFrom, but compares every service. Checks must use it, because a limit on what is
// listed must not limit what is checked.
func (s *Snapshot) AllEffectsFrom(before *Snapshot) []Effect {
	list, _ := s.effectsFrom(before, math.MaxInt)
	return list
}

// effectsFrom implements EffectsFrom with a limit on the number of effects.
func (s *Snapshot) effectsFrom(before *Snapshot, limit int) (list []Effect, more int) {
	var w *addressSample
	known := map[[2]*steer.Tree]Effect{} // services that share a tree have the same effect
	for _, id := range s.ChangedServices(before) {
		if len(list) == limit {
			more++
			continue
		}
		if w == nil {
			w = s.newAddressSample()
		}
		oldSvc, newSvc := before.serviceByID(id), s.serviceByID(id)
		var e Effect
		if oldSvc == nil || newSvc == nil {
			e = serviceEffect(id, oldSvc, newSvc, w)
		} else {
			trees, ok := [2]*steer.Tree{oldSvc.tree, newSvc.tree}, false
			if e, ok = known[trees]; !ok {
				e = serviceEffect(id, oldSvc, newSvc, w)
				known[trees] = e
			}
		}
		if e.Service = id; e.Moved > 0 {
			list = append(list, e)
		}
	}
	slices.SortStableFunc(list, func(a, b Effect) int { return cmp.Compare(b.Moved, a.Moved) })
	return list, more
}

// ChangedServices returns the sorted IDs of the services whose answers may differ from those in before. It omits services
// whose compiled form was reused because none of their inputs changed.
func (s *Snapshot) ChangedServices(before *Snapshot) (list []string) {
	names := map[string]bool{}
	for _, snap := range []*Snapshot{before, s} {
		for _, svc := range snap.Services.All() {
			names[svc.ID] = true
		}
	}
	for _, id := range slices.Sorted(maps.Keys(names)) {
		if before.serviceByID(id) != s.serviceByID(id) {
			list = append(list, id)
		}
	}
	return list
}

// serviceEffect compares two versions of a service, either of which may be nil, for the first kind of answer that one
// of them has.
func serviceEffect(id string, before, after *Service, w *addressSample) Effect {
	k := policy.IPv4
	for k < policy.AnswerKinds && (before == nil || !before.tree.Serves[k]) && (after == nil || !after.tree.Serves[k]) {
		k++
	}
	if k == policy.AnswerKinds {
		return Effect{Service: id}
	}
	return effectForKind(id, before, after, k, w)
}

// effectForKind compares two versions of a service for one kind of answer.
func effectForKind(id string, before, after *Service, k policy.AnswerKind, w *addressSample) Effect {
	e := Effect{Service: id, Type: k.TypeName(), Moves: []Move{}}
	flows := map[Move]float64{}
	type classes struct{ was, now uint16 }
	known := map[classes]map[[2]string]float64{}
	for _, p := range w.cohorts(before, after) {
		c := classes{p.was, p.now}
		if known[c] == nil {
			known[c] = minimalMoves(before.distribution(k, p.was), after.distribution(k, p.now))
		}
		for move, part := range known[c] { // keys are distinct, so map order does not affect the sums
			flows[Move{Country: p.country, From: move[0], To: move[1]}] += part * p.samples
		}
	}
	for m, n := range flows {
		m.Share, m.OfCountry = min(n/float64(len(w.addresses)), 1), min(n/w.perCountry[m.Country], 1)
		e.Moved = min(e.Moved+m.Share, 1) // clamp rounding errors
		e.Moves = append(e.Moves, m)
	}
	slices.SortFunc(e.Moves, func(a, b Move) int {
		return cmp.Or(cmp.Compare(b.Share, a.Share), strings.Compare(a.Country, b.Country), strings.Compare(a.From+a.To, b.From+b.To))
	})
	if len(e.Moves) > maxMoves {
		e.More = len(e.Moves) - maxMoves
		e.Moves, e.unlisted = slices.Clip(e.Moves[:maxMoves]), e.Moves[maxMoves:]
	}
	return e
}

// answerKey identifies an answer by its endpoints and their regions.
type answerKey struct{ endpoints, regions string }

// distribution returns the probability of each answer for a client class. svc may be nil.
func (svc *Service) distribution(k policy.AnswerKind, class uint16) map[answerKey]float64 {
	m := map[answerKey]float64{}
	if svc == nil || !svc.tree.Serves[k] || len(svc.outcomes[k][class].sets) == 0 {
		m[answerKey{"nothing", ""}] = 1
		return m
	}
	o := &svc.outcomes[k][class]
	for i, at := range o.sets {
		set := &svc.Sets[at]
		m[answerKey{strings.Join(set.Endpoints, "+"), strings.Join(set.Regions, "+")}] += o.probs[i]
	}
	return m
}

// minimalMoves returns the share of clients that moves between each pair of regions or endpoints when one distribution
// replaces another. It assumes that the share common to both stays where it is.
func minimalMoves(before, after map[answerKey]float64) map[[2]string]float64 {
	var from, to []answerKey
	loses, gains, total := map[answerKey]float64{}, map[answerKey]float64{}, 0.0
	order := func(a, b answerKey) int {
		return cmp.Or(strings.Compare(a.regions, b.regions), strings.Compare(a.endpoints, b.endpoints))
	}
	for _, a := range slices.SortedFunc(maps.Keys(before), order) {
		p := before[a]
		if d := p - after[a]; d > 1e-9 {
			from, loses[a] = append(from, a), d
			total += d
		}
	}
	for _, a := range slices.SortedFunc(maps.Keys(after), order) {
		p := after[a]
		if d := p - before[a]; d > 1e-9 {
			to, gains[a] = append(to, a), d
		}
	}
	moves := map[[2]string]float64{}
	for _, a := range from {
		for _, b := range to {
			x, y := cmp.Or(a.regions, a.endpoints), cmp.Or(b.regions, b.endpoints)
			if a.regions == b.regions {
				x, y = a.endpoints, b.endpoints
			}
			moves[[2]string{x, y}] += loses[a] * gains[b] / total
		}
	}
	return moves
}
