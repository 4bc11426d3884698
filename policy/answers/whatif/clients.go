package whatif

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// anyClients returns clients that stand for all others, wherever those are: first some whom no fence holds, and then those
// of each fenced branch. Clients that prefer another branch get endpoints of the same tier, so they fare no worse, unless the
// tree is uneven. Then each branch has clients that prefer it.
func anyClients(tree *steer.Tree) []Clients {
	w := clientWalk{tree: tree, uneven: slices.ContainsFunc(tree.Pools, isUneven) || hasInnerResort(tree.Root)}
	w.add(Clients{Branch: tree.Root}, nil)
	w.visit(tree.Root, w.list[0], nil)
	return w.list
}

// isUneven reports whether a pool's tier does not tell how its clients fare: it is in panic mode, or has members that count as
// down although they pass their probes.
func isUneven(p *steer.Pool) bool {
	return p.Panic != "" || slices.ContainsFunc(p.Members, func(m steer.Member) bool { return m.Status == policy.Down && m.Measured != policy.Down })
}

// hasInnerResort reports whether a branch below n has a last resort, which the clients of other branches do not get.
func hasInnerResort(n *steer.Node) bool {
	return slices.ContainsFunc(n.Children, func(child *steer.Node) bool { return child.Resort != nil || hasInnerResort(child) })
}

// A clientWalk collects the results of anyClients.
type clientWalk struct {
	tree   *steer.Tree
	uneven bool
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
	divides := n.Fence || (w.uneven && slices.Contains(w.tree.Ordered, n))
	for i, child := range n.Children {
		inner, made := c, choices
		if n.Fence {
			inner = Clients{Fence: childPath(n, i), Branch: child}
		} else if divides {
			inner.Prefer = childPath(n, i)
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

// childPath returns the position of child i of a branch, such as "geo[1]" or "geo.default".
func childPath(n *steer.Node, i int) string {
	if n.Default && i == len(n.Children)-1 {
		return n.Path + ".default"
	}
	return fmt.Sprintf("%s[%d]", n.Path, i)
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
	if at < 0 {
		return order
	}

	// After their choice, clients of a geo branch try its default. Under others they may go anywhere, so assume the worst.
	rank := func(i uint8) int {
		switch {
		case int(i) == choices[at].child:
			return 0
		case n.Default && int(i) == len(order)-1, n.Kind != policy.BranchGeo && hasPanic(n.Children[i]):
			return 1
		}
		return 2
	}

	slices.SortStableFunc(order, func(a, b uint8) int { return rank(a) - rank(b) })
	return order
}

// hasPanic reports whether a branch has a pool in panic mode.
func hasPanic(n *steer.Node) bool {
	return (n.Pool != nil && n.Pool.Panic != "") || slices.ContainsFunc(n.Children, hasPanic)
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
