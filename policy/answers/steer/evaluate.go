package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Tier is the degree to which an evaluation had to relax its requirements to find an answer (docs/design.md, "Never
// empty").
type Tier int

// The tiers, best first.
const (
	Available   Tier = iota + 1 // available and not drained, with every minAvailable met
	Unjudged                    // the same, including endpoints that await their first verdict
	BelowMin                    // available and not drained, ignoring minAvailable
	LastResort                  // down but not drained: lastResort applies
	Drained                     // drained but not down, since nothing else exists
	DrainedDown                 // drained and down, all served as if healthy
	Nothing                     // no endpoint has this kind of answer for the client
	Withheld                    // nothing is available, and lastResort is nodata
)

// servesDrained reports whether the tier serves drained endpoints.
func (t Tier) servesDrained() bool { return t == Drained || t == DrainedDown }

// asIfHealthy reports whether the tier serves endpoints that are down.
func (t Tier) asIfHealthy() bool { return t == LastResort || t == DrainedDown }

// String describes the tier for explanations.
func (t Tier) String() string {
	switch t {
	case Available:
		return "available endpoints"
	case Unjudged:
		return "endpoints that await their first verdict, because no others are available"
	case BelowMin:
		return "available endpoints, though fewer than minAvailable"
	case LastResort:
		return "last resort: nothing is available, so everything undrained is served as if healthy"
	case Drained:
		return "last resort: everything is drained, so the drained endpoints are served"
	case DrainedDown:
		return "last resort: everything is drained and down, so the drained endpoints are served as if healthy"
	case Withheld:
		return "no data: nothing is available, and lastResort is nodata"
	}

	return "no endpoint has records of this type"
}

// Pick is an endpoint and the probability that it is the answer.
type Pick struct {
	Pool        *Pool
	Member      int // index into Pool.Members
	Probability float64
}

// Share is a node in a tree of weighted choices: either an endpoint or a group of further shares. One share in each
// list is drawn with probability Part.
type Share struct {
	Name   string  // name of the endpoint or branch; stable across evaluations
	Part   float64 // above 0
	Pool   *Pool   // the endpoint's pool
	Member int
	Of     []Share // if not nil, the group to draw from next

	resort bool // it comes from a lastResort branch
}

// Result is the distribution of endpoints that an evaluation produces.
type Result struct {
	Picks  []Pick  // each endpoint once, in order of first use; probabilities sum to 1
	Shares []Share // the same distribution, structured like the tree
	Tier   Tier
	// Together is true if the answers were restricted to regions that have both families.
	Together bool
	// Resort is the lastResort of the root branch if it applied, or "" if all are served as if healthy for want of one.
	Resort string
	// Need is the minimum time until a verdict that the result depends on can change, or 0 if none can.
	Need units.Duration
	// Fallback is the worst rank of down members that was admitted because the tier had nothing else.
	Fallback Fallback
	// GaveWay is true if drains that give way were ignored because nothing else works.
	GaveWay bool
	// Split is true if some clients get aliases and others addresses. Shares then holds these two groups, and each
	// client must get the same group for every type. If the addresses lack the kind, their group is empty and Picks sum
	// to less than 1.
	Split bool
	// Partial is true if some sticky clients get no IPv6 address, because their destination has none. Their groups in
	// Shares are empty, and Picks sum to less than 1.
	Partial bool
	// Declined is true if the clients are database writers that this node refuses to answer. There are no Picks.
	Declined bool
	// IPv4Only is true if an AAAA query gets an empty answer to keep the client at the endpoints of its A query.
	IPv4Only bool

	lacksIPv6 bool // the regions of all Picks count as having both families only because of an alias
	spread    bool // members that fail in turn count as up
}

// Text describes which endpoints the result was drawn from, for explanations.
func (r *Result) Text() string {
	switch {
	case r.Declined:
		return "nothing: this node is behind or has no leader, no cluster manager confirms a primary, and the pool has unconfirmed: refuse"
	case r.IPv4Only:
		return "no data: this client is steered to working IPv4 endpoints, and an IPv6 answer would take it elsewhere"
	case r.GaveWay:
		return "drained endpoints, because nothing else works and their drain gives way"
	case r.spread:
		return "endpoints that fail in turn, up or down, because that looks like an overload"
	case r.Fallback != NoFallback && r.Tier == BelowMin:
		return "endpoints that are still marked down but pass their probes, because no others are available"
	}
	return r.Tier.String()
}

// Class describes the group of clients that an evaluation is for.
type Class struct {
	// Orders holds, for each of Tree.Ordered, the children that serve the class, best first.
	Orders [][]uint8
	// Shed holds, for each overloaded pool, the share of the class (0 to 1) that it sends elsewhere.
	Shed map[string]float64

	avoided   map[string]string // the pools that are in Shed because of failure rates, with the reason
	flakyIsUp bool              // flaky members do not count as down

	spread map[string]bool // the IDs of the members that do not count as down, because they fail in turn

	skipIPv6From addressRank // if set, members whose IPv6 has this rank or a worse one count as having none
	skipDonors   bool        // Galera donors count as having no records

	ipv4     *Result         // if set, the A answer that the AAAA answer follows
	onlyIPv6 map[string]bool // if not nil, the members with other IDs count as having no IPv6 address
}

// Evaluate returns the distribution of endpoints for a kind of answer and a class of clients.
//
// By default, AAAA answers follow the A answers; see [Tree.FollowsIPv4] and [Tree.Together]. If trace is not nil, the steps
// that led to the result are appended to it.
//
// If the tree has moves, the result is the mixture of its bands, and the trace is that of the first. See [Tree.AppendBands].
func (t *Tree) Evaluate(k policy.AnswerKind, class Class, trace *[]Step) Result {
	if !t.Serves[k] {
		return Result{Tier: Nothing}
	}

	if t.moves != nil {
		bands := t.AppendBands(nil, k, class)
		if trace != nil {
			bands[0].Tree.Evaluate(k, class, trace)
		}
		return combine(bands)
	}

	if k == policy.IPv6 && t.FollowsIPv4() {
		class = t.following(class)
	} else {
		class = t.adjusted(k, class)
	}

	r := t.evaluateKind(k, class, trace)
	if slices.ContainsFunc(r.Picks, func(p Pick) bool { return t.refusesWriters(p.Pool) }) {
		return Result{Tier: Withheld, Need: 1, Declined: true}
	}
	return r
}

// adjusted returns the class with its spreads, and with the failing pools and donors that it avoids.
func (t *Tree) adjusted(k policy.AnswerKind, class Class) Class {
	if t.chases != nil && class.spread == nil {
		class.spread = t.spreadFor(k, class)
	}
	if len(t.failing) > 0 && class.spread == nil {
		class = t.avoidFailing(k, class)
	}

	if t.donors {
		class = t.avoidDonors(k, class)
	}
	return class
}

// evaluateKind is like Evaluate, but leaves failing pools and refused writers to the caller.
func (t *Tree) evaluateKind(k policy.AnswerKind, class Class, trace *[]Step) Result {
	if t.Mixed() && k.IsAddress() && !t.PerFamily {
		return t.evaluateMixed(k, class, trace)
	}
	return t.evaluateFamily(k, anyForm, class, trace)
}

// Together reports whether A and AAAA answers are restricted to regions that have both. Other kinds then follow them where
// they can, but never move them.
func (t *Tree) Together() bool { return t.families == policy.FamiliesTogether }

// evaluate returns the result of the first pass that has one, among the members of a form.
func (t *Tree) evaluate(k policy.AnswerKind, f answerForm, class Class, together bool, trace *[]Step) Result {
	for _, p := range t.passes() {
		e := evaluation{tree: t, pass: p, form: f, class: class, overrideResort: t.overridesResort(k)}
		if together && t.Serves[policy.IPv4] && t.Serves[policy.IPv6] {
			e.regions = t.dualStackRegions(&e)
			aliased := t.aliasRegions(e, e.regions)
			for _, region := range aliased {
				e.regions[region] = true
			}

			if len(e.regions) > 0 && e.hasAnswer(policy.IPv4) && e.hasAnswer(policy.IPv6) && e.hasAnswer(k) && !e.missesResort(k) {
				r := e.result(k, trace)
				r.lacksIPv6 = !slices.ContainsFunc(r.Picks, func(p Pick) bool { return !slices.Contains(aliased, p.Pool.Members[p.Member].Region) })
				return r
			}
			e.regions = nil
		}

		if trace == nil && class.Shed == nil { // hasAnswer would repeat the work of result
			e.withheld = false
			if r := e.result(k, nil); len(r.Shares) > 0 {
				return r
			}
		} else if e.hasAnswer(k) {
			return e.result(k, trace)
		}

		if e.withheld {
			r := e.result(k, trace)
			r.Tier = Withheld
			return r
		}
	}

	e := evaluation{tree: t, tier: DrainedDown, form: f, class: class}
	r := e.result(k, trace)
	r.Tier = Nothing
	return r
}

// missesResort reports whether restricting answers to regions with both families would serve failing endpoints instead
// of a last resort that works.
func (e *evaluation) missesResort(k policy.AnswerKind) bool {
	if e.tier != LastResort || e.tree.PerFamily {
		return false
	}
	anywhere := *e
	anywhere.regions = nil
	kept, free := e.result(k, nil), anywhere.result(k, nil)
	return !kept.works() && len(free.Picks) > 0 && free.works()
}

// dualStackRegions returns the regions that have usable endpoints of both families.
func (t *Tree) dualStackRegions(e *evaluation) map[string]bool {
	has := map[string][2]bool{}
	for _, n := range t.leaves {
		for f := policy.IPv4; f <= policy.IPv6; f++ {
			for _, i := range e.members(n, f, nil) {
				m := &n.Pool.Members[i]
				h := has[m.Region]
				h[f] = true
				has[m.Region] = h
			}
		}
	}

	only := map[string]bool{}
	for region, h := range has {
		if region != "" && h[0] && h[1] {
			only[region] = true
		}
	}
	return only
}

// An evaluation is the state of one pass over the tree at one tier.
type evaluation struct {
	tree *Tree
	pass
	form           answerForm
	regions        map[string]bool // the regions allowed; nil for all
	class          Class
	limit          resortLimit // at LastResort
	withheld       bool        // a branch's lastResort is nodata
	overrideResort bool        // at LastResort: a safety rule overrides lastResort and serves all undrained members
	skipsResorts   bool        // it finds out how well the branches' own members respond
	trace          *[]Step
}

// hasAnswer reports whether the pass yields any endpoint for a kind of answer.
func (e *evaluation) hasAnswer(k policy.AnswerKind) bool {
	e.withheld = false
	shed := e.class.Shed
	e.class.Shed = nil // an overloaded pool is still available
	shares, _ := e.branch(e.tree.Root, k)
	e.class.Shed = shed
	return len(shares) > 0
}

// result evaluates the tree and returns the normalized distribution.
func (e *evaluation) result(k policy.AnswerKind, trace *[]Step) Result {
	e.trace = trace
	r := Result{Tier: e.tier, Fallback: e.admits, GaveWay: e.drainsGiveWay, Together: e.regions != nil, spread: e.class.spread != nil}
	r.Shares, r.Need = e.branch(e.tree.Root, k)
	r.Shares = normalized(r.Shares)
	if e.class.Shed != nil {
		r.Shares = normalized(pruned(r.Shares, 1))
	}

	flatten(r.Shares, 1, &r.Picks)
	if at := e.tree.Root.Resort; e.tier == LastResort && at != nil && !e.overrideResort {
		r.Resort = at.text()
	}
	return r
}

// flatten multiplies out a tree of shares, scaled by by, and adds the probabilities to picks. Each endpoint appears
// once.
func flatten(shares []Share, by float64, picks *[]Pick) {
	for _, s := range shares {
		if s.Of != nil {
			flatten(s.Of, by*s.Part, picks)
		} else {
			addPick(picks, s.Pool, s.Member, by*s.Part)
		}
	}
}

// addPick adds to the probability of a member in picks, or appends it.
func addPick(picks *[]Pick, pool *Pool, member int, probability float64) {
	if i := slices.IndexFunc(*picks, func(p Pick) bool { return p.Pool == pool && p.Member == member }); i >= 0 {
		(*picks)[i].Probability += probability
	} else {
		*picks = append(*picks, Pick{pool, member, probability})
	}
}

// pruned returns shares without those whose overall probability is negligible because their clients are shed.
func pruned(shares []Share, by float64) []Share {
	var kept []Share
	for _, s := range shares {
		if by*s.Part < 1e-6 {
			continue
		}
		if s.Of != nil {
			s.Of = normalized(pruned(s.Of, by*s.Part))
		}
		kept = append(kept, s)
	}

	return kept
}

// sumParts returns the sum of the shares' parts.
func sumParts(shares []Share) (total float64) {
	for i := range shares {
		total += shares[i].Part
	}
	return total
}
