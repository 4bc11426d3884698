package rollover

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// StrayDS describes the DS records at the parent that belong to no key of the zone or of another signer. It returns none
// if no DS record matches at all, which [Status.Action] reports. s may be nil.
func StrayDS(s *zonesign.Signing) (list []string) {
	if s == nil || s.Leaving != "" || foreignDSUnknown(s) || isBogus(s) {
		return nil
	}

	signing := algorithms(slices.DeleteFunc(slices.Clone(s.Keys), func(k zonesign.Key) bool { return !k.SignsKeys && !k.SignsZone }))
	for _, server := range s.Parent.Servers {
		for _, ds := range server.DS {
			if len(ds) < headerSize || knownDS(s, ds) {
				continue
			}

			effect := "whoever holds that key can sign for the zone"
			if !slices.Contains(signing, zonesign.Algorithm(ds[dsAlgorithmAt])) {
				effect = "resolvers that require every algorithm reject the zone"
			}

			text := fmt.Sprintf("the parent of %s has a stray DS record for key %d with algorithm %d, so %s; keep only those of meridian zone ds %[1]s",
				s.Zone, binary.BigEndian.Uint16(ds), ds[dsAlgorithmAt], effect)
			if !slices.Contains(list, text) {
				list = append(list, text)
			}
		}
	}

	return list
}

// knownDS reports whether a DS record belongs to one of the zone's keys or a foreign one. If its digest type is unknown,
// the tag and the algorithm decide.
func knownDS(s *zonesign.Signing, ds []byte) bool {
	return matchesForeign(s, func(zonesign.ForeignRecord) bool { return true })(ds) || slices.ContainsFunc(s.Keys, func(k zonesign.Key) bool {
		alike := dnskey.Tag(k.DNSKEY) == binary.BigEndian.Uint16(ds) && k.DNSKEY[keyAlgorithmAt] == ds[dsAlgorithmAt]
		return refersTo(s.Zone, ds, k.DNSKEY) || (alike && digests[ds[dsDigestTypeAt]] == nil)
	})
}
