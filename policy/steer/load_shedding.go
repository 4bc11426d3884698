package steer

import (
	"cmp"
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// Pressure describes a pool's load relative to its capacity.
type Pressure struct {
	Bounded bool    // the pool or its region has a capacity
	Known   bool    // a load was reported for the pool or its region
	Load    float64 // in the unit of the capacity
	Shed    float64 // share of its clients that [Tree.Shed] moves: 0 below the low watermark, 1 from the high one
	Room    float64 // load it can add before the low watermark; infinite without a capacity
	// Low and High are the watermarks of the tighter of the pool's and the region's capacity. A service's own load is
	// compared with them.
	Low, High float64
}

// noPressure is the Pressure of every pool without a capacity or a load.
var noPressure = Pressure{Room: math.Inf(1), Low: math.Inf(1), High: math.Inf(1)}

// poolPressure computes a pool's Pressure from the loads and capacities in the state. A pool without a reported load
// sheds nothing.
func poolPressure(s *policy.State, spec *policy.Pool) Pressure {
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

	r := s.Region(spec.Region)
	if r == nil || r.Capacity == nil {
		return p
	}

	total, pools, unreported := 0.0, 0, 0
	hasLoad := false
	for _, o := range s.Pools.All {
		if o.Spec.Region != r.Name {
			continue
		}
		pools++
		if l, ok := s.PoolLoad(&o.Spec); ok {
			total, hasLoad = total+l, true
		} else {
			unreported++
		}
	}

	if reported, ok := s.Loads.Get("region/" + r.Name); ok {
		if !known { // otherwise a region's load alone would leave the pool no load to move
			p.Load = max(0, reported.Value-total) / float64(unreported)
		}
		total, hasLoad = reported.Value, true
	}

	c := r.Capacity.WithDefaults()
	p.addCapacity(c, pools)
	if p.Known = p.Known || hasLoad; hasLoad {
		p.addLoad(c, total, pools)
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

// addLoad updates Shed and Room for a load against a capacity shared by the given number of pools.
func (p *Pressure) addLoad(c policy.Capacity, load float64, pools int) {
	low, high := c.Low*c.Limit, c.High*c.Limit
	p.Shed = max(p.Shed, min(1, max(0, (load-low)/(high-low))))
	p.Room = min(p.Room, max(0, low-load)/float64(pools))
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
func (t *Tree) Shed(classes []WeightedClass, k policy.AnswerKind, together bool, d Demand) {
	if !d.Known && !slices.ContainsFunc(t.Pools, func(p *Pool) bool { return p.Pressure.Shed > 0 }) {
		return
	}

	now, next := make([]map[string]float64, len(classes)), make([]map[string]float64, len(classes))
	served, all := map[string]float64{}, 0.0
	for i := range classes {
		now[i] = sharesByPool(t.Evaluate(k, Class{Orders: classes[i].Orders}, together, nil))
		for name, part := range now[i] {
			served[name] += classes[i].Weight * part
		}
		all += classes[i].Weight
	}

	full := map[string]float64{}
	headroom := map[string]float64{}
	own := map[string]Pressure{}
	for _, p := range t.Pools {
		o := d.pressureOn(p, served[p.Name]/all)
		if o.Shed > 0 {
			full[p.Name] = 1
		}
		own[p.Name], headroom[p.Name] = o, o.Room
	}

	if len(full) == 0 {
		return
	}

	for i := range classes {
		next[i] = sharesByPool(t.Evaluate(k, Class{Orders: classes[i].Orders, Shed: full}, together, nil))
	}

	order := make([]int, len(classes))
	for i := range order {
		order[i] = i
	}

	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(classes[a].Extra, classes[b].Extra) })
	for _, p := range t.Pools {
		if full[p.Name] == 0 || served[p.Name] == 0 {
			continue
		}

		load := own[p.Name].Load
		want := own[p.Name].Shed * load
		for _, i := range order {
			amount := load * classes[i].Weight * now[i][p.Name] / served[p.Name]
			if amount == 0 || next[i][p.Name] > 1e-6 {
				continue
			}

			part := min(1, want/amount)
			for name, to := range next[i] {
				if gains := amount * to; gains > 0 {
					part = min(part, headroom[name]/gains)
				}
			}

			if part <= 0 {
				continue
			}

			want -= part * amount
			for name, to := range next[i] {
				headroom[name] -= part * amount * to
			}

			if classes[i].Shed == nil {
				classes[i].Shed = map[string]float64{}
			}

			classes[i].Shed[p.Name] = part
			for other := range full { // shed clients also skip the other overloaded pools
				if now[i][other] == 0 {
					classes[i].Shed[other] = 1
				}
			}
		}
	}
}

// sharesByPool sums a result's probabilities by pool name.
func sharesByPool(r Result) map[string]float64 {
	m := map[string]float64{}
	for _, p := range r.Picks {
		m[p.Pool.Name] += p.Probability
	}
	return m
}
