package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// avoidDonors returns the class that skips Galera donors, if their clients then get synced members of the same cluster.
// Otherwise it returns class: not every donor blocks writes, and another database would not have the same data.
//
// The writers of a branch with role: primary leave a donor when the pool's primary changes, so that they do not return.
func (t *Tree) avoidDonors(k policy.AnswerKind, class Class) Class {
	usual := t.evaluateKind(k, class, nil)

	var clusters []uint64
	for _, p := range usual.Picks {
		if m := &p.Pool.Members[p.Member]; m.donor && m.cluster != 0 {
			clusters = append(clusters, m.cluster)
		}
	}
	if clusters == nil {
		return class
	}

	unfit := func(p Pick) bool {
		m := &p.Pool.Members[p.Member]
		served := slices.ContainsFunc(usual.Picks, func(q Pick) bool { return q.Pool == p.Pool && q.Member == p.Member })
		return !served && (m.Status != policy.Up || m.Drained != "" || !slices.Contains(clusters, m.cluster))
	}

	strict := class
	strict.skipDonors = true
	if r := t.evaluateKind(k, strict, nil); r.Tier > usual.Tier || !r.canReplace(&usual) || slices.ContainsFunc(r.Picks, unfit) {
		return class
	}
	return strict
}
