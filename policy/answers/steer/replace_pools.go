package steer

import "slices"

// WithPools returns the tree that [Build] would return if the pools were those given, in the order of t.Pools. Each must
// have the same members as the pool that it replaces, apart from their health. It is several times faster than Build,
// because it shares the names and places of the branches with t.
func (t *Tree) WithPools(pools []*Pool) *Tree {
	c := t.copyWith(pools)
	c.moves = c.findMoves()
	return c
}

// copyWith is like WithPools, but the copy has no moves.
func (t *Tree) copyWith(pools []*Pool) *Tree {
	c := &Tree{
		Pools: pools, Ordered: slices.Clone(t.Ordered), leaves: slices.Clone(t.leaves),
		LegacyIPv6: t.LegacyIPv6, families: t.families, sticky: t.sticky,
	}
	c.Root = c.copyNode(t, t.Root)
	c.summarizeMembers()
	return c
}

// copyNode returns a copy of the branch n of the tree from, with the pools of t.
func (t *Tree) copyNode(from *Tree, n *Node) *Node {
	c := new(*n)
	if n.Pool != nil {
		c.Pool = t.Pools[slices.Index(from.Pools, n.Pool)]
		if i := slices.Index(from.leaves, n); i >= 0 {
			t.leaves[i] = c
		}
	}

	if n.ordered >= 0 {
		t.Ordered[n.ordered] = c
	}

	c.Children = slices.Clone(n.Children)
	for i, child := range n.Children {
		c.Children[i] = t.copyNode(from, child)
	}

	if n.Resort != nil && n.Resort.Branch != nil {
		c.Resort = &Resort{Branch: t.copyNode(from, n.Resort.Branch)}
	}
	return c
}
