package safety

import (
	"math/bits"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// availability summarizes the endpoints under a steering branch. The sets have a bit for each policy.AnswerKind.
type supply struct {
	has       uint16 // all endpoints
	addressed uint16 // endpoints other than aliases
	undrained uint16
	working   uint16 // working and undrained
	held      uint16 // working, but taken out by a control
	yielding  uint16 // working, and taken out only by drains that give way

	controls, holding []*policy.Control // as in Outage

	general bool   // some pool is not for writers
	vacant  string // a pool that gets writers and has no primary
	pinned  bool   // the branch follows one pool's primary, whatever its state
}

// add merges b into a.
func (a *supply) add(b supply) {
	a.has, a.addressed, a.undrained = a.has|b.has, a.addressed|b.addressed, a.undrained|b.undrained
	a.working, a.held, a.yielding = a.working|b.working, a.held|b.held, a.yielding|b.yielding
	a.controls, a.holding = union(a.controls, b.controls), union(a.holding, b.holding)
	a.general = a.general || b.general
	if a.vacant == "" {
		a.vacant = b.vacant
	}
}

func union(list, more []*policy.Control) []*policy.Control {
	for _, c := range more {
		if !slices.Contains(list, c) {
			list = append(slices.Clip(list), c)
		}
	}
	return list
}

// failing returns the kinds of answer for which clients get no working endpoint.
func (a *supply) failing() uint16 {
	served := a.working | a.held&^a.undrained // with nothing undrained, drained endpoints are served
	if served == 0 {
		return a.has
	}
	return a.addressed &^ served // a failed alias does not make a family's absence an outage
}

// outageFinder finds outages under one set of controls.
type survey struct {
	measured
	forces policy.Forces
	pools  map[string]supply

	fence  supply // of the current service: the first fenced branch that is failing
	resort supply // of the current service: its last resorts
}

// service returns the outage of a service, if it has one.
func (v *survey) service(svc *policy.Service) (o Outage, ok bool) {
	v.fence, v.resort = supply{}, supply{}
	all := v.branch(&svc.Steer, 1)
	v.lastResort(svc.LastResort, 1)
	all.undrained |= v.resort.undrained &^ v.resort.working // a failed last resort still comes before drained endpoints
	if all.failing() == 0 {
		all, o.Fenced = v.fence, true
	}
	kinds := all.failing()
	if kinds == 0 {
		return o, false
	}
	if !all.general && all.vacant != "" {
		p, _ := v.state.Primaries.Get(all.vacant)
		return Outage{Pool: all.vacant, Since: p.Lost}, true
	}
	if kinds != all.has {
		o.Kind = policy.AnswerKind(bits.TrailingZeros16(kinds)).String()
	}
	o.Resort, o.GaveWay = v.resort.working&kinds != 0, all.yielding&kinds == kinds
	if all.held&kinds != 0 {
		o.Holding = all.holding
	}
	for _, c := range all.controls {
		o.Controls = append(o.Controls, c.ID)
	}
	return o, true
}

// addLastResort adds a last resort's endpoints to those of the current service's last resorts.
func (v *survey) lastResort(r *policy.LastResort, depth int) {
	if r != nil && r.Mode == "" {
		fence := v.fence
		v.resort.add(v.branch(&r.Steering, depth+1))
		v.fence = fence
	}
}

// branch returns the availability of a steering tree, and notes its last resorts and its first failing fenced branch.
func (v *survey) branch(t *policy.Steering, depth int) (all supply) {
	if t == nil || depth > policy.MaxDepth {
		return all
	}
	v.lastResort(t.LastResort, depth)
	kind, children := t.Kind()
	switch kind {
	case "pool":
		return v.leaf(t)
	case "template":
		return v.branch(v.state.Template(t.Template), depth+1)
	}
	for i := range children {
		one := v.branch(&children[i].Steering, depth+1)
		if kind == "failover" && i == 0 && one.pinned {
			return one
		}
		if t.Fence && one.failing() != 0 && v.fence.failing() == 0 {
			v.fence = one
		}
		all.add(one)
	}
	return all
}

// leaf returns the availability of a branch that names a pool. Writers stay with its primary even while that is
// drained.
func (v *survey) leaf(t *policy.Steering) supply {
	o := v.state.Pools.Ref(t.Pool)
	if o == nil {
		return supply{}
	}
	all := v.pool(&o.Spec)
	p, known := v.state.Primaries.Get(t.Pool)
	if !known || t.Role != policy.RolePrimary && !v.wantsPrimary(&o.Spec) {
		return all
	}
	writers := supply{has: all.has, addressed: all.addressed, undrained: all.has, pinned: t.Role == policy.RolePrimary && p.Endpoint != ""}
	if p.Lost != 0 {
		writers.vacant = t.Pool
	} else {
		writers.working = all.has
	}
	return writers
}

// wantsPrimary reports whether any monitor of the pool requires the primary role.
func (v *survey) wantsPrimary(pool *policy.Pool) bool {
	for i := range pool.Endpoints {
		names, _ := pool.SetOf(&pool.Endpoints[i]).Names()
		for _, name := range names {
			if o := v.state.Monitors.Ref(name); o != nil && o.Spec.WantsPrimary() {
				return true
			}
		}
	}
	return false
}

// pool returns the availability of a pool's endpoints, which it caches.
func (v *survey) pool(pool *policy.Pool) supply {
	all, ok := v.pools[pool.Name]
	if ok {
		return all
	}
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		f, kinds := v.forces.On(pool, e), kindsOf(v.state, e)
		works := f.Up != "" || v.of(pool, e).Status != policy.Down
		one := supply{has: kinds, general: true}
		if !e.Alias() {
			one.addressed = kinds
		}
		if f.Drained == "" {
			one.undrained = kinds
		}
		if f.Drained != "" || f.Down != "" {
			one.controls = v.forces.Removing(pool, e)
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
	v.pools[pool.Name] = all
	return all
}
