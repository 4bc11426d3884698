package edition

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const (
	typePTR           = 12
	catalogNameServer = "\x07invalid\x00" // the name server of a catalog (RFC 9432 section 4)
)

// Catalogs maps each catalog zone that Meridian produces to the sorted names of the transfer settings that name it.
func Catalogs(s *policy.State) map[dnszone.Name][]string {
	catalogs := map[dnszone.Name][]string{}
	for name, o := range s.ZoneTransfers.Refs {
		if c := o.Spec.Catalog; c != "" {
			catalogs[c] = append(catalogs[c], name)
		}
	}
	return catalogs
}

// catalogsOf returns the catalog zones that list a zone as a member.
func catalogsOf(s *policy.State, zone dnszone.Name) (catalogs []dnszone.Name) {
	for _, t := range s.TransfersOf(zone) {
		if t.Catalog != "" {
			catalogs = append(catalogs, t.Catalog)
		}
	}
	return catalogs
}

// EmptyCatalog returns a catalog zone without its members. Queries see only this much, so that they cannot discover
// zones.
func EmptyCatalog(e *policy.ZoneVersion) *dnszone.Zone {
	const refresh, retry, expire, minimum = 3600, 600, 1<<31 - 2, 0
	soa := []byte(catalogNameServer + catalogNameServer)
	for _, n := range []uint32{e.Serial, refresh, retry, expire, minimum} {
		soa = binary.BigEndian.AppendUint32(soa, n)
	}

	z := dnszone.New(e.Zone)
	put(z, e.Zone, dnszone.RRset{Type: dnszone.TypeSOA, Data: [][]byte{soa}})
	put(z, e.Zone, dnszone.RRset{Type: dnszone.TypeNS, Data: [][]byte{[]byte(catalogNameServer)}})
	put(z, "\x07version"+e.Zone, dnszone.RRset{Type: dnszone.TypeTXT, Data: [][]byte{[]byte("\x012")}})
	return z
}

// catalog returns the full catalog zone for e. Its members are the zones that share a transfer setting with it. A
// member's label never changes, because a new label would make secondaries discard the zone (RFC 9432 section 5.4).
func catalog(s *policy.State, e *policy.ZoneVersion) *dnszone.Zone {
	z := EmptyCatalog(e)
	shared := func(setting string) bool {
		_, ok := slices.BinarySearch(e.Transfers, setting)
		return ok
	}
	for _, member := range s.Editions.Refs {
		if !member.Catalog && slices.ContainsFunc(member.Transfers, shared) {
			sum := sha256.Sum256([]byte(member.Zone))
			name := dnszone.Name("\x20"+hex.EncodeToString(sum[:16])+"\x05zones") + e.Zone
			put(z, name, dnszone.RRset{Type: typePTR, Data: [][]byte{[]byte(member.Zone)}})
		}
	}

	return z
}
