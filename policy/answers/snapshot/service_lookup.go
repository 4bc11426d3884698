package snapshot

import (
	"bytes"
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// endpointPools returns the indexes of the pools of some endpoints.
func (s *Snapshot) endpointPools(endpoints []string) (indexes []int32) {
	seen := map[int32]bool{}
	for _, id := range endpoints {
		pool := policy.PoolOf(id)
		if at, ok := s.poolIndex(pool); ok && !seen[at] {
			seen[at] = true
			indexes = append(indexes, at)
		}
	}
	return indexes
}

// PoolsOf returns the pools of some endpoints.
func (s *Snapshot) PoolsOf(endpoints []string) (pools []*steer.Pool) {
	for _, at := range s.endpointPools(endpoints) {
		pools = append(pools, s.pools.At(at))
	}
	return pools
}

// ServicesOf returns one of each group of identically steered services that use the pools of some endpoints.
func (s *Snapshot) ServicesOf(endpoints []string) (services []*Service) {
	seen := map[*atomic.Value]bool{}
	for _, at := range s.dependentsOf(s.endpointPools(endpoints)) {
		if svc := s.Services.At(at); !seen[svc.Common] {
			seen[svc.Common] = true
			services = append(services, svc)
		}
	}
	return services
}

// AnswersWith reports whether any service gives some clients an address, which may be that of a flattened hostname.
func (s *Snapshot) AnswersWith(addr netip.Addr) bool {
	rdata := addr.AsSlice()
	hasAddress := func(set AnswerSet) bool {
		return slices.ContainsFunc(set.Data, func(data []byte) bool { return bytes.Equal(data, rdata) })
	}

	for _, svc := range s.Services.All() {
		if !slices.ContainsFunc(svc.Sets, hasAddress) {
			continue
		}

		for _, offer := range svc.Offers() {
			if slices.ContainsFunc(offer.Sets, func(set int32) bool { return hasAddress(svc.Sets[set]) }) {
				return true
			}
		}
	}
	return false
}
