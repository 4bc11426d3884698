// Package location defines the places that a configuration can name, with the coordinates of airports and cloud regions.
// It does not locate clients: package geo does. Start reading at [Place].
package location

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Place is a location, given as latitude and longitude in degrees, as an IATA airport code, or as a cloud region such
// as "aws/us-east-1".
type Place struct {
	IATA  string   `json:"iata,omitempty"`
	Cloud string   `json:"cloud,omitempty"`
	Lat   *float64 `json:"lat,omitempty"` // degrees north, -90 to 90
	Lon   *float64 `json:"lon,omitempty"` // degrees east, -180 to 180
}

// Coordinates returns the place's latitude and longitude. ok is false if p is nil or empty, or if its code is unknown.
func (p *Place) Coordinates() (lat, lon float64, ok bool) {
	switch {
	case p == nil:
		return 0, 0, false
	case p.Lat != nil && p.Lon != nil:
		return *p.Lat, *p.Lon, true
	case p.IATA != "":
		c, ok := airports[strings.ToUpper(p.IATA)]
		return c[0], c[1], ok
	case p.Cloud != "":
		c, ok := cloudRegions[strings.ToLower(p.Cloud)]
		return c[0], c[1], ok
	}

	return 0, 0, false
}

// Validate adds the mistakes in p, which may be nil, to problems. at is its JSON pointer.
func (p *Place) Validate(at string, problems *apierr.Problems) {
	if p == nil {
		return
	}

	ways := 0
	if p.IATA != "" {
		ways++
		if _, ok := airports[strings.ToUpper(p.IATA)]; !ok {
			problems.AddCoded(message.UnknownAirport, at+"/iata", "unknown airport code %q; use lat and lon instead", p.IATA)
		}
	}

	if p.Cloud != "" {
		ways++
		if _, ok := cloudRegions[strings.ToLower(p.Cloud)]; !ok {
			problems.Add(at+"/cloud", "unknown cloud region %q; use the form provider/region (aws/us-east-1), or lat and lon", p.Cloud)
		}
	}

	if p.Lat != nil || p.Lon != nil {
		ways++
		if p.Lat == nil || p.Lon == nil {
			problems.Add(at, "a location given by coordinates needs a latitude and a longitude; set both lat and lon")
		} else {
			if !(*p.Lat >= -90 && *p.Lat <= 90) {
				problems.Add(at+"/lat", "latitude must be between -90 and 90, not %v", *p.Lat)
			}
			if !(*p.Lon >= -180 && *p.Lon <= 180) {
				problems.Add(at+"/lon", "longitude must be between -180 and 180, not %v", *p.Lon)
			}
		}
	}

	if ways != 1 {
		problems.Add(at, "a place needs exactly one of iata, cloud, or lat and lon")
	}
}

// Continents lists the continent codes of the geolocation data.
var Continents = []string{"AF", "AN", "AS", "EU", "NA", "OC", "SA"}

// IsISOCode reports whether s has from least to most capital letters. Digits are allowed too, except in two-letter
// codes.
func IsISOCode(s string, least, most int) bool {
	if len(s) < least || len(s) > most {
		return false
	}
	for _, r := range s {
		if (r < 'A' || r > 'Z') && (most == 2 || r < '0' || r > '9') {
			return false
		}
	}
	return true
}
