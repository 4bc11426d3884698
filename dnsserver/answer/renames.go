package answer

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// update returns the index for a later snapshot. It visits only the names that changed, but rebuilds the index if zones
// were added or removed, or a cut or DNAME above other names changed.
func (n *names) update(to *snapshot.Snapshot) *names {
	u := &updating{names: *n, own: map[uint32]bool{}}
	u.zones, u.chunks = slices.Clone(n.zones), slices.Clone(n.chunks)
	all := to.Zones()
	if len(all) != len(n.numbers) {
		return newNames(to)
	}
	for apex, z := range all {
		number, ok := n.numbers[apex]
		if !ok || !u.zone(number, apex, z) {
			return newNames(to)
		}
	}
	return &u.names
}

// indexUpdate is a copy-on-write successor of a nameIndex that is not published yet.
type updating struct {
	names
	own    map[uint32]bool // chunks that were already copied
	adding bool            // overflow was already copied
}

// updateZone applies the changes in one zone. It returns false if the index must be rebuilt instead.
func (u *updating) zone(number uint32, apex string, z *snapshot.Zone) bool {
	old := u.zones[number].Zone
	if old == z {
		return true
	}
	changed, ok := z.Owners.Since(old.Owners)
	if !ok || (z.Apex == nil) != (old.Apex == nil) {
		return false
	}
	u.zones[number] = newZone(apex, z)
	slices.Sort(changed)
	for _, key := range slices.Compact(changed) {
		was, _ := old.Owners.Get(key)
		is, _ := z.Owners.Get(key)
		if shapeIn(old, key, was) != shapeIn(z, key, is) && (above(old, key) || above(z, key)) {
			return false
		}
		if !u.put(number, z, key, is) {
			return false
		}
	}
	return true
}

// setOwner sets the entry of a name to owner o, or marks it deleted if o is nil. It returns false if the index must be
// rebuilt instead.
func (u *updating) put(number uint32, z *snapshot.Zone, key string, o *policy.Owner) bool {
	var w wireName
	w.setKey(key)
	name, sum := w.from(0), w.sum(0)
	at, ok := u.number(u.table, name, sum)
	if !ok && u.newer != nil {
		at, ok = u.number(u.newer, name, sum)
	}
	vacant := !ok || u.seat(at).owner == nil // a cut may have been added above a deleted name
	if ok && u.seat(at).zone != number || vacant && (o == nil || u.hidden(number, &w)) {
		return true // in a child zone, occluded, or already absent
	}
	s := seat{owner: o, zone: number, shape: shapeIn(z, key, o)}
	if o != nil && z.Owners.Has(key+"*\x00") {
		s.shape |= hasStar
	}
	if ok {
		s.fill(name, len(z.Name))
		u.lead(&s)
		*u.write(at) = s
		return true
	}
	return u.seatNew(key, s)
}

// The index is rebuilt once the overflow table holds more than minOverflowLimit names, and more than 1/overflowDivisor
// of those in the main table.
const (
	leastNewer = 1 << 12
	partNewer  = 4
)

// insertNew adds a new name to the overflow table. It returns false if that table is so large that the index should be
// rebuilt.
func (u *updating) seatNew(key string, s seat) bool {
	switch {
	case u.newer == nil:
		u.newer = newTable(leastNewer / 8)
	case u.newer.used*3 > len(u.newer.slots)*2:
		if u.newer.used > max(leastNewer, u.table.used/partNewer) {
			return false
		}
		larger := newTable(2 * len(u.newer.slots))
		for _, slot := range u.newer.slots {
			if slot.number > 0 {
				larger.put(u.sumOf(slot.number-1), slot.number-1)
			}
		}
		u.newer = larger
	case !u.adding:
		u.newer = &table{slots: slices.Clone(u.newer.slots), used: u.newer.used}
	}
	u.adding = true
	if u.count&(1<<seatBits-1) != 0 {
		u.write(u.count)
	} else {
		u.own[u.count>>seatBits] = true
	}
	u.sit(u.newer, key, s)
	u.lead(u.seat(u.count - 1))
	return true
}

// mutableEntry returns the entry with the given ID, after copying its chunk if that is shared.
func (u *updating) write(number uint32) *seat {
	if c := number >> seatBits; !u.own[c] {
		own := *u.chunks[c]
		u.chunks[c], u.own[c] = &own, true
	}
	return u.seat(number)
}

// hashOf returns the hash of the name with the given ID.
func (u *updating) sumOf(number uint32) uint64 {
	s := u.seat(number)
	below := s.short[:min(int(s.below), len(s.short))]
	if int(s.below) > len(s.short) {
		below = []byte(s.text[:s.below])
	}
	var w wireName
	w.set(append(slices.Clone(below), u.zones[s.zone].name...))
	return w.sum(0)
}

// isOccluded reports whether an unindexed name lies below a cut, a DNAME or a child zone.
func (u *updating) hidden(number uint32, w *wireName) bool {
	for at := 0; w.buf[at] != 0; {
		at += 1 + int(w.buf[at])
		if s := u.find(w.from(at), w.sum(at)); s != nil {
			return s.zone != number || s.shape&(isCut|isDNAME) != 0
		}
	}
	return true
}

// flagsOrZero is like flagsOf, but accepts a nil owner.
func shapeIn(z *snapshot.Zone, key string, o *policy.Owner) shape {
	if o == nil {
		return 0
	}
	return shapeOf(z, key, o)
}

// hasDescendants reports whether a zone has names below the one with the given sort key.
func above(z *snapshot.Zone, key string) (found bool) {
	z.Owners.From(key, func(other string, _ *policy.Owner) bool {
		found = other != key && strings.HasPrefix(other, key)
		return other == key
	})
	return found
}
