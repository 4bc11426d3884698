package wire

import "encoding/binary"

// RecordTemplate is a record packed in advance with compressed names. Its pointers refer to the record's owner or into the
// record itself, and are relocated when it is written.
type RecordTemplate struct {
	data        []byte
	relocations []relocation
}

// relocation describes a compression pointer in a record template: its offset, and its target relative to the owner
// name or, if internal, to the record.
type relocation struct {
	at       uint8
	internal bool
	to       uint8
}

// NewRecordTemplate packs a record as a template. It returns nil if the record is large or malformed, or its owner is the
// root.
func NewRecordTemplate(owner []byte, typ uint16, data []byte) *RecordTemplate {
	f := rdataLayouts[typ]
	if len(owner) == 1 || len(owner)+len(data) > 200 || len(data) < int(f.skip) {
		return nil
	}

	rest := data[f.skip:]
	for range f.names {
		n := WireName(rest)
		if n == nil {
			return nil // malformed for its type
		}
		rest = rest[len(n):]
	}

	var b Builder
	b.Start(nil, &Query{Name: owner, Question: append(owner[:len(owner):len(owner)], 0, 0, 0, 0), Class: ClassIN}, MaxTCP, 0)
	start := b.Len()
	b.Record(Authority, Ref{owner, HeaderLen}, typ, 0, data)
	s := &RecordTemplate{data: b.buf[start:]}
	s.addRelocation(0, start)

	for at, left := 12+int(f.skip), f.names; left > 0; left-- {
		for s.data[at] != 0 && s.data[at] < 0xc0 {
			at += 1 + int(s.data[at])
		}
		if s.data[at] == 0 {
			at++
			continue
		}
		s.addRelocation(at, start)
		at += 2
	}

	return s
}

// PackCNAME returns a packed CNAME record for owner, for use as the first answer to a question for that name.
func PackCNAME(owner []byte, ttl uint32, target []byte) []byte {
	var b Builder
	b.Start(nil, &Query{Name: owner, Question: append(owner[:len(owner):len(owner)], 0, 0, 0, 0), Class: ClassIN}, MaxTCP, 0)
	start := b.Len()
	b.Record(Answer, Ref{owner, HeaderLen}, typeCNAME, ttl, target)
	return b.buf[start:]
}

// addRelocation records the compression pointer at offset at. start is the record's offset in the message in which it
// was packed.
func (s *RecordTemplate) addRelocation(at, start int) {
	to := int(binary.BigEndian.Uint16(s.data[at:]) & 0x3fff)
	if to >= start {
		s.relocations = append(s.relocations, relocation{uint8(at), true, uint8(to - start)})
	} else {
		s.relocations = append(s.relocations, relocation{uint8(at), false, uint8(to - HeaderLen)})
	}
}

// FromTemplate writes the record in s, whose owner name is at offset owner in the message. It reports whether the record
// fit.
func (b *Builder) FromTemplate(section Section, s *RecordTemplate, owner int, ttl uint32) bool {
	if b.Available() < len(s.data) {
		return false
	}

	at := b.Len()
	b.buf = append(b.buf, s.data...)
	record := b.buf[b.start+at:]
	for _, f := range s.relocations {
		to := owner
		if f.internal {
			to = at
		}
		binary.BigEndian.PutUint16(record[f.at:], 0xc000|uint16(to+int(f.to)))
	}

	binary.BigEndian.PutUint32(record[6:], ttl)
	b.counts[section]++
	return true
}
