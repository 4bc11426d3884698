package answer

import (
	"encoding/binary"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"unsafe"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/prefetch"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// nameIndex maps every name in all zones to its nameEntry. A hash table maps each name to an ID, which stays the same
// for as long as the name is in the table. Changing a name's records therefore leaves the table alone, and copies at
// most one chunk of entries.
//
// Names that answers never reach are omitted: those below a zone cut or a DNAME, and those hidden by a child zone.
type names struct {
	table   *table
	newer   *table // names added since table was built; nil if none
	chunks  []*seats
	count   uint32 // IDs assigned so far
	deepest int    // the most labels in any name

	zones   []*zone // by zone ID
	numbers map[string]uint32
}

// zone is a compiled zone with the values that answers for all its names need.
type zone struct {
	*snapshot.Zone
	name   string // in wire format
	labels int
	sum    uint64 // hash of the name, for rate limits
	soa    *wire.Stencil

	keyLen   int       // length of the apex's sort key
	security *security // nil unless the zone is signed
}

// nameEntry holds the data of one name in the index. It fills one cache line, so that a typical answer needs one memory
// access.
type seat struct {
	owner   *policy.Owner
	text    string // the prefix, if too long for inlinePrefix, then RRsets from appendPrepacked
	zone    uint32
	service int32   // copy of Owner.Service
	ttl     uint32  // of the single A record
	address [4]byte // of the single A record, or the ID of the CNAME's target
	below   uint8   // bytes of the name before the zone's name
	shape   shape
	short   [22]byte // those bytes, if they fit
}

// entryFlags describes a name's records, and its effect on the names below it.
type shape uint8

const (
	isCut shape = 1 << iota
	isDNAME
	hasStar    // a wildcard exists directly below
	oneAddress // ttl and address hold the only A record
	leads      // address holds the ID of the CNAME's target
)

// chunkBits makes a chunk 32 KiB. Go puts a header before smaller allocations, which would spread each entry over two
// cache lines.
const seatBits = 9

// entryChunk is the unit in which entries are copied on write.
type seats [1 << seatBits]seat

// hashTable maps name hashes to IDs, with linear probing. It is immutable once a view refers to it.
type table struct {
	slots []slotOf
	used  int
}

// hashSlot holds the low bits of a name's hash, and the name's ID plus one. An id of 0 marks an empty slot.
type slotOf struct{ sum, number uint32 }

// newHashTable returns a table that is at most two thirds full with n names.
func newTable(n int) *table {
	size := 16
	for size*2 < n*3 {
		size *= 2
	}
	return &table{slots: make([]slotOf, size)}
}

func (t *table) put(sum uint64, number uint32) {
	mask := uint32(len(t.slots) - 1)
	at := uint32(sum>>32) & mask
	for t.slots[at].number != 0 {
		at = (at + 1) & mask
	}
	t.slots[at] = slotOf{uint32(sum), number + 1}
	t.used++
}

// candidate returns the ID plus one of the first name with a matching hash, or 0. It reads no entry, so the name may
// differ.
func (t *table) guess(sum uint64) uint32 {
	mask := uint32(len(t.slots) - 1)
	for at := uint32(sum>>32) & mask; ; at = (at + 1) & mask {
		if s := t.slots[at]; s.number == 0 || s.sum == uint32(sum) {
			return s.number
		}
	}
}

// prefetch starts loading the first slot for a hash into the CPU cache.
func (t *table) prefetch(sum uint64) { prefetch.Line(&t.slots[uint32(sum>>32)&uint32(len(t.slots)-1)]) }

// prefetchPacked starts loading the entry's prepacked records into the CPU cache.
func (s *seat) prefetchText() { prefetch.Line(unsafe.StringData(s.text)) }

// candidate returns the entry of the first name with a matching hash, or nil. It does not read the entry, so the caller
// must compare the name.
func (n *names) guess(sum uint64) *seat {
	number := n.table.guess(sum)
	if number == 0 && n.newer != nil {
		number = n.newer.guess(sum)
	}
	if number == 0 {
		return nil
	}
	return n.seat(number - 1)
}

// entry returns the entry with the given ID.
func (n *names) seat(number uint32) *seat {
	return &n.chunks[number>>seatBits][number&(1<<seatBits-1)]
}

// hasName reports whether the entry belongs to the given lower-case name.
func (s *seat) is(name []byte, n *names) bool {
	below := int(s.below)
	if below > len(name) || string(name[below:]) != n.zones[s.zone].name {
		return false
	}
	if below > len(s.short) {
		return string(name[:below]) == s.text[:below]
	}
	return string(name[:below]) == string(s.short[:below])
}

// lookupID returns the ID of a name in t.
func (n *names) number(t *table, name []byte, sum uint64) (number uint32, ok bool) {
	mask := uint32(len(t.slots) - 1)
	for at := uint32(sum>>32) & mask; ; at = (at + 1) & mask {
		s := t.slots[at]
		if s.number == 0 {
			return 0, false
		}
		if s.sum == uint32(sum) && n.seat(s.number-1).is(name, n) {
			return s.number - 1, true
		}
	}
}

// find returns the entry of a lower-case name, or nil.
func (n *names) find(name []byte, sum uint64) *seat {
	number, ok := n.number(n.table, name, sum)
	if !ok && n.newer != nil {
		number, ok = n.number(n.newer, name, sum)
	}
	if !ok {
		return nil
	}
	if s := n.seat(number); s.owner != nil {
		return s
	}
	return nil // the name was deleted
}

// closestAncestor returns the entry of w's closest indexed ancestor and its number of labels, or nil.
func (n *names) above(w *wireName) (*seat, int) {
	for at, depth := 0, w.labels-1; depth >= 0; depth-- {
		if at += 1 + int(w.buf[at]); depth > n.deepest {
			continue
		}
		if s := n.find(w.from(at), w.sum(at)); s != nil {
			return s, depth
		}
	}
	return nil, 0
}

// findKey is like find, but takes a sort key.
func (n *names) findKey(key string) *seat {
	var w wireName
	w.setKey(key)
	return n.find(w.from(0), w.sum(0))
}

// newNameIndex builds the index of all zones in s from scratch.
func newNames(s *snapshot.Snapshot) *names {
	all := s.Zones()
	n := &names{numbers: make(map[string]uint32, len(all))}
	apexes := slices.Sorted(maps.Keys(all))
	size := 0
	for _, z := range all {
		size += z.Owners.Len() + 1
	}
	n.table = newTable(size)
	for i, apex := range apexes {
		n.add(all[apex], apexes[i+1:])
	}
	for number := range n.count { // all CNAME targets are indexed by now
		n.lead(n.seat(number))
	}
	return n
}

// linkCNAME stores in an entry with a CNAME the ID of its target, if that is indexed. A target that is added later is
// looked up for each query instead.
func (n *names) lead(s *seat) {
	if s.owner == nil || s.service > 0 || s.shape&oneAddress != 0 {
		return
	}
	set := s.owner.Find(policy.TypeCNAME)
	if set == nil || wire.WireName(set.Data[0]) == nil {
		return
	}
	var w wireName
	w.set(wire.WireName(set.Data[0]))
	number, ok := n.number(n.table, w.from(0), w.sum(0))
	if !ok && n.newer != nil {
		number, ok = n.number(n.newer, w.from(0), w.sum(0))
	}
	if ok {
		s.shape |= leads
		binary.NativeEndian.PutUint32(s.address[:], number)
	}
}

// cnameTarget returns the ID that linkCNAME stored.
func (s *seat) target() uint32 { return binary.NativeEndian.Uint32(s.address[:]) }

// indexZone adds the names of a zone, except occluded names and those in child zones. after lists the sort keys of the
// apexes that sort after this zone's, which include its children.
func (n *names) add(z *snapshot.Zone, after []string) {
	apex := z.Name.Key()
	number := n.addZone(apex, z)
	if z.Apex == nil {
		n.sit(n.table, apex, seat{owner: new(policy.Owner), zone: number})
	}
	hidden := "" // names below this key are skipped
	for key, o := range z.Owners.All {
		for len(after) > 0 && after[0] <= key {
			if hidden == "" || !strings.HasPrefix(after[0], hidden) {
				hidden = after[0]
			}
			after = after[1:]
		}
		if above, ok := strings.CutSuffix(key, "*\x00"); ok && key != apex && (above == "" || above[len(above)-1] == 0) {
			if s := n.findKey(above); s != nil && s.zone == number {
				s.shape |= hasStar
			}
		}
		if hidden != "" && strings.HasPrefix(key, hidden) {
			continue
		}
		shape := shapeOf(z, key, o)
		if shape != 0 {
			hidden = key
		}
		n.sit(n.table, key, seat{owner: o, zone: number, shape: shape})
	}
}

// registerZone assigns and returns the ID of the zone whose apex has the given sort key.
func (n *names) addZone(key string, z *snapshot.Zone) uint32 {
	number := uint32(len(n.zones))
	n.zones = append(n.zones, newZone(key, z))
	n.numbers[key] = number
	return number
}

// zone returns the zone whose apex has exactly this sort key, or nil.
func (n *names) zone(key []byte) *zone {
	if number, ok := n.numbers[string(key)]; ok {
		return n.zones[number]
	}
	return nil
}

func newZone(key string, z *snapshot.Zone) *zone {
	own := &zone{Zone: z, name: string(z.Name), labels: z.Name.Labels(), keyLen: len(key), sum: maphash.String(zoneSeed, key)}
	if z.SOA != nil {
		own.soa = wire.NewStencil([]byte(z.Name), policy.TypeSOA, z.SOA.Data[0])
	}
	return own
}

// flagsOf returns the isCut and isDNAME flags of an owner.
func shapeOf(z *snapshot.Zone, key string, o *policy.Owner) (s shape) {
	if o.Find(policy.TypeNS) != nil && key != z.Name.Key() {
		s |= isCut
	}
	if o.Find(policy.TypeDNAME) != nil {
		s |= isDNAME
	}
	return s
}

// insert assigns the next ID to a new name, and adds it to t. It writes to the last chunk, which must not be shared
// with a published view.
func (n *names) sit(t *table, key string, s seat) {
	if n.count&(1<<seatBits-1) == 0 {
		n.chunks = append(n.chunks, new(seats))
	}
	var w wireName
	w.setKey(key)
	s.fill(w.from(0), len(n.zones[s.zone].name))
	*n.seat(n.count) = s
	t.put(w.sum(0), n.count)
	n.deepest = max(n.deepest, w.labels)
	n.count++
}

// prepack stores the entry's name and packs its answers. The last zoneLen bytes of name are the zone's name.
func (s *seat) fill(name []byte, zone int) {
	below := name[:len(name)-zone]
	s.below = uint8(len(below))
	var text []byte
	if copy(s.short[:], below) < len(below) {
		text = append(text, below...)
	}
	if s.owner == nil {
		s.text = string(text)
		return
	}
	s.service = s.owner.Service
	if set := s.owner.Find(policy.TypeA); set != nil && len(set.Data) == 1 && len(set.Data[0]) == 4 && s.service == 0 {
		s.shape, s.ttl, s.address = s.shape|oneAddress, set.TTL, [4]byte(set.Data[0])
	}
	s.text = string(appendReady(text, name, s.owner))
}

// maxPrepacked is the size in bytes of the largest RRset that is prepacked. Larger ones rarely fit in a UDP response.
const maxReady = 1024

// appendPrepacked appends an owner's RRsets in wire format, as records owned by the question's name. Each RRset follows
// a header with its type (2 bytes), record count (1) and size (2). It skips steered names, and all types with
// compressible names except CNAME.
func appendReady(b, name []byte, o *policy.Owner) []byte {
	if o.Service > 0 {
		return b
	}
	for i := range o.RRsets {
		set := &o.RRsets[i]
		if set.Type == policy.TypeCNAME {
			if record := wire.Alias(name, set.TTL, set.Data[0]); len(record) <= maxReady {
				b = append(b, 0, byte(set.Type), 1, byte(len(record)>>8), byte(len(record)))
				b = append(b, record...)
			}
			continue
		}
		if !wire.Plain(set.Type) || len(set.Data) > 0xff || set.Type == policy.TypeA && len(set.Data) == 1 {
			continue
		}
		start := len(b)
		b = append(b, byte(set.Type>>8), byte(set.Type), byte(len(set.Data)), 0, 0)
		b = wire.AppendPacked(b, set.Type, set.TTL, set.Data)
		size := len(b) - start - readyHead
		if size > maxReady {
			b = b[:start]
			continue
		}
		b[start+3], b[start+4] = byte(size>>8), byte(size)
	}
	return b
}

const readyHead = 5

// prepacked returns the entry's prepacked records of a type, and their count.
func (s *seat) records(typ uint16) (records string, count int) {
	b := s.text
	if int(s.below) > len(s.short) {
		b = b[s.below:]
	}
	for len(b) > readyHead {
		size := int(b[3])<<8 | int(b[4])
		if typ == uint16(b[0])<<8|uint16(b[1]) {
			return b[readyHead : readyHead+size], int(b[2])
		}
		b = b[readyHead+size:]
	}
	return "", 0
}
