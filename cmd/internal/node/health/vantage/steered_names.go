package vantage

import (
	"net/netip"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// steeredCache keeps the index of steered names until what it was built from changes. Only some probes need it, so it is
// built on demand.
type steeredCache struct {
	mu    sync.Mutex
	key   [3]uint64
	zones uint64 // the checksum of the zones
	names *policy.SteeredNames
}

// get returns the steered names of s.
func (c *steeredCache) get(s *policy.State) *policy.SteeredNames {
	c.mu.Lock()
	defer c.mu.Unlock()

	key, zones := [3]uint64{s.Epoch, s.ConfigRevision, uint64(s.Feature)}, s.Zones.Sum()
	if c.names == nil || c.key != key || (c.names.ReadsZones && c.zones != zones) {
		c.key, c.zones, c.names = key, zones, s.SteeredNames()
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
	return FollowsRedirects(c) || notIP != nil
}
