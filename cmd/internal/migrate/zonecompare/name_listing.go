package zonecompare

import (
	"slices"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Listing holds the record types of each name in a zone.
type Listing map[dnszone.Name][]uint16

// Dynamic stands in a Listing for records that a server computes for each query. It is the type of PowerDNS's LUA
// records.
const Dynamic = 65402

// typeAlias is the type of PowerDNS's ALIAS records.
const typeAlias = 65401

// ignoredTypes lists the types that differ between providers by design. 65534 holds BIND's signing state.
var ignoredTypes = []uint16{dns.TypeSOA, dns.TypeRRSIG, dns.TypeNSEC, dns.TypeNSEC3, dns.TypeNSEC3PARAM, dns.TypeDNSKEY, dns.TypeCDS, dns.TypeCDNSKEY, dns.TypeZONEMD, 65534}

// Add adds a type to a name, unless the type is one that comparisons ignore.
func (l Listing) Add(name dnszone.Name, typ uint16) {
	if typ == typeAlias {
		typ = Dynamic
	}
	if !slices.Contains(ignoredTypes, typ) && !slices.Contains(l[name], typ) {
		l[name] = append(l[name], typ)
	}
}

// AddZone adds all names and types of a zone.
func (l Listing) AddZone(z *dnszone.Zone) {
	for name, set := range z.Sets {
		l.Add(name, set.Type)
	}
}
