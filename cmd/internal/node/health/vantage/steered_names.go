package vantage

import (
	"net/netip"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// steeredCache keeps the index of steered names until the configuration changes. Only some probes need it, so it is built
// on demand.
type steeredCache struct {
	mu    sync.Mutex
	key   [3]uint64
	names *policy.SteeredNames
}

// get returns the steered names of s.
func (c *steeredCache) get(s *policy.State) *policy.SteeredNames {
	c.mu.Lock()
	defer c.mu.Unlock()
	if key := [3]uint64{s.Epoch, s.ConfigRevision, uint64(s.Feature)}; c.names == nil || c.key != key {
		c.key, c.names = key, s.SteeredNames()
	}
	return c.names
}

// SteeredNames returns the index of the names that services steer.
func (v *Vantage) SteeredNames() *policy.SteeredNames { return v.steered.get(v.State()) }

// SteeredIn returns the steered names of s, which are cached.
func (v *Vantage) SteeredIn(s *policy.State) *policy.SteeredNames { return v.steered.get(s) }

// NeedsSteeredNames reports whether a check's probes use the index: they follow redirects, or look up a hostname.
func NeedsSteeredNames(c policy.Check) bool {
	_, notIP := netip.ParseAddr(c.Host)
	return FollowsRedirects(c) || (notIP != nil && !c.Address.IsValid())
}
