package location

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Override sets the location of a network, overriding the geolocation data. A longer CIDR wins over a shorter one,
// and any CIDR over an AS number.
type Override struct {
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
func (o *Override) ID() string {
	if o.CIDR.IsValid() {
		return o.CIDR.String()
	}
	return "AS" + strconv.FormatUint(uint64(o.ASN), 10)
}

// Validate adds the mistakes in o to p. at is its JSON pointer.
func (o *Override) Validate(at string, p *apierr.Problems) {
	switch {
	case o.CIDR != (netip.Prefix{}) && o.ASN != 0:
		p.Add(at, "a location override needs either cidr or asn, but has both (%s and %d)", o.CIDR, o.ASN)
	case o.CIDR == (netip.Prefix{}) && o.ASN == 0:
		p.Add(at, "a location override needs a network to apply to: set cidr: 192.0.2.0/24, or asn: 64500")
	case o.ASN == 0:
		CheckCIDR(at+"/cidr", o.CIDR, p)
	}

	if o.Place == nil && o.Country == "" && o.Continent == "" {
		p.Add(at, "a location override needs a location for its network: set place: {lat: 50.11, lon: 8.68}, or country: DE")
	}

	o.Place.Validate(at+"/place", p)
	if o.Country != "" && !IsISOCode(o.Country, 2, 2) {
		p.Add(at+"/country", "%q is not a country; use a two-letter ISO 3166-1 code in capitals, such as DE", o.Country)
	}
	if o.Continent != "" && !slices.Contains(Continents, o.Continent) {
		p.Add(at+"/continent", "%q is not a continent; use one of %s", o.Continent, strings.Join(Continents, ", "))
	}
	if o.Subdivision != "" && (o.Country == "" || !IsISOCode(o.Subdivision, 1, 3)) {
		p.Add(at+"/subdivision", "%q is not a subdivision; use the part of the ISO 3166-2 code after the dash (CA, with country: US)", o.Subdivision)
	}
}

// CheckCIDR reports whether c is a canonical prefix that clients can match, and adds a problem if not.
func CheckCIDR(at string, c netip.Prefix, p *apierr.Problems) bool {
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
