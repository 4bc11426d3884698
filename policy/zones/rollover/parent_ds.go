package rollover

import (
	"bytes"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"hash"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// The layout of DS and DNSKEY records (RFC 4034 sections 2.1 and 5.1).
const (
	dsAlgorithmAt  = 2
	dsDigestTypeAt = 3
	keyAlgorithmAt = 3
	headerSize     = 4
)

// digests maps DS digest types to their hash functions.
var digests = map[byte]func() hash.Hash{1: sha1.New, 2: sha256.New, 4: sha512.New384}

// refersTo reports whether a DS record is the digest of a key.
func refersTo(zone dnszone.Name, ds, key []byte) bool {
	if len(ds) <= headerSize || digests[ds[dsDigestTypeAt]] == nil {
		return false
	}
	if tag := dnskey.Tag(key); !bytes.HasPrefix(ds, []byte{byte(tag >> 8), byte(tag), key[keyAlgorithmAt]}) {
		return false
	}
	h := digests[ds[dsDigestTypeAt]]()
	h.Write(append([]byte(zone), key...))
	return bytes.Equal(ds[headerSize:], h.Sum(nil))
}

// mergeParentView merges fresh answers into the view of the parent. A server that fails keeps its last good answer.
func mergeParentView(s *zonesign.Signing, fresh zonesign.ParentView, clock int64) zonesign.ParentView {
	old := s.Parent
	view := zonesign.ParentView{Zone: fresh.Zone, Problem: fresh.Problem, Since: old.Since, Settles: old.Settles}
	if fresh.Problem != "" {
		view.Zone, view.Servers = old.Zone, old.Servers
	}

	for _, a := range fresh.Servers {
		a.DS = slices.DeleteFunc(slices.Clone(a.DS), func(ds []byte) bool { return len(ds) < headerSize })
		if i := slices.IndexFunc(old.Servers, func(o zonesign.ParentAnswer) bool { return o.Server == a.Server }); i >= 0 && a.Error != "" {
			a.DS, a.TTL = old.Servers[i].DS, old.Servers[i].TTL
		}
		view.Servers = append(view.Servers, a)
	}

	if old.Since != 0 && slices.Equal(distinctAnswers(old), distinctAnswers(view)) {
		return view
	}

	view.Since = clock
	for _, a := range slices.Concat(old.Servers, view.Servers) {
		if len(a.DS) > 0 {
			view.Settles = max(view.Settles, clock+withMargin(s, ttlNanos(a.TTL)))
		}
	}
	return view
}

// distinctAnswers returns the different answers that a resolver can get from the parent.
func distinctAnswers(view zonesign.ParentView) (list []string) {
	for _, a := range view.Servers {
		list = append(list, fmt.Sprintf("%x %d", a.DS, a.TTL))
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// parentCacheExpiry returns the time from which no resolver depends on the parent's earlier DS records.
func parentCacheExpiry(s *zonesign.Signing) int64 {
	if s.Leaving == stepRemoveDS && s.Parent.Settles != 0 { // resolvers trust a validated DNSKEY set for its own TTL
		return KeysExpire(s, s.Parent.Settles)
	}
	return s.Parent.Settles
}

// parentKnown reports whether every server of the parent answered the last check.
func parentKnown(s *zonesign.Signing) bool {
	failed := func(a zonesign.ParentAnswer) bool { return a.Error != "" }
	return s.Parent.Since != 0 && s.Parent.Problem == "" && !slices.ContainsFunc(s.Parent.Servers, failed)
}

// anyDS reports whether any server of the parent has a matching DS record.
func anyDS(s *zonesign.Signing, match func(ds []byte) bool) bool {
	return slices.ContainsFunc(s.Parent.Servers, func(a zonesign.ParentAnswer) bool { return slices.ContainsFunc(a.DS, match) })
}

// matchesKeys returns a function that reports whether a DS record belongs to one of the selected keys.
func matchesKeys(s *zonesign.Signing, selected func(zonesign.Key) bool) func(ds []byte) bool {
	return func(ds []byte) bool {
		return slices.ContainsFunc(s.Keys, func(k zonesign.Key) bool { return selected(k) && refersTo(s.Zone, ds, k.DNSKEY) })
	}
}

// anyParentHas reports whether any server of the parent has a DS record for one of the selected keys.
func anyParentHas(s *zonesign.Signing, selected func(zonesign.Key) bool) bool {
	return anyDS(s, matchesKeys(s, selected))
}

// allParentsHave reports whether each server of the parent has a DS record for one of the selected keys.
func allParentsHave(s *zonesign.Signing, selected func(zonesign.Key) bool) bool {
	lacks := func(a zonesign.ParentAnswer) bool {
		return !slices.ContainsFunc(usableDS(a.DS), matchesKeys(s, selected))
	}
	return len(s.Parent.Servers) > 0 && !slices.ContainsFunc(s.Parent.Servers, lacks)
}

// usableDS returns the DS records without SHA-1 digests if there are stronger ones, as validators do (RFC 4509 section
// 3).
func usableDS(set [][]byte) [][]byte {
	weak := func(ds []byte) bool { return len(ds) < headerSize || ds[dsDigestTypeAt] == 1 }
	if strong := slices.DeleteFunc(slices.Clone(set), weak); len(strong) > 0 {
		return strong
	}
	return set
}

// hasDS reports whether any server of the parent has any DS record for the zone.
func hasDS(s *zonesign.Signing) bool { return anyDS(s, func([]byte) bool { return true }) }

// parentless reports whether the policy declares that the zone has no parent, and no DS record contradicts that.
func parentless(s *zonesign.Signing) bool { return s.Policy.ParentOrDefault().None && !hasDS(s) }

// dsGone reports whether every server of the parent is known to have no DS record.
func dsGone(s *zonesign.Signing) bool { return parentKnown(s) && !hasDS(s) }

// dsAdded reports whether the parent is known to have the DS record of a current key, or the zone needs none.
func dsAdded(s *zonesign.Signing) bool {
	return parentKnown(s) && (allParentsHave(s, isCurrentAnchor) || parentless(s) || (s.Standby && !hasDS(s)))
}

// dsSwitched reports whether the parent has the new DS record and no old one. It also waits for unknown DS records of a
// retiring algorithm, because strict validators want signatures for those.
func dsSwitched(s *zonesign.Signing) bool {
	obsolete := func(ds []byte) bool {
		algorithm := zonesign.Algorithm(ds[dsAlgorithmAt])
		return algorithm != Algorithm(s) && slices.Contains(algorithms(s.Keys), algorithm)
	}
	return dsAdded(s) && !anyParentHas(s, isRetiring) && !anyDS(s, obsolete)
}

// mayHaveDS reports whether a DS record for the zone's own keys may have reached the parent at any time.
func mayHaveDS(s *zonesign.Signing) bool {
	return s.Imported || s.Trusted || slices.ContainsFunc(s.Keys, isOffered)
}

// wantedDS returns the DS records that the parent should have, and the DNSKEY RDATA of those whose key is known.
func wantedDS(s *zonesign.Signing) (ds, keys [][]byte) {
	for _, k := range s.Keys {
		if k.Offered {
			keys = append(keys, k.DNSKEY)
		}
	}

	if len(keys) == 0 || s.Leaving != "" || s.Delegation.Withheld || (Step(s) == stepSign && !anyParentHas(s, isAnchor)) {
		return nil, nil
	}

	for _, r := range s.Foreign {
		if needsDS(r) && r.Type != dnszone.TypeCDS {
			keys = append(keys, r.Data)
		}
	}

	for _, key := range keys {
		ds = append(ds, dnskey.DS(s.Zone, key))
	}

	for _, r := range s.Foreign {
		listed := func(key []byte) bool { return refersTo(s.Zone, r.Data, key) }
		if needsDS(r) && r.Type == dnszone.TypeCDS && !slices.ContainsFunc(keys, listed) {
			ds = append(ds, r.Data)
		}
	}
	return sortedUnique(ds), sortedUnique(keys)
}

// cdsRecords returns the CDS and CDNSKEY records to serve. A parent replaces its DS records with them, so they are
// complete or absent.
func cdsRecords(s *zonesign.Signing) (cds, cdnskey [][]byte) {
	switch {
	case s.Leaving == stepRemoveDS && !isMultiSigner(s) && mayHaveDS(s): // RFC 8078 section 4
		return [][]byte{{0, 0, 0, 0, 0}}, [][]byte{{0, 0, 3, 0, 0}}
	case foreignDSUnknown(s), Step(s) == stepReplaceKSK: // cached DNSKEY sets lack the new KSK, which would sign them
		return nil, nil
	}

	cds, cdnskey = wantedDS(s)
	if len(cds) != len(cdnskey) {
		return cds, nil
	}
	return cds, cdnskey
}

// sortedUnique sorts records in place and removes duplicates.
func sortedUnique(records [][]byte) [][]byte {
	slices.SortFunc(records, bytes.Compare)
	return slices.CompactFunc(records, bytes.Equal)
}
