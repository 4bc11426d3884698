package policy

import (
	"fmt"
	"slices"
)

// MaxShedShare is the largest share of its clients that a pool or region sheds. Load alone never evacuates it.
const MaxShedShare = 0.9

// Shedding is the share of its clients that an overloaded pool or region sends elsewhere. The leader computes it with
// package shed and commits it, so that every node sheds alike.
type Shedding struct {
	Target string  `json:"target"`           // "pool/web" or "region/us-east"
	Share  float64 `json:"share"`            // 0 to MaxShedShare
	Cached float64 `json:"cached,omitempty"` // the part of Share that had reached clients at At; caches held back the rest
	At     int64   `json:"at"`               // state clock of the last step

	Demand   float64 `json:"demand"`             // estimate of the load without shedding
	Low      float64 `json:"low"`                // the low watermark, in the unit of the load
	High     float64 `json:"high"`               // the high watermark
	Reported int64   `json:"reported,omitempty"` // state clock of the load report that Demand comes from

	Limits []ShedLimit `json:"limits,omitempty"` // sorted by target

	Stale      bool `json:"stale,omitempty"`      // its load has expired, so Share is being released
	Overloaded bool `json:"overloaded,omitempty"` // it cannot shed enough to get below High

	// Since is the state clock since which it has been Overloaded or its load above High, or 0. From feature.Findings.
	Since int64 `json:"since,omitempty"`
}

// ShedLimit is the largest share of a shedding target's clients that another pool or region with a capacity accepts.
type ShedLimit struct {
	Target   string  `json:"target"`
	Share    float64 `json:"share"`
	Cached   float64 `json:"cached,omitempty"`   // as in Shedding
	Goal     float64 `json:"goal,omitempty"`     // the share that would fill Target to its low watermark
	Reported int64   `json:"reported,omitempty"` // state clock of the load report that Goal comes from
}

// Limit returns the limit for a receiving target. One that is not listed accepts nothing.
func (e *Shedding) Limit(target string) ShedLimit {
	if i := slices.IndexFunc(e.Limits, func(l ShedLimit) bool { return l.Target == target }); i >= 0 {
		return e.Limits[i]
	}
	return ShedLimit{Target: target}
}

// Text says what is shed and why, for events and explanations.
func (e *Shedding) Text() string {
	if e.Stale {
		return fmt.Sprintf("%s has no current load report, so the %.0f%% of its clients that it sheds return gradually", e.Target, e.Share*100)
	}

	why := fmt.Sprintf("its load without shedding is about %s, and its watermarks are %s and %s", loadText(e.Demand), loadText(e.Low), loadText(e.High))
	switch {
	case e.Share == 0:
		return fmt.Sprintf("%s is overloaded, but no other pool has room for its clients: %s", e.Target, why)
	case e.Overloaded:
		return fmt.Sprintf("%s sheds up to %.0f%% of its clients, and cannot shed enough: %s", e.Target, e.Share*100, why)
	}
	return fmt.Sprintf("%s sheds up to %.0f%% of its clients: %s", e.Target, e.Share*100, why)
}

// loadText formats a load with at least three significant digits.
func loadText(v float64) string {
	if v >= 100 {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.3g", v)
}

// CapacityTargets returns the targets whose capacity limits a pool: the pool itself, its region, both or neither.
func (s *State) CapacityTargets(pool string) (targets []string) {
	o := s.Pools.Ref(pool)
	if o == nil {
		return nil
	}
	if o.Spec.Capacity != nil {
		targets = append(targets, "pool/"+pool)
	}
	if r := s.Region(o.Spec.Region); r != nil && r.Capacity != nil {
		targets = append(targets, "region/"+r.Name)
	}

	return targets
}

// PoolLoad returns the pool's reported load, or else the sum of its endpoints' loads.
func (s *State) PoolLoad(spec *Pool) (load float64, known bool) {
	if l, ok := s.Loads.Get("pool/" + spec.Name); ok {
		return l.Value, true
	}
	for i := range spec.Endpoints {
		if l, ok := s.Loads.Get(EndpointID(spec.Name, spec.Endpoints[i].Name)); ok {
			load, known = load+l.Value, true
		}
	}
	return load, known
}

// RegionLoad returns the region's reported load, or else the sum of its pools' loads.
func (s *State) RegionLoad(region string) (load float64, known bool) {
	if l, ok := s.Loads.Get("region/" + region); ok {
		return l.Value, true
	}

	for _, o := range s.Pools.All {
		if o.Spec.Region == region {
			if l, ok := s.PoolLoad(&o.Spec); ok {
				load, known = load+l, true
			}
		}
	}
	return load, known
}

// MedianRTT returns the median round-trip time to a region in milliseconds. Each group of clients counts once.
func (s *State) MedianRTT(region string) (ms float64, known bool) {
	var list []float64
	for _, l := range s.Latencies.All {
		if r, ok := l.Region(region); ok {
			list = append(list, r.Ms)
		}
	}

	if len(list) == 0 {
		return 0, false
	}

	slices.Sort(list)
	n := len(list)
	return (list[(n-1)/2] + list[n/2]) / 2, true
}

// MaxClientWeights is the maximum number of entries in State.Weights.
const MaxClientWeights = 2000

// ClientWeights is a coarse copy of the demand for one service, or for all services with the same layout. The leader
// commits it so that safety rules give the same result on every node, whatever its census and geolocation data.
type ClientWeights struct {
	Key     string        `json:"key"`    // "service/www.example.com", or "layout/" and Layout
	Layout  string        `json:"layout"` // identifies the client-dependent branches that Classes refers to
	Source  string        `json:"source"` // "requests", "queries" or "population"
	Volume  float64       `json:"volume"` // the service's demand relative to that of others
	Classes []ClassWeight `json:"classes"`
}

// ClassWeight is the share of a service's clients that rank its branches in the same order.
type ClassWeight struct {
	Orders [][]uint8 `json:"orders"` // for each client-dependent branch, its children, best first
	Share  float64   `json:"share"`
}
