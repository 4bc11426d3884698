package snapshot

import (
	"iter"
	"slices"

	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/steer"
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

// PoolsBySide is like Pools, but yields the pools of each side separately. Clients never move from one side to the other.
func (svc *Service) PoolsBySide(yield func([]*steer.Pool) bool) {
	if yield(svc.tree.Pools) && svc.inside != nil {
		yield(svc.inside.tree.Pools)
	}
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

// RegionShares returns each region's share of the service's answers if every located IPv4 address asked equally often.
// It uses A records where there are any. An answer with several regions is split evenly between them.
func (svc *Service) RegionShares() map[string]float64 {
	shares, weights := map[string]float64{}, svc.classifier.locatedWeights()
	kind, _ := svc.Kind(dnszone.TypeANY)
	for class := range svc.outcomes[kind] {
		o := &svc.outcomes[kind][class]
		for i, set := range o.sets {
			regions := svc.Sets[set].Regions
			for _, region := range regions {
				shares[region] += weights[class] * o.probs[i] / float64(len(regions))
			}
		}
	}

	return shares
}

// locatedWeights returns each class's share of the addresses that have a place, or of all addresses if none has.
func (cf *classifier) locatedWeights() []float64 {
	if len(cf.countryBlocks) == 0 {
		return cf.weight
	}

	weights, total := make([]float64, len(cf.weight)), 0.0
	for _, p := range cf.countryBlocks {
		weights[p.class] += p.addresses
		total += p.addresses
	}

	for class := range weights {
		weights[class] /= total
	}
	return weights
}
