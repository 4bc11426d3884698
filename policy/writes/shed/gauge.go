package shed

import (
	"maps"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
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
	partial  bool  // an endpoint that serves has no load, so this is a lower bound
	reported int64 // state clock of the reports, averaged by their loads; 0 if the load is only estimated
}

// add adds another reading to r.
func (r *reading) add(o reading) {
	r.load += o.load
	r.known = r.known || o.known
	r.partial = r.partial || o.partial

	switch {
	case r.reported == 0:
		r.reported = o.reported
	case o.reported != 0 && r.load > 0:
		r.reported += int64(float64(o.reported-r.reported) * o.load / r.load)
	}
}

// readGauges returns the gauge of every pool and region that has a capacity, by target. It runs every second, so it
// allocates nothing for a pool that has no capacity and whose region reports its own load.
func readGauges(s *policy.State, snap *snapshot.Snapshot) map[string]*gauge {
	gauges, regions := map[string]*gauge{}, map[string]*gauge{}
	for name, o := range s.Regions.Refs {
		if o.Spec.Capacity != nil {
			regions[name] = newGauge(o.Spec.Capacity)
		}
	}

	unreported := maps.Clone(regions)
	maps.DeleteFunc(unreported, func(name string, _ *gauge) bool { return s.Loads.Has("region/" + name) })

	m := meter{s, snap, sync.OnceValue(snap.EstimatePoolLoads)}
	for name, o := range s.Pools.Refs {
		if o.Spec.Capacity != nil {
			g := newGauge(o.Spec.Capacity)
			g.pools = []string{name}
			g.add(m.pool(name, ""))
			gauges["pool/"+name] = g
		}
		if g := regions[o.Spec.Region]; g != nil {
			g.pools = append(g.pools, name)
		}

		var counted []string
		for i := 0; i < len(o.Spec.Endpoints) && len(unreported) > 0; i++ {
			region := o.Spec.Endpoints[i].RegionOr(&o.Spec)
			if g := unreported[region]; g != nil && !slices.Contains(counted, region) {
				counted = append(counted, region)
				g.add(m.pool(name, region))
			}
		}
	}

	for name, g := range regions {
		if len(g.pools) > 0 {
			gauges["region/"+name] = g
		}
	}

	for target, g := range gauges {
		if r := m.report(target); r.known { // a region's own load replaces the sum of its pools'
			g.reading = r
		}
		// A lower bound can show that a target is full, but not that it has room.
		g.known = g.known && (!g.partial || g.load >= g.at(releaseBelow))
	}
	return gauges
}

// newGauge returns the gauge of a capacity, without a load.
func newGauge(c *policy.Capacity) *gauge {
	d := c.WithDefaults()
	return &gauge{low: d.Low * d.Limit, high: d.High * d.Limit}
}

// A meter reads the loads in a state.
type meter struct {
	state     *policy.State
	snap      *snapshot.Snapshot
	estimates func() map[string]float64 // by pool, from the loads of services
}

// report returns the load that was reported for a target itself.
func (m meter) report(target string) reading {
	l, ok := m.state.Loads.Get(target)
	return reading{load: l.Value, known: ok, reported: l.At}
}

// pool returns the load of a pool's endpoints in a region, or of all if region is "". The load of a whole pool is divided
// among its regions by the weights of the endpoints that serve.
func (m meter) pool(name, region string) reading {
	var sum reading
	var inside, outside float64
	for _, member := range m.snap.PoolMembers(name) {
		weight := 0.0
		if member.Drained == "" && member.Status != policy.Down {
			weight = float64(member.Weight)
		}
		if region != "" && member.Region != region {
			outside += weight
			continue
		}

		r := m.report(member.ID)
		r.partial = !r.known && weight > 0
		sum.add(r)
		inside += weight
	}

	part := 1.0
	if outside > 0 {
		part = inside / (inside + outside)
	}
	if r := m.report("pool/" + name); r.known {
		r.load *= part
		return r
	}
	if sum.known && !sum.partial {
		return sum
	}
	if load, ok := m.estimates()[name]; ok && load*part >= sum.load {
		return reading{load: load * part, known: true}
	}

	return sum
}
