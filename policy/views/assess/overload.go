package assess

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
)

// findOverloads returns the pools and regions that report a load above their high watermark, or cannot shed enough to
// get below it.
func findOverloads(a *Assessment) []Finding {
	found := map[string]Finding{}
	for target, shed := range a.state.Sheds.Refs {
		if shed.Overloaded {
			found[target] = Finding{Target: target, Since: shed.Since, Text: shed.Text(), Cause: shed.Text()}
		}
	}

	a.eachLoad(func(target string, c *policy.Capacity, load float64) {
		if t := (capacity.TargetLoad{Limit: c.Limit, AtLeast: load}); t.Exceeds(c.WithDefaults().High) {
			shed, _ := a.state.Sheds.Get(target)
			cause := fmt.Sprintf("it carries %.0f%% of its capacity", 100*load/c.Limit)
			found[target] = Finding{Target: target, Since: shed.Since, Cause: cause}
		}
	})
	return slices.SortedFunc(maps.Values(found), byCodeAndTarget)
}

// eachLoad calls visit with the reported load of the pools and regions that have a capacity.
func (a *Assessment) eachLoad(visit func(target string, c *policy.Capacity, load float64)) {
	if a.state.Loads.Len() == 0 {
		return
	}

	last := ""
	for target := range a.state.Loads.Refs { // often far fewer than the pools
		kind, path, _ := strings.Cut(target, "/")
		name, _, _ := strings.Cut(path, "/")
		if (kind != policy.TargetPool && kind != policy.TargetEndpoint) || name == last {
			continue
		}

		last = name
		if o := a.state.Pools.Ref(name); o != nil && o.Spec.Capacity != nil {
			load, _ := a.state.PoolLoad(&o.Spec)
			visit("pool/"+name, o.Spec.Capacity, load)
		}
	}

	for name, o := range a.state.Regions.Refs {
		if o.Spec.Capacity != nil {
			load, _ := a.state.RegionLoad(name)
			visit("region/"+name, o.Spec.Capacity, load)
		}
	}
}

// OverloadedTargets returns the overloaded pools and regions, sorted, with or without clients. It evaluates no service.
func (a *Assessment) OverloadedTargets() (list []string) {
	for _, f := range findOverloads(a) {
		list = append(list, f.Target)
	}
	return list
}

// HeldBackBy returns what keeps the clients of some services from endpoints that work: Controlled for a drain or a share, or
// else Recovering for a ramp, or else "".
func (a *Assessment) HeldBackBy(services []string) (code Code) {
	for _, id := range services {
		at, ok := a.snap.ServiceIndex(id)
		if !ok {
			continue
		}

		for _, p := range a.snap.Services.At(at).Pools() {
			for i := range p.Members {
				switch m := &p.Members[i]; {
				case m.Measured == policy.Down:
				case m.Drained != "" || m.Shared != "":
					return Controlled
				case m.Ramp < 100:
					code = Recovering
				}
			}
		}
	}
	return code
}

// MarkOverloaded marks a forecast as overloaded if a place that keeps clients would be, even if it gains none. f may be nil.
func MarkOverloaded(f *capacity.Forecast) {
	if f != nil && slices.ContainsFunc(f.Targets, func(t capacity.TargetLoad) bool { return t.Result == capacity.Overloaded }) {
		f.Result = capacity.Overloaded
	}
}
