package snapshot

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// zonesWithChangedApex returns the sorted keys of the zones whose signing, serial or expiry differs between two states.
func zonesWithChangedApex(oldState, newState *policy.State) []string {
	keys := slices.Concat(newState.Signings.Touched(oldState.Signings), newState.Editions.Touched(oldState.Editions), zonesWithChangedExpiry(oldState, newState))
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return !newState.Zones.Has(key) })
}

// updateApex puts the served serial and keys at the apex, and sets the zone-wide fields that queries read.
func (z *Zone) updateApex(s *policy.State) {
	key := z.Name.Key()
	fetched := s.Fetched.Ref(key)
	wasSigned := z.Signing != nil
	z.Signing, z.Expired = s.Signings.Ref(key), fetched != nil && fetched.Expired
	if wasSigned != (z.Signing != nil) {
		z.updateProofVisibility()
	}

	managed := z.Signing != nil || s.Editions.Has(key)
	if managed || z.managed {
		if z.Owners == z.static.Owners {
			z.Owners = z.Owners.Copy()
		}
		z.edit(z.Name, func(o *dnszone.Owner) { o.RRsets = s.ServedApex(z.static) })
	}

	z.managed = managed
	z.SOA = nil
	z.NegativeTTL = 0
	z.Presigned = false

	z.Apex, _ = z.Owners.Get(key)
	if z.Apex == nil {
		return
	}

	z.SOA = z.Apex.Find(dnszone.TypeSOA)
	if z.SOA != nil {
		z.NegativeTTL = min(z.SOA.TTL, soaMinimum(z.SOA.Data[0]))
	}
	z.Presigned = fetched != nil && z.Signing == nil && z.Apex.Find(dnszone.TypeRRSIG) != nil
}

// soaMinimum returns the MINIMUM field, the last in an SOA's RDATA (RFC 1035 section 3.3.13).
func soaMinimum(rdata []byte) uint32 {
	if len(rdata) < 4 {
		return 0
	}
	m := rdata[len(rdata)-4:]
	return uint32(m[0])<<24 | uint32(m[1])<<16 | uint32(m[2])<<8 | uint32(m[3])
}
