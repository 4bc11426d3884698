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

// AddOverflows divides the shares in s.Sheds among the classes, and stores the result in their Overflows. It replaces
// [Tree.Shed] from feature.Shedding, and uses neither loads nor the classes' weights.
func (t *Tree) AddOverflows(s *policy.State, classes []WeightedClass, k policy.AnswerKind, together bool) {
	if s.Sheds.Len() == 0 {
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
		routes[i] = t.route(classes[i].Orders, k, together)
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
func (t *Tree) Alternatives(orders [][]uint8, k policy.AnswerKind, together bool, from []string) (pools []string, served bool) {
	r := t.route(orders, k, together)
	if sumOf(r.home, from) <= negligible {
		return nil, false
	}

	for {
		_, gains := r.without(slices.Concat(from, pools))
		if len(gains) == 0 {
			return pools, true
		}
		pools = slices.AppendSeq(pools, maps.Keys(gains))
	}
}

// A route finds out where one class goes when it skips some pools.
type route struct {
	tree     *Tree
	orders   [][]uint8
	kind     policy.AnswerKind
	together bool
	home     map[string]float64 // its distribution by pool when it skips none
}

// route returns the route of the client class that ranks branches by orders.
func (t *Tree) route(orders [][]uint8, k policy.AnswerKind, together bool) route {
	return route{t, orders, k, together, sharesByPool(t.Evaluate(k, Class{Orders: orders}, together, nil))}
}

// without returns the class that skips the given pools, and the probability that each other pool gains. There are no
// gains if the class cannot avoid those pools.
func (r *route) without(skip []string) (c Class, gains map[string]float64) {
	c = Class{Orders: r.orders, Shed: make(map[string]float64, len(skip))}
	for _, name := range skip {
		c.Shed[name] = 1
	}

	gains = sharesByPool(r.tree.Evaluate(r.kind, c, r.together, nil))
	if sumOf(gains, skip) > negligible {
		return c, nil
	}

	for name := range gains {
		if gains[name] -= r.home[name]; gains[name] <= negligible || c.Shed[name] > 0 {
			delete(gains, name)
		}
	}
	return c, gains
}

// divert appends the overflows that move a part of the class away from the pools in from. It fills the alternatives in
// order, each up to its limit in e. targets holds each pool's capacity targets.
func (r *route) divert(list []Overflow, e *policy.Shedding, part float64, from []string, targets map[string][]string) []Overflow {
	left, free := part, policy.MaxShedShare
	for _, o := range list {
		if free -= o.Part; !slices.ContainsFunc(from, func(name string) bool { return o.Shed[name] == 0 }) {
			left -= o.Part // these have left already, for another target's sake
		}
	}

	left = min(left, free)
	room := map[string]float64{} // by limited target or pool: the part of the clients of from that it still accepts
	limits := map[string][]string{}
	for _, p := range r.tree.Pools {
		for _, id := range targets[p.Name] {
			if !slices.Contains(targets[from[0]], id) { // a move within a region does not add to its load
				room[id], limits[p.Name] = e.Limit(id).Share, append(limits[p.Name], id)
			}
		}
		if kept := p.keptShare(); kept < 1 { // a share control holds for shed clients too
			room[p.Name], limits[p.Name] = part*kept, append(limits[p.Name], p.Name)
		}
	}

	inside := sumOf(r.home, from)
	for skip := slices.Clone(from); left > negligible; {
		class, gains := r.without(skip)
		if len(gains) == 0 {
			break
		}

		gained := map[string]float64{} // by the keys of room
		for _, p := range r.tree.Pools {
			for _, id := range limits[p.Name] {
				gained[id] += gains[p.Name] / inside
			}
		}

		take := left
		for id, gain := range gained {
			if gain > 0 {
				take = min(take, room[id]/gain)
			}
		}

		if take > negligible {
			list = append(list, Overflow{Name: e.Target + " " + strings.Join(skip, " "), Part: take, From: e.Target, Class: class})
		}

		left -= take
		for id, gain := range gained {
			room[id] -= take * gain
		}

		for _, p := range r.tree.Pools {
			if gains[p.Name] > 0 && slices.ContainsFunc(limits[p.Name], func(id string) bool { return room[id] <= negligible }) {
				skip = append(skip, p.Name)
			}
		}
	}

	return list
}

// keptShare returns the fraction of its usual clients that share controls leave to the pool.
func (p *Pool) keptShare() float64 {
	most := 0
	for i := range p.Members {
		most = max(most, p.Members[i].Share)
	}
	return float64(most) / 100
}

// sumOf returns the total probability of the named pools.
func sumOf(byPool map[string]float64, names []string) (sum float64) {
	for _, name := range names {
		sum += byPool[name]
	}
	return sum
}
