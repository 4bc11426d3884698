package wire

import "encoding/binary"

// Packed writes answer records from [Pack], each of stride bytes, with the given owner and TTL. It writes all or none,
// and reports which.
func (b *Builder) Packed(owner Ref, ttl uint32, packed []byte, stride int) bool {
	if owner.Off == 0 {
		return false // pointers cannot reach the owner; the caller uses RRset
	}
	if b.Available() < len(packed) {
		return false
	}

	at := len(b.buf)
	b.buf = append(b.buf, packed...)
	for rr := b.buf[at:]; len(rr) >= stride; rr = rr[stride:] {
		rr[0], rr[1] = 0xc0|byte(owner.Off>>8), byte(owner.Off)
		binary.BigEndian.PutUint32(rr[6:], ttl)
		b.counts[Answer]++
	}
	return true
}

// PackedUnchanged writes n answer records from [AppendPacked] unchanged, so the question's name owns them. It writes all or none,
// and reports which.
func (b *Builder) PackedUnchanged(records string, n int) bool {
	if b.Available() < len(records) {
		return false
	}
	b.buf = append(b.buf, records...)
	b.counts[Answer] += uint16(n)
	return true
}

// PackedWithOwner writes records from [AppendPacked] with another owner and TTL. It writes all or none, and reports which.
func (b *Builder) PackedWithOwner(s Section, owner Ref, ttl uint32, records []byte) bool {
	m := b.Mark()
	for len(records) > 0 {
		size := 12 + int(binary.BigEndian.Uint16(records[10:]))
		b.writeOwner(&owner)
		if b.Available() < size-2 {
			b.Rollback(m)
			return false
		}
		at := len(b.buf)
		b.buf, records = append(b.buf, records[2:size]...), records[size:]
		binary.BigEndian.PutUint32(b.buf[at+4:], ttl)
		b.counts[s]++
	}

	return true
}

// PackedWithTTL writes answer records from [AppendPacked] with another TTL. The caller must ensure that they fit.
func (b *Builder) PackedWithTTL(ttl uint32, records []byte) {
	at := len(b.buf)
	b.buf = append(b.buf, records...)
	for i := 0; i < len(records); i += 12 + int(binary.BigEndian.Uint16(records[i+10:])) {
		binary.BigEndian.PutUint32(b.buf[at+i+6:], ttl)
		b.counts[Answer]++
	}
}

// AddressLen is the number of bytes that Address writes.
const AddressLen = 16

// Address writes an A record for the question's name, and reports whether it fit.
func (b *Builder) Address(ttl uint32, a [4]byte) bool {
	if b.Available() < AddressLen {
		return false
	}
	b.buf = append(b.buf, 0xc0, HeaderLen, 0, typeA, 0, byte(ClassIN), byte(ttl>>24), byte(ttl>>16), byte(ttl>>8), byte(ttl), 0, 4, a[0], a[1], a[2], a[3])
	b.counts[Answer]++
	return true
}

// CNAMEWithAddress writes a CNAME record from [PackCNAME], and one A record for its target. It writes both or neither, and reports
// which.
func (b *Builder) CNAMEWithAddress(cname string, ttl uint32, a [4]byte) bool {
	at := b.Len()
	if b.Available() < len(cname)+AddressLen {
		return false
	}

	b.buf = append(b.buf, cname...)
	owner := at + 12 // offset of the CNAME's target
	if cname[12] >= 0xc0 {
		owner = int(cname[12]&0x3f)<<8 | int(cname[13])
	}

	b.buf = append(b.buf, 0xc0|byte(owner>>8), byte(owner), 0, typeA, 0, byte(ClassIN), byte(ttl>>24), byte(ttl>>16), byte(ttl>>8), byte(ttl), 0, 4, a[0], a[1], a[2], a[3])
	b.counts[Answer] += 2
	return true
}

// CanPrepack reports whether records of a type can be packed in advance and copied into any answer: their RDATA has no
// compressible names, and they need no further processing, as DNAME, SVCB and HTTPS do.
func CanPrepack(typ uint16) bool {
	switch typ {
	case typeDNAME, typeSVCB, typeHTTPS:
		return false
	}
	return int(typ) >= len(rdataLayouts) || rdataLayouts[typ].names == 0
}

// AppendPacked appends records of class IN in wire format, whose owner is a compression pointer to the question.
func AppendPacked(b []byte, typ uint16, ttl uint32, data [][]byte) []byte {
	for _, d := range data {
		b = append(b, 0xc0, HeaderLen, byte(typ>>8), byte(typ), 0, byte(ClassIN))
		b = binary.BigEndian.AppendUint32(b, ttl)
		b = binary.BigEndian.AppendUint16(b, uint16(len(d)))
		b = append(b, d...)
	}
	return b
}

// Pack packs records whose RDATA all have the same length, for [Builder.Packed]. stride is the size of each record.
func Pack(typ uint16, data [][]byte) (packed []byte, stride int) {
	if len(data) > 0 {
		stride = 12 + len(data[0])
	}
	return AppendPacked(nil, typ, 0, data), stride
}
