package policy

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"github.com/meridian-gtm/meridian/policy/message"
)

// The RR types that Meridian itself treats specially (IANA DNS parameters).
const (
	TypeA     uint16 = 1
	TypeNS    uint16 = 2
	TypeCNAME uint16 = 5
	TypeSOA   uint16 = 6
	TypeMX    uint16 = 15
	TypeTXT   uint16 = 16
	TypeAAAA  uint16 = 28
	TypeSRV   uint16 = 33
	TypeDNAME uint16 = 39
	TypeDS    uint16 = 43
	TypeSVCB  uint16 = 64
	TypeHTTPS uint16 = 65
	TypeANY   uint16 = 255
)

// MaxTTL is the largest TTL, in seconds (RFC 2181 section 8).
const MaxTTL = 1<<31 - 1

// MaxData is the maximum length of RDATA, in bytes (RFC 1035 section 3.2.1).
const MaxData = 1<<16 - 1

// RRset holds the records of one type at one name. They share one TTL (RFC 2181 section 5.2). Data holds their RDATA in
// uncompressed wire form, sorted and without duplicates.
type RRset struct {
	Type uint16
	TTL  uint32
	Data [][]byte
}

// Owner holds the RRsets at one name of a zone, sorted by type. An empty non-terminal (RFC 4592 section 2.2.2), which
// exists only because of names below it, is an Owner without RRsets.
type Owner struct {
	RRsets   []RRset
	Children int32 // owners exactly one label below
	// Service is one more than the index of the name's service in a compiled snapshot. It is always 0 in the replicated
	// state.
	Service int32
}

// Find returns the RRset of a type, or nil.
func (o *Owner) Find(typ uint16) *RRset {
	for i := range o.RRsets {
		if o.RRsets[i].Type == typ {
			return &o.RRsets[i]
		}
	}
	return nil
}

// Zone is a DNS zone: an apex and a tree of owners in canonical order.
type Zone struct {
	Name    Name
	ID      uint32
	Rev     uint64
	Owners  *Tree[*Owner] // by Name.Key
	Records int           // total number of records
}

// NewZone returns a zone without records.
func NewZone(name Name) *Zone {
	return &Zone{Name: name, Owners: NewTree(hashOwner)}
}

// Copy returns a copy of the zone that may be modified.
func (z *Zone) Copy() *Zone {
	c := *z
	c.Owners = z.Owners.Copy()
	return &c
}

func hashOwner(key string, o *Owner) uint64 {
	if len(o.RRsets) == 0 {
		return 0
	}
	b := make([]byte, 0, 256)
	for _, set := range o.RRsets {
		b = AppendRRset(b, set)
	}
	return hashBytes(key, b)
}

// Owner returns the owner with exactly the name n, or nil.
func (z *Zone) Owner(n Name) *Owner {
	o, _ := z.Owners.Get(n.Key())
	return o
}

// SOA returns the SOA RRset at the apex, or nil.
func (z *Zone) SOA() *RRset {
	if o := z.Owner(z.Name); o != nil {
		return o.Find(TypeSOA)
	}
	return nil
}

// validateRRset rejects a name outside the zone, and a TTL or RDATA beyond the protocol's limits.
func (z *Zone) validateRRset(name Name, set RRset) error {
	if !name.Under(z.Name) {
		return fmt.Errorf("%s is not in the zone %s", name, z.Name)
	}
	if set.TTL > MaxTTL {
		return message.Errorf("%s has a TTL of %d; the limit is %d (RFC 2181 section 8)", name, set.TTL, MaxTTL)
	}
	for _, d := range set.Data {
		if len(d) > MaxData {
			return message.Errorf("%s has a record of %d bytes; the limit is %d", name, len(d), MaxData)
		}
	}
	return nil
}

// Set adds or replaces the RRset of one type at a name. An RRset without data is deleted. Set creates and removes empty
// non-terminals as needed.
func (z *Zone) Set(name Name, set RRset) error {
	if err := z.validateRRset(name, set); err != nil {
		return err
	}
	set.Data = slices.Clone(set.Data)
	slices.SortFunc(set.Data, bytes.Compare)
	set.Data = slices.CompactFunc(set.Data, bytes.Equal)
	key := name.Key()
	old, _ := z.Owners.Get(key)
	next := &Owner{}
	if old != nil {
		next.Children = old.Children
		for _, s := range old.RRsets {
			if s.Type == set.Type {
				z.Records -= len(s.Data)
			} else {
				next.RRsets = append(next.RRsets, s)
			}
		}
	}
	if len(set.Data) > 0 {
		next.RRsets = append(next.RRsets, set)
		z.Records += len(set.Data)
		slices.SortFunc(next.RRsets, func(a, b RRset) int { return int(a.Type) - int(b.Type) })
	}
	if len(next.RRsets) > 0 || next.Children > 0 {
		z.Owners.Set(key, next)
		if old == nil {
			Adopt(z.Owners, z.Name, name)
		}
	} else if old != nil {
		z.Owners.Delete(key)
		Orphan(z.Owners, z.Name, name)
	}
	return nil
}

// Adopt increments the child count of a new owner's parent, and creates any missing empty non-terminals up to the apex.
func Adopt(owners *Tree[*Owner], apex, name Name) {
	for name != apex {
		name = name.Parent()
		key := name.Key()
		old, ok := owners.Get(key)
		next := &Owner{Children: 1}
		if ok {
			*next = *old
			next.Children++
		}
		owners.Set(key, next)
		if ok {
			return
		}
	}
}

// Orphan decrements the child count of a deleted owner's parent, and removes the empty non-terminals that are left
// without children.
func Orphan(owners *Tree[*Owner], apex, name Name) {
	for name != apex {
		name = name.Parent()
		key := name.Key()
		old, ok := owners.Get(key)
		if !ok {
			return
		}
		next := *old
		next.Children--
		if next.Children > 0 || len(next.RRsets) > 0 || next.Service > 0 {
			owners.Set(key, &next)
			return
		}
		owners.Delete(key)
	}
}

// Sets iterates over the zone's RRsets in canonical order of names, then by type.
func (z *Zone) Sets(yield func(name Name, set RRset) bool) { z.SetsFrom(z.Name, yield) }

// SetsOf is like Sets, but visits only the given types.
func (z *Zone) SetsOf(types ...uint16) iter.Seq2[Name, RRset] {
	return func(yield func(Name, RRset) bool) {
		for key, o := range z.Owners.All {
			for _, set := range o.RRsets {
				if slices.Contains(types, set.Type) && !yield(NameOfKey(key), set) {
					return
				}
			}
		}
	}
}

// SetsFrom is like Sets, but begins at the name start.
func (z *Zone) SetsFrom(start Name, yield func(name Name, set RRset) bool) {
	z.Owners.From(start.Key(), func(key string, o *Owner) bool {
		name := NameOfKey(key)
		for _, set := range o.RRsets {
			if !yield(name, set) {
				return false
			}
		}
		return true
	})
}

// NameOfKey is the inverse of [Name.Key].
func NameOfKey(key string) Name {
	var wire [MaxName]byte
	at := len(wire) - 1 // the root's zero byte; labels are prepended
	for len(key) > 0 {
		var label [63]byte
		n := 0
		i := 0
		for ; key[i] != 0; i++ {
			c := key[i]
			if c == 1 { // the bytes 0 and 1 are escaped as 1,1 and 1,2
				i++
				c = key[i] - 1
			}
			label[n] = c
			n++
		}
		key = key[i+1:]
		at -= n
		copy(wire[at:], label[:n])
		at--
		wire[at] = byte(n)
	}
	return Name(wire[at:])
}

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

// ParseZone decodes the output of [Zone.AppendBinary].
func ParseZone(b []byte) (*Zone, error) {
	r := zoneReader{b: b}
	z := NewZone(r.name())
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

func (r *zoneReader) name() Name {
	for i := 0; i < len(r.b) && i < MaxName; i += 1 + int(r.b[i]) {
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

func (r *zoneReader) uvarint() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		n = len(r.b) + 1
	}
	r.take(uint64(n))
	return v
}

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
