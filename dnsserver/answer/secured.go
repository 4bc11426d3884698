package answer

import (
	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// zoneSecurity holds the DNSSEC state of a signed zone: its keys, its kind of denial and any NSEC3 chain.
type security struct {
	of     *snapshot.Zone
	denial policy.Denial
	keys   *sigcache.Keys // nil if the zone is presigned
	hashes *hashChain     // only with NSEC3
}

// buildSecurity returns the DNSSEC state of each signed zone in s, reusing unchanged parts of before.
func secure(s *snapshot.Snapshot, before map[policy.Name]*security) map[policy.Name]*security {
	all := make(map[policy.Name]*security, len(before))
	for _, z := range s.Zones() {
		if z.SOA != nil && (z.Signing != nil || z.Presigned) {
			all[z.Name] = before[z.Name].update(z)
		}
	}
	return all
}

// update returns the DNSSEC state for another version of the zone. s may be nil.
func (s *security) update(z *snapshot.Zone) *security {
	if s == nil {
		s = &security{of: new(snapshot.Zone)}
	}
	if s.of == z {
		return s
	}
	next := &security{of: z, denial: policy.DenialNSEC}
	if z.Signing != nil {
		next.denial, next.keys = z.Signing.Denial, s.keys
		if z.Signing != s.of.Signing {
			next.keys = sigcache.NewKeys(z.Signing)
		}
	}
	if params := hashParamsOf(z); params != nil {
		next.denial, next.hashes = policy.DenialNSEC3, newHashChain(z, params, s.hashes)
	}
	return next
}

// attachSecurity sets the DNSSEC state of the zones that are new in this view. It does not write to the others, which
// earlier views may be reading.
func (v *View) attach() {
	for _, z := range v.names.zones {
		if s := v.signed[z.Name]; z.security != s {
			z.security = s
		}
	}
}

// Keys returns the keys that sign a zone, or nil.
func (v *View) Keys(zone policy.Name) *sigcache.Keys {
	if s := v.signed[zone]; s != nil {
		return s.keys
	}
	return nil
}

// Signings yields the signing state and keys of each zone that Meridian signs, in no particular order.
func (v *View) Signings(yield func(*policy.Signing, *sigcache.Keys) bool) {
	for _, s := range v.signed {
		if s.keys != nil && !yield(s.of.Signing, s.keys) {
			return
		}
	}
}

// isDelegation reports whether an owner has NS records and is not the apex.
func cutAt(z *snapshot.Zone, o *policy.Owner) bool {
	return o != z.Apex && o.Find(policy.TypeNS) != nil
}

// occludes reports whether an owner is a delegation or DNAME, which occludes the names below it. o may be nil.
func hides(z *snapshot.Zone, o *policy.Owner) bool {
	return o != nil && (cutAt(z, o) || o.Find(policy.TypeDNAME) != nil)
}

// occludedBy returns the sort key and owner of the highest delegation or DNAME above a name, or nil. apexLen is the
// length of the apex's sort key.
func hiddenBy(z *snapshot.Zone, top int, key string) (string, *policy.Owner) {
	if len(key) > top && hides(z, z.Apex) {
		return key[:top], z.Apex
	}
	for end := top + 1; end < len(key); end++ {
		if key[end-1] != 0 {
			continue
		}
		if o, _ := z.Owners.Get(key[:end]); hides(z, o) {
			return key[:end], o
		}
	}
	return "", nil
}

// isNSEC3Only reports whether an owner holds only a signed NSEC3 record. Such a name does not exist (RFC 5155 section
// 7.2.8).
func onlyHash(o *policy.Owner) bool {
	sets := o.RRsets
	return len(sets) == 2 && sets[0].Type == policy.TypeRRSIG && sets[1].Type == policy.TypeNSEC3 && o.Children == 0
}
