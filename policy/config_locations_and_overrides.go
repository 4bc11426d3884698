package policy

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/message"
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

func (p *Place) validate(at string, problems *apierr.Problems) {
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

// PlaceOverride sets the location of a network, overriding the geolocation data. A longer CIDR wins over a shorter one,
// and any CIDR over an AS number.
type PlaceOverride struct {
	CIDR        netip.Prefix `json:"cidr,omitzero"`
	ASN         uint32       `json:"asn,omitempty"`
	Owner       *string      `json:"owner,omitempty"` // who manages it; see OwnerName
	Place       *Place       `json:"place,omitempty"` // default the center of the country
	Country     string       `json:"country,omitempty"`
	Continent   string       `json:"continent,omitempty"` // default the country's
	Subdivision string       `json:"subdivision,omitempty"`
	City        string       `json:"city,omitempty"`
}

// ID returns the override's name, such as "192.0.2.0/24" or "AS64500".
func (o *PlaceOverride) ID() string {
	if o.CIDR.IsValid() {
		return o.CIDR.String()
	}
	return "AS" + strconv.FormatUint(uint64(o.ASN), 10)
}

func (o *PlaceOverride) validate(at string, p *apierr.Problems) {
	switch {
	case o.CIDR != (netip.Prefix{}) && o.ASN != 0:
		p.Add(at, "a location override needs either cidr or asn, but has both (%s and %d)", o.CIDR, o.ASN)
	case o.CIDR == (netip.Prefix{}) && o.ASN == 0:
		p.Add(at, "a location override needs a network to apply to: set cidr: 192.0.2.0/24, or asn: 64500")
	case o.ASN == 0:
		checkCIDR(at+"/cidr", o.CIDR, p)
	}
	if o.Place == nil && o.Country == "" && o.Continent == "" {
		p.Add(at, "a location override needs a location for its network: set place: {lat: 50.11, lon: 8.68}, or country: DE")
	}
	o.Place.validate(at+"/place", p)
	if o.Country != "" && !isISOCode(o.Country, 2, 2) {
		p.Add(at+"/country", "%q is not a country; use a two-letter ISO 3166-1 code in capitals, such as DE", o.Country)
	}
	if o.Continent != "" && !slices.Contains(continents, o.Continent) {
		p.Add(at+"/continent", "%q is not a continent; use one of %s", o.Continent, strings.Join(continents, ", "))
	}
	if o.Subdivision != "" && (o.Country == "" || !isISOCode(o.Subdivision, 1, 3)) {
		p.Add(at+"/subdivision", "%q is not a subdivision; use the part of the ISO 3166-2 code after the dash (CA, with country: US)", o.Subdivision)
	}
}

// continents lists the continent codes of the geolocation data.
var continents = []string{"AF", "AN", "AS", "EU", "NA", "OC", "SA"}

// isISOCode reports whether s has from least to most capital letters. Digits are allowed too, except in two-letter
// codes.
func isISOCode(s string, least, most int) bool {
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

// checkCIDR reports whether c is a canonical prefix that clients can match, and adds a problem if not.
func checkCIDR(at string, c netip.Prefix, p *apierr.Problems) bool {
	switch {
	case !c.IsValid():
		p.Add(at, "%q is not a CIDR; write 192.0.2.0/24 or 2001:db8::/32", c)
	case c.Addr().Is4In6():
		p.Add(at, "%s is IPv4 written as IPv6; write the IPv4 prefix", c)
	case c.Masked() != c:
		p.Add(at, "%s has host bits set; the network is %s", c, c.Masked())
	default:
		return true
	}
	return false
}
