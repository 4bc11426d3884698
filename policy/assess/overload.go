package assess

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/capacity"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// overloads holds the findings about overloaded places by name, whether or not they have clients.
type overloads struct{ pools, regions map[string]*Finding }

// findOverloads returns the pools and regions that report a load above their high watermark, or cannot shed enough to
// get below it.
func (a *Assessment) findOverloads() overloads {
	found := overloads{map[string]*Finding{}, map[string]*Finding{}}
	add := func(target, text string) {
		shed, _ := a.state.Sheds.Get(target)
		f := &Finding{Code: Overloaded, Severity: policy.SeverityCritical, Target: target, Since: shed.Since, Text: text}
		if kind, name, _ := strings.Cut(target, "/"); kind == "pool" {
			found.pools[name] = f
		} else {
			found.regions[name] = f
		}
	}
	compare := func(target string, c *policy.Capacity, load float64) {
		if t := (capacity.TargetLoad{Limit: c.Limit, AtLeast: load}); t.Exceeds(c.WithDefaults().High) {
			add(target, fmt.Sprintf("%s is overloaded: it carries %.0f%% of its capacity", target, 100*load/c.Limit))
		}
	}

	for target, shed := range a.state.Sheds.Refs {
		if shed.Overloaded {
			add(target, shed.Text())
		}
	}
	if a.state.Loads.Len() == 0 {
		return found
	}

	last := ""
	for target := range a.state.Loads.Refs { // often far fewer than the pools
		kind, path, _ := strings.Cut(target, "/")
		name, _, _ := strings.Cut(path, "/")
		if (kind != "pool" && kind != "endpoint") || name == last {
			continue
		}

		last = name
		if o := a.state.Pools.Ref(name); o != nil && o.Spec.Capacity != nil {
			load, _ := a.state.PoolLoad(&o.Spec)
			compare("pool/"+name, o.Spec.Capacity, load)
		}
	}
	for name, o := range a.state.Regions.Refs {
		if o.Spec.Capacity != nil {
			load, _ := a.state.RegionLoad(name)
			compare("region/"+name, o.Spec.Capacity, load)
		}
	}
	return found
}

// overloadsAt returns the overloads of a pool and of a region.
func (a *Assessment) overloadsAt(pool, region string) (list []Finding) {
	all := a.overloads()
	for _, f := range [...]*Finding{all.pools[pool], all.regions[region]} {
		if f != nil {
			list = append(list, *f)
		}
	}
	return list
}

// OverloadedTargets returns the overloaded pools and regions, sorted, with or without clients. It evaluates no service.
func (a *Assessment) OverloadedTargets() (list []string) {
	for _, f := range a.overloads().pools {
		list = append(list, f.Target)
	}
	for _, f := range a.overloads().regions {
		list = append(list, f.Target)
	}

	slices.Sort(list)
	return list
}

// Overloads returns the findings with the code Overloaded. It evaluates only the places that have it.
func (a *Assessment) Overloads() []Finding {
	all := a.overloads()
	if len(all.pools)+len(all.regions) == 0 {
		return nil
	}

	inRegion := func(m steer.Member) bool { return all.regions[m.Region] != nil }
	return a.findingsIn(Overloaded, func(p *steer.Pool) bool {
		return all.pools[p.Name] != nil || (len(all.regions) > 0 && slices.ContainsFunc(p.Members, inRegion))
	})
}

// MarkOverloaded marks a forecast as overloaded if a place that keeps clients would be, even if it gains none. f may be nil.
func MarkOverloaded(f *capacity.Forecast) {
	if f != nil && slices.ContainsFunc(f.Targets, func(t capacity.TargetLoad) bool { return t.Result == capacity.Overloaded }) {
		f.Result = capacity.Overloaded
	}
}
