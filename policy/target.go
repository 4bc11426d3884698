package policy

import (
	"iter"
	"maps"
	"slices"
	"strings"
)

// Target is the parsed target of a control, which selects a set of endpoints.
type Target struct {
	Kind string // "region", "provider", "az", "pool", "endpoint", "service" or "label"
	Name string // the region, provider, pool, service or label's key; for az and endpoint the part before the last slash
	Sub  string // the az or endpoint, or the label's value
}

// TargetForms lists the syntax of targets, for messages.
const TargetForms = "region/NAME, provider/NAME, az/REGION/AZ, pool/NAME, endpoint/POOL/NAME, service/NAME or label/KEY=VALUE"

// ParseTarget parses a target such as "region/us-east", "endpoint/web/a", "service/www.example.com" or
// "label/tier=gold".
func ParseTarget(id string) (Target, error) {
	kind, rest, _ := strings.Cut(id, "/")
	t := Target{Kind: kind, Name: rest}
	whole := t.Name != "" && strings.Count(rest, "/") == 0
	switch kind {
	case "region", "provider", "pool", "service":
	case "az", "endpoint":
		t.Name, t.Sub, _ = strings.Cut(rest, "/")
		whole = t.Name != "" && t.Sub != "" && strings.Count(rest, "/") == 1
	case "label":
		t.Name, t.Sub, whole = strings.Cut(rest, "=")
		whole = whole && t.Name != ""
	default:
		return t, Errorf(Invalid, "%q is not a target; write %s", id, TargetForms)
	}
	if !whole {
		return t, Errorf(Invalid, "target %q is incomplete; use %s", id, TargetForms)
	}
	return t, nil
}

// PlainTarget returns a target in the form that State uses. It normalizes a service name that has capitals, a final dot
// or non-ASCII characters.
func PlainTarget(id string) string {
	if name, ok := strings.CutPrefix(id, "service/"); ok {
		if n, err := ParseName(name); err == nil {
			return "service/" + n.String()
		}
	}
	return id
}

// Covers reports whether the target includes an endpoint. region is the endpoint's region, or nil. It is always false
// for a service target; use [State.Covered] for those.
func (t Target) Covers(region *Region, pool *Pool, e *Endpoint) bool {
	switch t.Kind {
	case "region":
		return region != nil && region.Name == t.Name
	case "provider":
		return region != nil && region.Provider == t.Name
	case "az":
		return region != nil && region.Name == t.Name && e.AZ == t.Sub
	case "pool":
		return pool.Name == t.Name
	case "endpoint":
		return pool.Name == t.Name && e.Name == t.Sub
	case "label":
		v, ok := e.Labels[t.Name]
		return ok && v == t.Sub
	}
	return false
}

// Covered iterates over the endpoints in a target. A service target includes the endpoints of all pools that the
// service uses.
func (s *State) Covered(t Target) iter.Seq2[*Pool, *Endpoint] {
	return func(yield func(*Pool, *Endpoint) bool) {
		if t.Kind == "pool" || t.Kind == "endpoint" {
			if o, ok := s.Pools.Get(t.Name); ok {
				s.yieldCovered(t, &o.Spec, nil, yield)
			}
			return
		}
		used := map[string]bool{}
		if t.Kind == "service" {
			o, ok := s.Services.Get(t.Name)
			if !ok {
				return
			}
			for name := range s.PoolsOf(&o.Spec) {
				used[name] = true
			}
			for _, name := range slices.Sorted(maps.Keys(used)) {
				o, ok := s.Pools.Get(name)
				for i := range o.Spec.Endpoints {
					if ok && !yield(&o.Spec, &o.Spec.Endpoints[i]) {
						return
					}
				}
			}
			return
		}
		regions := make(map[string]*Region, s.Regions.Len())
		for name, o := range s.Regions.All {
			regions[name] = &o.Spec
		}
		for _, o := range s.Pools.Refs {
			if !s.yieldCovered(t, &o.Spec, regions, yield) {
				return
			}
		}
	}
}

// yieldCovered calls yield for the pool's endpoints in a target, until yield returns false. regions, if not nil, caches
// the state's regions by name.
func (s *State) yieldCovered(t Target, pool *Pool, regions map[string]*Region, yield func(*Pool, *Endpoint) bool) bool {
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		region := regions[e.RegionOr(pool)]
		if regions == nil {
			region = s.Region(e.RegionOr(pool))
		}
		if t.Covers(region, pool, e) && !yield(pool, e) {
			return false
		}
	}
	return true
}

// Touched returns the objects that a caller's scopes must allow for a control on the target. For a label, those are the
// endpoints that have it. Otherwise, or if there are none, it is the target itself.
func (s *State) Touched(target string) (list []string) {
	if t, err := ParseTarget(target); err == nil && t.Kind == "label" {
		for pool, e := range s.Covered(t) {
			list = append(list, EndpointID(pool.Name, e.Name))
		}
	}
	if list == nil {
		list = []string{target}
	}
	return list
}

// TargetFeature returns the feature level that a target needs.
func TargetFeature(id string) int {
	if kind, _, _ := strings.Cut(id, "/"); kind == "service" || kind == "label" {
		return FeatureDrill
	}
	return 1
}
