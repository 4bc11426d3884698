package snapshot

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// idleWeightWarnings warns of weights that seem to divide clients unequally, but have no effect.
func (svc *Service) idleWeightWarnings(tree *steer.Tree) (list []string) {
	for _, n := range tree.Ordered {
		if idle := idleWeights(n); idle != nil {
			list = append(list, fmt.Sprintf("service %s: the weight of %s has no effect, because %s uses weights only among children at one place; "+
				"use weighted to divide clients by weight, or a failover branch to keep a reserve", svc.ID, strings.Join(idle, " and of "), n.Kind))
		}
	}

	if slices.ContainsFunc(tree.Pools, hasWeight) {
		for _, p := range appendServedReserves(nil, tree.Root) {
			list = append(list, fmt.Sprintf("service %s: pool %s gets clients although its servers have weight 0, because a server's weight has no effect outside its pool; "+
				"to keep the pool in reserve, put it last in a failover branch", svc.ID, p.Name))
		}
	}
	return list
}

// idleWeights describes the children of a nearest or latency branch that have a weight of their own, but none to compare
// it with at their place.
func idleWeights(n *steer.Node) (list []string) {
	for _, c := range n.Children {
		differs := func(other *steer.Node) bool { return other.Weight != c.Weight }
		competes := func(other *steer.Node) bool { return differs(other) && other.Group == c.Group }
		if c.Weight != 1 && slices.ContainsFunc(n.Children, differs) && !slices.ContainsFunc(n.Children, competes) {
			list = append(list, fmt.Sprintf("%s (%d)", c.Path, c.Weight))
		}
	}
	return list
}

// hasWeight reports whether a pool has a member that is not a reserve.
func hasWeight(p *steer.Pool) bool {
	return slices.ContainsFunc(p.Members, func(m steer.Member) bool { return m.Weight > 0 })
}

// appendServedReserves appends the pools under n that are some clients' first choice, but have only reserves.
func appendServedReserves(list []*steer.Pool, n *steer.Node) []*steer.Pool {
	if p := n.Pool; p != nil && n.Role == "" && len(p.Members) > 0 && !hasWeight(p) && !slices.Contains(list, p) {
		return append(list, p)
	}

	for i, c := range n.Children {
		reserve := c.Weight == 0 && slices.ContainsFunc(n.Children, func(other *steer.Node) bool { return other.Weight > 0 })
		if !reserve && (i == 0 || n.Kind != policy.BranchFailover) { // idleWeights covers a branch that is a reserve in vain
			list = appendServedReserves(list, c)
		}
	}
	return list
}
