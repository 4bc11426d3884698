package snapshot

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// effectKey identifies an effect that unmeasured services with the same trees have in common.
type effectKey struct {
	before, after *steer.Tree
	kind          policy.AnswerKind
}

// cachedEffect is like effectForKind, but chooses the clients, and computes what services have in common only once.
func (c *Comparison) cachedEffect(t transition, k policy.AnswerKind) Effect {
	clients := c.clientsOf(t)

	// Measured clients and ordinary records belong to one name. Otherwise, the trees alone decide.
	if clients.source() != capacity.Population || !t.before.serves(k) || !t.after.serves(k) {
		return c.effectForKind(t, k, clients)
	}

	key := effectKey{t.before.svc.tree, t.after.svc.tree, k}
	e, ok := c.effectCache[key]
	if !ok {
		e = c.effectForKind(t, k, clients)
		c.effectCache[key] = e
	}
	return e
}

// clientsOf returns the clients that go through a transition.
func (c *Comparison) clientsOf(t transition) blend {
	was, is := t.before.svc, t.after.svc
	switch {
	case is != nil && is.isInside: // what was measured for the outside says nothing about these
		return c.blendOf(is)
	case was != nil:
		return c.blendOf(was)
	case is != nil:
		return c.blendOf(is)
	}
	return blend{parts: []blendPart{{origin{source: capacity.Population}, 1}}}
}

// effectForKind compares the answers of one kind. It leaves Service and Inside unset.
func (c *Comparison) effectForKind(t transition, k policy.AnswerKind, clients blend) Effect {
	e := Effect{Type: k.TypeName(), Source: clients.source()}

	tally := c.newMoveTally(t, k)
	for _, part := range clients.parts {
		for _, group := range c.cohorts(part.origin, t.before.svc, t.after.svc) {
			tally.add(group, part.share*group.share)
		}
	}

	// The samples miss IPv6, private networks and small ones. Before saying that nobody moves, try a trace of every class.
	if len(tally.moved) == 0 {
		for _, group := range c.allCohorts(classifierOf(t.before.svc), classifierOf(t.after.svc)) {
			for _, ipv6 := range []bool{false, true} {
				group.ipv6 = ipv6
				tally.add(group, fallbackShare*fallbackShare)
			}

			if math.Abs(t.before.meanTTL(k, group.was)-t.after.meanTTL(k, group.now)) > 1e-7 {
				e.ttlChanges = true
			}
		}
	}

	moves := tally.moves()
	e.sumUp(moves)
	e.list(moves)
	return e
}

// A moveTally adds up, by country, the clients whose answer of one kind changes in a transition.
type moveTally struct {
	comparison *Comparison
	transition transition
	kind       policy.AnswerKind

	flows   map[cohort]flows    // by cohort without its place and share, on which flows do not depend
	clients map[string]float64  // by country: its share of all clients
	moved   map[moveKey]float64 // shares of all clients
}

// A moveKey identifies a [Move].
type moveKey struct{ country, from, to string }

func (c *Comparison) newMoveTally(t transition, k policy.AnswerKind) *moveTally {
	return &moveTally{
		comparison: c, transition: t, kind: k,
		flows: map[cohort]flows{}, clients: map[string]float64{}, moved: map[moveKey]float64{},
	}
}

// add counts a cohort as a share of all clients.
func (t *moveTally) add(group cohort, share float64) {
	country := t.comparison.after.geo.Places()[group.place].Country
	t.clients[country] += share

	// Each key gets one term, so the order of the map does not affect the sums.
	for fromTo, part := range t.flowsOf(group) {
		t.moved[moveKey{country, fromTo[0], fromTo[1]}] += part * share
	}
}

// flowsOf returns the parts of a cohort that move.
func (t *moveTally) flowsOf(group cohort) flows {
	group.place = 0
	group.share = 0
	if t.flows[group] == nil {
		t.flows[group] = t.comparison.classFlows(t.transition, t.kind, group)
	}
	return t.flows[group]
}

// moves returns all moves, largest first. The result is not nil.
func (t *moveTally) moves() []Move {
	moves := make([]Move, 0, len(t.moved))
	for key, share := range t.moved {
		moves = append(moves, Move{
			Country:   key.country,
			From:      key.from,
			To:        key.to,
			Share:     min(share, 1),
			OfCountry: min(share/t.clients[key.country], 1),
		})
	}

	slices.SortFunc(moves, func(a, b Move) int {
		return cmp.Or(
			cmp.Compare(b.Share, a.Share),
			strings.Compare(a.Country, b.Country),
			strings.Compare(a.From+a.To, b.From+b.To),
		)
	})
	return moves
}

// sumUp sets the total shares of an effect from all its moves.
func (e *Effect) sumUp(moves []Move) {
	var moved, unanswered, gained float64
	for _, m := range moves {
		moved += m.Share
		switch {
		case m.To == noAnswer:
			unanswered += m.Share
		case m.From == noAnswer:
			gained += m.Share
		}
	}

	e.Moved = roundToOne(moved)
	e.Unanswered = roundToOne(unanswered)
	e.gained = roundToOne(gained)
}

// list sets the moves and routes that an effect shows, from all its moves, which it may modify. The totals must be set.
func (e *Effect) list(moves []Move) {
	// Countries in which no client was counted have only a trace. It is worth listing only if nobody else moves.
	if e.Source != capacity.Population && e.Moved > 2*fallbackShare {
		moves = slices.DeleteFunc(moves, func(m Move) bool { return m.Share < fallbackShare })
	}

	e.Routes = routesOf(moves)
	e.Moves = moves
	if len(moves) > maxMoves {
		e.Moves = slices.Clip(moves[:maxMoves])
		e.More = len(moves) - maxMoves
	}
}

// roundToOne removes the rounding errors from a sum of shares that covers all clients.
func roundToOne(share float64) float64 {
	if share > 1-1e-9 {
		return 1
	}
	return share
}

// routesOf adds up moves, which are sorted by share. It returns the largest routes, largest first.
func routesOf(moves []Move) (routes []Route) {
	type ends struct{ from, to string }

	var order []ends
	byEnds := map[ends][]Move{}
	for _, m := range moves {
		key := ends{m.From, m.To}
		if byEnds[key] == nil {
			order = append(order, key)
		}
		byEnds[key] = append(byEnds[key], m)
	}

	for _, key := range order {
		routes = append(routes, routeOf(byEnds[key]))
	}

	slices.SortStableFunc(routes, func(a, b Route) int { return cmp.Compare(b.Share, a.Share) })
	return routes[:min(len(routes), maxMoves)]
}

// routeOf adds up some moves that have the same From and To, and are sorted by share.
func routeOf(moves []Move) Route {
	r := Route{From: moves[0].From, To: moves[0].To}
	mostOfCountry := 0.0
	for _, m := range moves {
		r.Share += m.Share
		mostOfCountry = max(mostOfCountry, m.OfCountry)
		if m.Country != "" && len(r.Countries) < maxCountries {
			r.Countries = append(r.Countries, m.Country)
		}
	}
	r.Share = roundToOne(r.Share)

	// If no country moves more than the average, naming the largest ones would single them out wrongly.
	if mostOfCountry < 1.01*r.Share {
		r.Countries = nil
	}
	return r
}
