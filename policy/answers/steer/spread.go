package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// A relapse sums up the [policy.Relapse] of a member's checks.
type relapse uint8

const (
	noRelapse relapse = iota
	relapsed
	spreadInVain // a spread has not helped
	spread
)

// relapseOf returns the relapse of an endpoint with the health h. It has none if it is down for another reason too. Only
// the leader can end a spread, so a node that judges the endpoint by itself takes no part in one.
func relapseOf(s *policy.State, h *policy.Health, inputs PoolInputs) (r relapse) {
	for _, id := range h.Checks {
		_, ranked := inputs.Passing[id]
		switch v := s.Verdicts.Ref(id); {
		case ranked || inputs.Down[id]:
			return noRelapse
		case v == nil:
		case v.Relapse.IsSpread():
			r = spread
		case v.Relapse != nil && v.Relapse.Tries > 0:
			r = max(r, spreadInVain)
		case v.Relapse != nil:
			r = max(r, relapsed)
		case v.Status == policy.Down && h.Status == policy.Down:
			return noRelapse
		}
	}
	return r
}

// InSpread reports whether the member may be served although it is down, because it fails in turn with others.
func (m *Member) InSpread() bool { return m.relapse == spread }

// A Chase lists the members that have relapsed in a branch that divides clients, if those have no stable member to go to.
// Whichever of them recovers gets all the clients, unless the leader has decided to spread them.
type Chase []*Member

// Spreads reports whether the leader has decided to spread the clients.
func (c Chase) Spreads() bool { return c.count(spread) > 1 }

// SpreadInVain reports whether an earlier spread has not helped.
func (c Chase) SpreadInVain() bool { return c.count(spreadInVain) > 1 }

func (c Chase) count(r relapse) (n int) {
	for _, m := range c {
		if m.relapse == r {
			n++
		}
	}
	return n
}

// Chases returns the chases in the tree, outside its last resorts. The caller must not modify them.
func (t *Tree) Chases() []Chase { return t.chases }

// appendChases appends the chases among the clients of a branch, who cannot leave it.
func (n *Node) appendChases(list []Chase) []Chase {
	if n.Fence {
		for _, c := range n.Children {
			list = c.appendChases(list)
		}
		return list
	}

	stable := false
	n.eachLeaf(func(leaf *Node) {
		stable = stable || slices.ContainsFunc(leaf.Pool.Members, func(m Member) bool {
			return m.Drained == "" && m.Status != policy.Down && m.relapse == noRelapse
		})
	})
	if stable {
		return list
	}
	return n.appendDivisions(list)
}

// appendDivisions appends a chase for each outermost branch that divides its clients among several relapsed members.
func (n *Node) appendDivisions(list []Chase) []Chase {
	if n.Kind == policy.BranchFailover {
		for _, c := range n.Children {
			list = c.appendDivisions(list)
		}
		return list
	}

	if c := n.appendRelapsed(nil); len(c) > 1 {
		list = append(list, c)
	}
	return list
}

// appendRelapsed appends the relapsed members that share a branch's clients. Reserves do not, and neither do the children
// of a failover after the first that has any.
func (n *Node) appendRelapsed(c Chase) Chase {
	if n.Pool != nil && n.Role == "" {
		for i := range n.Pool.Members {
			if m := &n.Pool.Members[i]; m.relapse != noRelapse && m.Drained == "" && m.Weight > 0 && !slices.Contains(c, m) {
				c = append(c, m)
			}
		}
	}

	for _, child := range n.Children {
		if child.Weight > 0 {
			c = child.appendRelapsed(c)
		}
		if n.Kind == policy.BranchFailover && child.appendRelapsed(nil) != nil {
			break
		}
	}
	return c
}

// spreadFor returns the IDs of the members over which the clients of a class are spread, or nil. A spread takes only the
// clients that would otherwise get some of its members, or a last resort that serves failed ones.
func (t *Tree) spreadFor(k policy.AnswerKind, class Class) (ids map[string]bool) {
	if !slices.ContainsFunc(t.chases, Chase.Spreads) {
		return nil
	}

	usual := t.evaluateKind(k, class, nil)
	failed := usual.Tier == LastResort && !hasResort(usual.Shares) && !t.overridesResort(k)
	if usual.Tier >= LastResort && !failed {
		return nil
	}

	for _, c := range t.chases {
		served := slices.ContainsFunc(usual.Picks, func(p Pick) bool { return slices.Contains(c, &p.Pool.Members[p.Member]) })
		if !c.Spreads() || (!served && !failed) {
			continue
		}

		if ids == nil {
			ids = map[string]bool{}
		}
		for _, m := range c {
			ids[m.ID] = m.InSpread()
		}
	}
	return ids
}
