package edition

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Add returns serial + by. It skips 0, which some servers take to mean "no zone" (RFC 2136 section 7.11).
func Add(serial, by uint32) uint32 { return max(serial+by, 1) }

// Leap returns a serial beyond any that a lost cluster may have used in the time since serial was recorded.
func Leap(serial uint32, since time.Duration) uint32 {
	const least, perSecond, most = 10_000, 10, 1 << 30
	return Add(serial, uint32(min(least+perSecond*max(0, int64(since/time.Second)), most)))
}

// Exported returns z with the serial that it is served under, so that another server can continue from it. A secondary
// zone is returned as its primary sent it.
func Exported(s *policy.State, z *policy.Zone) *policy.Zone {
	if s.Fetched.Has(z.Name.Key()) {
		return z
	}
	return withSerial(z, s.ServedSerial(z))
}

// sameRecords reports whether two zones differ in nothing but their serials.
func sameRecords(a, b *policy.Zone) bool {
	return withSerial(a, b.Serial()).Owners.Sum() == b.Owners.Sum()
}

// withSerial returns z with the given SOA serial. It copies z if the serial differs.
func withSerial(z *policy.Zone, serial uint32) *policy.Zone {
	if z.Serial() == serial {
		return z
	}
	soa := *z.SOA()
	data := bytes.Clone(soa.Data[0])
	if at := len(data) - 20; at >= 0 { // the first of five 32-bit numbers at the end
		binary.BigEndian.PutUint32(data[at:], serial)
	}
	soa.Data, z = [][]byte{data}, z.Copy()
	put(z, z.Name, soa)
	return z
}

// SignsAlike reports whether two DNSSEC states give a zone the same records. Either may be nil.
func SignsAlike(a, b *policy.Signing) bool {
	if a == b || a == nil || b == nil {
		return a == b
	}
	return a.Denial == b.Denial && a.Validity == b.Validity && reflect.DeepEqual(a.Apex(), b.Apex()) &&
		reflect.DeepEqual(signingKeys(a), signingKeys(b))
}

// signingKeys returns the keys that currently sign, with only the fields that affect signatures.
func signingKeys(s *policy.Signing) (keys []policy.ZoneKey) {
	for _, k := range s.Keys {
		if k.SignsKeys || k.SignsZone {
			keys = append(keys, policy.ZoneKey{DNSKEY: k.DNSKEY, SignsKeys: k.SignsKeys, SignsZone: k.SignsZone})
		}
	}
	return keys
}

// renewalsPerValidity is how many times transferred signatures are renewed within their validity period: daily by
// default.
const renewalsPerValidity = 14

// Renewable returns the keys of the zones whose signatures are due for renewal at the Unix time now. Zones with the
// same validity are due together.
func Renewable(s *policy.State, now int64) (keys []string) {
	for key, signing := range s.Signings.Refs {
		period := max(1, int64(time.Duration(signing.Validity)/time.Second)/renewalsPerValidity)
		if e := s.Editions.Ref(key); e != nil && e.SignedAt != 0 && e.SignedAt/period != now/period {
			keys = append(keys, key)
		}
	}
	return keys
}

// Renew sets the signing time of the zones that are due to the Unix time now. [Settle] then raises the serials.
func Renew(s *policy.State, now int64) {
	for _, key := range Renewable(s, now) {
		e, _ := s.Editions.Get(key)
		e.SignedAt = now
		s.Editions.Set(key, e)
	}
}
