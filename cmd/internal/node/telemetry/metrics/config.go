package metrics

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const (
	defaultLimit = 2000
	maxLimit     = 1_000_000
)

// Config is the metrics section of node.yaml.
type Config struct {
	// MaxServices is the most services for which the node exports series of their own: 0 to 1,000,000. If you have
	// more, it exports only their totals. Default `2000`.
	MaxServices *int `json:"maxServices,omitempty"`
	// MaxEndpoints is the same limit for endpoints, and separately for pools. It also limits how many endpoint
	// certificates are listed, starting with those that expire soonest. Default `2000`.
	MaxEndpoints *int `json:"maxEndpoints,omitempty"`
	// MaxZones is the limit for signed, secondary and transferred zones. If you have more, the node exports series
	// only for zones that have problems, up to the limit and starting with the worst. Alerts about those zones
	// therefore still fire, unless the limit is 0. Default `2000`.
	MaxZones *int `json:"maxZones,omitempty"`
	// Services lists services whose series are exported even when a limit is exceeded, together with those of their
	// pools and endpoints.
	Services []dnszone.Name `json:"services,omitempty"`
	// RequireToken requires a token for `/metrics` from local requests too.
	RequireToken bool `json:"requireToken,omitempty"`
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
