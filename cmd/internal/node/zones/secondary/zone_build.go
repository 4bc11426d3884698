package secondary

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// Offsets in RRSIG data (RFC 4034 section 3.1).
const rrsigTTL, rrsigExpiration = 4, 8

// sortableRecord is a record with the sort key of its name.
type sortableRecord struct {
	key  string
	data []byte
	ttl  uint32
	typ  uint16
}

func newSortableRecord(rr zonefile.WireRecord) sortableRecord {
	return sortableRecord{rr.Name.Key(), rr.Data, rr.TTL, rr.Type}
}

// compareRRsets orders records by name and type, and returns 0 for records of the same RRset.
func compareRRsets(a, b sortableRecord) int {
	return cmp.Or(strings.Compare(a.key, b.key), cmp.Compare(a.typ, b.typ))
}

// buildZone builds and validates a zone from records in any order. An RRset gets the lowest TTL of its records (RFC
// 2181 section 5.2).
func buildZone(apex dnszone.Name, records []sortableRecord) (*dnszone.Zone, error) {
	slices.SortFunc(records, compareRRsets)
	z := dnszone.New(apex)
	fill := z.Fill()
	var suspects []dnszone.Name // no other names can break a rule
	for len(records) > 0 {
		first := records[0]
		name, set := dnszone.NameOfKey(first.key), dnszone.RRset{Type: first.typ, TTL: first.ttl}
		for ; len(records) > 0 && compareRRsets(first, records[0]) == 0; records = records[1:] {
			set.TTL, set.Data = min(set.TTL, records[0].ttl), append(set.Data, records[0].data)
		}

		if err := fill.Set(name, withSignedTTL(set)); err != nil {
			return nil, err
		}

		switch set.Type {
		case dnszone.TypeSOA, dnszone.TypeNS, dnszone.TypeCNAME, dnszone.TypeDNAME:
			suspects = append(suspects, name)
		}
	}

	fill.Finish()
	return z, validateNames(z, suspects)
}

// withSignedTTL sets an RRSIG set's TTL to the lowest original TTL of its signatures. A name's signatures are stored as
// one set, which must have the same TTL after AXFR and IXFR.
func withSignedTTL(set dnszone.RRset) dnszone.RRset {
	if set.Type == dnszone.TypeRRSIG {
		set.TTL = dnszone.MaxTTL
		for _, data := range set.Data {
			set.TTL = min(set.TTL, binary.BigEndian.Uint32(data[rrsigTTL:]))
		}
	}
	return set
}

// signaturesExpire returns the Unix time when the first signature expires, or 0 for an unsigned zone.
func signaturesExpire(z *dnszone.Zone) (first int64) {
	if !z.Signed() {
		return 0
	}

	for _, set := range z.SetsOf(dnszone.TypeRRSIG) {
		for _, data := range set.Data {
			at := int64(binary.BigEndian.Uint32(data[rrsigExpiration:]))
			first = min(cmp.Or(first, at), at)
		}
	}
	return first
}

// validateNames returns an error for the first zone rule that any of the names breaks.
func validateNames(z *dnszone.Zone, names []dnszone.Name) error {
	for _, name := range names {
		if problems := zonefile.NameErrors(z, name); len(problems) > 0 {
			return fmt.Errorf("the zone is not valid: %s", problems[0])
		}
	}
	return nil
}

// ixfrPatch collects the changes of an IXFR.
type ixfrPatch struct {
	base *dnszone.Zone
	sets map[rrsetKey]*editableRRset
}

type rrsetKey struct {
	name dnszone.Name
	typ  uint16
}

// editableRRset is an RRset that an IXFR is changing.
type editableRRset struct {
	ttl  uint32
	data map[string][]byte // by canonical form
}

// edit returns the editable RRset that rr belongs to, copying it from the base zone on first use.
func (p ixfrPatch) edit(rr zonefile.WireRecord) *editableRRset {
	id := rrsetKey{rr.Name, rr.Type}
	if p.sets[id] != nil {
		return p.sets[id]
	}

	set := &editableRRset{data: map[string][]byte{}}
	if old := cmp.Or(p.base.Owner(rr.Name), new(dnszone.Owner)).Find(rr.Type); old != nil {
		set.ttl = old.TTL
		for _, data := range old.Data {
			set.data[string(zonefile.Canonical(rr.Type, data))] = data
		}
	}

	p.sets[id] = set
	return set
}

// apply adds or deletes a record. Deleting a missing record is an error, because it means that the two copies have
// diverged.
func (p ixfrPatch) apply(rr zonefile.WireRecord, add bool) error {
	set, key := p.edit(rr), string(zonefile.Canonical(rr.Type, rr.Data))
	if add {
		set.ttl, set.data[key] = rr.TTL, rr.Data
		return nil
	}
	if _, ok := set.data[key]; !ok {
		return fmt.Errorf("the changes delete a missing %s record of %s, so the incremental transfer (IXFR) does not fit this copy of the zone", zonefile.TypeString(rr.Type), rr.Name)
	}

	delete(set.data, key)
	return nil
}

// replace makes a record the only one of its set.
func (p ixfrPatch) replace(rr zonefile.WireRecord) {
	p.sets[rrsetKey{rr.Name, rr.Type}] = &editableRRset{rr.TTL, map[string][]byte{"": rr.Data}}
}

// finish returns a validated copy of the base zone with the changes applied.
func (p ixfrPatch) finish() (*dnszone.Zone, error) {
	z := p.base.Copy()
	var names []dnszone.Name
	for id, open := range p.sets {
		set := dnszone.RRset{Type: id.typ, TTL: open.ttl, Data: slices.Collect(maps.Values(open.data))}
		if err := z.Set(id.name, withSignedTTL(set)); err != nil {
			return nil, err
		}
		names = append(names, id.name)
	}
	return z, validateNames(z, names)
}
