package rollover

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// MaxKeys is how many keys can be imported for a zone.
const MaxKeys = 8

// isAnchor reports whether DS records refer to a key, that is, whether it is a KSK or a combined key.
func isAnchor(k zonesign.Key) bool { return k.Role != zonesign.KeyZSK }

// isCurrentAnchor reports whether the parent should end up with a key's DS record.
func isCurrentAnchor(k zonesign.Key) bool { return isAnchor(k) && !k.Retiring }

func isRetiring(k zonesign.Key) bool { return k.Retiring }

// isOffered reports whether k is offered to the parent zone for a DS record.
func isOffered(k zonesign.Key) bool { return k.Offered }

// AlgorithmOf returns the algorithm in DNSKEY RDATA.
func AlgorithmOf(key []byte) zonesign.Algorithm { return zonesign.Algorithm(key[keyAlgorithmAt]) }

// hasSEPFlag reports whether DNSKEY RDATA has the secure entry point flag.
func hasSEPFlag(key []byte) bool { return key[1]&1 == 1 }

// Algorithm returns the algorithm of a zone's newest key.
func Algorithm(s *zonesign.Signing) zonesign.Algorithm {
	return AlgorithmOf(s.Keys[len(s.Keys)-1].DNSKEY)
}

// algorithms returns the sorted, distinct algorithms of the keys.
func algorithms(keys []zonesign.Key) (list []zonesign.Algorithm) {
	for _, k := range keys {
		list = append(list, AlgorithmOf(k.DNSKEY))
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// keyScheme returns zonesign.KeysCombined or zonesign.KeysSplit, according to the zone's newest key.
func keyScheme(s *zonesign.Signing) string {
	if s.Keys[len(s.Keys)-1].Role == zonesign.KeyCombined {
		return zonesign.KeysCombined
	}
	return zonesign.KeysSplit
}

// hasRole reports whether a zone has a key with the role.
func hasRole(s *zonesign.Signing, role zonesign.KeyRole) bool {
	return slices.ContainsFunc(s.Keys, func(k zonesign.Key) bool { return k.Role == role })
}

// rolesOf returns the roles of the keys that a key scheme needs.
func rolesOf(scheme string) []zonesign.KeyRole {
	if scheme == zonesign.KeysSplit {
		return []zonesign.KeyRole{zonesign.KeyKSK, zonesign.KeyZSK}
	}
	return []zonesign.KeyRole{zonesign.KeyCombined}
}

// KeySpec specifies the keys to generate: one of the algorithm for each role.
type KeySpec struct {
	Algorithm zonesign.Algorithm
	Roles     []zonesign.KeyRole
	taken     []uint16 // key tags that the zone has already
}

// KeyMaker supplies the randomness and the cluster key that this package lacks.
type KeyMaker interface {
	// GenerateKey generates a DNSSEC key pair.
	GenerateKey(algorithm uint8, flags uint16) (pkcs8, record []byte, err error)
	Seal(name string, value []byte) ([]byte, error)
}

// Generate generates and seals the keys. Their tags are unique in the zone, because validators tolerate few collisions.
func (o KeySpec) Generate(maker KeyMaker) (keys []zonesign.Key, _ error) {
	taken := slices.Clone(o.taken)
	for len(keys) < len(o.Roles) {
		role, flags := o.Roles[len(keys)], uint16(dnskey.FlagsKSK)
		if role == zonesign.KeyZSK {
			flags = dnskey.FlagsZSK
		}

		private, record, err := maker.GenerateKey(uint8(o.Algorithm), flags)
		if err != nil {
			return nil, err
		}

		if tag := dnskey.Tag(record); tag != 0 && !slices.Contains(taken, tag) {
			key, err := Seal(dnskey.Pair{DNSKEY: record, PKCS8: private}, maker)
			if err != nil {
				return nil, err
			}
			key.Role = role
			keys, taken = append(keys, key), append(taken, tag)
		}
	}

	return keys, nil
}

// Seal returns a zone key, without a role, that holds the pair with its private half sealed.
func Seal(pair dnskey.Pair, maker KeyMaker) (key zonesign.Key, err error) {
	sum := sha256.Sum256(pair.DNSKEY)
	key = zonesign.Key{ID: hex.EncodeToString(sum[:8]), DNSKEY: pair.DNSKEY}
	key.Sealed, err = maker.Seal(key.SealName(), pair.PKCS8)
	return key, err
}

// check rejects keys that do not match the specification, because the zone changed while they were generated.
func (o KeySpec) check(keys []zonesign.Key) error {
	ordered := func(k zonesign.Key, role zonesign.KeyRole) bool {
		return k.Role == role && len(k.DNSKEY) > headerSize && AlgorithmOf(k.DNSKEY) == o.Algorithm
	}
	if !slices.EqualFunc(keys, o.Roles, ordered) {
		return apierr.Errorf(apierr.Conflict, "the zone's signing changed (its DNSSEC keys or settings) while its new keys were being generated; try again")
	}
	return nil
}

// FirstKeys specifies the keys for an unsigned zone. A zone that came with DNSKEY records keeps their algorithm.
func FirstKeys(z *dnszone.Zone, p zonesign.Policy) (KeySpec, error) {
	o := KeySpec{Algorithm: p.Algorithm, Roles: rolesOf(p.Keys)}
	for _, r := range existingKeys(z) {
		theirs := AlgorithmOf(r.Data)
		o.Algorithm, o.taken = cmp.Or(o.Algorithm, theirs), append(o.taken, dnskey.Tag(r.Data))
		if theirs != o.Algorithm || !theirs.Supported() {
			return o, apierr.Errorf(apierr.Unsafe, "cannot sign zone %s: it already has a DNSKEY record of algorithm %d, but its old and new keys must all use the same algorithm, one of 8, 13 or 15; make them match, or delete the DNSKEY records if the parent has no DS record", z.Name, theirs)
		}
	}

	o.Algorithm = cmp.Or(o.Algorithm, dnskey.ECDSAP256)
	return o, nil
}

// assignRoles gives imported keys their roles. Keys are split if their algorithm has keys with and without the SEP flag.
// A key without that flag signs alone only if it comes with the role KeyCombined, because its KSK may have been forgotten.
func assignRoles(keys []zonesign.Key) error {
	for i, k := range keys {
		split := slices.ContainsFunc(keys, func(o zonesign.Key) bool {
			return AlgorithmOf(o.DNSKEY) == AlgorithmOf(k.DNSKEY) && hasSEPFlag(o.DNSKEY) != hasSEPFlag(k.DNSKEY)
		})
		switch {
		case !split && !hasSEPFlag(k.DNSKEY) && k.Role != zonesign.KeyCombined:
			return apierr.Errorf(apierr.Invalid, "key %d is a ZSK, and its KSK is missing; import all of the zone's keys together", dnskey.Tag(k.DNSKEY))
		case !split:
			keys[i].Role = zonesign.KeyCombined
		case hasSEPFlag(k.DNSKEY):
			keys[i].Role = zonesign.KeyKSK
		default:
			keys[i].Role = zonesign.KeyZSK
		}
	}

	return nil
}

// keyIndex returns the index of the key with the given DNSKEY RDATA, or -1.
func keyIndex(keys []zonesign.Key, record []byte) int {
	return slices.IndexFunc(keys, func(k zonesign.Key) bool { return slices.Equal(k.DNSKEY, record) })
}

// addKeys adds the keys that the zone does not have yet. They are not yet published or signing.
func addKeys(s *zonesign.Signing, keys []zonesign.Key, now LogPosition) {
	for _, k := range keys {
		if keyIndex(s.Keys, k.DNSKEY) < 0 {
			s.Keys = append(s.Keys, zonesign.Key{ID: k.ID, DNSKEY: k.DNSKEY, Sealed: k.Sealed, Role: k.Role, Created: now.Clock})
		}
	}
}
