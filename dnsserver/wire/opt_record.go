package wire

import "encoding/binary"

// Extra holds the contents of a response's OPT record (RFC 6891 section 6.1), which is written only if the query had
// one.
type Extra struct {
	Size      uint16  // the largest UDP packet that this server accepts
	DO        bool    // copied from the query (RFC 3225 section 3)
	CO        bool    // RFC 9824 section 5.1
	Subnet    *Subnet // the query's, echoed with Scope (RFC 7871 section 7.2.1); nil for none
	Scope     uint8   // SCOPE PREFIX-LENGTH, in bits
	NSID      []byte  // RFC 5001; nil for none
	Keepalive uint16  // idle timeout in units of 100 ms (RFC 7828); 0 for none
	Cookie    []byte  // client and server cookie (RFC 7873); nil for none
	// EDE is an extended error (RFC 8914), or 0 for none. It is omitted if it does not fit, or would make the message
	// larger than EDELimit.
	EDE      uint16
	EDELimit int
	// PadTo pads the message to a multiple of this many bytes, as far as the size limit allows (RFC 7830); 0 adds no
	// padding. Padding never displaces a record.
	PadTo int
}

// Reserve returns the size in bytes of the OPT record, without EDE and padding.
func (x *Extra) Reserve() int {
	n := 11
	if x.Subnet != nil {
		n += 4 + 4 + len(x.Subnet.raw)
	}
	if x.NSID != nil {
		n += 4 + len(x.NSID)
	}
	if x.Keepalive > 0 {
		n += 4 + 2
	}
	if x.Cookie != nil {
		n += 4 + len(x.Cookie)
	}
	return n
}

// Finish writes the header and, unless x is nil, the OPT record. It returns the dst passed to Start with the message
// appended. flags holds the header bits other than QR and the RCODE. The RCODE's upper bits go into the OPT record.
func (b *Builder) Finish(flags, rcode uint16, x *Extra) []byte {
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

// writeOPT writes the OPT record with its options.
func (b *Builder) writeOPT(rcode uint16, x *Extra) {
	end := b.limit + x.Reserve()
	var do byte
	if x.DO {
		do = 0x80
	}
	if x.CO {
		do |= 0x40
	}
	at := len(b.buf)
	buf := append(b.buf, 0, 0, typeOPT, byte(x.Size>>8), byte(x.Size), byte(rcode>>4), 0, do, 0, 0, 0)
	if s := x.Subnet; s != nil {
		buf = append(buf, 0, optionECS, 0, byte(4+len(s.raw)), byte(s.Family>>8), byte(s.Family), s.Source, x.Scope)
		buf = append(buf, s.raw...)
	}
	b.buf = buf
	if x.NSID != nil {
		b.writeOptionHeader(optionNSID, len(x.NSID))
		b.buf = append(b.buf, x.NSID...)
	}
	if x.Keepalive > 0 {
		b.writeOptionHeader(optionKeepalive, 2)
		b.buf = append(b.buf, byte(x.Keepalive>>8), byte(x.Keepalive))
	}
	if x.Cookie != nil {
		b.writeOptionHeader(optionCookie, len(x.Cookie))
		b.buf = append(b.buf, x.Cookie...)
	}
	if x.EDE != 0 && b.Len()+6 <= min(end, x.EDELimit) {
		b.writeOptionHeader(optionEDE, 2)
		b.buf = append(b.buf, byte(x.EDE>>8), byte(x.EDE))
	}
	if x.PadTo > 0 {
		b.writePadding(x.PadTo, end)
	}
	binary.BigEndian.PutUint16(b.buf[at+9:], uint16(len(b.buf)-at-11))
	b.counts[Additional]++
}

// writePadding writes the Padding option, which is all zeros and comes last in the message (RFC 7830 section 3). end is
// the size limit.
func (b *Builder) writePadding(block, end int) {
	bare := b.Len() + 4
	if bare > end {
		return
	}
	n := min((bare+block-1)/block*block, end) - bare
	b.writeOptionHeader(optionPadding, n)
	b.buf = append(b.buf, make([]byte, n)...)
}

// writeOptionHeader writes the code and length of an EDNS option.
func (b *Builder) writeOptionHeader(code, n int) {
	b.buf = append(b.buf, byte(code>>8), byte(code), byte(n>>8), byte(n))
}

// HeaderOnly appends a response to q that consists of a header only.
func HeaderOnly(dst []byte, q *Query, rcode uint16) []byte {
	flags := FlagQR | uint16(q.Opcode)<<11 | q.Flags&FlagRD | rcode
	return append(dst, byte(q.ID>>8), byte(q.ID), byte(flags>>8), byte(flags), 0, 0, 0, 0, 0, 0, 0, 0)
}

// Packed writes answer records from [Pack], each of stride bytes, with the given owner and TTL. It writes all or none,
// and reports which.
func (b *Builder) Packed(owner Ref, ttl uint32, packed []byte, stride int) bool {
	if owner.Off == 0 {
		return false // pointers cannot reach the owner; the caller uses RRset
	}
	if b.Room() < len(packed) {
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

// Ready writes n answer records from [AppendPacked] unchanged, so the question's name owns them. It writes all or none,
// and reports which.
func (b *Builder) Ready(records string, n int) bool {
	if b.Room() < len(records) {
		return false
	}
	b.buf = append(b.buf, records...)
	b.counts[Answer] += uint16(n)
	return true
}

// Repacked writes records from [AppendPacked] with another owner and TTL. It writes all or none, and reports which.
func (b *Builder) Repacked(s Section, owner Ref, ttl uint32, records []byte) bool {
	m := b.Mark()
	for len(records) > 0 {
		size := 12 + int(binary.BigEndian.Uint16(records[10:]))
		if b.writeOwner(&owner); b.Room() < size-2 {
			b.Back(m)
			return false
		}
		at := len(b.buf)
		b.buf, records = append(b.buf, records[2:size]...), records[size:]
		binary.BigEndian.PutUint32(b.buf[at+4:], ttl)
		b.counts[s]++
	}
	return true
}

// Retimed writes answer records from [AppendPacked] with another TTL. The caller must ensure that they fit.
func (b *Builder) Retimed(ttl uint32, records []byte) {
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
	if b.Room() < AddressLen {
		return false
	}
	b.buf = append(b.buf, 0xc0, HeaderLen, 0, typeA, 0, byte(ClassIN), byte(ttl>>24), byte(ttl>>16), byte(ttl>>8), byte(ttl), 0, 4, a[0], a[1], a[2], a[3])
	b.counts[Answer]++
	return true
}

// Led writes a CNAME record from [Alias], and one A record for its target. It writes both or neither, and reports
// which.
func (b *Builder) Led(cname string, ttl uint32, a [4]byte) bool {
	at := b.Len()
	if b.Room() < len(cname)+AddressLen {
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

// Plain reports whether records of a type can be packed in advance and copied into any answer: their RDATA has no
// compressible names, and they need no further processing, as DNAME, SVCB and HTTPS do.
func Plain(typ uint16) bool {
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
