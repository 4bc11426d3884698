package transfers

import (
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// UnsealKey returns a state's TSIG key with its secrets, or nil if it does not exist or cannot be unsealed.
func UnsealKey(s *policy.State, name dnszone.Name, unseal func(name string, sealed []byte) ([]byte, error)) *tsig.Key {
	stored := s.TSIGKeys.Ref(name.Key())
	if stored == nil {
		return nil
	}

	key := &tsig.Key{Name: name, Algorithm: stored.Algorithm}
	for _, sealed := range [][]byte{stored.Sealed, stored.Previous} {
		if len(sealed) == 0 {
			continue
		}
		secret, err := unseal(stored.SealName(), sealed)
		if err != nil {
			return nil
		}
		key.Secrets = append(key.Secrets, secret)
	}

	return key
}

// NeedsHandOff reports whether a state has TSIG keys, secondaries or secondary zones, without which the handlers for
// updates, NOTIFY and transfers have nothing to do.
func NeedsHandOff(s *policy.State) bool {
	return s.TSIGKeys.Len()+s.Editions.Len()+s.Fetched.Len() > 0
}
