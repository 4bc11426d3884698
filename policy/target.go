package policy

import (
	"iter"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Target is the parsed target of a control, which selects a set of endpoints.
type Target struct {
	Kind string // one of the kinds below
	Name string // the region, provider, pool, service, label's key, address or hostname; for az and endpoint the part before the last slash
	Sub  string // the az or endpoint, or the label's value

	also *[]string // see Control.Selection
}

// The kinds of target. A target's ID begins with its kind and a slash, as in "region/us-east". Code that asks what kind a
// target has uses these names, while code that builds or takes apart an ID spells out its prefix.
const (
	TargetRegion   = "region"
	TargetProvider = "provider"
	TargetAZ       = "az"
	TargetPool     = "pool"
	TargetEndpoint = "endpoint"
	TargetService  = "service"
	TargetLabel    = "label"
	TargetAddress  = "address"
)

// TargetKind returns the part of a target's ID before the first slash, or "" if it has no slash. It does not check that
// the ID is valid.
func TargetKind(id string) string {
	kind, _, found := strings.Cut(id, "/")
	if !found {
		return ""
	}

	return kind
}

// TargetForms lists the syntax of targets, for messages.
const TargetForms = "region/NAME, provider/NAME, az/REGION/AZ, pool/NAME, endpoint/POOL/NAME, service/NAME or label/KEY=VALUE"

// ParseTarget parses a target such as "region/us-east", "endpoint/web/a", "service/www.example.com",
// "label/tier=gold", "address/192.0.2.10" or "address/lb.example.net".
func ParseTarget(id string) (Target, error) {
	text, ok := strings.CutPrefix(id, "address/")
	if !ok {
		return ParseNamedTarget(id)
	}

	if a, err := netip.ParseAddr(text); err == nil {
		return Target{Kind: TargetAddress, Name: a.Unmap().String()}, nil
	}
	if host := TargetHostname(id); host != "" {
		return Target{Kind: TargetAddress, Name: host}, nil
	}
	return Target{}, apierr.Errorf(apierr.Invalid, "%q is not an IP address, such as 192.0.2.10, or a hostname", text)
}

// TargetHostname returns the normalized hostname in a target such as "address/lb.example.net", and otherwise "". Such a
// target needs feature.HostnameDrains.
func TargetHostname(id string) string {
	text, ok := strings.CutPrefix(id, "address/")
	if !ok || strings.ContainsAny(text, ":/") || strings.Trim(text, "0123456789.") == "" { // an address, or a mistyped one
		return ""
	}

	name, _ := dnszone.ParseName(text) // the empty name if it is invalid
	return name.String()
}

// ParseNamedTarget is like ParseTarget, but rejects addresses. Only a control may target one, from feature.Evidence,
// because the configuration must not depend on an endpoint's address.
func ParseNamedTarget(id string) (Target, error) {
	kind, rest, _ := strings.Cut(id, "/")
	t := Target{Kind: kind, Name: rest}
	whole := t.Name != "" && strings.Count(rest, "/") == 0
	switch kind {
	case TargetRegion, TargetProvider, TargetPool, TargetService:
	case TargetAZ, TargetEndpoint:
		t.Name, t.Sub, _ = strings.Cut(rest, "/")
		whole = t.Name != "" && t.Sub != "" && strings.Count(rest, "/") == 1
	case TargetLabel:
		t.Name, t.Sub, whole = strings.Cut(rest, "=")
		whole = whole && t.Name != ""
	default:
		return t, apierr.Errorf(apierr.Invalid, "%q is not a target; write %s", id, TargetForms)
	}

	if !whole {
		return t, apierr.Errorf(apierr.Invalid, "target %q is incomplete; use %s", id, TargetForms)
	}
	return t, nil
}

// CanonicalTarget returns a target in the form that State uses. It normalizes a service name that has capitals, a final dot
// or non-ASCII characters, a hostname likewise, and an IP address with or without "address/".
func CanonicalTarget(id string) string {
	if a, err := netip.ParseAddr(strings.TrimPrefix(id, "address/")); err == nil {
		return "address/" + a.Unmap().String()
	}
	if host := TargetHostname(id); host != "" {
		return "address/" + host
	}
	if name, ok := strings.CutPrefix(id, "service/"); ok {
		if n, err := dnszone.ParseName(name); err == nil {
			return "service/" + n.String()
		}
	}
	return id
}

// Covers reports whether the target includes an endpoint. region is the endpoint's region, or nil. It is always false
// for a service target; use [State.CoveredEndpoints] for those.
func (t Target) Covers(region *Region, pool *Pool, e *Endpoint) bool {
	if t.alsoCovers(region, pool, e) {
		return true
	}

	switch t.Kind {
	case TargetRegion:
		return region != nil && region.Name == t.Name
	case TargetProvider:
		return region != nil && region.Provider == t.Name
	case TargetAZ:
		return region != nil && region.Name == t.Name && e.AZ == t.Sub
	case TargetPool:
		return pool.Name == t.Name
	case TargetEndpoint:
		return pool.Name == t.Name && e.Name == t.Sub
	case TargetLabel:
		v, ok := e.Labels[t.Name]
		return ok && v == t.Sub
	case TargetAddress:
		if a, err := netip.ParseAddr(t.Name); err == nil {
			return slices.Contains(e.Addrs(), a)
		}
		return e.Hostname != "" && e.Hostname.String() == t.Name
	}

	return false
}

// CoveredEndpoints iterates over the endpoints in a target. A service target includes the endpoints of all pools that the
// service uses.
func (s *State) CoveredEndpoints(t Target) iter.Seq2[*Pool, *Endpoint] {
	return func(yield func(*Pool, *Endpoint) bool) {
		if (t.Kind == TargetPool || t.Kind == TargetEndpoint) && t.also == nil {
			if o, ok := s.Pools.Get(t.Name); ok {
				s.yieldCovered(t, &o.Spec, nil, yield)
			}
			return
		}

		used := map[string]bool{}
		if t.Kind == TargetService {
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

// ObjectsInTarget returns the objects that a caller's scopes must allow for a control on the target. For a label or an
// address, those are the endpoints that have it. Otherwise, or if there are none, it is the target itself.
func (s *State) ObjectsInTarget(target string) (list []string) {
	if t, err := ParseTarget(target); err == nil && (t.Kind == TargetLabel || t.Kind == TargetAddress) {
		for pool, e := range s.CoveredEndpoints(t) {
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
	if kind, _, _ := strings.Cut(id, "/"); kind == TargetService || kind == TargetLabel {
		return feature.Drill
	}
	return 1
}
