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

// names is what there is at each name of all zones, by number. Numbers are found by a hash of the name, and stand for as
// long as the name is in the table: another answer leaves the table alone, and copies no more than a chunk of seats.
// What answers never look at is left out: whatever is below a cut or a DNAME, or in a zone below its own.
type names struct {
	table   *table
	newer   *table // what has come since table was made; nil: nothing
	chunks  []*seats
	count   uint32 // of numbers
	deepest int    // the most labels that a name has

	zones   []*zone // by number; nil: gone
	numbers map[string]uint32
}

// zone is a zone with what is said of all its names.
type zone struct {
	*snapshot.Zone
	name   string // in wire form
	labels int
	sum    uint64 // for rate limits
	soa    *wire.Stencil

	keyLen   int       // of the apex's sort key
	security *security // nil unless the zone is signed
}

// seat is what there is at a name. It fills a cache line, so that the usual answer is found at one place in memory.
type seat struct {
	owner   *policy.Owner
	text    string // the name, where it has no place in short, and then plain RRsets, as appendReady makes them
	zone    uint32
	service int32   // as Owner has it
	ttl     uint32  // of the one address
	address [4]byte // or the number of the name that a CNAME leads to
	below   uint8   // how many octets the name has before that of its zone
	shape   shape
	short   [22]byte // those octets, if they fit
}

// shape is what decides about the names below.
type shape uint8

const (
	isCut shape = 1 << iota
	isDNAME
	hasStar    // there is a wildcard directly below
	oneAddress // all that there is of type A is ttl and address
	leads      // there is a CNAME to a name that has a seat
)

// seatBits makes a chunk 32 KiB. Go puts a header before smaller ones, which would spread each seat over two cache lines.
const seatBits = 9

type seats [1 << seatBits]seat

// table is a hash table of numbers. Whoever may see it finds it unchanged.
type table struct {
	slots []slotOf
	used  int
}

// slotOf has a part of a name's hash, and one more than its number; 0 is an empty slot.
type slotOf struct{ sum, number uint32 }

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

// guess is one more than the number of the first name with a hash, or 0. It looks at no seat.
func (t *table) guess(sum uint64) uint32 {
	mask := uint32(len(t.slots) - 1)
	for at := uint32(sum>>32) & mask; ; at = (at + 1) & mask {
		if s := t.slots[at]; s.number == 0 || s.sum == uint32(sum) {
			return s.number
		}
	}
}

func (t *table) prefetch(sum uint64) { prefetch.Line(&t.slots[uint32(sum>>32)&uint32(len(t.slots)-1)]) }

func (s *seat) prefetchText() { prefetch.Line(unsafe.StringData(s.text)) }

// guess is the seat of the first name with a hash, or nil. It does not read the seat.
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

func (n *names) seat(number uint32) *seat {
	return &n.chunks[number>>seatBits][number&(1<<seatBits-1)]
}

// is says whether the seat is that of a name in lower case.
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

// number finds a name in a table.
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

// find gives the seat of a name in lower case, or nil.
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
	return nil // it has gone
}

// above gives the seat of a name's nearest ancestor that has one, or nil, and how many labels that has.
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

// findKey is find by a sort key.
func (n *names) findKey(key string) *seat {
	var w wireName
	w.setKey(key)
	return n.find(w.from(0), w.sum(0))
}

// newNames finds out everything anew.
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
	for number := range n.count { // now all are there
		n.lead(n.seat(number))
	}
	return n
}

// lead has a seat with a CNAME point to that of the name which it leads to. A name that comes later is looked up each time.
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

// target is the number of the name that a CNAME leads to.
func (s *seat) target() uint32 { return binary.NativeEndian.Uint32(s.address[:]) }

// add puts in all names of a zone but those in zones below, which are among those that come after it.
func (n *names) add(z *snapshot.Zone, after []string) {
	apex := z.Name.Key()
	number := n.addZone(apex, z)
	if z.Apex == nil {
		n.sit(n.table, apex, seat{owner: new(policy.Owner), zone: number})
	}
	hidden := "" // below this name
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

func (n *names) addZone(key string, z *snapshot.Zone) uint32 {
	number := uint32(len(n.zones))
	n.zones = append(n.zones, newZone(key, z))
	n.numbers[key] = number
	return number
}

// zone is the zone whose apex has exactly this sort key, or nil.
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

// shapeOf is the shape of an owner, without its wildcard.
func shapeOf(z *snapshot.Zone, key string, o *policy.Owner) (s shape) {
	if o.Find(policy.TypeNS) != nil && key != z.Name.Key() {
		s |= isCut
	}
	if o.Find(policy.TypeDNAME) != nil {
		s |= isDNAME
	}
	return s
}

// sit gives a new name its number. Only before others see the last chunk may this write to it.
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

// fill makes the answers of a seat ready. The last octets of its name are that of its zone.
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

// maxReady is the largest RRset that is made ready, in octets. Larger ones hardly fit a response over UDP.
const maxReady = 1024

// appendReady appends an owner's RRsets as records of the question's name: each after its type, its count and its size, in two octets.
// Of what has names that may be compressed only a CNAME is there, and nothing that a service decides about.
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

// records are those of a type that are ready, and how many.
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
