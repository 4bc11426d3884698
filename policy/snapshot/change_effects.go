package snapshot

import (
	"cmp"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/capacity"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// Effect describes how a change alters one service's answers for its clients.
type Effect struct {
	Service string  `json:"service"`
	Inside  bool    `json:"inside,omitempty"` // the effect is on the inside sources
	Type    string  `json:"type"`             // the RR type that was compared, "A" where the service has it
	Moved   float64 `json:"moved"`            // share of all clients whose answer changes, 0 to 1
	Moves   []Move  `json:"moves"`            // largest first
	More    int     `json:"more,omitempty"`   // number of moves omitted from Moves
	Source  string  `json:"source,omitempty"` // of the clients' weights; see package capacity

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

// EffectsFrom is like [Comparison.Effects], with clients weighted by population.
func (s *Snapshot) EffectsFrom(before *Snapshot) (list []Effect, more int) {
	return s.Compare(before, nil).Effects()
}

// AllEffectsFrom is like EffectsFrom, but compares every service. Checks must use it, because a limit on what is
// listed must not limit what is checked.
func (s *Snapshot) AllEffectsFrom(before *Snapshot) []Effect {
	list, _ := s.Compare(before, nil).effects(math.MaxInt)
	return list
}

// Effects returns the effect on each service whose answers differ, largest first. It lists at most 100 services. more
// is the number of further changed services, which were not compared.
func (c *Comparison) Effects() (list []Effect, more int) { return c.effects(maxEffects) }

// effects implements Effects with a limit on the number of effects.
func (c *Comparison) effects(limit int) (list []Effect, more int) {
	known := map[[2]*steer.Tree]Effect{} // unmeasured services that share a tree have the same effect
	for _, id := range c.after.ChangedServices(c.before) {
		if len(list) >= limit {
			more++
			continue
		}

		oldSvc, newSvc := c.before.serviceByID(id), c.after.serviceByID(id)
		b := c.blendOf(cmp.Or(oldSvc, newSvc))
		var e Effect
		if oldSvc == nil || newSvc == nil || b.source() != capacity.Population {
			e = c.serviceEffect(id, oldSvc, newSvc, b)
		} else {
			trees, ok := [2]*steer.Tree{oldSvc.tree, newSvc.tree}, false
			if e, ok = known[trees]; !ok {
				e = c.serviceEffect(id, oldSvc, newSvc, b)
				known[trees] = e
			}
		}

		e.Service = id
		if e.Moved > 0 {
			list = append(list, e)
		}

		if was, is := insideOf(oldSvc), insideOf(newSvc); was != nil || is != nil {
			// Without an inside, those sources get the outside answers.
			e = c.serviceEffect(id, cmp.Or(was, oldSvc), cmp.Or(is, newSvc), c.blendOf(cmp.Or(is, was)))
			e.Inside = true
			if e.Moved > 0 {
				list = append(list, e)
			}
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
func (c *Comparison) serviceEffect(id string, before, after *Service, b blend) Effect {
	k := policy.IPv4
	for k < policy.AnswerKinds && (before == nil || !before.tree.Serves[k]) && (after == nil || !after.tree.Serves[k]) {
		k++
	}
	if k == policy.AnswerKinds {
		return Effect{Service: id}
	}
	return c.effectForKind(id, before, after, k, b)
}

// effectForKind compares two versions of a service for one kind of answer.
func (c *Comparison) effectForKind(id string, before, after *Service, k policy.AnswerKind, b blend) Effect {
	e := Effect{Service: id, Type: k.TypeName(), Moves: []Move{}, Source: b.source()}
	flows := map[Move]float64{}
	perCountry := map[string]float64{}
	places := c.after.geo.Places()
	type classes struct{ was, now uint16 }

	known := map[classes]map[[2]string]float64{}
	for _, part := range b.parts {
		for _, p := range c.cohorts(part.origin, before, after) {
			pair := classes{p.was, p.now}
			country := places[p.place].Country
			share := part.share * p.share
			if known[pair] == nil {
				known[pair] = minimalMoves(before.distribution(k, p.was), after.distribution(k, p.now))
			}
			perCountry[country] += share
			for move, moved := range known[pair] { // keys are distinct, so map order does not affect the sums
				flows[Move{Country: country, From: move[0], To: move[1]}] += moved * share
			}
		}
	}

	for m, share := range flows {
		m.Share, m.OfCountry = min(share, 1), min(share/perCountry[m.Country], 1)
		e.Moves = append(e.Moves, m)
	}

	slices.SortFunc(e.Moves, func(a, b Move) int {
		return cmp.Or(cmp.Compare(b.Share, a.Share), strings.Compare(a.Country, b.Country), strings.Compare(a.From+a.To, b.From+b.To))
	})
	for _, m := range e.Moves {
		e.Moved += m.Share
	}

	if e.Moved > 1-1e-9 { // rounding errors
		e.Moved = 1
	}
	if e.Source != capacity.Population && e.Moved > 2*fallbackShare { // leave out the countries in which no client was counted
		e.Moves = slices.DeleteFunc(e.Moves, func(m Move) bool { return m.Share < fallbackShare })
	}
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
	loses := map[answerKey]float64{}
	gains := map[answerKey]float64{}
	total := 0.0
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
