package snapshot

import (
	"iter"

	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
)

// Assuming returns what the clients of a service would get under an assumption, which may be nil, if nothing were shed.
// The order of the answers is the same for every assumption.
func (s *Snapshot) Assuming(svc *Service, assume whatif.Assumption) iter.Seq[whatif.Answer] {
	return func(yield func(whatif.Answer) bool) {
		for side := range svc.sides {
			pools, _ := side.poolsAssuming(assume)
			steered := whatif.Side{Tree: s.rebuildTree(side, pools), Inside: side.isInside}
			steered.Tree.ApplySafetyRules(s.State, side.Spec())

			for class, orders := range side.classifier.orders {
				if int(side.classifier.firstAlike[class]) == class {
					steered.Clients = append(steered.Clients, whatif.Clients{Orders: orders})
				}
			}

			for a := range steered.Answers {
				if !yield(a) {
					return
				}
			}
		}
	}
}

// poolsAssuming returns a lookup function for the pools of one side of a service under an assumption, and reports whether
// that changes any.
func (svc *Service) poolsAssuming(assume whatif.Assumption) (lookup func(name string) *steer.Pool, changed bool) {
	pools := make(map[string]*steer.Pool, len(svc.tree.Pools))
	for _, p := range svc.tree.Pools {
		pools[p.Name] = assume.Apply(p)
		changed = changed || pools[p.Name] != p
	}
	return func(name string) *steer.Pool { return pools[name] }, changed
}
