package policy

import (
	"cmp"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// The values of Config.Geolocation: how finely the built-in data locates clients.
const (
	GeolocationCountries    = "countries"
	GeolocationSubdivisions = "subdivisions"
)

// Geolocation returns the built-in data that the cluster has selected. A node with its own database ignores it.
func (s *State) Geolocation() string { return cmp.Or(s.Cluster.Geolocation, GeolocationCountries) }

func (c *Config) validateGeolocation(p *apierr.Problems) {
	switch c.Geolocation {
	case "", GeolocationCountries, GeolocationSubdivisions:
	default:
		p.Add("/geolocation", "%q is not built-in geolocation data; use %s or %s, or set geo.database in node.yaml for a database of your own", c.Geolocation, GeolocationSubdivisions, GeolocationCountries)
	}
}
