package whatif

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A Model steers the services of a state under an assumption. It uses no geolocation or other local input, so it gives the
// same results on every node. It is not safe for concurrent use.
type Model struct {
	state      *policy.State
	assume     Assumption
	inputs     steer.PoolInputs
	controlled map[string]bool      // the services that have controls of their own
	rules      []*policy.SafetyRule // those for automation that name a service
	pools      map[poolKey]*steer.Pool
}

// A poolKey identifies a pool with the controls of a service, or of none.
type poolKey struct{ pool, service string }

// NewModel returns the model of a state. assume may be nil. It ignores that a whole service is forced down, because that is
// how its last resort is rehearsed.
func NewModel(s *policy.State, assume Assumption) *Model {
	m := &Model{state: new(*s), assume: assume, controlled: map[string]bool{}, pools: map[poolKey]*steer.Pool{}}
	m.inputs = steer.PoolInputs{Domains: health.DownDomains(s, nil), Loads: new(steer.RegionLoads)}

	m.state.Controls = s.Controls.Copy()
	for id, c := range s.Controls.Refs {
		switch t, _ := policy.ParseTarget(c.Target); {
		case t.Kind != policy.TargetService:
		case c.Action == policy.ForceDown:
			m.state.Controls.Delete(id)
		default:
			m.controlled[t.Name] = true
		}
	}

	for _, o := range s.SafetyRules.Refs {
		if o.Spec.Service != "" && o.Spec.AppliesToActor(policy.ForAutomation) {
			m.rules = append(m.rules, &o.Spec)
		}
	}
	return m
}

// A Key is the same for services that a model steers in the same way.
type Key struct {
	steering          policy.SteeringID
	families, service string
}

// Key returns the key of a service.
func (m *Model) Key(svc *policy.Service) Key {
	k := Key{steering: svc.SteeringID(), families: svc.Families}
	if m.controlled[svc.ID()] || slices.ContainsFunc(m.rules, func(r *policy.SafetyRule) bool { return r.CoversService(svc) }) {
		k.service = svc.ID()
	}
	return k
}

// Sides returns the sides of a service, the outside first.
func (m *Model) Sides(svc *policy.Service) (list []Side) {
	service := m.Key(svc).service
	for spec, inside := range svc.Sides {
		tree, err := steer.NewTree(m.state, spec, func(name string) *steer.Pool { return m.pool(poolKey{name, service}) })
		if err != nil {
			continue // validation keeps such services out of the state
		}

		ungroup(tree)
		list = append(list, Side{Tree: tree, Inside: inside, Clients: anyClients(tree)})
	}
	return list
}

// ungroup keeps the children of a branch from sharing their clients for being at the same place. That depends on rounding,
// which differs between processors.
func ungroup(tree *steer.Tree) {
	for _, n := range tree.Ordered {
		for i, child := range n.Children {
			child.Group = i
		}
	}
}

// pool returns a resolved pool, or nil if there is none.
func (m *Model) pool(key poolKey) *steer.Pool {
	o := m.state.Pools.Ref(key.pool)
	if p := m.pools[key]; p != nil || o == nil {
		return p
	}

	answers := make([]steer.Answers, len(o.Spec.Endpoints))
	for i := range answers {
		answers[i] = edition.Answers(m.state, &o.Spec.Endpoints[i])
	}

	inputs := m.inputs
	inputs.Service = key.service
	m.pools[key] = m.assume.Apply(steer.NewPool(m.state, &o.Spec, answers, inputs))
	return m.pools[key]
}
