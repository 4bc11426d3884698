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
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// Effect describes how a change alters the records of one type that a service's clients get.
type Effect struct {
	Service   string   `json:"service"`             // or one of its other names, if that name has an effect of its own
	Inside    bool     `json:"inside,omitempty"`    // the effect is on the inside sources
	Type      string   `json:"type"`                // the RR type that was compared
	AlsoTypes []string `json:"alsoTypes,omitempty"` // further types with the same effect
	Moved     float64  `json:"moved"`               // share of the service's clients whose answer changes, 0 to 1
	Moves     []Move   `json:"moves"`               // largest first
	More      int      `json:"more,omitempty"`      // number of moves omitted from Moves
	Source    string   `json:"source,omitempty"`    // of the clients' weights; see package capacity
	// AtFirst is the effect until new endpoints have a verdict, if that is another. Moved may then be 0.
	AtFirst *FirstEffect `json:"atFirst,omitempty"`

	Unanswered float64 `json:"unanswered,omitempty"` // the part of Moved that gets no records any more
	Routes     []Route `json:"routes,omitempty"`     // the moves of all countries together, largest first
	Rank       int     `json:"rank,omitempty"`       // 1 for the effect of a list that matters most

	Labels map[string]string `json:"labels,omitempty"` // the servers of each From and To that has endpoint IDs

	unlisted   []Move
	gained     float64 // the part of Moved that had no records
	ttlChanges bool    // nobody moves, but some get another TTL
}

// FirstEffect is an [Effect] in the first seconds after a change.
type FirstEffect struct {
	Moved float64 `json:"moved"`
	Moves []Move  `json:"moves"`
	More  int     `json:"more,omitempty"`

	Unanswered float64 `json:"unanswered,omitempty"`
}

// A Route is the sum of the moves with the same From and To.
type Route struct {
	From  string  `json:"from"`
	To    string  `json:"to"`
	Share float64 `json:"share"`
	// Countries names those that have most of its clients. It is empty if all countries move alike.
	Countries []string `json:"countries,omitempty"`
}

// Move describes clients of one country whose answer changes from one region or endpoint to another.
type Move struct {
	Country   string  `json:"country"`   // ISO 3166-1; "" if unknown
	From      string  `json:"from"`      // a region, an endpoint within one, or records; "nothing" for no answer
	To        string  `json:"to"`        // as From
	Share     float64 `json:"share"`     // share of the service's clients
	OfCountry float64 `json:"ofCountry"` // share of the country's clients
}

// Limits on the size of a list of effects.
const (
	maxEffects   = 100 // services
	maxMoves     = 30  // moves, and routes, of one effect
	maxCountries = 3   // of one route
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

// Effects returns the effect on each service whose answers differ, largest first. It lists the 100 services that
// matter most. more is the number of further services with an effect.
func (c *Comparison) Effects() (list []Effect, more int) {
	list, more, _ = c.effects(c, maxEffects)
	return list, more
}

// effects implements Effects with a limit on the number of services. first compares the same change before new endpoints
// have a verdict, and may be c. ttls counts the services without an effect whose TTL changes.
func (c *Comparison) effects(first *Comparison, limit int) (list []Effect, more, ttls int) {
	ids := first.after.ChangedServices(first.before)
	if c != first { // a verdict on a new endpoint can reach any service, through a failure domain
		ids = append(ids, c.after.ChangedServices(c.before)...)
		slices.Sort(ids)
		ids = slices.Compact(ids)
	}

	if len(ids) > limit {
		ids, ttls = c.rankServices(first, ids)
		more = max(0, len(ids)-limit)
		ids = ids[:len(ids)-more]
	}

	for _, id := range ids {
		effects, ttlChanges := c.serviceEffects(first, id)
		list = append(list, effects...)
		if len(effects) == 0 && ttlChanges {
			ttls++
		}
	}

	slices.SortStableFunc(list, byImportance)
	for i := range list {
		list[i].Rank = i + 1
		c.addLabels(&list[i])
	}

	slices.SortStableFunc(list, func(a, b Effect) int { return cmp.Compare(b.Moved, a.Moved) })
	return list, more, ttls
}

// rankServices returns those of some services that have an effect, the most important first. The other arguments and
// results are as in effects.
func (c *Comparison) rankServices(first *Comparison, ids []string) (ranked []string, ttls int) {
	rough := c.roughly()
	roughFirst := rough
	if first != c {
		roughFirst = first.roughly()
	}

	worst := map[string]Effect{}
	for _, id := range ids {
		if effects, ttlChanges := rough.serviceEffects(roughFirst, id); len(effects) > 0 {
			ranked, worst[id] = append(ranked, id), slices.MinFunc(effects, byImportance)
		} else if ttlChanges {
			ttls++
		}
	}

	slices.SortStableFunc(ranked, func(a, b string) int { return byImportance(worst[a], worst[b]) })
	return ranked, ttls
}

// byImportance orders effects by the clients who lose their answer, then by those who get another, and then by those
// who had none.
func byImportance(a, b Effect) int {
	importance := func(e *Effect) []float64 {
		first := cmp.Or(e.AtFirst, new(FirstEffect))
		list := []float64{e.Unanswered, first.Unanswered, e.Moved - e.gained, e.Moved, first.Moved}
		for i, share := range list {
			list[i] = math.Ceil(share*1e6 - 1e-9) // rounding errors must not decide, but a trace of clients does
		}
		return list
	}
	return slices.Compare(importance(&b), importance(&a))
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

// A transition is what answers some queries for a name before a change and after it.
type transition struct{ before, after responder }

// transitions returns the transitions of one of a service's names: for outside sources, and then for any inside ones.
func (c *Comparison) transitions(id string, name dnszone.Name) []transition {
	was := c.before.responderOf(name, c.before.serviceByID(id))
	is := c.after.responderOf(name, c.after.serviceByID(id))
	list := []transition{{was, is}}
	if insideOf(was.svc) == nil && insideOf(is.svc) == nil {
		return list
	}

	list = append(list, transition{was.inside(), is.inside()}) // without an inside, those sources get the outside answers
	if insideOf(was.svc) != nil && insideOf(is.svc) != nil {
		old, now := was.svc.Spec().Inside.Sources, is.svc.Spec().Inside.Sources
		if !containsAll(old, now) {
			list = append(list, transition{was, is.inside()})
		}
		if !containsAll(now, old) {
			list = append(list, transition{was.inside(), is})
		}
	}
	return list
}

// containsAll reports whether each of the networks in inner lies within one of those in outer.
func containsAll(outer, inner []netip.Prefix) bool {
	return !slices.ContainsFunc(inner, func(p netip.Prefix) bool {
		return !slices.ContainsFunc(outer, func(o netip.Prefix) bool { return o.Bits() <= p.Bits() && o.Contains(p.Addr()) })
	})
}

// serviceEffects returns the distinct effects on the names that a service has before or after a change, and whether
// the TTL of any changes. first is as in effects.
func (c *Comparison) serviceEffects(first *Comparison, id string) (list []Effect, ttlChanges bool) {
	was, is := c.before.serviceByID(id), c.after.serviceByID(id)
	var names []dnszone.Name
	for _, svc := range []*Service{was, is} {
		if svc != nil {
			names = append(names, svc.Spec().Owners()...)
		}
	}

	seen := map[dnszone.Name]bool{}
	for _, name := range names {
		settled := c.transitions(id, name)
		outside := settled[0]
		if seen[name] || (outside.after.svc != nil && outside.after.svc.ID != id && slices.Contains(outside.after.svc.Spec().Owners(), name)) {
			continue // a name that goes to another service is listed there
		}
		seen[name] = true

		early := first.transitions(id, name)
		for i, t := range settled {
			ttlChanges = ttlChanges || t.changesTTLRange()
			for k := range policy.AnswerKinds {
				if !t.concerns(k) {
					continue
				}

				e := c.cachedEffect(t, k)
				if first != c {
					f := first.cachedEffect(early[i], k)
					ttlChanges = ttlChanges || f.ttlChanges
					if !sameMoves(e.Moves, f.Moves) {
						e.AtFirst = &FirstEffect{f.Moved, f.Moves, f.More, f.Unanswered}
					}
				}

				e.Service, e.Inside = name.String(), i > 0
				list = appendDistinct(list, e)
				ttlChanges = ttlChanges || e.ttlChanges
			}
		}
	}

	return list, ttlChanges
}

// concerns reports whether a service answers a kind on either side, or its ordinary records appear or disappear, as
// those of a wildcard do with a name. A CNAME answers every kind, but counts only for addresses.
func (t transition) concerns(k policy.AnswerKind) bool {
	has := func(r responder) bool {
		set := r.records(k)
		return set != nil && (set.Type == k.Type() || k.IsAddress())
	}
	return t.before.serves(k) || t.after.serves(k) || has(t.before) != has(t.after)
}

// changesTTLRange reports whether services with different TTLs answer on the two sides. That also limits the TTL of
// empty answers.
func (t transition) changesTTLRange() bool {
	was, is := t.before.svc, t.after.svc
	return was != nil && is != nil && (was.TTL != is.TTL || was.minTTL != is.minTTL)
}

// sameMoves reports whether two lists have the same moves, apart from rounding.
func sameMoves(a, b []Move) bool {
	return slices.EqualFunc(a, b, func(x, y Move) bool {
		return x.Country == y.Country && x.From == y.From && x.To == y.To && math.Abs(x.Share-y.Share) < 1e-9
	})
}

// appendDistinct appends an effect to those of one service, unless nobody moves or an earlier one is the same.
func appendDistinct(list []Effect, e Effect) []Effect {
	if e.Moved == 0 && e.AtFirst == nil {
		return list
	}

	for i := range list {
		o := &list[i]
		sameAtFirst := o.AtFirst == e.AtFirst || (o.AtFirst != nil && e.AtFirst != nil && sameMoves(o.AtFirst.Moves, e.AtFirst.Moves))
		switch {
		case o.Inside != e.Inside || !sameAtFirst || !sameMoves(o.Moves, e.Moves):
		case o.Type == e.Type || slices.Contains(o.AlsoTypes, e.Type):
			return list
		case o.Service == e.Service:
			o.AlsoTypes = append(o.AlsoTypes, e.Type)
			return list
		}
	}
	return append(list, e)
}

// effectKey identifies an effect that unmeasured services with the same trees have in common.
type effectKey struct {
	before, after *steer.Tree
	kind          policy.AnswerKind
}

// cachedEffect is like effectForKind, but chooses the blend, and computes what services have in common only once.
func (c *Comparison) cachedEffect(t transition, k policy.AnswerKind) Effect {
	weighted := cmp.Or(t.before.svc, t.after.svc)
	if t.after.svc != nil && t.after.svc.isInside {
		weighted = t.after.svc
	}

	b := blend{parts: []blendPart{{origin{source: capacity.Population}, 1}}}
	if weighted != nil {
		b = c.blendOf(weighted)
	}

	if !t.before.serves(k) || !t.after.serves(k) || b.source() != capacity.Population {
		return c.effectForKind(t, k, b)
	}

	key := effectKey{t.before.svc.tree, t.after.svc.tree, k}
	e, ok := c.effectCache[key]
	if !ok {
		e = c.effectForKind(t, k, b)
		c.effectCache[key] = e
	}
	return e
}

// effectForKind compares the answers of one kind. It leaves Service and Inside unset.
func (c *Comparison) effectForKind(t transition, k policy.AnswerKind, b blend) Effect {
	e := Effect{Type: k.TypeName(), Moves: []Move{}, Source: b.source()}
	shares := map[Move]float64{}
	perCountry := map[string]float64{}
	places := c.after.geo.Places()

	known := map[cohort]flows{}
	count := func(p cohort, share float64) {
		country := places[p.place].Country
		p.place, p.share = 0, 0
		if known[p] == nil {
			known[p] = c.classFlows(t, k, p)
		}

		perCountry[country] += share
		for move, moved := range known[p] { // keys are distinct, so map order does not affect the sums
			shares[Move{Country: country, From: move[0], To: move[1]}] += moved * share
		}
	}

	for _, part := range b.parts {
		for _, p := range c.cohorts(part.origin, t.before.svc, t.after.svc) {
			count(p, part.share*p.share)
		}
	}

	if len(shares) == 0 { // the samples miss IPv6, private networks and small ones
		for _, p := range c.allCohorts(classifierOf(t.before.svc), classifierOf(t.after.svc)) {
			for _, p.ipv6 = range []bool{false, true} {
				count(p, fallbackShare*fallbackShare)
			}
			e.ttlChanges = e.ttlChanges || math.Abs(t.before.meanTTL(k, p.was)-t.after.meanTTL(k, p.now)) > 1e-7
		}
	}

	for m, share := range shares {
		m.Share, m.OfCountry = min(share, 1), min(share/perCountry[m.Country], 1)
		e.Moves = append(e.Moves, m)
	}

	slices.SortFunc(e.Moves, func(a, b Move) int {
		return cmp.Or(cmp.Compare(b.Share, a.Share), strings.Compare(a.Country, b.Country), strings.Compare(a.From+a.To, b.From+b.To))
	})
	for _, m := range e.Moves {
		e.Moved += m.Share
		if m.To == noAnswer {
			e.Unanswered += m.Share
		} else if m.From == noAnswer {
			e.gained += m.Share
		}
	}

	e.Moved, e.Unanswered, e.gained = roundToOne(e.Moved), roundToOne(e.Unanswered), roundToOne(e.gained)
	if e.Source != capacity.Population && e.Moved > 2*fallbackShare { // leave out the countries in which no client was counted
		e.Moves = slices.DeleteFunc(e.Moves, func(m Move) bool { return m.Share < fallbackShare })
	}

	e.Routes = routesOf(e.Moves)
	if len(e.Moves) > maxMoves {
		e.More = len(e.Moves) - maxMoves
		e.Moves, e.unlisted = slices.Clip(e.Moves[:maxMoves]), e.Moves[maxMoves:]
	}

	return e
}

// roundToOne removes the rounding errors from a sum of shares that covers all clients.
func roundToOne(share float64) float64 {
	if share > 1-1e-9 {
		return 1
	}
	return share
}

// routesOf adds up moves, which are sorted by share.
func routesOf(moves []Move) (routes []Route) {
	index := map[[2]string]int{}
	var peaks []float64 // by route: the largest share that it has of any country
	for _, m := range moves {
		i, ok := index[[2]string{m.From, m.To}]
		if !ok {
			i, index[[2]string{m.From, m.To}] = len(routes), len(routes)
			routes, peaks = append(routes, Route{From: m.From, To: m.To}), append(peaks, 0)
		}

		r := &routes[i]
		r.Share, peaks[i] = r.Share+m.Share, max(peaks[i], m.OfCountry)
		if m.Country != "" && len(r.Countries) < maxCountries {
			r.Countries = append(r.Countries, m.Country)
		}
	}

	for i := range routes {
		r := &routes[i]
		r.Share = roundToOne(r.Share)
		if peaks[i] < 1.01*r.Share {
			r.Countries = nil
		}
	}

	slices.SortStableFunc(routes, func(a, b Route) int { return cmp.Compare(b.Share, a.Share) })
	return routes[:min(len(routes), maxMoves)]
}
