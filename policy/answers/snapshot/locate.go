package snapshot

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/policy/answers/geo"
)

// Location describes the location of an address and the source of that information.
type Location struct {
	Address     netip.Addr   `json:"address"`
	Country     string       `json:"country,omitempty"`
	Continent   string       `json:"continent,omitempty"`
	Subdivision string       `json:"subdivision,omitempty"`
	City        string       `json:"city,omitempty"`
	Point       *geo.Point   `json:"point,omitempty"`    // nil if unknown
	ASN         uint32       `json:"asn,omitempty"`      // 0 if unknown
	Network     netip.Prefix `json:"network"`            // the widest prefix around the address with one place in the database
	Override    string       `json:"override,omitempty"` // the override that applied, if any: "192.0.2.0/24" or "AS64500"
	Database    *geo.Source  `json:"database,omitempty"`
	ASNDatabase *geo.Source  `json:"asnDatabase,omitempty"`
}

// Locate locates an address as decisions do. An IPv6 address that embeds an IPv4 address has the location of the latter.
func (s *Snapshot) Locate(a netip.Addr) *Location {
	f := s.geo.Find(a)
	w := &Location{
		Address: a, Country: f.Place.Country, Continent: f.Place.Continent, Subdivision: f.Place.Subdivision, City: f.Place.City,
		ASN: f.ASN, Network: f.Network, Override: f.Override,
	}
	if f.Place.Located {
		w.Point = &f.Place.Point
	}
	if source := s.geo.Source(); source.Kind != "" {
		w.Database = &source
	}
	if source, ok := s.geo.ASNSource(); ok {
		w.ASNDatabase = &source
	}

	return w
}
