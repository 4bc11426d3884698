package steer

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// Overflow is a part of a class whose networks skip some pools, because one of those is overloaded.
type Overflow struct {
	Name  string  // stable across evaluations
	Part  float64 // of the class, above 0
	From  string  // the pool or region that sheds it
	Class         // to evaluate in place of the whole class
}

const (
	// headStart is the share that the clients with the smallest detour shed before those with the largest begin to. A
	// strict order would need to know each class's traffic: a class with few addresses may have all of it.
	headStart = 0.15
	// negligible is the probability below which a pool counts as unused.
	negligible = 1e-6
)

// Sheds reports whether any pool of the tree, or its region, may shed clients in s. It is much quicker than AddOverflows.
func (t *Tree) Sheds(s *policy.State) bool {
	if s.Sheds.Len() == 0 {
		return false
	}

	last, _ := s.Sheds.LastKey()
	if policy.TargetKind(last) == policy.TargetRegion { // regions sort after pools, and are in most trees
		return true
	}
	return slices.ContainsFunc(t.Pools, func(p *Pool) bool { return s.Sheds.Has("pool/" + p.Name) })
}

// AddOverflows divides the shares in s.Sheds among the classes, and stores the result in their Overflows. It replaces
// [Tree.Shed] from feature.Shedding, and uses neither loads nor the classes' weights. If the tree has moves, call it for
// the tree of each band.
func (t *Tree) AddOverflows(s *policy.State, classes []WeightedClass, k policy.AnswerKind) {
	if !t.Sheds(s) {
		return
	}

	targets, shedding := map[string][]string{}, map[string][]string{} // targets by pool, and pools by target
	for _, p := range t.Pools {
		targets[p.Name] = s.CapacityTargets(p.Name)
		for _, id := range targets[p.Name] {
			if e := s.Sheds.Ref(id); e != nil && e.Share > 0 {
				shedding[id] = append(shedding[id], p.Name)
			}
		}
	}

	if len(shedding) == 0 {
		return
	}

	routes := make([]route, len(classes))
	for i := range classes {
		routes[i] = t.route(classes[i].Orders, k)
	}

	for _, id := range slices.Sorted(maps.Keys(shedding)) {
		e, from := s.Sheds.Ref(id), shedding[id]
		least, most := math.Inf(1), math.Inf(-1)
		for i := range classes {
			if sumOf(routes[i].home, from) > negligible {
				least, most = min(least, classes[i].Extra), max(most, classes[i].Extra)
			}
		}

		for i := range classes {
			start := 0.0
			if most > least {
				start = headStart * (classes[i].Extra - least) / (most - least)
			}
			if sumOf(routes[i].home, from) > negligible {
				classes[i].Overflows = routes[i].divert(classes[i].Overflows, e, (e.Share-start)/(1-start), from, targets)
			}
		}
	}
}

// Alternatives returns the pools that a class would use if the given pools shed it, and those after them if they were
// full. served is false if the class does not use the given pools.
func (t *Tree) Alternatives(orders [][]uint8, k policy.AnswerKind, from []string) (pools []string, served bool) {
	for _, band := range t.AppendBands(nil, k, Class{Orders: orders}) {
		r := route{band.Tree, orders, k, sharesByPool(band.Result)}
		if sumOf(r.home, from) <= negligible {
			continue
		}

		served = true
		for _, name := range r.alternatives(from) {
			if !slices.Contains(pools, name) {
				pools = append(pools, name)
			}
		}
	}
	return pools, served
}

// A route finds out where one class goes when it skips some pools.
type route struct {
	tree   *Tree
	orders [][]uint8
	kind   policy.AnswerKind
	home   map[string]float64 // its distribution by pool when it skips none
}

// route returns the route of the client class that ranks branches by orders.
func (t *Tree) route(orders [][]uint8, k policy.AnswerKind) route {
	return route{t, orders, k, sharesByPool(t.Evaluate(k, Class{Orders: orders}, nil))}
}

// alternatives returns the pools that the class uses if it skips those in from, and then those too, until none is left.
func (r *route) alternatives(from []string) (pools []string) {
	for {
		_, gains := r.without(slices.Concat(from, pools))
		if len(gains) == 0 {
			return pools
		}
		pools = slices.AppendSeq(pools, maps.Keys(gains))
	}
}

// without returns the class that skips the given pools, and the probability that each other pool gains. There are no
// gains if the class cannot avoid those pools.
func (r *route) without(skip []string) (c Class, gains map[string]float64) {
	c = Class{Orders: r.orders, Shed: make(map[string]float64, len(skip))}
	for _, name := range skip {
		c.Shed[name] = 1
	}

	gains = sharesByPool(r.tree.Evaluate(r.kind, c, nil))
	if sumOf(gains, skip) > negligible {
		return c, nil
	}

	for name := range gains {
		gains[name] -= r.home[name]
		if gains[name] <= negligible || c.Shed[name] > 0 {
			delete(gains, name)
		}
	}
	return c, gains
}

// divert appends the overflows that move a part of the class away from the pools in from. It fills the alternatives in
// order, each up to its limit in e. targets holds each pool's capacity targets.
func (r *route) divert(list []Overflow, e *policy.Shedding, part float64, from []string, targets map[string][]string) []Overflow {
	left := leftToDivert(list, part, from)
	limits := r.intakeLimits(e, part, from, targets)
	atHome := sumOf(r.home, from)

	// Each round sends clients to the best alternatives until one of them is full. The next round skips that one too.
	skip := slices.Clone(from)
	for left > negligible {
		class, gains := r.without(skip)
		if len(gains) == 0 {
			break
		}

		taken := limits.fill(r.tree.Pools, gains, atHome, left)
		if taken > negligible {
			list = append(list, Overflow{Name: e.Target + " " + strings.Join(skip, " "), Part: taken, From: e.Target, Class: class})
		}
		left -= taken

		for _, p := range r.tree.Pools {
			if gains[p.Name] > 0 && limits.full(p.Name) {
				skip = append(skip, p.Name)
			}
		}
	}

	return list
}

// leftToDivert returns how much of part must still leave the pools in from, given the class's earlier overflows. All
// overflows together stay within [policy.MaxShedShare].
func leftToDivert(earlier []Overflow, part float64, from []string) float64 {
	left, free := part, policy.MaxShedShare
	for _, o := range earlier {
		free -= o.Part

		stays := slices.ContainsFunc(from, func(name string) bool { return o.Shed[name] == 0 })
		if !stays {
			left -= o.Part // these have left already, for another target's sake
		}
	}

	return min(left, free)
}

// intakeLimits tracks how many diverted clients the alternatives accept. A limit is named after its capacity target,
// or, below feature.GradualMoves, after its pool if it comes from a share control.
type intakeLimits struct {
	room   map[string]float64  // by limit: the part of the shedding pools' clients that it still accepts
	byPool map[string][]string // the limits that apply to each pool
}

// intakeLimits returns the limits on diverting a part of the class away from the pools in from.
func (r *route) intakeLimits(e *policy.Shedding, part float64, from []string, targets map[string][]string) intakeLimits {
	l := intakeLimits{room: map[string]float64{}, byPool: map[string][]string{}}
	for _, p := range r.tree.Pools {
		for _, id := range targets[p.Name] {
			if !slices.Contains(targets[from[0]], id) { // a move within a region does not add to its load
				l.room[id] = e.Limit(id).Share
				l.byPool[p.Name] = append(l.byPool[p.Name], id)
			}
		}

		if kept := p.keptShare(); p.legacyMoves && kept < 1 { // a share control holds for shed clients too
			l.room[p.Name] = part * kept
			l.byPool[p.Name] = append(l.byPool[p.Name], p.Name)
		}
	}

	return l
}

// fill returns the largest part of the class, up to want, that the limits accept, and deducts it from their room. gains
// is the probability that each pool gains, and atHome is the probability that the shedding pools lose.
func (l intakeLimits) fill(pools []*Pool, gains map[string]float64, atHome, want float64) float64 {
	fractions := map[string]float64{} // by limit: the fraction of the diverted clients that count against it
	for _, p := range pools {
		for _, id := range l.byPool[p.Name] {
			fractions[id] += gains[p.Name] / atHome
		}
	}

	taken := want
	for id, fraction := range fractions {
		if fraction > 0 {
			taken = min(taken, l.room[id]/fraction)
		}
	}

	for id, fraction := range fractions {
		l.room[id] -= taken * fraction
	}
	return taken
}

// full reports whether any limit on the pool is used up.
func (l intakeLimits) full(pool string) bool {
	return slices.ContainsFunc(l.byPool[pool], func(id string) bool { return l.room[id] <= negligible })
}

// sumOf returns the total probability of the named pools.
func sumOf(byPool map[string]float64, names []string) (sum float64) {
	for _, name := range names {
		sum += byPool[name]
	}
	return sum
}
