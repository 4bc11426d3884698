package steer

import (
	"cmp"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// Below feature.Shedding, each node sheds by the reported loads. All nodes must then answer as earlier releases do.

// reportedPressure computes a pool's Pressure from the loads and capacities in the state. r is its region, if that has a
// capacity. A pool without a reported load sheds nothing.
func reportedPressure(s *policy.State, spec *policy.Pool, r *policy.Region, regions *RegionLoads) Pressure {
	p := noPressure
	load, known := s.PoolLoad(spec)
	p.Load, p.Known = load, known

	if spec.Capacity != nil {
		c := spec.Capacity.WithDefaults()
		p.addCapacity(c, 1)
		if known {
			p.addLoad(c, load, 1)
		}
	}

	if r == nil {
		return p
	}

	sum := regions.of(s, r.Name)
	total, hasLoad := sum.load, sum.unreported < sum.pools
	if reported, ok := s.Loads.Get("region/" + r.Name); ok {
		if !known { // otherwise a region's load alone would leave the pool no load to move
			p.Load = max(0, reported.Value-total) / float64(sum.unreported)
		}
		total, hasLoad = reported.Value, true
	}

	c := r.Capacity.WithDefaults()
	p.addCapacity(c, sum.pools)
	p.Known = p.Known || hasLoad
	if hasLoad {
		p.addLoad(c, total, sum.pools)
	}
	return p
}

// RegionLoads caches the sum of the pools' loads in each region. It may be shared by states with the same pools and loads.
// The zero value is ready to use, also concurrently.
type RegionLoads struct {
	once sync.Once
	sums map[string]regionLoad
}

// regionLoad is the sum of the loads that a region's pools have reported.
type regionLoad struct {
	load              float64
	pools, unreported int
}

// of returns the sum for a region of s. If c is nil, it has to visit every pool.
func (c *RegionLoads) of(s *policy.State, region string) regionLoad {
	if c == nil {
		c = new(RegionLoads)
	}

	c.once.Do(func() {
		c.sums = map[string]regionLoad{}
		for _, o := range s.Pools.Refs {
			sum := c.sums[o.Spec.Region]
			sum.pools++
			if load, ok := s.PoolLoad(&o.Spec); ok {
				sum.load += load
			} else {
				sum.unreported++
			}
			c.sums[o.Spec.Region] = sum
		}
	})
	return c.sums[region]
}

// addLoad updates Shed and Room for a load against a capacity shared by the given number of pools.
func (p *Pressure) addLoad(c policy.Capacity, load float64, pools int) {
	low, high := c.Low*c.Limit, c.High*c.Limit
	p.Shed = max(p.Shed, min(1, max(0, (load-low)/(high-low))))
	p.Room = min(p.Room, max(0, low-load)/float64(pools))
}

// Demand describes a service's share in the load of its pools.
type Demand struct {
	Load    float64 // the load reported for the service itself, if Known
	Known   bool
	Sharers func(pool string) int // number of services that use a pool, which split its load and headroom evenly
}

// pressureOn returns the service's share of a pool's Pressure. If the pool has no reported load, it is estimated from
// the service's load and the fraction of its clients that the pool serves.
func (d Demand) pressureOn(p *Pool, clients float64) Pressure {
	own, n := *p.Pressure, float64(max(1, d.Sharers(p.Name)))
	own.Load, own.Room = own.Load/n, own.Room/n
	if !d.Known || own.Known || !own.Bounded {
		return own
	}

	own.Load = d.Load * clients
	low, high := own.Low/n, own.High/n
	own.Shed = min(1, max(0, (own.Load-low)/(high-low)))
	own.Room = max(0, low-own.Load)
	return own
}

// Shed decides what share of each class the overloaded pools send elsewhere, and stores it in the classes. Classes with
// the cheapest alternative move first, and only as far as the destination has spare capacity.
//
// Shed reacts to the latest load alone, and so oscillates. It is used only below feature.Shedding, where all nodes must
// answer as earlier releases do. See [Tree.AddOverflows].
func (t *Tree) Shed(classes []WeightedClass, k policy.AnswerKind, d Demand) {
	if !d.Known && !slices.ContainsFunc(t.Pools, func(p *Pool) bool { return p.Pressure.Shed > 0 }) {
		return
	}

	home := t.sharesByClass(classes, k, nil)
	served := map[string]float64{} // by pool: the weight of its clients
	totalWeight := 0.0
	for i := range classes {
		for name, part := range home[i] {
			served[name] += classes[i].Weight * part
		}
		totalWeight += classes[i].Weight
	}

	pressure := map[string]Pressure{}
	headroom := map[string]float64{}
	overloaded := map[string]float64{} // as a Class.Shed that skips them all
	for _, p := range t.Pools {
		own := d.pressureOn(p, served[p.Name]/totalWeight)
		pressure[p.Name] = own
		headroom[p.Name] = own.Room
		if own.Shed > 0 {
			overloaded[p.Name] = 1
		}
	}

	if len(overloaded) == 0 {
		return
	}

	away := t.sharesByClass(classes, k, overloaded)
	order := cheapestFirst(classes)
	for _, p := range t.Pools {
		if overloaded[p.Name] == 0 || served[p.Name] == 0 {
			continue
		}

		load := pressure[p.Name].Load
		excess := pressure[p.Name].Shed * load
		for _, i := range order {
			classLoad := load * classes[i].Weight * home[i][p.Name] / served[p.Name]
			if classLoad == 0 || away[i][p.Name] > 1e-6 {
				continue
			}

			part := min(excess/classLoad, partThatFits(classLoad, away[i], headroom))
			if part <= 0 {
				continue
			}

			excess -= part * classLoad
			for name, share := range away[i] {
				headroom[name] -= part * classLoad * share
			}
			classes[i].shedFrom(p.Name, part, overloaded, home[i])
		}
	}
}

// sharesByClass returns each class's distribution by pool, with shed as its [Class.Shed].
func (t *Tree) sharesByClass(classes []WeightedClass, k policy.AnswerKind, shed map[string]float64) []map[string]float64 {
	shares := make([]map[string]float64, len(classes))
	for i := range classes {
		shares[i] = sharesByPool(t.Evaluate(k, Class{Orders: classes[i].Orders, Shed: shed}, nil))
	}
	return shares
}

// cheapestFirst returns the indexes of the classes, ordered by the added cost of their second choice.
func cheapestFirst(classes []WeightedClass) []int {
	order := make([]int, len(classes))
	for i := range order {
		order[i] = i
	}

	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(classes[a].Extra, classes[b].Extra) })
	return order
}

// partThatFits returns the largest part of a load, at most 1, that the pools have headroom for if it is divided among
// them by shares.
func partThatFits(load float64, shares, headroom map[string]float64) float64 {
	part := 1.0
	for name, share := range shares {
		if gain := load * share; gain > 0 {
			part = min(part, headroom[name]/gain)
		}
	}
	return part
}

// shedFrom records that a part of the class leaves a pool. Those clients also skip the overloaded pools that are not in
// home, the class's usual distribution.
func (c *WeightedClass) shedFrom(pool string, part float64, overloaded, home map[string]float64) {
	if c.Shed == nil {
		c.Shed = map[string]float64{}
	}

	c.Shed[pool] = part
	for other := range overloaded {
		if home[other] == 0 {
			c.Shed[other] = 1
		}
	}
}
