package rollover

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// Limits on the records of other signers.
const (
	MaxForeign     = 24
	maxForeignSize = 1024
)

// keySizes are the lengths of public keys, for the algorithms that fix them.
var keySizes = map[zonesign.Algorithm]int{dnskey.ECDSAP256: 64, dnskey.Ed25519: 32}

// isKept reports whether a foreign record has not been removed.
func isKept(r zonesign.ForeignRecord) bool { return r.DropAt == 0 }

// isMultiSigner reports whether another provider signs the zone too.
func isMultiSigner(s *zonesign.Signing) bool { return slices.ContainsFunc(s.Foreign, isKept) }

// needsDS reports whether the parent should have a DS record for a foreign record.
func needsDS(r zonesign.ForeignRecord) bool {
	return isKept(r) && (r.Type != dnszone.TypeDNSKEY || hasSEPFlag(r.Data))
}

// foreignDSUnknown reports whether the zone has another signer whose DS record cannot be derived from the foreign
// records.
func foreignDSUnknown(s *zonesign.Signing) bool {
	return isMultiSigner(s) && !slices.ContainsFunc(s.Foreign, needsDS)
}

// Identify returns the key tag and algorithm of a foreign record.
func Identify(r zonesign.ForeignRecord) (uint16, zonesign.Algorithm) {
	if r.Type == dnszone.TypeCDS {
		return binary.BigEndian.Uint16(r.Data), zonesign.Algorithm(r.Data[dsAlgorithmAt])
	}
	return dnskey.Tag(r.Data), AlgorithmOf(r.Data)
}

// sameKey reports whether two DNSKEY, CDNSKEY or CDS records refer to the same key.
func sameKey(zone dnszone.Name, a, b zonesign.ForeignRecord) bool {
	switch {
	case (a.Type == dnszone.TypeCDS) == (b.Type == dnszone.TypeCDS):
		return bytes.Equal(a.Data, b.Data)
	case a.Type == dnszone.TypeCDS:
		return refersTo(zone, a.Data, b.Data)
	}
	return refersTo(zone, b.Data, a.Data)
}

// matchesForeign returns a function that reports whether a DS record belongs to one of the selected foreign records.
func matchesForeign(s *zonesign.Signing, selected func(zonesign.ForeignRecord) bool) func(ds []byte) bool {
	return func(ds []byte) bool {
		return slices.ContainsFunc(s.Foreign, func(r zonesign.ForeignRecord) bool {
			return selected(r) && sameKey(s.Zone, r, zonesign.ForeignRecord{Type: dnszone.TypeCDS, Data: ds})
		})
	}
}

func isRemoved(r zonesign.ForeignRecord) bool { return !isKept(r) }

// isOwnKey reports whether a record refers to one of the zone's own keys.
func isOwnKey(s *zonesign.Signing, r zonesign.ForeignRecord) bool {
	return slices.ContainsFunc(s.Keys, func(k zonesign.Key) bool {
		return sameKey(s.Zone, r, zonesign.ForeignRecord{Type: dnszone.TypeDNSKEY, Data: k.DNSKEY})
	})
}

// existingKeys returns the DNSKEY records in the zone's own data, as imported or transferred.
func existingKeys(z *dnszone.Zone) (list []zonesign.ForeignRecord) {
	if set := z.Owner(z.Name).Find(dnszone.TypeDNSKEY); set != nil {
		for _, data := range set.Data {
			if len(data) > headerSize {
				list = append(list, zonesign.ForeignRecord{Type: dnszone.TypeDNSKEY, Data: data})
			}
		}
	}
	return list
}

// checkRecords rejects malformed foreign records, such as those that were cut short when they were copied.
func checkRecords(records []zonesign.ForeignRecord) error {
	for _, r := range records {
		size := len(r.Data) - headerSize
		if size <= 0 || size > maxForeignSize || !slices.Contains([]uint16{dnszone.TypeDNSKEY, dnszone.TypeCDNSKEY, dnszone.TypeCDS}, r.Type) {
			return apierr.Errorf(apierr.Invalid, "foreign records (those of another provider that signs the zone) must be DNSKEY, CDNSKEY or CDS records of at most %d bytes", maxForeignSize)
		}

		tag, algorithm := Identify(r)
		if r.Type == dnszone.TypeCDS {
			if digest := digests[r.Data[dsDigestTypeAt]]; digest == nil || digest().Size() != size {
				return apierr.Errorf(apierr.Invalid, "the CDS record for key %d has no valid SHA-256, SHA-384 or SHA-1 digest", tag)
			}
		} else if want, fixed := keySizes[algorithm]; (fixed && want != size) || r.Data[0]&1 == 0 || r.Data[2] != 3 {
			return apierr.Errorf(apierr.Invalid, "key %d is not a valid zone key; check its flags and protocol, and that it was copied whole", tag)
		}
	}

	return nil
}

// AddForeign publishes another signer's records. It skips those of the zone's own keys, which that signer also serves.
func AddForeign(was *zonesign.Signing, records []zonesign.ForeignRecord, now LogPosition) (*zonesign.Signing, error) {
	if err := checkRecords(records); err != nil {
		return nil, err
	}

	s := clone(was)
	for _, r := range records {
		tag, algorithm := Identify(r)
		i := slices.IndexFunc(s.Foreign, func(o zonesign.ForeignRecord) bool { return o.Type == r.Type && bytes.Equal(o.Data, r.Data) })
		switch {
		case isOwnKey(s, r), i >= 0 && isKept(s.Foreign[i]):
			continue
		case len(algorithms(s.Keys)) > 1:
			return nil, apierr.Errorf(apierr.Unsafe, "zone %s has keys of two algorithms; finish the algorithm rollover before adding foreign keys (those of another provider that signs the zone)", s.Zone)
		case algorithm != Algorithm(s):
			return nil, apierr.Errorf(apierr.Unsafe, "foreign key %d uses algorithm %d, but zone %s is signed with algorithm %d; every RRset needs a signature of "+
				"every algorithm in the DNSKEY set (RFC 4035 section 2.2), so both providers must use the same one", tag, algorithm, s.Zone, Algorithm(s))
		case i >= 0:
			s.Foreign[i].DropAt = 0
		case len(s.Foreign) == MaxForeign:
			return nil, apierr.Errorf(apierr.Invalid, "a zone can have at most %d foreign records (DNSKEY, CDNSKEY or CDS records of other providers that sign it); remove unused ones first", MaxForeign)
		default:
			s.Foreign = append(s.Foreign, zonesign.ForeignRecord{Type: r.Type, Data: r.Data})
		}
		markChanged(s, now)
	}

	return s, nil
}

// RemoveForeign withdraws another signer's keys from the CDS records. They stay in the DNSKEY set until the parent has
// dropped their DS records, and at least for cached, the nanoseconds for which resolvers may cache that signer's
// answers.
func RemoveForeign(was *zonesign.Signing, records []zonesign.ForeignRecord, cached int64, now LogPosition) (*zonesign.Signing, error) {
	if err := checkRecords(records); err != nil {
		return nil, err
	}

	s := clone(was)
	for _, r := range records {
		found := isOwnKey(s, r)
		for i, have := range s.Foreign {
			if sameKey(s.Zone, r, have) {
				found = true
				if isKept(have) {
					s.Foreign[i].DropAt = now.Clock + withMargin(s, max(cached, ttlNanos(s.KeyTTL)))
					markChanged(s, now)
				}
			}
		}

		if !found {
			tag, _ := Identify(r)
			return nil, apierr.Errorf(apierr.NotFound, "zone %[1]s has no foreign key %[2]d (a key of another provider that signs the zone); see meridian zone key list %[1]s", s.Zone, tag)
		}
	}

	if s.Changed != was.Changed && anyDS(s, matchesForeign(s, isRemoved)) && !anyDS(s, matchesForeign(s, isKept)) && (s.Standby || !allParentsHave(s, isAnchor)) {
		return nil, apierr.Errorf(apierr.Unsafe, "cannot remove the other provider's DNSSEC keys yet: resolvers can validate zone %[1]s only through these keys; first publish the DS record of Meridian's own key at the parent; see meridian zone status %[1]s", s.Zone)
	}

	reviseWithheld(s, now)
	return s, nil
}

// WithdrawnTags returns the tags of all foreign keys that would be pending removal after RemoveForeign. It returns nil if
// that call would fail or change nothing. was may be nil.
func WithdrawnTags(was *zonesign.Signing, records []zonesign.ForeignRecord) (tags []uint16) {
	if was == nil {
		return nil
	}

	s, err := RemoveForeign(was, records, 0, LogPosition{Index: was.Changed + 1})
	if err != nil || s.Changed == was.Changed {
		return nil
	}

	for _, r := range s.Foreign {
		if isRemoved(r) {
			tag, _ := Identify(r)
			tags = append(tags, tag)
		}
	}
	return tags
}

// dropForeign deletes the removed foreign records that no resolver needs any longer.
func dropForeign(s *zonesign.Signing, now LogPosition) {
	if !parentKnown(s) || anyDS(s, matchesForeign(s, isRemoved)) || now.Clock < max(s.Parent.Settles, s.Delegation.Settles) {
		return
	}
	expired := func(r zonesign.ForeignRecord) bool { return isRemoved(r) && now.Clock >= r.DropAt }
	if slices.ContainsFunc(s.Foreign, expired) {
		s.Foreign = slices.DeleteFunc(s.Foreign, expired)
		markChanged(s, now)
	}
}

// FollowPrimary mirrors changes to the keys of a secondary zone's primary, for as long as that is a signer too.
// A key that cannot be mirrored never stops a transfer. Warnings reports it.
func FollowPrimary(s *zonesign.Signing, was, is *dnszone.Zone, now LogPosition) *zonesign.Signing {
	if !isMultiSigner(s) && !s.Standby {
		return s
	}

	added, gone := keysOnlyIn(is, was), keysOnlyIn(was, is)
	if next, err := AddForeign(s, added, now); err == nil {
		s = next
	}

	for _, r := range gone {
		if next, err := RemoveForeign(s, []zonesign.ForeignRecord{r}, 0, now); err == nil {
			s = next
		}
	}

	if s.Standby && len(gone) > 0 && !HasSharedKeys(s, is) { // the primary has dropped our keys again
		s = clone(s)
		s.Steps = []zonesign.Step{stepShare, stepAddDS, stepSign}
		restartWait(s, now)
	}
	return s
}

// keysOnlyIn returns the DNSKEY records that z has and other lacks.
func keysOnlyIn(z, other *dnszone.Zone) []zonesign.ForeignRecord {
	return slices.DeleteFunc(existingKeys(z), func(r zonesign.ForeignRecord) bool { return hasKey(existingKeys(other), r.Data) })
}

// hasKey reports whether any of the records has key as its data.
func hasKey(records []zonesign.ForeignRecord, key []byte) bool {
	return slices.ContainsFunc(records, func(r zonesign.ForeignRecord) bool { return bytes.Equal(r.Data, key) })
}

// KeysToShare returns the keys that other signers must publish before the current step can end.
func KeysToShare(s *zonesign.Signing) (keys [][]byte) {
	replacesZSK := Step(s) == stepPublish && slices.Contains(s.Steps, stepSwitchSignatures)
	if !((s.Standby && s.Leaving == "") || (replacesZSK && isMultiSigner(s))) {
		return nil
	}

	for _, k := range s.Keys {
		if !k.Retiring && k.Role != zonesign.KeyKSK {
			keys = append(keys, k.DNSKEY)
		}
	}
	return keys
}

// HasSharedKeys reports whether a zone, as its primary sends it, has the keys of KeysToShare or is not signed.
func HasSharedKeys(s *zonesign.Signing, z *dnszone.Zone) bool {
	theirs := existingKeys(z)
	return len(theirs) == 0 || !slices.ContainsFunc(KeysToShare(s), func(key []byte) bool { return !hasKey(theirs, key) })
}
