package answer

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// update returns the index for a later snapshot. It visits only the names that changed, but rebuilds the index if zones
// were added or removed, or a cut or DNAME above other names changed.
func (n *nameIndex) update(to *snapshot.Snapshot) *nameIndex {
	u := &indexUpdate{nameIndex: *n, copied: map[uint32]bool{}}
	u.zones, u.chunks = slices.Clone(n.zones), slices.Clone(n.chunks)
	all := to.Zones()
	if len(all) != len(n.zoneIDs) {
		return newNameIndex(to)
	}

	for apex, z := range all {
		id, ok := n.zoneIDs[apex]
		if !ok || !u.updateZone(id, apex, z) {
			return newNameIndex(to)
		}
	}
	return &u.nameIndex
}

// indexUpdate is a copy-on-write successor of a nameIndex that is not published yet.
type indexUpdate struct {
	nameIndex
	copied         map[uint32]bool // chunks that were already copied
	overflowCopied bool            // overflow was already copied
}

// updateZone applies the changes in one zone. It returns false if the index must be rebuilt instead.
func (u *indexUpdate) updateZone(id uint32, apex string, z *snapshot.Zone) bool {
	old := u.zones[id].Zone
	if old == z {
		return true
	}

	changed, ok := z.Owners.Since(old.Owners)
	if !ok || (z.Apex == nil) != (old.Apex == nil) {
		return false
	}

	u.zones[id] = newZone(apex, z)
	slices.Sort(changed)
	for _, key := range slices.Compact(changed) {
		oldOwner, _ := old.Owners.Get(key)
		newOwner, _ := z.Owners.Get(key)
		if flagsOrZero(old, key, oldOwner) != flagsOrZero(z, key, newOwner) && (hasDescendants(old, key) || hasDescendants(z, key)) {
			return false
		}
		if !u.setOwner(id, z, key, newOwner) {
			return false
		}
	}

	return true
}

// setOwner sets the entry of a name to owner o, or marks it deleted if o is nil. It returns false if the index must be
// rebuilt instead.
func (u *indexUpdate) setOwner(id uint32, z *snapshot.Zone, key string, o *dnszone.Owner) bool {
	var w wireName
	w.setKey(key)
	name, hash := w.suffix(0), w.hash(0)

	at, ok := u.lookupID(u.table, name, hash)
	if !ok && u.overflow != nil {
		at, ok = u.lookupID(u.overflow, name, hash)
	}

	vacant := !ok || u.entry(at).owner == nil // a cut may have been added above a deleted name
	if (ok && u.entry(at).zone != id) || (vacant && (o == nil || u.isOccluded(id, &w))) {
		return true // in a child zone, occluded, or already absent
	}

	s := nameEntry{owner: o, zone: id, flags: flagsOrZero(z, key, o)}
	if o != nil && z.Owners.Has(key+"*\x00") {
		s.flags |= hasWildcard
	}

	if ok {
		s.prepack(name, len(z.Name))
		u.linkCNAME(&s)
		*u.mutableEntry(at) = s
		return true
	}
	return u.insertNew(key, s)
}

// The index is rebuilt once the overflow table holds more than minOverflowLimit names, and more than 1/overflowDivisor
// of those in the main table.
const (
	minOverflowLimit = 1 << 12
	overflowDivisor  = 4
)

// insertNew adds a new name to the overflow table. It returns false if that table is so large that the index should be
// rebuilt.
func (u *indexUpdate) insertNew(key string, s nameEntry) bool {
	switch {
	case u.overflow == nil:
		u.overflow = newHashTable(minOverflowLimit / 8)
	case u.overflow.used*3 > len(u.overflow.slots)*2:
		if u.overflow.used > max(minOverflowLimit, u.table.used/overflowDivisor) {
			return false
		}

		larger := newHashTable(2 * len(u.overflow.slots))
		for _, slot := range u.overflow.slots {
			if slot.id > 0 {
				larger.put(u.hashOf(slot.id-1), slot.id-1)
			}
		}
		u.overflow = larger
	case !u.overflowCopied:
		u.overflow = &hashTable{slots: slices.Clone(u.overflow.slots), used: u.overflow.used}
	}

	u.overflowCopied = true
	if u.count&(1<<chunkBits-1) != 0 {
		u.mutableEntry(u.count)
	} else {
		u.copied[u.count>>chunkBits] = true
	}

	u.insert(u.overflow, key, s)
	u.linkCNAME(u.entry(u.count - 1))
	return true
}

// mutableEntry returns the entry with the given ID, after copying its chunk if that is shared.
func (u *indexUpdate) mutableEntry(id uint32) *nameEntry {
	if c := id >> chunkBits; !u.copied[c] {
		own := *u.chunks[c]
		u.chunks[c], u.copied[c] = &own, true
	}
	return u.entry(id)
}

// hashOf returns the hash of the name with the given ID.
func (u *indexUpdate) hashOf(id uint32) uint64 {
	s := u.entry(id)
	below := s.inlinePrefix[:min(int(s.prefixLen), len(s.inlinePrefix))]
	if int(s.prefixLen) > len(s.inlinePrefix) {
		below = []byte(s.packed[:s.prefixLen])
	}
	var w wireName
	w.set(append(slices.Clone(below), u.zones[s.zone].name...))
	return w.hash(0)
}

// isOccluded reports whether an unindexed name lies below a cut, a DNAME or a child zone.
func (u *indexUpdate) isOccluded(id uint32, w *wireName) bool {
	for at := 0; w.buf[at] != 0; {
		at += 1 + int(w.buf[at])
		if s := u.find(w.suffix(at), w.hash(at)); s != nil {
			return s.zone != id || s.flags&(isCut|isDNAME) != 0
		}
	}
	return true
}

// flagsOrZero is like flagsOf, but accepts a nil owner.
func flagsOrZero(z *snapshot.Zone, key string, o *dnszone.Owner) entryFlags {
	if o == nil {
		return 0
	}
	return flagsOf(z, key, o)
}

// hasDescendants reports whether a zone has names below the one with the given sort key.
func hasDescendants(z *snapshot.Zone, key string) (found bool) {
	z.Owners.Ascend(key, func(other string, _ *dnszone.Owner) bool {
		found = other != key && strings.HasPrefix(other, key)
		return other == key
	})
	return found
}
