package answer

import (
	"encoding/binary"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"unsafe"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/prefetch"
)

// nameIndex maps every name in all zones to its nameEntry. A hash table maps each name to an ID, which stays the same
// for as long as the name is in the table. Changing a name's records therefore leaves the table alone, and copies at
// most one chunk of entries.
//
// Names that answers never reach are omitted: those below a zone cut or a DNAME, and those hidden by a child zone.
type nameIndex struct {
	table     *hashTable
	overflow  *hashTable // names added since table was built; nil if none
	chunks    []*entryChunk
	count     uint32 // IDs assigned so far
	maxLabels int    // the most labels in any name

	zones   []*zone // by zone ID
	zoneIDs map[string]uint32
}

// zone is a compiled zone with the values that answers for all its names need.
type zone struct {
	*snapshot.Zone
	name   string // in wire format
	labels int
	hash   uint64 // hash of the name, for rate limits
	soa    *wire.RecordTemplate

	keyLen   int           // length of the apex's sort key
	security *zoneSecurity // nil unless the zone is signed
}

// nameEntry holds the data of one name in the index. It fills one cache line, so that a typical answer needs one memory
// access.
type nameEntry struct {
	owner        *dnszone.Owner
	packed       string // the prefix, if too long for inlinePrefix, then RRsets from appendPrepacked
	zone         uint32
	service      int32   // copy of Owner.Service
	ttl          uint32  // of the single A record
	address      [4]byte // of the single A record, or the ID of the CNAME's target
	prefixLen    uint8   // bytes of the name before the zone's name
	flags        entryFlags
	inlinePrefix [22]byte // those bytes, if they fit
}

// entryFlags describes a name's records, and its effect on the names below it.
type entryFlags uint8

const (
	isCut entryFlags = 1 << iota
	isDNAME
	hasWildcard    // a wildcard exists directly below
	hasSingleA     // ttl and address hold the only A record
	hasLinkedCNAME // address holds the ID of the CNAME's target
)

// chunkBits makes a chunk 32 KiB. Go puts a header before smaller allocations, which would spread each entry over two
// cache lines.
const chunkBits = 9

// entryChunk is the unit in which entries are copied on write.
type entryChunk [1 << chunkBits]nameEntry

// hashTable maps name hashes to IDs, with linear probing. It is immutable once a view refers to it.
type hashTable struct {
	slots []hashSlot
	used  int
}

// hashSlot holds the low bits of a name's hash, and the name's ID plus one. An id of 0 marks an empty slot.
type hashSlot struct{ hash, id uint32 }

// newHashTable returns a table that is at most two thirds full with n names.
func newHashTable(n int) *hashTable {
	size := 16
	for size*2 < n*3 {
		size *= 2
	}
	return &hashTable{slots: make([]hashSlot, size)}
}

// put inserts id by linear probing. The table must have a free slot.
func (t *hashTable) put(hash uint64, id uint32) {
	mask := uint32(len(t.slots) - 1)
	at := uint32(hash>>32) & mask
	for t.slots[at].id != 0 {
		at = (at + 1) & mask
	}
	t.slots[at] = hashSlot{uint32(hash), id + 1}
	t.used++
}

// candidate returns the ID plus one of the first name with a matching hash, or 0. It reads no entry, so the name may
// differ.
func (t *hashTable) candidate(hash uint64) uint32 {
	mask := uint32(len(t.slots) - 1)
	for at := uint32(hash>>32) & mask; ; at = (at + 1) & mask {
		if s := t.slots[at]; s.id == 0 || s.hash == uint32(hash) {
			return s.id
		}
	}
}

// prefetch starts loading the first slot for a hash into the CPU cache.
func (t *hashTable) prefetch(hash uint64) {
	prefetch.Line(&t.slots[uint32(hash>>32)&uint32(len(t.slots)-1)])
}

// prefetchPacked starts loading the entry's prepacked records into the CPU cache.
func (e *nameEntry) prefetchPacked() { prefetch.Line(unsafe.StringData(e.packed)) }

// candidate returns the entry of the first name with a matching hash, or nil. It does not read the entry, so the caller
// must compare the name.
func (n *nameIndex) candidate(hash uint64) *nameEntry {
	id := n.table.candidate(hash)
	if id == 0 && n.overflow != nil {
		id = n.overflow.candidate(hash)
	}
	if id == 0 {
		return nil
	}
	return n.entry(id - 1)
}

// entry returns the entry with the given ID.
func (n *nameIndex) entry(id uint32) *nameEntry {
	return &n.chunks[id>>chunkBits][id&(1<<chunkBits-1)]
}

// hasName reports whether the entry belongs to the given lower-case name.
func (e *nameEntry) hasName(name []byte, n *nameIndex) bool {
	below := int(e.prefixLen)
	if below > len(name) || string(name[below:]) != n.zones[e.zone].name {
		return false
	}
	if below > len(e.inlinePrefix) {
		return string(name[:below]) == e.packed[:below]
	}
	return string(name[:below]) == string(e.inlinePrefix[:below])
}

// lookupID returns the ID of a name in t.
func (n *nameIndex) lookupID(t *hashTable, name []byte, hash uint64) (id uint32, ok bool) {
	mask := uint32(len(t.slots) - 1)
	for at := uint32(hash>>32) & mask; ; at = (at + 1) & mask {
		s := t.slots[at]
		if s.id == 0 {
			return 0, false
		}
		if s.hash == uint32(hash) && n.entry(s.id-1).hasName(name, n) {
			return s.id - 1, true
		}
	}
}

// find returns the entry of a lower-case name, or nil.
func (n *nameIndex) find(name []byte, hash uint64) *nameEntry {
	id, ok := n.lookupID(n.table, name, hash)
	if !ok && n.overflow != nil {
		id, ok = n.lookupID(n.overflow, name, hash)
	}
	if !ok {
		return nil
	}
	if s := n.entry(id); s.owner != nil {
		return s
	}

	return nil // the name was deleted
}

// closestAncestor returns the entry of w's closest indexed ancestor and its number of labels, or nil.
func (n *nameIndex) closestAncestor(w *wireName) (*nameEntry, int) {
	for at, depth := 0, w.labels-1; depth >= 0; depth-- {
		at += 1 + int(w.buf[at])
		if depth > n.maxLabels {
			continue
		}
		if s := n.find(w.suffix(at), w.hash(at)); s != nil {
			return s, depth
		}
	}
	return nil, 0
}

// findKey is like find, but takes a sort key.
func (n *nameIndex) findKey(key string) *nameEntry {
	var w wireName
	w.setKey(key)
	return n.find(w.suffix(0), w.hash(0))
}

// newNameIndex builds the index of all zones in s from scratch.
func newNameIndex(s *snapshot.Snapshot) *nameIndex {
	all := s.Zones()
	n := &nameIndex{zoneIDs: make(map[string]uint32, len(all))}
	apexes := slices.Sorted(maps.Keys(all))

	size := 0
	for _, z := range all {
		size += z.Owners.Len() + 1
	}

	n.table = newHashTable(size)
	for i, apex := range apexes {
		n.indexZone(all[apex], apexes[i+1:])
	}
	for id := range n.count { // all CNAME targets are indexed by now
		n.linkCNAME(n.entry(id))
	}
	return n
}

// linkCNAME stores in an entry with a CNAME the ID of its target, if that is indexed. A target that is added later is
// looked up for each query instead.
func (n *nameIndex) linkCNAME(s *nameEntry) {
	if s.owner == nil || s.service > 0 || s.flags&hasSingleA != 0 {
		return
	}

	set := s.owner.Find(dnszone.TypeCNAME)
	if set == nil || wire.WireName(set.Data[0]) == nil {
		return
	}

	var w wireName
	w.set(wire.WireName(set.Data[0]))
	id, ok := n.lookupID(n.table, w.suffix(0), w.hash(0))
	if !ok && n.overflow != nil {
		id, ok = n.lookupID(n.overflow, w.suffix(0), w.hash(0))
	}
	if ok {
		s.flags |= hasLinkedCNAME
		binary.NativeEndian.PutUint32(s.address[:], id)
	}
}

// cnameTarget returns the ID that linkCNAME stored.
func (e *nameEntry) cnameTarget() uint32 { return binary.NativeEndian.Uint32(e.address[:]) }

// indexZone adds the names of a zone, except occluded names and those in child zones. after lists the sort keys of the
// apexes that sort after this zone's, which include its children.
func (n *nameIndex) indexZone(z *snapshot.Zone, after []string) {
	apex := z.Name.Key()
	id := n.registerZone(apex, z)
	if z.Apex == nil {
		n.insert(n.table, apex, nameEntry{owner: new(dnszone.Owner), zone: id})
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
			if s := n.findKey(above); s != nil && s.zone == id {
				s.flags |= hasWildcard
			}
		}

		if hidden != "" && strings.HasPrefix(key, hidden) {
			continue
		}

		flags := flagsOf(z, key, o)
		if flags != 0 {
			hidden = key
		}
		n.insert(n.table, key, nameEntry{owner: o, zone: id, flags: flags})
	}
}

// registerZone assigns and returns the ID of the zone whose apex has the given sort key.
func (n *nameIndex) registerZone(key string, z *snapshot.Zone) uint32 {
	id := uint32(len(n.zones))
	n.zones = append(n.zones, newZone(key, z))
	n.zoneIDs[key] = id
	return id
}

// zone returns the zone whose apex has exactly this sort key, or nil.
func (n *nameIndex) zone(key []byte) *zone {
	if id, ok := n.zoneIDs[string(key)]; ok {
		return n.zones[id]
	}
	return nil
}

func newZone(key string, z *snapshot.Zone) *zone {
	own := &zone{Zone: z, name: string(z.Name), labels: z.Name.Labels(), keyLen: len(key), hash: maphash.String(zoneSeed, key)}
	if z.SOA != nil {
		own.soa = wire.NewRecordTemplate([]byte(z.Name), dnszone.TypeSOA, z.SOA.Data[0])
	}
	return own
}

// flagsOf returns the isCut and isDNAME flags of an owner.
func flagsOf(z *snapshot.Zone, key string, o *dnszone.Owner) (s entryFlags) {
	if o.Find(dnszone.TypeNS) != nil && key != z.Name.Key() {
		s |= isCut
	}
	if o.Find(dnszone.TypeDNAME) != nil {
		s |= isDNAME
	}
	return s
}

// insert assigns the next ID to a new name, and adds it to t. It writes to the last chunk, which must not be shared
// with a published view.
func (n *nameIndex) insert(t *hashTable, key string, s nameEntry) {
	if n.count&(1<<chunkBits-1) == 0 {
		n.chunks = append(n.chunks, new(entryChunk))
	}

	var w wireName
	w.setKey(key)
	s.prepack(w.suffix(0), len(n.zones[s.zone].name))
	*n.entry(n.count) = s
	t.put(w.hash(0), n.count)
	n.maxLabels = max(n.maxLabels, w.labels)
	n.count++
}

// prepack stores the entry's name and packs its answers. The last zoneLen bytes of name are the zone's name.
func (e *nameEntry) prepack(name []byte, zoneLen int) {
	prefix := name[:len(name)-zoneLen]
	e.prefixLen = uint8(len(prefix))
	var text []byte
	if copy(e.inlinePrefix[:], prefix) < len(prefix) {
		text = append(text, prefix...)
	}
	if e.owner == nil {
		e.packed = string(text)
		return
	}

	e.service = e.owner.Service
	if set := e.owner.Find(dnszone.TypeA); set != nil && len(set.Data) == 1 && len(set.Data[0]) == 4 && e.service == 0 {
		e.flags |= hasSingleA
		e.ttl = set.TTL
		e.address = [4]byte(set.Data[0])
	}
	e.packed = string(appendPrepacked(text, name, e.owner))
}

// maxPrepacked is the size in bytes of the largest RRset that is prepacked. Larger ones rarely fit in a UDP response.
const maxPrepacked = 1024

// appendPrepacked appends an owner's RRsets in wire format, as records owned by the question's name. Each RRset follows
// a header with its type (2 bytes), record count (1) and size (2). It skips steered names, and all types with
// compressible names except CNAME.
func appendPrepacked(b, name []byte, o *dnszone.Owner) []byte {
	if o.Service > 0 {
		return b
	}

	for i := range o.RRsets {
		set := &o.RRsets[i]
		if set.Type == dnszone.TypeCNAME {
			if record := wire.PackCNAME(name, set.TTL, set.Data[0]); len(record) <= maxPrepacked {
				b = append(b, 0, byte(set.Type), 1, byte(len(record)>>8), byte(len(record)))
				b = append(b, record...)
			}
			continue
		}

		if !wire.CanPrepack(set.Type) || len(set.Data) > 0xff || (set.Type == dnszone.TypeA && len(set.Data) == 1) {
			continue
		}

		start := len(b)
		b = append(b, byte(set.Type>>8), byte(set.Type), byte(len(set.Data)), 0, 0)
		b = wire.AppendPacked(b, set.Type, set.TTL, set.Data)

		size := len(b) - start - prepackedHeaderLen
		if size > maxPrepacked {
			b = b[:start]
			continue
		}
		b[start+3], b[start+4] = byte(size>>8), byte(size)
	}

	return b
}

const prepackedHeaderLen = 5

// prepacked returns the entry's prepacked records of a type, and their count.
func (e *nameEntry) prepacked(typ uint16) (records string, count int) {
	b := e.packed
	if int(e.prefixLen) > len(e.inlinePrefix) {
		b = b[e.prefixLen:]
	}

	for len(b) > prepackedHeaderLen {
		size := int(b[3])<<8 | int(b[4])
		if typ == uint16(b[0])<<8|uint16(b[1]) {
			return b[prepackedHeaderLen : prepackedHeaderLen+size], int(b[2])
		}
		b = b[prepackedHeaderLen+size:]
	}
	return "", 0
}
