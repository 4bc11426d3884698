package answer

import (
	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// zoneSecurity holds the DNSSEC state of a signed zone: its keys, its kind of denial and any NSEC3 chain.
type zoneSecurity struct {
	zone   *snapshot.Zone
	denial zonesign.Denial
	keys   *sigcache.Keys // nil if the zone is presigned
	nsec3  *nsec3Chain    // only with NSEC3
}

// buildSecurity returns the DNSSEC state of each signed zone in s, reusing unchanged parts of before.
func buildSecurity(s *snapshot.Snapshot, before map[dnszone.Name]*zoneSecurity) map[dnszone.Name]*zoneSecurity {
	all := make(map[dnszone.Name]*zoneSecurity, len(before))
	for _, z := range s.Zones() {
		if z.SOA != nil && (z.Signing != nil || z.Presigned) {
			all[z.Name] = before[z.Name].update(z)
		}
	}
	return all
}

// update returns the DNSSEC state for another version of the zone. s may be nil.
func (s *zoneSecurity) update(z *snapshot.Zone) *zoneSecurity {
	if s == nil {
		s = &zoneSecurity{zone: new(snapshot.Zone)}
	}
	if s.zone == z {
		return s
	}

	next := &zoneSecurity{zone: z, denial: zonesign.DenialNSEC}
	if z.Signing != nil {
		next.denial, next.keys = z.Signing.Denial, s.keys
		if z.Signing != s.zone.Signing {
			next.keys = sigcache.NewKeys(z.Signing)
		}
	}

	if params := nsec3ParamsOf(z); params != nil {
		next.denial, next.nsec3 = zonesign.DenialNSEC3, newNSEC3Chain(z, params, s.nsec3)
	}
	return next
}

// attachSecurity sets the DNSSEC state of the zones that are new in this view. It does not write to the others, which
// earlier views may be reading.
func (v *View) attachSecurity() {
	for _, z := range v.names.zones {
		if s := v.signed[z.Name]; z.security != s {
			z.security = s
		}
	}
}

// Keys returns the keys that sign a zone, or nil.
func (v *View) Keys(zone dnszone.Name) *sigcache.Keys {
	if s := v.signed[zone]; s != nil {
		return s.keys
	}
	return nil
}

// Signings yields the signing state and keys of each zone that Meridian signs, in no particular order.
func (v *View) Signings(yield func(*zonesign.Signing, *sigcache.Keys) bool) {
	for _, s := range v.signed {
		if s.keys != nil && !yield(s.zone.Signing, s.keys) {
			return
		}
	}
}

// isDelegation reports whether an owner has NS records and is not the apex.
func isDelegation(z *snapshot.Zone, o *dnszone.Owner) bool {
	return o != z.Apex && o.Find(dnszone.TypeNS) != nil
}

// occludes reports whether an owner is a delegation or DNAME, which occludes the names below it. o may be nil.
func occludes(z *snapshot.Zone, o *dnszone.Owner) bool {
	return o != nil && (isDelegation(z, o) || o.Find(dnszone.TypeDNAME) != nil)
}

// occludedBy returns the sort key and owner of the highest delegation or DNAME above a name, or nil. apexLen is the
// length of the apex's sort key.
func occludedBy(z *snapshot.Zone, apexLen int, key string) (string, *dnszone.Owner) {
	if len(key) > apexLen && occludes(z, z.Apex) {
		return key[:apexLen], z.Apex
	}

	for end := apexLen + 1; end < len(key); end++ {
		if key[end-1] != 0 {
			continue
		}
		if o, _ := z.Owners.Get(key[:end]); occludes(z, o) {
			return key[:end], o
		}
	}
	return "", nil
}

// isNSEC3Only reports whether an owner holds only a signed NSEC3 record. Such a name does not exist (RFC 5155 section
// 7.2.8).
func isNSEC3Only(o *dnszone.Owner) bool {
	sets := o.RRsets
	return len(sets) == 2 && sets[0].Type == dnszone.TypeRRSIG && sets[1].Type == dnszone.TypeNSEC3 && o.Children == 0
}
