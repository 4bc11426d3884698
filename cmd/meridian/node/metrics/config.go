package metrics

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

const (
	defaultLimit = 2000
	maxLimit     = 1_000_000
)

// Config is the metrics section of node.yaml.
type Config struct {
	MaxServices  *int           `json:"maxServices,omitempty"`  // with more services, only those in Services have series
	MaxEndpoints *int           `json:"maxEndpoints,omitempty"` // likewise for endpoints, and separately for pools
	MaxZones     *int           `json:"maxZones,omitempty"`     // with more zones, only those with problems have series
	Services     []dnszone.Name `json:"services,omitempty"`     // always have series, as do their pools and endpoints
	RequireToken bool           `json:"requireToken,omitempty"` // from local requests too
}

// Validate adds the section's problems to p.
func (c *Config) Validate(p *apierr.Problems) {
	check := func(at string, value *int) {
		if n := limitOrDefault(value); n < 0 || n > maxLimit {
			p.Add(at, "this limit on per-object metrics is %d, but must be between 0 and %d; with 0, only totals are exported", n, maxLimit)
		}
	}

	check("/metrics/maxServices", c.MaxServices)
	check("/metrics/maxEndpoints", c.MaxEndpoints)
	check("/metrics/maxZones", c.MaxZones)

	for i, name := range c.Services {
		if slices.Index(c.Services, name) < i {
			p.Add(fmt.Sprintf("/metrics/services/%d", i), "%s is listed twice", name)
		}
	}
}

// IsZero reports whether nothing is set.
func (c *Config) IsZero() bool {
	return c.MaxServices == nil && c.MaxEndpoints == nil && c.MaxZones == nil && len(c.Services) == 0 && !c.RequireToken
}

// limitOrDefault returns *value, or defaultLimit if value is nil.
func limitOrDefault(value *int) int {
	if value == nil {
		return defaultLimit
	}
	return *value
}

// exportedServices returns the indexes of the services that have their own series.
func (c *Config) exportedServices(s *snapshot.Snapshot) (list []int32) {
	if s.Services.Len() > limitOrDefault(c.MaxServices) {
		return c.listedServices(s)
	}
	for at := range int32(s.Services.Len()) {
		list = append(list, at)
	}
	return list
}

// listedServices returns the indexes of the services in c.Services that exist.
func (c *Config) listedServices(s *snapshot.Snapshot) (list []int32) {
	for _, name := range c.Services {
		if at, ok := s.ServiceIndex(name.String()); ok {
			list = append(list, at)
		}
	}
	return list
}
