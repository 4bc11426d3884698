package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// Coverage describes the regions, providers and capacity covered by a subset of some pools' endpoints.
type Coverage struct {
	Regions   []string // regions that have one of the endpoints, sorted
	Providers []string // providers of those regions, sorted
	// Capacity is the subset's percentage of the pools' total. It is based on the capacity that the pools or their
	// regions declare or, if Declared is false, on the endpoints' weights.
	Capacity float64
	Declared bool
}

// CoverageOf returns the regions, providers and capacity covered by the endpoints for which in returns true.
// Each pool counts once. A pool's
// capacity is divided among its endpoints by weight, and a region's among its endpoints whose pools declare none.
func CoverageOf(s *policy.State, pools []string, in func(*policy.Pool, *policy.Endpoint) bool) Coverage {
	type part struct {
		pool   *policy.Pool
		region string
		weight float64
		in     bool
	}

	parts := make([]part, 0, 8)                                    // on the stack for most services
	ofPool, ofRegion := map[string]float64{}, map[string]float64{} // total weights, for dividing capacity
	seen := map[string]bool{}
	r := Coverage{Declared: true}
	for _, name := range pools {
		o := s.Pools.Ref(name)
		if o == nil || seen[name] {
			continue
		}

		seen[name] = true
		pool := &o.Spec
		idle := !slices.ContainsFunc(pool.Endpoints, func(e policy.Endpoint) bool { return e.WeightOr1() > 0 })
		for i := range pool.Endpoints {
			e := &pool.Endpoints[i]
			p := part{pool: pool, region: e.RegionOr(pool), weight: float64(e.WeightOr1()), in: in(pool, e)}
			if idle {
				p.weight = 1
			}

			parts = append(parts, p)
			region := s.Region(p.region)
			switch {
			case pool.Capacity != nil:
				ofPool[name] += p.weight
			case region != nil && region.Capacity != nil:
				ofRegion[p.region] += p.weight
			default:
				r.Declared = false
			}

			if !p.in || p.region == "" {
				continue
			}

			r.Regions = append(r.Regions, p.region)
			if region != nil && region.Provider != "" {
				r.Providers = append(r.Providers, region.Provider)
			}
		}
	}

	slices.Sort(r.Regions)
	slices.Sort(r.Providers)
	r.Regions, r.Providers = slices.Compact(r.Regions), slices.Compact(r.Providers)

	had, all := 0.0, 0.0
	for _, p := range parts {
		w := p.weight
		switch {
		case !r.Declared || w == 0:
		case p.pool.Capacity != nil:
			w = p.pool.Capacity.Limit * w / ofPool[p.pool.Name]
		default:
			w = s.Region(p.region).Capacity.Limit * w / ofRegion[p.region]
		}

		all += w
		if p.in {
			had += w
		}
	}

	if all > 0 {
		r.Capacity = had * 100 / all // not a sum of a product, so it cannot be fused and is the same on every machine
	}
	return r
}

// ExcludedFunc returns a function that reports whether a control takes an endpoint out of the answers as long as any other is
// left. It includes the controls on the given service, unless that is "".
func ExcludedFunc(s *policy.State, service string) func(*policy.Pool, *policy.Endpoint) bool {
	forces := s.ActiveControls(service).WithoutServiceForceDowns()
	return func(pool *policy.Pool, e *policy.Endpoint) bool {
		f := forces.EffectOn(pool, e)
		return f.Drained != "" || f.Down != ""
	}
}
