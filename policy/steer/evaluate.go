package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// Tier says how far an evaluation had to go to have an answer (docs/design.md, "Never empty").
type Tier int

// The tiers, best first.
const (
	Available   Tier = iota + 1 // available and not drained, with every minAvailable kept
	Unjudged                    // as before, with those that await their first verdict
	BelowMin                    // available and not drained, minAvailable waived
	LastResort                  // not drained, though down: as lastResort says, all as if healthy by default
	Drained                     // drained, since nothing else exists: those that are not down
	DrainedDown                 // drained and down: all as if healthy
	Nothing                     // there is no endpoint with such an answer for the client
	Withheld                    // nothing is available, and lastResort asks for no data then
)

// drained says whether the tier serves what is drained, and asIfHealthy whether it serves what is down.
func (t Tier) drained() bool     { return t == Drained || t == DrainedDown }
func (t Tier) asIfHealthy() bool { return t == LastResort || t == DrainedDown }

// String is the tier in words.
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

// Pick is an endpoint and how likely it is to be the answer.
type Pick struct {
	Pool        *Pool
	Member      int // index into Pool.Members
	Probability float64
}

// Share is an entry of a list of which one is drawn, by Part: an endpoint, or a list of its own.
type Share struct {
	Name   string  // of the endpoint or branch, the same in every evaluation
	Part   float64 // above 0
	Pool   *Pool   // of the endpoint
	Member int
	Of     []Share // not nil: draw from these
}

// Result is an evaluation's distribution.
type Result struct {
	Picks  []Pick  // probabilities add up to 1, each endpoint once, in order of first mention
	Shares []Share // the same, as the tree draws it
	Tier   Tier
	// Together says that the answers were kept in regions that have both families.
	Together bool
	// Resort is the lastResort that the topmost branch acted by, "" for all as if healthy.
	Resort string
	// Need is how long it takes, at the least, until a verdict can change that this rests on; 0 if none can.
	Need policy.Duration
	// Fallback says which members that are down were admitted, because nothing else was left at the tier.
	Fallback Fallback
	// GaveWay says that drains gave way, because nothing else works.
	GaveWay bool
	// Split says that some clients get aliases and others addresses. Shares then has these two lists, and each client must
	// keep to one of them for every type. If the addresses lack the kind, their list is empty and Picks add up to less than 1.
	Split bool
	// Declined says that the clients are writers whom this node refuses. There are no Picks.
	Declined bool
}

// Text says in words what the result was drawn from.
func (r *Result) Text() string {
	switch {
	case r.Declined:
		return "nothing: this node has no leader, no cluster manager confirms a primary, and the pool has unconfirmed: refuse"
	case r.GaveWay:
		return "drained endpoints, because nothing else works and their drain gives way"
	case r.Fallback != NoFallback && r.Tier == BelowMin:
		return "endpoints that are still marked down but pass their probes, because no others are available"
	}
	return r.Tier.String()
}

// Class is what an evaluation knows of the clients it is for.
type Class struct {
	// Orders holds, for each of Tree.Ordered, the children that serve the class, best first.
	Orders [][]uint8
	// Shed says of pools that are short of capacity what share of the class goes elsewhere, 0 to 1.
	Shed map[string]float64
}

// Evaluate gives the distribution for a kind of answer and a class of clients. With
// together, and a service of both families, both are kept to regions that have both, and so is
// everything else that can be had there; it never moves the addresses. A non-nil
// trace collects the steps of the evaluation that led to the result.
func (t *Tree) Evaluate(k policy.AnswerKind, class Class, together bool, trace *[]Step) Result {
	if !t.Serves[k] {
		return Result{Tier: Nothing}
	}
	var r Result
	if t.Mixed() && k.Family() && !t.PerFamily {
		r = t.evaluateMixed(k, class, together, trace)
	} else {
		r = t.evaluate(k, anyForm, class, together, trace)
	}
	if slices.ContainsFunc(r.Picks, func(p Pick) bool { return t.declines(p.Pool) }) {
		return Result{Tier: Withheld, Need: 1, Declined: true}
	}
	return r
}

// evaluate returns the result of the first pass that has one, among the members of a form.
func (t *Tree) evaluate(k policy.AnswerKind, f form, class Class, together bool, trace *[]Step) Result {
	for _, p := range t.passes() {
		e := evaluation{tree: t, pass: p, form: f, class: class, whole: t.whole(k)}
		if together && t.Serves[policy.IPv4] && t.Serves[policy.IPv6] {
			e.only = t.both(&e)
			if len(e.only) > 0 && e.alive(policy.IPv4) && e.alive(policy.IPv6) && e.alive(k) && !e.missesResort(k) {
				return e.result(k, trace)
			}
			e.only = nil
		}
		if trace == nil && class.Shed == nil { // then alive would make the same pass as result
			e.withheld = false
			if r := e.result(k, nil); len(r.Shares) > 0 {
				return r
			}
		} else if e.alive(k) {
			return e.result(k, trace)
		}
		if e.withheld {
			r := e.result(k, trace)
			r.Tier = Withheld
			return r
		}
	}
	e := evaluation{tree: t, pass: pass{tier: DrainedDown}, form: f, class: class}
	r := e.result(k, trace)
	r.Tier = Nothing
	return r
}

// missesResort reports whether keeping to regions with both families would serve failing endpoints in place of a
// last resort that works.
func (e *evaluation) missesResort(k policy.AnswerKind) bool {
	if e.tier != LastResort || e.tree.PerFamily {
		return false
	}
	anywhere := *e
	anywhere.only = nil
	kept, free := e.result(k, nil), anywhere.result(k, nil)
	return !kept.works() && len(free.Picks) > 0 && free.works()
}

// both lists the regions that have usable endpoints of both families.
func (t *Tree) both(e *evaluation) map[string]bool {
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

// evaluation is one pass over the tree at one tier.
type evaluation struct {
	tree *Tree
	pass
	form     form
	only     map[string]bool // regions to keep to; nil for all
	class    Class
	good     int64 // at LastResort: what is down counts only if it has been since then, or later
	withheld bool  // a branch asked for no data
	whole    bool  // at LastResort: a safety rule has all served, whatever lastResort says
	trace    *[]Step
}

// alive says whether the tree has anything of a kind to give.
func (e *evaluation) alive(k policy.AnswerKind) bool {
	e.withheld = false
	shed := e.class.Shed
	e.class.Shed = nil // who is full is not dead
	shares, _ := e.branch(e.tree.Root, k)
	e.class.Shed = shed
	return len(shares) > 0
}

func (e *evaluation) result(k policy.AnswerKind, trace *[]Step) Result {
	e.trace = trace
	r := Result{Tier: e.tier, Fallback: e.admits, GaveWay: e.yields, Together: e.only != nil}
	r.Shares, r.Need = e.branch(e.tree.Root, k)
	if r.Shares = scaled(r.Shares); e.class.Shed != nil {
		r.Shares = scaled(pruned(r.Shares, 1))
	}
	flatten(r.Shares, 1, &r.Picks)
	if at := e.tree.Root.Resort; e.tier == LastResort && at != nil && !e.whole {
		r.Resort = at.text()
	}
	return r
}

// flatten multiplies the parts out, each endpoint once.
func flatten(shares []Share, by float64, picks *[]Pick) {
	for _, s := range shares {
		if s.Of != nil {
			flatten(s.Of, by*s.Part, picks)
			continue
		}
		i := slices.IndexFunc(*picks, func(q Pick) bool { return q.Pool == s.Pool && q.Member == s.Member })
		if i >= 0 {
			(*picks)[i].Probability += by * s.Part
		} else {
			*picks = append(*picks, Pick{s.Pool, s.Member, by * s.Part})
		}
	}
}

// pruned leaves out what next to nobody gets: all of it is shed.
func pruned(shares []Share, by float64) []Share {
	var kept []Share
	for _, s := range shares {
		if by*s.Part < 1e-6 {
			continue
		}
		if s.Of != nil {
			s.Of = scaled(pruned(s.Of, by*s.Part))
		}
		kept = append(kept, s)
	}
	return kept
}

func sum(shares []Share) (total float64) {
	for i := range shares {
		total += shares[i].Part
	}
	return total
}
