package rollover

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// HasUsableCombinedKey reports whether a zone has a combined key, and can still sign.
func HasUsableCombinedKey(s *zonesign.Signing, d DamagedKeys) bool {
	return keyScheme(s) == zonesign.KeysCombined && !slices.ContainsFunc(s.Keys, d.includes)
}

// CombinedEmergency returns the arguments with which NextKeys and Roll replace a stolen combined key.
//
// Such a key also signs the zone's data, so it must stay in the DNSKEY set beside its successor, as in an ordinary
// rollover. But a rollover that is running starts again, because its new key may be stolen too. That is safe at any
// step: the first step only adds keys, and all earlier keys stay published until the last. A pending change to
// split keys is included, because it takes the same steps.
func CombinedEmergency(s *zonesign.Signing, r Request) (*zonesign.Signing, Request, error) {
	if why := whyUninterruptible(s, nil); why != "" {
		return nil, r, apierr.Errorf(apierr.Unsafe, "cannot replace the key of zone %[1]s now: "+why, s.Zone)
	}

	algorithm := Algorithm(s)
	if cmp.Or(r.Algorithm, algorithm) != algorithm {
		return nil, r, apierr.Errorf(apierr.Invalid, "an emergency rollover cannot change the algorithm of zone %s; leave the algorithm out, and change it afterwards", s.Zone)
	}

	resting := *s
	resting.Steps = nil
	return &resting, Request{Role: r.Role, Algorithm: algorithm}, nil
}
