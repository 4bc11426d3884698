package vantage

import (
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// steeredCache keeps the index of steered names until the configuration changes. Only redirects need it, so it is built
// on demand.
type steeredCache struct {
	mu    sync.Mutex
	key   [2]uint64
	names *policy.SteeredNames
}

// get returns the steered names of s.
func (c *steeredCache) get(s *policy.State) *policy.SteeredNames {
	c.mu.Lock()
	defer c.mu.Unlock()
	if key := [2]uint64{s.Epoch, s.ConfigRevision}; c.names == nil || c.key != key {
		c.key, c.names = key, s.SteeredNames()
	}
	return c.names
}

// SteeredNames returns the index of the names that services steer.
func (v *Vantage) SteeredNames() *policy.SteeredNames { return v.steered.get(v.State()) }

// SteeredIn returns the steered names of s, which are cached.
func (v *Vantage) SteeredIn(s *policy.State) *policy.SteeredNames { return v.steered.get(s) }
