package steer

import (
	"cmp"
	"slices"
	"strings"
)

// This file chooses the pools to leave below feature.ServerRates. Package edition stores the results, so they must not
// change.

// legacyFailures returns the failures of the best and the worst member that a pool serves. ok is false if it serves none.
func (t *Tree) legacyFailures(n *Node) (best, worst Failures, ok bool) {
	e := evaluation{tree: t, tier: Available}
	members := e.eligibleMembers(n, func(*Member) bool { return true })
	for at, i := range members {
		f := n.Pool.Members[i].Failures
		if at == 0 || cmp.Or(cmp.Compare(f.rank(), best.rank()), cmp.Compare(f.Rate, best.Rate)) < 0 {
			best = f
		}
		if at == 0 || f.Rate > worst.Rate {
			worst = f
		}
	}
	return best, worst, len(members) > 0
}

// legacyFailing returns the unreliable pools whose clients may leave. They are at most half of the tree's pools, and
// those that failed first, so that the choice does not follow the noise in their rates.
func (t *Tree) legacyFailing() (list []failingPool) {
	var to destinations
	all := map[*Pool]bool{}
	t.Root.eachLeaf(func(n *Node) {
		if all[n.Pool] {
			return
		}
		all[n.Pool] = true
		if _, worst, ok := t.legacyFailures(n); ok {
			to.add(worst)
		}
	})

	var inUse []*Node
	t.appendInUse(t.Root, &inUse)

	listed := map[*Pool]bool{}
	for _, n := range inUse {
		from, _, _ := t.legacyFailures(n)
		if from.Avoided && !listed[n.Pool] && to.clearlyBetter(&from) {
			listed[n.Pool] = true
			list = append(list, failingPool{Pool: n.Pool, Failures: from, leaves: true})
		}
	}

	slices.SortFunc(list, func(a, b failingPool) int {
		return cmp.Or(cmp.Compare(a.Since, b.Since), strings.Compare(a.Name, b.Name))
	})
	return list[:min(len(list), len(all)/2)]
}
