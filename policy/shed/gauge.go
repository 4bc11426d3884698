package shed

import (
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// A gauge holds the capacity and the load of a pool or region.
type gauge struct {
	pools     []string
	low, high float64 // the watermarks, in the unit of the load
	reading
}

// at returns the load at a fraction of the way from the low watermark to the high one.
func (g *gauge) at(fraction float64) float64 { return g.low + fraction*(g.high-g.low) }

// A reading is a reported or estimated load, or the sum of several.
type reading struct {
	load     float64
	known    bool
	reported int64 // state clock of the reports, averaged by their loads; 0 if the load is only estimated
}

// add adds another reading to r.
func (r *reading) add(o reading) {
	r.load, r.known = r.load+o.load, r.known || o.known
	switch {
	case r.reported == 0:
		r.reported = o.reported
	case o.reported != 0 && r.load > 0:
		r.reported += int64(float64(o.reported-r.reported) * o.load / r.load)
	}
}

// readGauges returns the gauge of every pool and region that has a capacity, by target.
func readGauges(s *policy.State, snap *snapshot.Snapshot) map[string]*gauge {
	report := func(target string) reading {
		l, ok := s.Loads.Get(target)
		return reading{l.Value, ok, l.At}
	}
	estimates := sync.OnceValue(snap.EstimatePoolLoads)
	gauges := map[string]*gauge{}
	add := func(target string, c *policy.Capacity, pool string, r reading) {
		if gauges[target] == nil {
			d := c.WithDefaults()
			gauges[target] = &gauge{low: d.Low * d.Limit, high: d.High * d.Limit}
		}
		gauges[target].pools = append(gauges[target].pools, pool)
		gauges[target].add(r)
	}
	for name, o := range s.Pools.Refs {
		region := s.Region(o.Spec.Region)
		if o.Spec.Capacity == nil && (region == nil || region.Capacity == nil) {
			continue
		}
		r := report("pool/" + name)
		if !r.known {
			for i := range o.Spec.Endpoints {
				r.add(report(policy.EndpointID(name, o.Spec.Endpoints[i].Name)))
			}
		}
		if !r.known {
			r.load, r.known = estimates()[name]
		}
		if o.Spec.Capacity != nil {
			add("pool/"+name, o.Spec.Capacity, name, r)
		}
		if region != nil && region.Capacity != nil {
			add("region/"+region.Name, region.Capacity, name, r)
		}
	}
	for target, g := range gauges {
		if r := report(target); r.known { // a region's own load replaces the sum of its pools'
			g.reading = r
		}
	}
	return gauges
}
