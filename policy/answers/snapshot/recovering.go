package snapshot

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// RecoveredUnderLoad returns the IDs of the checks that have stopped failing although their endpoints have all their
// clients, for health.Rule.RecoveredUnderLoad. It evaluates the services of all pools that are recovering.
func (s *Snapshot) RecoveredUnderLoad() map[string]bool {
	if s.State.Feature < feature.ServerRates {
		return nil
	}

	checks := map[string]bool{}
	byPool := map[string]map[string]bool{}
	for id, v := range s.State.Verdicts.Refs {
		if v.Status != policy.Up || !v.Failures.Recovering() {
			continue
		}

		endpoint, _, _ := strings.Cut(id, "@")
		pool, _, _ := strings.Cut(endpoint, "/")
		served, ok := byPool[pool]
		if !ok {
			served = s.fullyServed(pool)
			byPool[pool] = served
		}
		if served["endpoint/"+endpoint] {
			checks[id] = true
		}
	}
	return checks
}

// fullyServed returns the IDs of the endpoints of a pool that have clients, and lose none because of failure rates.
func (s *Snapshot) fullyServed(pool string) map[string]bool {
	index, ok := s.poolIndex(pool)
	if !ok {
		return nil
	}

	served, seen := map[string]bool{}, map[serviceKey]bool{}
	for _, i := range s.dependentsOf([]int32{index}) {
		svc := s.Services.At(i)
		if !s.hasOwnControls[svc.ID] {
			key := serviceKeyOf(svc.Spec(), s.State.Feature)
			if seen[key] {
				continue
			}
			seen[key] = true
		}

		for side := range svc.sides {
			tree := s.fullTree(side)
			if len(tree.Pools) == 0 {
				continue
			}

			for _, orders := range side.classifier.orders {
				members, ok := tree.FullyServed(pool, orders, firstKind(tree))
				if !ok {
					return nil
				}
				for _, id := range members {
					served[id] = true
				}
			}
		}
	}
	return served
}
