package policy

import (
	"iter"
	"maps"
	"slices"
	"strings"
)

// Target is what a control aims at.
type Target struct {
	Kind string // "region", "provider", "az", "pool", "endpoint", "service" or "label"
	Name string // the region, provider, pool, service or label's key; for az and endpoint the part before the last slash
	Sub  string // the az or endpoint, or the label's value
}

// TargetForms are the ways to write a target.
const TargetForms = "region/NAME, provider/NAME, az/REGION/AZ, pool/NAME, endpoint/POOL/NAME, service/NAME or label/KEY=VALUE"

// ParseTarget reads a target, as in "region/us-east", "endpoint/web/a", "service/www.example.com" or "label/tier=gold".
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

// PlainTarget is a target as the State has it: people also write a service's name with capitals, a final dot or umlauts.
func PlainTarget(id string) string {
	if name, ok := strings.CutPrefix(id, "service/"); ok {
		if n, err := ParseName(name); err == nil {
			return "service/" + n.String()
		}
	}
	return id
}

// Covers says whether an endpoint is within the target, whoever uses it: a service covers none
// this way (State.Covered). region is the endpoint's own.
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

// Covered lists the endpoints within a target: those of a service are those that it uses.
func (s *State) Covered(t Target) iter.Seq2[*Pool, *Endpoint] {
	return func(yield func(*Pool, *Endpoint) bool) {
		if t.Kind == "pool" || t.Kind == "endpoint" {
			if o, ok := s.Pools.Get(t.Name); ok {
				s.covered(t, &o.Spec, nil, yield)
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
			if !s.covered(t, &o.Spec, regions, yield) {
				return
			}
		}
	}
}

// covered goes through a pool's endpoints within a target. Where all pools are gone through, regions saves looking for them.
func (s *State) covered(t Target, pool *Pool, regions map[string]*Region, yield func(*Pool, *Endpoint) bool) bool {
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

// Touched are the objects that a control of a target is about, for the scopes of whoever makes it: what a label
// covers is each endpoint that has it. A target that covers nothing is itself.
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

// TargetFeature is the feature level that a target needs.
func TargetFeature(id string) int {
	if kind, _, _ := strings.Cut(id, "/"); kind == "service" || kind == "label" {
		return FeatureDrill
	}
	return 1
}
