package edition

import (
	"reflect"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// SameSigning reports whether two DNSSEC states give a zone the same records. Either may be nil.
func SameSigning(a, b *zonesign.Signing) bool {
	if a == b || a == nil || b == nil {
		return a == b
	}
	return a.Denial == b.Denial && a.Validity == b.Validity && reflect.DeepEqual(a.Apex(), b.Apex()) &&
		reflect.DeepEqual(signingKeys(a), signingKeys(b))
}

// signingKeys returns the keys that currently sign, with only the fields that affect signatures.
func signingKeys(s *zonesign.Signing) (keys []zonesign.Key) {
	for _, k := range s.Keys {
		if k.SignsKeys || k.SignsZone {
			keys = append(keys, zonesign.Key{DNSKEY: k.DNSKEY, SignsKeys: k.SignsKeys, SignsZone: k.SignsZone})
		}
	}
	return keys
}

// renewalsPerValidity is how many times transferred signatures are renewed within their validity period: daily by
// default.
const renewalsPerValidity = 14

// DueForRenewal returns the keys of the zones whose signatures are due for renewal at the Unix time now. Zones with the
// same validity are due together.
func DueForRenewal(s *policy.State, now int64) (keys []string) {
	for key, signing := range s.Signings.Refs {
		period := max(1, int64(time.Duration(signing.Validity)/time.Second)/renewalsPerValidity)
		if e := s.Editions.Ref(key); e != nil && e.SignedAt != 0 && e.SignedAt/period != now/period {
			keys = append(keys, key)
		}
	}
	return keys
}

// RenewSignatures sets the signing time of the zones that are due to the Unix time now. [UpdateSerials] then raises the serials.
func RenewSignatures(s *policy.State, now int64) {
	for _, key := range DueForRenewal(s, now) {
		e, _ := s.Editions.Get(key)
		e.SignedAt = now
		s.Editions.Set(key, e)
	}
}
