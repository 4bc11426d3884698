package whatif

import (
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/edition"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// A Model steers the services of a state under an assumption. It uses no geolocation or other local input, so it gives the
// same results on every node. It is not safe for concurrent use.
type Model struct {
	state      *policy.State
	assume     Assumption
	inputs     steer.PoolInputs
	controlled map[string]bool // the services that have controls of their own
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
		case t.Kind != "service":
		case c.Action == policy.ForceDown:
			m.state.Controls.Delete(id)
		default:
			m.controlled[t.Name] = true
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
	if m.controlled[svc.ID()] {
		k.service = svc.ID()
	}
	return k
}

// Sides returns the sides of a service, the outside first.
func (m *Model) Sides(svc *policy.Service) (list []Side) {
	service := m.Key(svc).service
	for spec, inside := range svc.Sides {
		tree, err := steer.Build(spec, func(name string) *steer.Pool { return m.pool(poolKey{name, service}) }, m.state.Template)
		if err == nil { // validation keeps the others out of the state
			list = append(list, Side{Tree: tree, Inside: inside, Together: spec.Families != "independent", Clients: anyClients(tree)})
		}
	}
	return list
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

// anyClients returns clients that stand for all others, wherever those are: first some whom no fence holds, and then those
// of each fenced branch. Clients that prefer another branch get endpoints of the same tier, so they fare no worse, unless a
// pool is in panic mode. Then each branch has clients that prefer it.
func anyClients(tree *steer.Tree) []Clients {
	for _, n := range tree.Ordered {
		for i, child := range n.Children {
			child.Group = i // groups depend on rounding, which differs between processors
		}
	}

	w := clientWalk{tree: tree, panics: slices.ContainsFunc(tree.Pools, func(p *steer.Pool) bool { return p.Panic != "" })}
	w.add(Clients{Branch: tree.Root}, nil)
	w.visit(tree.Root, w.list[0], nil)
	return w.list
}

// A clientWalk collects the results of anyClients.
type clientWalk struct {
	tree   *steer.Tree
	panics bool
	list   []Clients
}

// A choice is the child that some clients prefer at a branch. It is noChild if they match none.
type choice struct {
	node  *steer.Node
	child int
}

const noChild = -1

// visit adds the clients of the branches under n. The clients c reach n through some choices.
func (w *clientWalk) visit(n *steer.Node, c Clients, choices []choice) {
	divides := n.Fence || (w.panics && slices.Contains(w.tree.Ordered, n))
	for i, child := range n.Children {
		inner, made := c, choices
		if n.Fence {
			inner = Clients{Fence: n.ChildPath(i), Branch: child}
		}
		if divides {
			made = append(slices.Clip(choices), choice{n, i})
			w.add(inner, made)
		}
		w.visit(child, inner, made)
	}

	if n.Fence && !n.Default {
		w.add(Clients{Fence: n.Path}, append(slices.Clip(choices), choice{n, noChild}))
	}
}

// add adds the clients that make some choices.
func (w *clientWalk) add(c Clients, choices []choice) {
	c.Orders = make([][]uint8, len(w.tree.Ordered))
	for i, n := range w.tree.Ordered {
		c.Orders[i] = orderAt(n, c.Branch, choices)
	}
	w.list = append(w.list, c)
}

// orderAt returns the children of n that some clients may get, best first. They make some choices, and are confined to a
// branch. Where a fence outside that branch has other matches than theirs, they may match none.
func orderAt(n, branch *steer.Node, choices []choice) []uint8 {
	at := slices.IndexFunc(choices, func(c choice) bool { return c.node == n || (n.Fence && sameFence(c.node, n)) })
	switch {
	case at >= 0 && choices[at].child == noChild, at < 0 && n.Fence && !contains(branch, n):
		return nil
	case at >= 0 && n.Fence:
		return []uint8{uint8(choices[at].child)}
	}

	order := make([]uint8, len(n.Children))
	for i := range order {
		order[i] = uint8(i)
	}
	if at >= 0 {
		order[0], order[choices[at].child] = order[choices[at].child], order[0]
	}
	return order
}

// sameFence reports whether two branches confine every client to the child with the same index.
func sameFence(a, b *steer.Node) bool {
	sameMatch := func(x, y *steer.Node) bool { return reflect.DeepEqual(x.Match, y.Match) }
	return a.Fence && b.Fence && slices.EqualFunc(a.Children, b.Children, sameMatch)
}

// contains reports whether n is a branch, or is among its descendants and their last resorts. branch may be nil.
func contains(branch, n *steer.Node) bool {
	if branch == nil || branch == n {
		return branch == n
	}

	inChild := slices.ContainsFunc(branch.Children, func(child *steer.Node) bool { return contains(child, n) })
	return inChild || (branch.Resort != nil && contains(branch.Resort.Branch, n))
}
