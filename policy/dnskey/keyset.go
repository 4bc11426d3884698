package dnskey

import "github.com/meridian-gtm/meridian/policy"

// KeySet reports whether an RRset is signed by the zone's KSK. Those are the DNSKEY, CDS and CDNSKEY sets at the apex.
func KeySet(zone, owner policy.Name, typ uint16) bool {
	return owner == zone && (typ == policy.TypeDNSKEY || typ == policy.TypeCDS || typ == policy.TypeCDNSKEY)
}
