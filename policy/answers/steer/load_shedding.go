package steer

import (
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Pressure describes a pool's load relative to its capacity. From feature.Shedding the leader reads the loads, and
// answers follow only what it commits. Load, Shed and Room are then unset, and Low and High are the pool's own.
type Pressure struct {
	Bounded bool    // the pool or its region has a capacity
	Known   bool    // a load was reported for the pool or its region
	Load    float64 // in the unit of the capacity
	Shed    float64 // share of its clients that [Tree.Shed] moves: 0 below the low watermark, 1 from the high one
	Room    float64 // load it can add before the low watermark; infinite without a capacity
	// Low and High are the watermarks of the tighter of the pool's and the region's capacity. A service's own load is
	// compared with them.
	Low, High float64

	// These hold all that [Tree.AddOverflows] reads of the state for the pool, so that equal pools give equal answers.
	ownCapacity          bool
	region               string // if it has a capacity
	poolShed, regionShed *policy.Shedding
}

// noPressure is the Pressure of every pool without a capacity or a load.
var noPressure = Pressure{Room: math.Inf(1), Low: math.Inf(1), High: math.Inf(1)}

// poolPressure returns a pool's Pressure. regions may be nil.
func poolPressure(s *policy.State, spec *policy.Pool, regions *RegionLoads) Pressure {
	r := s.Region(spec.Region)
	if r != nil && r.Capacity == nil {
		r = nil
	}
	if s.Feature < feature.Shedding {
		return reportedPressure(s, spec, r, regions)
	}

	p := noPressure
	if spec.Capacity != nil {
		p.addCapacity(spec.Capacity.WithDefaults(), 1)
		p.ownCapacity = true
		p.poolShed = s.Sheds.Ref("pool/" + spec.Name)
	}
	if r != nil {
		p.Bounded = true
		p.region = r.Name
		p.regionShed = s.Sheds.Ref("region/" + r.Name)
	}
	return p
}

// addCapacity lowers the watermarks to a capacity shared by the given number of pools, if it is tighter.
func (p *Pressure) addCapacity(c policy.Capacity, pools int) {
	p.Bounded = true
	if high := c.High * c.Limit / float64(pools); high < p.High {
		p.Low, p.High = c.Low*c.Limit/float64(pools), high
	}
}

// HasCapacity reports whether any pool of the tree has a capacity.
func (t *Tree) HasCapacity() bool {
	return slices.ContainsFunc(t.Pools, func(p *Pool) bool { return p.Pressure.Bounded })
}

// WeightedClass is a class of clients with its share of all clients (Weight) and the added cost of its second choice (Extra).
type WeightedClass struct {
	Class
	Weight float64
	Extra  float64

	Overflows []Overflow // set by [Tree.AddOverflows]
}

// sharesByPool sums a result's probabilities by pool name.
func sharesByPool(r Result) map[string]float64 {
	m := map[string]float64{}
	for _, p := range r.Picks {
		m[p.Pool.Name] += p.Probability
	}
	return m
}
