package dnskey

import (
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// SignedByKSK reports whether an RRset is signed by the zone's KSK. Those are the DNSKEY, CDS and CDNSKEY sets at the apex.
func SignedByKSK(zone, owner dnszone.Name, typ uint16) bool {
	return owner == zone && (typ == dnszone.TypeDNSKEY || typ == dnszone.TypeCDS || typ == dnszone.TypeCDNSKEY)
}
