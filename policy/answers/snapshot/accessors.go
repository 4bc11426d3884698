package snapshot

import (
	"iter"
	"slices"

	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// Pools iterates over the resolved pools, with verdicts and controls applied.
func (s *Snapshot) Pools() iter.Seq2[int, *steer.Pool] { return s.pools.All() }

// ServiceIndex returns the index of a service in s.Services.
func (s *Snapshot) ServiceIndex(id string) (at int32, ok bool) { return s.serviceIndex(id) }

// Pools returns the pools of both sides of the service, with its own controls applied. The caller must not modify them.
func (svc *Service) Pools() []*steer.Pool {
	pools := svc.tree.Pools
	if svc.inside != nil {
		pools = slices.Clip(pools)
		for _, p := range svc.inside.tree.Pools {
			if !slices.Contains(pools, p) {
				pools = append(pools, p)
			}
		}
	}
	return pools
}

// Tiers is a set of tiers.
type Tiers uint16

// Has reports whether a tier is in the set.
func (t Tiers) Has(tier steer.Tier) bool { return t&(1<<tier) != 0 }

func tiersIn(list []outcome) (tiers Tiers) {
	for i := range list {
		tiers |= list[i].tiers()
	}
	return tiers
}

// Tiers iterates over the services, each with the set of tiers that its clients are answered from.
func (s *Snapshot) Tiers(yield func(*Service, Tiers) bool) {
	const few = 32 // reading so many outcomes is faster than a lookup

	known := map[*outcome]Tiers{} // many services share one list of outcomes
	for _, svc := range s.Services.All() {
		var all Tiers
		for side := range svc.sides {
			for _, list := range side.outcomes {
				if len(list) <= few {
					all |= tiersIn(list)
					continue
				}

				if known[&list[0]] == 0 {
					known[&list[0]] = tiersIn(list)
				}
				all |= known[&list[0]]
			}
		}

		if !yield(svc, all) {
			return
		}
	}
}
