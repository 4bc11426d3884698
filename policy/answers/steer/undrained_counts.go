package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// EndpointCounts counts a service's endpoints, by kind of answer, according to whether a control takes them out of the answers:
// by a drain, a share of 0 or a force-down. Forcing the whole service down does not count, because that is how its last
// resort is rehearsed.
type EndpointCounts struct {
	Endpoints [policy.AnswerKinds]int
	Out       [policy.AnswerKinds]int // endpoints that a control takes out; Endpoints counts the others
	Fenced    []FencedCounts          // the same counts for each geo branch that clients cannot leave
	Inside    *EndpointCounts         // the counts of the inside, which the others leave out; nil without one
}

// FencedCounts holds the counts of [EndpointCounts] for one child of a fenced geo branch.
type FencedCounts struct {
	Path      string
	Endpoints [policy.AnswerKinds]int
	Out       [policy.AnswerKinds]int
}

// Drained reports whether a control takes out any endpoint.
func (l *EndpointCounts) Drained() bool {
	none := [policy.AnswerKinds]int{}
	return l.Out != none || slices.ContainsFunc(l.Fenced, func(f FencedCounts) bool { return f.Out != none }) || (l.Inside != nil && l.Inside.Drained())
}

// CountUndrained counts the endpoints of a service that controls take out, and those that remain. It ignores health.
func CountUndrained(s *policy.State, svc *policy.Service) EndpointCounts {
	c := endpointCounter{s: s, out: ExcludedFunc(s, svc.ID()), seen: map[string]bool{}}
	var l EndpointCounts
	if svc.Inside != nil {
		l.Inside = new(CountUndrained(s, svc.InsideService()))
	}

	for name := range s.PoolsOf(svc.OutsideService()) {
		c.add(name, &l.Endpoints, &l.Out)
	}

	c.countFenced(&svc.Steer, "", 1, &l.Fenced)
	return l
}

// UndrainedCoverage returns the regions, providers and capacity of the endpoints of a service that no control takes out.
func UndrainedCoverage(s *policy.State, svc *policy.Service) Coverage {
	out := ExcludedFunc(s, svc.ID())
	return CoverageOf(s, slices.Collect(s.PoolsOf(svc)), func(pool *policy.Pool, e *policy.Endpoint) bool { return !out(pool, e) })
}

// An endpointCounter counts endpoints for [CountUndrained], visiting each pool once.
type endpointCounter struct {
	s    *policy.State
	out  func(*policy.Pool, *policy.Endpoint) bool
	seen map[string]bool
}

// add counts the endpoints of the named pool into left or out.
func (c endpointCounter) add(name string, left, out *[policy.AnswerKinds]int) {
	o, ok := c.s.Pools.Get(name)
	if !ok || c.seen[name] {
		return
	}

	c.seen[name] = true
	for i := range o.Spec.Endpoints {
		e, counts := &o.Spec.Endpoints[i], left
		if c.out(&o.Spec, e) {
			counts = out
		}
		for k := range policy.AnswerKinds {
			if c.s.EndpointHas(e, k) {
				counts[k]++
			}
		}
	}
}

// countFenced appends the counts for every child of a fenced branch under t to list.
func (c endpointCounter) countFenced(t *policy.Steering, path string, depth int, list *[]FencedCounts) {
	if depth > policy.MaxDepth {
		return
	}

	if t.Template != "" {
		if tree := c.s.Template(t.Template); tree != nil {
			c.countFenced(tree, joinPath(path, "template "+t.Template), depth+1, list)
		}
		return
	}

	kind, children := t.Kind()
	for i := range children {
		at := childPath(joinPath(path, kind), kind, i, t)
		if t.Fence {
			f, in := FencedCounts{Path: at}, endpointCounter{c.s, c.out, map[string]bool{}}
			for name := range c.s.PoolsOf(&policy.Service{Steer: children[i].Steering}) {
				in.add(name, &f.Endpoints, &f.Out)
			}
			*list = append(*list, f)
		}
		c.countFenced(&children[i].Steering, at, depth+1, list)
	}
}
