package policy

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy/model/location"
)

// Inside holds the steering of a service for queries that come from the operator's own networks. It is a tree apart
// from the service's own: nothing falls back from one to the other, and zone transfers use only the service's own.
type Inside struct {
	Sources    []netip.Prefix `json:"sources"` // matched against the packet's source address, never a client subnet
	Steer      Steering       `json:"steer"`
	LastResort *LastResort    `json:"lastResort,omitempty"` // of this tree; default responsive
}

// MaxInsideSources is the most networks in [Inside.Sources]. A query may be compared with each.
const MaxInsideSources = 256

// Contains reports whether a query from the source address is inside.
func (in *Inside) Contains(source netip.Addr) bool {
	source = source.Unmap().WithZone("")
	for _, network := range in.Sources {
		if network.Contains(source) {
			return true
		}
	}
	return false
}

// InsideOnly reports whether the service has no answers for outside sources.
func (s *Service) InsideOnly() bool {
	if s.Inside == nil {
		return false
	}
	t := &s.Steer
	kind, _ := t.Kind()
	return kind == "" && t.Role == "" && t.Default == nil && !t.Fence && t.MinAvailable == 0 && t.LastResort == nil
}

// OutsideService returns the service as outside sources and secondaries see it. That is s if it has no inside.
func (s *Service) OutsideService() *Service {
	if s.Inside == nil {
		return s
	}
	out := *s
	out.Inside = nil
	return &out
}

// InsideService returns the service as inside sources see it, or nil if it has no inside.
func (s *Service) InsideService() *Service {
	if s.Inside == nil {
		return nil
	}

	in := *s
	in.Steer = s.Inside.Steer
	in.LastResort = s.Inside.LastResort
	in.Inside = nil
	return &in
}

// Sides yields each side of the service that has a tree, as a service without an inside, and whether it is the inside.
// The outside comes first.
func (s *Service) Sides(yield func(side *Service, inside bool) bool) {
	if (s.InsideOnly() || yield(s.OutsideService(), false)) && s.Inside != nil {
		yield(s.InsideService(), true)
	}
}

// validateInside checks the sources and the tree of a service's inside.
func (v *treeValidator) validateInside(at string, in *Inside) {
	switch n := len(in.Sources); {
	case n == 0:
		v.p.Add(at+"/sources", "the \"inside\" section has no sources; list the networks that your own resolvers send their queries from, such as sources: [10.0.0.0/8]")
	case n > MaxInsideSources:
		v.p.Add(at+"/sources", `the "inside" section has %d sources, and the limit is %d; combine them into wider networks`, n, MaxInsideSources)
	default:
		for i, network := range in.Sources {
			switch at := fmt.Sprintf("%s/sources/%d", at, i); {
			case !location.CheckCIDR(at, network, v.p):
			case network.Bits() == 0:
				v.p.Add(at, "%s would give the inside answers (those meant only for your internal clients) to everybody, because it covers every address; list only your own networks", network)
			case slices.Index(in.Sources, network) < i:
				v.p.Add(at, "%s is listed twice", network)
			}
		}
	}
	v.validateTree(at, &in.Steer, in.LastResort)
}
