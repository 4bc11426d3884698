// Package dnszone holds DNS names, RRsets and zones in wire form, and encodes zones for storage. It knows nothing of
// steering, DNS messages or zone file syntax. Start reading at [Name] and [Zone].
package dnszone

import (
	"bytes"
	"fmt"
	"iter"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/statehash"
)

// MaxTTL is the largest TTL, in seconds (RFC 2181 section 8).
const MaxTTL = 1<<31 - 1

// MaxRDataLength is the maximum length of RDATA, in bytes (RFC 1035 section 3.2.1).
const MaxRDataLength = 1<<16 - 1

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

//go:generate go run ../cowtree/gen

// Zone is a DNS zone: an apex and a tree of owners in canonical order.
type Zone struct {
	Name    Name
	ID      uint32
	Rev     uint64
	Owners  *OwnerTable // by Name.Key
	Records int         // total number of records
	Bytes   int         // total length of the RRsets' names and RDATA
}

// New returns a zone without records.
func New(name Name) *Zone {
	return &Zone{Name: name, Owners: cowtree.New[*OwnerTable](hashOwner)}
}

// Copy returns a copy of the zone that may be modified.
func (z *Zone) Copy() *Zone {
	c := *z
	c.Owners = z.Owners.Copy()
	return &c
}

// hashOwner returns an owner's contribution to the zone's hash, which is 0 for an empty non-terminal.
func hashOwner(key string, o *Owner) uint64 {
	if len(o.RRsets) == 0 {
		return 0
	}
	b := make([]byte, 0, 256)
	for _, set := range o.RRsets {
		b = AppendRRset(b, set)
	}
	return statehash.Bytes(key, b)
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
		if len(d) > MaxRDataLength {
			return message.Errorf("%s has a record of %d bytes; the limit is %d", name, len(d), MaxRDataLength)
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
				z.count(name, s, -1)
			} else {
				next.RRsets = append(next.RRsets, s)
			}
		}
	}

	if len(set.Data) > 0 {
		next.RRsets = append(next.RRsets, set)
		z.count(name, set, 1)
		slices.SortFunc(next.RRsets, func(a, b RRset) int { return int(a.Type) - int(b.Type) })
	}

	if len(next.RRsets) > 0 || next.Children > 0 {
		z.Owners.Set(key, next)
		if old == nil {
			LinkOwner(z.Owners, z.Name, name)
		}
	} else if old != nil {
		z.Owners.Delete(key)
		UnlinkOwner(z.Owners, z.Name, name)
	}
	return nil
}

// count adds an RRset to the zone's totals if sign is 1, and subtracts it if sign is -1.
func (z *Zone) count(name Name, set RRset, sign int) {
	z.Records += sign * len(set.Data)
	z.Bytes += sign * len(name)
	for _, d := range set.Data {
		z.Bytes += sign * len(d)
	}
}

// LinkOwner increments the child count of a new owner's parent, and creates any missing empty non-terminals up to the apex.
func LinkOwner(owners *OwnerTable, apex, name Name) {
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

// UnlinkOwner decrements the child count of a deleted owner's parent, and removes the empty non-terminals that are left
// without children.
func UnlinkOwner(owners *OwnerTable, apex, name Name) {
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
func (z *Zone) Sets(yield func(name Name, set RRset) bool) {
	z.SetsFrom(z.Name, yield)
}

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
	z.Owners.Ascend(start.Key(), func(key string, o *Owner) bool {
		name := NameOfKey(key)
		for _, set := range o.RRsets {
			if !yield(name, set) {
				return false
			}
		}
		return true
	})
}

// Signed reports whether the zone's own records include signatures.
func (z *Zone) Signed() bool {
	apex := z.Owner(z.Name)
	return apex != nil && apex.Find(TypeRRSIG) != nil
}
