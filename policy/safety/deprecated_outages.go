package safety

import (
	"math/bits"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
)

// Outages returns a state's outages, at most one for each service, in order of services. The caller must not modify
// them. down holds the checks that only this node considers down.
//
// Deprecated: Use package assess, which judges the answers that are served.
func Outages(s *policy.State, down map[string]bool) []Outage {
	if len(down) == 0 && !anyFailure(s) {
		return nil
	}
	return findOutages(s, down)
}

// OutagesAfter is like Outages, but for the time when a planned or gradual control has taken full effect.
//
// Deprecated: Use package assess.
func OutagesAfter(s *policy.State, down map[string]bool, control string) []Outage {
	c, ok := s.Controls.Get(control)
	if ok && c.Phase != policy.InForce {
		c.Phase, c.Ramp = policy.InForce, nil
		s = s.WithControls([]policy.Control{c})
	}
	return Outages(s, down)
}

// anyFailure reports whether any verdict is down or any pool has lost its primary.
func anyFailure(s *policy.State) bool {
	for _, p := range s.Primaries.Refs {
		if p.Lost != 0 {
			return true
		}
	}

	for _, v := range s.Verdicts.Refs {
		if v.Status == policy.Down {
			return true
		}
	}
	return false
}

// findOutages does the work of Outages.
func findOutages(s *policy.State, down map[string]bool) (list []Outage) {
	view := newHealthView(s, down)
	view.ignorePenalty = true
	common := &outageFinder{healthView: view, forces: s.ActiveControls(""), pools: map[string]availability{}}

	own := map[string]bool{}
	for _, c := range s.Controls.Refs {
		if t, _ := policy.ParseTarget(c.Target); t.Kind == policy.TargetService {
			own[t.Name] = true
		}
	}

	for id, o := range s.Services.Refs {
		v := common
		if own[id] {
			v = &outageFinder{healthView: view, forces: s.ActiveControls(id).WithoutServiceForceDowns(), pools: map[string]availability{}}
		}

		for side, inside := range o.Spec.Sides {
			if outage, ok := v.service(side); ok {
				outage.Service, outage.Inside = id, inside
				list = append(list, outage)
				break
			}
		}
	}

	return list
}

// availability summarizes the endpoints under a steering branch. The sets have a bit for each policy.AnswerKind.
type availability struct {
	has       uint16 // all endpoints
	addressed uint16 // endpoints other than aliases
	undrained uint16
	working   uint16 // working and undrained
	held      uint16 // working, but taken out by a control
	yielding  uint16 // working, and taken out only by drains that give way

	controls, holding []*policy.Control // as in Outage

	general            bool   // some pool is not for writers
	poolWithoutPrimary string // a pool that gets writers and has no primary
	pinned             bool   // the branch follows one pool's primary, whatever its state
}

// add merges b into a.
func (a *availability) add(b availability) {
	a.has |= b.has
	a.addressed |= b.addressed
	a.undrained |= b.undrained
	a.working |= b.working
	a.held |= b.held
	a.yielding |= b.yielding

	a.controls = union(a.controls, b.controls)
	a.holding = union(a.holding, b.holding)
	a.general = a.general || b.general
	if a.poolWithoutPrimary == "" {
		a.poolWithoutPrimary = b.poolWithoutPrimary
	}
}

// union returns list with the controls of more that it lacks. It never modifies list's array.
func union(list, more []*policy.Control) []*policy.Control {
	for _, c := range more {
		if !slices.Contains(list, c) {
			list = append(slices.Clip(list), c)
		}
	}
	return list
}

// failing returns the kinds of answer for which clients get no working endpoint.
func (a *availability) failing() uint16 {
	served := a.working | a.held&^a.undrained // with nothing undrained, drained endpoints are served
	if served == 0 {
		return a.has
	}
	return a.addressed &^ served // a failed alias does not make a family's absence an outage
}

// outageFinder finds outages under one set of controls.
type outageFinder struct {
	healthView
	forces policy.ActiveControls
	pools  map[string]availability

	fence  availability // of the current service: the first fenced branch that is failing
	resort availability // of the current service: its last resorts
}

// service returns the outage of a service, if it has one.
func (finder *outageFinder) service(svc *policy.Service) (o Outage, ok bool) {
	finder.fence, finder.resort = availability{}, availability{}
	all := finder.branch(&svc.Steer, 1)
	finder.addLastResort(svc.LastResort, 1)
	all.undrained |= finder.resort.undrained &^ finder.resort.working // a failed last resort still comes before drained endpoints
	if all.failing() == 0 {
		all, o.Fenced = finder.fence, true
	}

	kinds := all.failing()
	if kinds == 0 {
		return o, false
	}
	if !all.general && all.poolWithoutPrimary != "" {
		p, _ := finder.state.Primaries.Get(all.poolWithoutPrimary)
		return Outage{Pool: all.poolWithoutPrimary, Since: p.Lost}, true
	}
	if kinds != all.has {
		o.Kind = policy.AnswerKind(bits.TrailingZeros16(kinds)).String()
	}

	o.Resort, o.GaveWay = finder.resort.working&kinds != 0, all.yielding&kinds == kinds
	if all.held&kinds != 0 {
		o.Holding = all.holding
	}

	for _, c := range all.controls {
		o.Controls = append(o.Controls, c.ID)
	}
	return o, true
}

// addLastResort adds a last resort's endpoints to those of the current service's last resorts.
func (finder *outageFinder) addLastResort(r *policy.LastResort, depth int) {
	if r != nil && r.Mode == "" {
		fence := finder.fence
		finder.resort.add(finder.branch(&r.Steering, depth+1))
		finder.fence = fence
	}
}

// branch returns the availability of a steering tree, and notes its last resorts and its first failing fenced branch.
func (finder *outageFinder) branch(t *policy.Steering, depth int) (all availability) {
	if t == nil || depth > policy.MaxDepth {
		return all
	}

	finder.addLastResort(t.LastResort, depth)
	kind, children := t.Kind()
	switch kind {
	case policy.BranchPool:
		return finder.leaf(t)
	case policy.BranchTemplate:
		return finder.branch(finder.state.Template(t.Template), depth+1)
	}

	for i := range children {
		one := finder.branch(&children[i].Steering, depth+1)
		if kind == policy.BranchFailover && i == 0 && one.pinned {
			return one
		}
		if t.Fence && one.failing() != 0 && finder.fence.failing() == 0 {
			finder.fence = one
		}
		all.add(one)
	}

	return all
}

// leaf returns the availability of a branch that names a pool. Writers stay with its primary even while that is
// drained.
func (finder *outageFinder) leaf(t *policy.Steering) availability {
	o := finder.state.Pools.Ref(t.Pool)
	if o == nil {
		return availability{}
	}

	all := finder.pool(&o.Spec)
	p, known := finder.state.Primaries.Get(t.Pool)
	if !known || (t.Role != monitor.RolePrimary && !finder.wantsPrimary(&o.Spec)) {
		return all
	}

	writers := availability{has: all.has, addressed: all.addressed, undrained: all.has, pinned: t.Role == monitor.RolePrimary && p.Endpoint != ""}
	if p.Lost != 0 {
		writers.poolWithoutPrimary = t.Pool
	} else {
		writers.working = all.has
	}
	return writers
}

// wantsPrimary reports whether any monitor of the pool requires the primary role.
func (finder *outageFinder) wantsPrimary(pool *policy.Pool) bool {
	for i := range pool.Endpoints {
		names, _ := pool.MonitorsOf(&pool.Endpoints[i]).Names()
		for _, name := range names {
			if o := finder.state.Monitors.Ref(name); o != nil && o.Spec.RequiresPrimary() {
				return true
			}
		}
	}
	return false
}

// pool returns the availability of a pool's endpoints, which it caches.
func (finder *outageFinder) pool(pool *policy.Pool) availability {
	all, ok := finder.pools[pool.Name]
	if ok {
		return all
	}

	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		f, kinds := finder.forces.EffectOn(pool, e), kindsOf(finder.state, e)
		works := f.Up != "" || finder.endpointHealth(pool, e).Status != policy.Down
		one := availability{has: kinds, general: true}
		if !e.IsCNAME() {
			one.addressed = kinds
		}
		if f.Drained == "" {
			one.undrained = kinds
		}
		if f.Drained != "" || f.Down != "" {
			one.controls = finder.forces.Removing(pool, e)
		}

		switch {
		case works && one.controls == nil:
			one.working = kinds
		case works:
			one.held, one.holding = kinds, one.controls
			if f.GivesWay && f.Down == "" {
				one.yielding = kinds
			}
		}
		all.add(one)
	}

	finder.pools[pool.Name] = all
	return all
}
