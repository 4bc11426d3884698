package wire

import (
	"encoding/binary"
)

// Section identifies the section of a message that a record is written to.
type Section uint8

// The sections, in the order in which they must be written.
const (
	Answer Section = iota
	Authority
	Additional
)

// Slack is how many bytes a buffer's capacity should exceed the size limit, so that a Builder never grows it. A Builder
// learns whether a record with compressed names fits only after writing it.
const Slack = 1024

// Builder writes one response at a time, with name compression. The zero value is ready for Start. Each worker has its
// own.
type Builder struct {
	buf         []byte
	start       int // offset of the message in buf
	class       uint16
	limit       int // the largest size of the message before Finish
	counts      [3]uint16
	n           int // elements of names in use
	target      int // offset of the last name written in RDATA, or 0
	questionLen int // length of the question's name, whose suffixes are not in names
	names       [48]suffix
}

// suffix is a name or name suffix in the message that compression pointers can refer to.
type suffix struct {
	off uint16 // in the message; below 0x4000
	len uint8  // in wire format, uncompressed
}

// Mark is a position in a message that a Builder can roll back to.
type Mark struct {
	len    int
	counts [3]uint16
	n      int
}

// Ref is an owner name for records. Off is its offset in the message, or 0 if it is not there yet. The question's name
// is at HeaderLen.
type Ref struct {
	Name []byte
	Off  int
}

// Start begins a response to q after the contents of dst, and copies the question exactly. Records that are not
// prepacked get the question's class. limit is the largest size of the message, of which reserve bytes are kept for
// Finish.
func (b *Builder) Start(dst []byte, q *Query, limit, reserve int) {
	b.start = len(dst)
	b.limit = limit - reserve
	b.questionLen = len(q.Name)
	b.counts = [3]uint16{}
	b.n = 0
	b.class = q.Class

	questions := uint64(min(len(q.Question), 1))
	dst = binary.BigEndian.AppendUint64(dst, uint64(q.ID)<<48|questions<<16)
	b.buf = append(append(dst, 0, 0, 0, 0), q.Question...)
}

// Clear removes all records from the response to q.
func (b *Builder) Clear(q *Query) { b.Start(b.buf[:b.start], q, b.limit, 0) }

// Target returns the offset of the last name written in RDATA, or 0 if a compression pointer cannot reach it.
func (b *Builder) Target() int { return b.target }

// Len returns the size of the message so far.
func (b *Builder) Len() int { return len(b.buf) - b.start }

// Available returns how many more bytes of records fit in the message.
func (b *Builder) Available() int { return b.limit - b.Len() }

// Records returns the number of records in a section.
func (b *Builder) Records(s Section) int { return int(b.counts[s]) }

// Mark returns the current position, for [Builder.Rollback].
func (b *Builder) Mark() Mark { return Mark{len(b.buf), b.counts, b.n} }

// Rollback discards everything written after m.
func (b *Builder) Rollback(m Mark) {
	b.buf = b.buf[:m.len]
	b.counts = m.counts
	b.n = m.n
}

// RRset writes all records of an RRset, or none if they do not all fit (RFC 2181 section 9). It reports whether it
// wrote them. data is uncompressed RDATA.
func (b *Builder) RRset(s Section, owner Ref, typ uint16, ttl uint32, data [][]byte) bool {
	m := b.Mark()
	for _, d := range data {
		if !b.writeRecord(s, &owner, typ, ttl, d) {
			b.Rollback(m)
			return false
		}
	}
	return true
}

// Record writes one record if it fits. target is the offset of the last name in its RDATA, or 0 if a compression
// pointer cannot reach it.
func (b *Builder) Record(s Section, owner Ref, typ uint16, ttl uint32, data []byte) (target int, ok bool) {
	m := b.Mark()
	if !b.writeRecord(s, &owner, typ, ttl, data) {
		b.Rollback(m)
		return 0, false
	}
	return b.target, true
}

// writeRecord writes one record and reports whether it fits. If not, the caller must roll back.
func (b *Builder) writeRecord(s Section, owner *Ref, typ uint16, ttl uint32, data []byte) bool {
	layout := rdataLayouts[0]
	if int(typ) < len(rdataLayouts) {
		layout = rdataLayouts[typ]
	}
	if layout.names == 0 && b.Available() < 2+10+len(data) {
		return false // cannot fit, so skip the copy
	}

	b.writeOwner(owner)
	h := len(b.buf)
	b.buf = append(b.buf, byte(typ>>8), byte(typ), byte(b.class>>8), byte(b.class),
		byte(ttl>>24), byte(ttl>>16), byte(ttl>>8), byte(ttl), 0, 0)

	if typ == typeDNAME {
		// The target is not compressed (RFC 6672 section 2.5), but the synthesized CNAME can point to it.
		for i := 0; i < len(data) && data[i] != 0; i += 1 + int(data[i]) {
			b.rememberSuffix(b.Len()+i, len(data)-i)
		}
	}

	b.writeRDATA(layout, data)
	binary.BigEndian.PutUint16(b.buf[h+8:], uint16(len(b.buf)-h-10))
	b.counts[s]++
	return b.Available() >= 0
}

// writeOwner writes an owner name, and stores its offset in r for the next record of the RRset.
func (b *Builder) writeOwner(r *Ref) {
	if r.Off == 0 {
		r.Off = b.writeName(r.Name)
		return
	}
	b.buf = append(b.buf, 0xc0|byte(r.Off>>8), byte(r.Off))
}

// rdataLayout locates the compressible names in RDATA. Only the types of RFC 1035 have any (RFC 3597 section 4).
type rdataLayout struct {
	skip  uint8 // bytes before the first name
	names uint8
}

// rdataLayouts is indexed by record type.
var rdataLayouts = [16]rdataLayout{
	2:  {0, 1}, // NS
	3:  {0, 1}, // MD
	4:  {0, 1}, // MF
	5:  {0, 1}, // CNAME
	6:  {0, 2}, // SOA
	7:  {0, 1}, // MB
	8:  {0, 1}, // MG
	9:  {0, 1}, // MR
	12: {0, 1}, // PTR
	14: {0, 2}, // MINFO
	15: {2, 1}, // MX
}

// writeRDATA writes RDATA, compressing the names that the layout allows.
func (b *Builder) writeRDATA(f rdataLayout, data []byte) {
	if f.names == 0 || len(data) < int(f.skip) {
		b.buf = append(b.buf, data...)
		return
	}

	b.buf = append(b.buf, data[:f.skip]...)
	data = data[f.skip:]
	for range f.names {
		n := WireName(data)
		if n == nil {
			break // malformed for its type; write the rest unchanged
		}
		b.target = b.writeName(n)
		data = data[len(n):]
	}
	b.buf = append(b.buf, data...)
}

// WireName returns the uncompressed name at the start of data, or nil if there is none.
func WireName(data []byte) []byte {
	for i := 0; i < len(data) && i < 255; i += 1 + int(data[i]) {
		if data[i] == 0 {
			return data[:i+1]
		}
		if data[i] > 63 {
			break
		}
	}
	return nil
}

// writeName writes a name with compression. It returns an offset at which the whole name can be pointed to, or 0 if
// pointers cannot reach it.
func (b *Builder) writeName(n []byte) int {
	at := len(b.buf) - b.start
	for i := 0; n[i] != 0; i += 1 + int(n[i]) {
		if off := b.findSuffix(n[i:]); off > 0 {
			b.buf = append(b.buf, 0xc0|byte(off>>8), byte(off))
			if i == 0 {
				return off
			}
			return b.pointerTarget(at)
		}
		b.rememberSuffix(len(b.buf)-b.start, len(n)-i)
		b.buf = append(b.buf, n[i:i+1+int(n[i])]...)
	}

	b.buf = append(b.buf, 0)
	return b.pointerTarget(at)
}

// pointerTarget returns at, or 0 if a compression pointer cannot reach that offset.
func (b *Builder) pointerTarget(at int) int {
	if at >= 0x4000 {
		return 0
	}
	return at
}

// rememberSuffix makes the name at off available for compression, if there is space and pointers can reach it.
func (b *Builder) rememberSuffix(off, length int) {
	if b.n < len(b.names) && off < 0x4000 {
		b.names[b.n] = suffix{uint16(off), uint8(length)}
		b.n++
	}
}

// findSuffix returns the offset of a name that is already in the message, or 0.
func (b *Builder) findSuffix(n []byte) int {
	if want := HeaderLen + b.questionLen - len(n); want >= HeaderLen {
		off := HeaderLen
		for off < want {
			off += 1 + int(b.buf[b.start+off])
		}
		if off == want && b.NameEquals(off, n) {
			return off
		}
	}

	for i := range b.names[:b.n] {
		if s := b.names[i]; int(s.len) == len(n) && b.NameEquals(int(s.off), n) {
			return int(s.off)
		}
	}
	return 0
}

// NameEquals reports whether the name at off in the message equals n, ignoring case.
func (b *Builder) NameEquals(off int, n []byte) bool {
	msg := b.buf[b.start:]
	for i := 0; ; {
		l := int(msg[off])
		if l >= 0xc0 {
			off = l&0x3f<<8 | int(msg[off+1])
			continue
		}
		if l != int(n[i]) {
			return false
		}
		if l == 0 {
			return true
		}

		for j := 1; j <= l; j++ {
			if x, y := msg[off+j], n[i+j]; x != y && toLower(x) != toLower(y) {
				return false
			}
		}

		off += 1 + l
		i += 1 + l
	}
}

func toLower(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// Finish writes the header and, unless x is nil, the OPT record. It returns the dst passed to Start with the message
// appended. flags holds the header bits other than QR and the RCODE. The RCODE's upper bits go into the OPT record.
func (b *Builder) Finish(flags, rcode uint16, x *OPT) []byte {
	if x != nil {
		b.writeOPT(rcode, x)
	}
	h := b.buf[b.start:]
	binary.BigEndian.PutUint16(h[2:], FlagQR|flags|rcode&0xf)
	binary.BigEndian.PutUint16(h[6:], b.counts[Answer])
	binary.BigEndian.PutUint16(h[8:], b.counts[Authority])
	binary.BigEndian.PutUint16(h[10:], b.counts[Additional])
	return b.buf
}

// HeaderOnly appends a response to q that consists of a header only.
func HeaderOnly(dst []byte, q *Query, rcode uint16) []byte {
	flags := FlagQR | uint16(q.Opcode)<<11 | q.Flags&FlagRD | rcode
	return append(dst, byte(q.ID>>8), byte(q.ID), byte(flags>>8), byte(flags), 0, 0, 0, 0, 0, 0, 0, 0)
}
