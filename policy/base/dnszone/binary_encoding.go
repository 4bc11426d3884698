package dnszone

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
)

// AppendRRset appends the binary form of an RRset to b: type, TTL, record count, and each RDATA with its length. The
// count and the lengths are varints.
func AppendRRset(b []byte, set RRset) []byte {
	b = binary.BigEndian.AppendUint16(b, set.Type)
	b = binary.BigEndian.AppendUint32(b, set.TTL)
	b = binary.AppendUvarint(b, uint64(len(set.Data)))
	for _, d := range set.Data {
		b = binary.AppendUvarint(b, uint64(len(d)))
		b = append(b, d...)
	}
	return b
}

// AppendBinary appends the zone's binary form to b: the apex name, then each RRset after its owner name. The state, the
// Raft log and the journal store zones in this form.
func (z *Zone) AppendBinary(b []byte) ([]byte, error) {
	size := len(z.Name) // growing b gradually would take five times the memory
	var scratch []byte
	for key, o := range z.Owners.All {
		for _, set := range o.RRsets {
			scratch = AppendRRset(scratch[:0], set)
			size += len(key) + 1 + len(scratch)
		}
	}

	b = append(slices.Grow(b, size), z.Name...)
	for name, set := range z.Sets {
		b = append(b, name...)
		b = AppendRRset(b, set)
	}
	return b, nil
}

// MarshalBinary returns the zone's binary form.
func (z *Zone) MarshalBinary() ([]byte, error) { return z.AppendBinary(nil) }

// Parse decodes the output of [Zone.AppendBinary].
func Parse(b []byte) (*Zone, error) {
	r := zoneReader{b: b}
	z := New(r.name())
	fill := z.Fill()
	for len(r.b) > 0 && r.err == nil {
		name := r.name()
		set := r.rrset()
		if r.err != nil {
			break
		}
		if err := fill.Set(name, set); err != nil {
			return nil, err
		}
	}

	fill.Finish()
	if r.err != nil {
		return nil, r.err
	}
	return z, nil
}

// zoneReader decodes the binary form of zones. After the first error, its methods return zero values.
type zoneReader struct {
	b   []byte
	err error
}

// take consumes n bytes. If fewer remain, it sets r.err and returns nil.
func (r *zoneReader) take(n uint64) []byte {
	if r.err != nil || n > uint64(len(r.b)) {
		if r.err == nil {
			r.err = fmt.Errorf("zone data ends too soon")
		}
		return nil
	}
	v := r.b[:n:n]
	r.b = r.b[n:]
	return v
}

// name consumes a wire-format name. If it is malformed, it sets r.err and returns "".
func (r *zoneReader) name() Name {
	for i := 0; i < len(r.b) && i < MaxNameLength; i += 1 + int(r.b[i]) {
		if r.b[i] == 0 {
			if n := Name(r.take(uint64(i + 1))); n.Valid() {
				return n
			}
			break
		}
	}

	if r.err == nil {
		r.err = fmt.Errorf("zone data holds a malformed name")
	}
	return ""
}

// uvarint consumes and returns an unsigned varint.
func (r *zoneReader) uvarint() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		n = len(r.b) + 1
	}
	r.take(uint64(n))
	return v
}

// rrset consumes an RRset in the form that [AppendRRset] writes.
func (r *zoneReader) rrset() RRset {
	h := r.take(6)
	if h == nil {
		return RRset{}
	}
	set := RRset{Type: binary.BigEndian.Uint16(h), TTL: binary.BigEndian.Uint32(h[2:])}
	for n := r.uvarint(); n > 0 && r.err == nil; n-- {
		set.Data = append(set.Data, slices.Clip(bytes.Clone(r.take(r.uvarint())))) // cloned, or one record would keep the whole input alive
	}
	return set
}

// ParseRRset decodes the output of AppendRRset, and rejects trailing data.
func ParseRRset(b []byte) (RRset, error) {
	r := zoneReader{b: b}
	set := r.rrset()
	if r.err == nil && len(r.b) > 0 {
		r.err = fmt.Errorf("zone data goes on too long")
	}
	return set, r.err
}

// Patch applies a sequence of owner names and RRsets in binary form. An RRset without data is deleted.
func (z *Zone) Patch(sets []byte) error { return readSets(sets, z.Set) }

// Extend is a faster Patch for names that sort after all existing ones. The owner tree does not log these names as
// changed, so use it only on a zone that has never been served.
func (z *Zone) Extend(sets []byte) error {
	fill := Filler{zone: z}
	if last, ok := z.Owners.LastKey(); ok {
		fill.key, fill.unordered = last, last == ""
		// The filler counts children in place, so it needs its own copy of each possible parent.
		for name := NameOfKey(last); name != "" && name.Under(z.Name); name = name.Parent() {
			own := *z.Owner(name)
			z.Owners.Set(name.Key(), &own)
		}
	}
	defer z.Owners.CompactFrom(fill.key) // compacting the whole zone at the end would delay other changes
	defer fill.flushHash()
	return readSets(sets, fill.Set)
}

// readSets decodes a sequence of owner names and RRsets, and calls put for each pair until the first error.
func readSets(sets []byte, put func(Name, RRset) error) error {
	r := zoneReader{b: sets}
	for len(r.b) > 0 && r.err == nil {
		name, set := r.name(), r.rrset()
		if r.err == nil {
			r.err = put(name, set)
		}
	}
	return r.err
}
