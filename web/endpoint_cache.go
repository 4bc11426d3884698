package web

import (
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// endpointsByName returns the result of [policy.State.EndpointsByName], which the caller must not modify.
func (s *server) endpointsByName(state *policy.State) map[string][]string {
	return s.endpointNames.get([3]uint64{state.Pools.Sum()}, state.EndpointsByName)
}

// endpointsByHost returns the result of [policy.State.EndpointsByHost], which the caller must not modify.
func (s *server) endpointsByHost(state *policy.State) map[string][]string {
	return s.endpointHosts.get([3]uint64{state.Pools.Sum(), state.Resolutions.Sum(), state.Zones.Sum()}, state.EndpointsByHost)
}

// An endpointCache holds the latest version of an index of endpoint IDs.
type endpointCache struct {
	mu   sync.Mutex
	sums [3]uint64 // of the parts of the state that the index depends on
	ids  map[string][]string
}

// get returns the index, which it builds again if sums have changed.
func (c *endpointCache) get(sums [3]uint64, build func() map[string][]string) map[string][]string {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.ids == nil || c.sums != sums {
		c.ids, c.sums = build(), sums
	}
	return c.ids
}
