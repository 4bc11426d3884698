package dnszone

import (
	"bytes"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/cowtree"
)

// Filler bulk-loads RRsets into an empty zone, in canonical order of names and then by type. That takes a fraction of
// the time and memory of Zone.Set, which recounts and rehashes a name's ancestors on every call. After an RRset arrives
// out of order, the Filler falls back to Zone.Set.
type Filler struct {
	zone       *Zone
	name       Name   // the last name added
	key        string // its key
	owner      *Owner
	parentName Name   // its parent
	parent     *Owner // the owner of parentName
	unordered  bool   // the input was out of order, or the zone was not empty
}

// Fill returns a Filler for the zone. Do not use the zone until Filler.Finish has been called.
func (z *Zone) Fill() *Filler {
	return &Filler{zone: z, unordered: z.Owners.Len() > 0}
}

// singleRecordOwner is an Owner with inline storage for one record, so that the common case takes one allocation.
type singleRecordOwner struct {
	Owner
	set  [1]RRset
	data [1][]byte
	self *Owner // the tree stores a pointer to this field
}

// Set validates and adds an RRset. It retains set.Data.
func (f *Filler) Set(name Name, set RRset) error {
	if err := f.zone.validateRRset(name, set); err != nil {
		return err
	}
	return f.Put(name, set)
}

// Put is like Set, but the caller must have validated the RRset.
func (f *Filler) Put(name Name, set RRset) error {
	if f.unordered {
		return f.zone.Set(name, set)
	}
	if len(set.Data) == 0 {
		return nil
	}

	sameName := name == f.name && f.owner != nil
	key := f.key
	if !sameName {
		key = name.Key()
	}

	ordered := f.key == "" || key > f.key
	if sameName {
		ordered = f.owner.RRsets[len(f.owner.RRsets)-1].Type < set.Type
	}

	if !ordered {
		f.flushHash()
		f.unordered = true
		return f.zone.Set(name, set)
	}

	for i := range set.Data[1:] {
		if bytes.Compare(set.Data[i], set.Data[i+1]) >= 0 {
			set.Data = slices.Clone(set.Data)
			slices.SortFunc(set.Data, bytes.Compare)
			set.Data = slices.CompactFunc(set.Data, bytes.Equal)
			break
		}
	}

	f.zone.count(name, set, 1)
	if sameName {
		f.owner.RRsets = append(f.owner.RRsets, set)
		return nil
	}

	f.flushHash()
	f.countChild(name)
	o := new(singleRecordOwner)
	if len(set.Data) == 1 {
		o.data[0] = set.Data[0]
		set.Data = o.data[:]
	}

	o.set[0] = set
	o.RRsets, o.self = o.set[:], &o.Owner
	f.name = name
	f.key = key
	f.owner = &o.Owner
	cowtree.Load(f.zone.Owners, key, &o.self)
	return nil
}

// countChild increments the child count of a new name's parent.
func (f *Filler) countChild(name Name) {
	if name == f.zone.Name {
		return
	}
	if above := name.Parent(); above != f.parentName || f.parent == nil {
		f.parentName, f.parent = above, f.ensureOwner(above)
	}
	f.parent.Children++
}

// ensureOwner returns the owner of an ancestor of the next name. If there is none, it appends an empty non-terminal,
// which sorts after all existing names.
func (f *Filler) ensureOwner(name Name) *Owner {
	key := name.Key()
	if o, ok := f.zone.Owners.Get(key); ok {
		return o
	}
	if name != f.zone.Name {
		f.ensureOwner(name.Parent()).Children++
	}

	o := new(Owner)
	cowtree.Load(f.zone.Owners, key, &o)
	return o
}

// Finish makes the zone ready for use.
func (f *Filler) Finish() {
	f.flushHash()
	f.zone.Owners.Compact()
}

// flushHash adds the last owner to the zone's hash.
func (f *Filler) flushHash() {
	if f.owner != nil {
		f.zone.Owners.AddToSum(hashOwner(f.key, f.owner))
		f.owner = nil
	}
}
