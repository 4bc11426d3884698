package wire

import "encoding/binary"

// Extra is what the OPT record of a response says (RFC 6891 section 6.1). It
// is written only if the query had one.
type Extra struct {
	Size      uint16  // the largest UDP packet this server takes
	DO        bool    // copied from the query (RFC 3225 section 3)
	CO        bool    // RFC 9824 section 5.1
	Subnet    *Subnet // the query's, echoed with Scope (RFC 7871 section 7.2.1); nil for none
	Scope     uint8   // SCOPE PREFIX-LENGTH, in bits
	NSID      []byte  // RFC 5001; nil for none
	Keepalive uint16  // idle timeout in units of 100 ms (RFC 7828); 0 for none
	Cookie    []byte  // client's and server's cookie (RFC 7873); nil for none
	// EDE is an extended error (RFC 8914), 0 for none. It is the first to go:
	// it is left out when it does not fit, or makes the message larger than EDELimit.
	EDE      uint16
	EDELimit int
	// PadTo makes the message a multiple of so many octets, as far as the limit lets
	// it (RFC 7830); 0 adds no padding. Records come before it: none is left out for it.
	PadTo int
}

// Reserve is how many octets Finish adds for the OPT record, without EDE and padding.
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

// Finish writes the header and the OPT record (x nil: none) and gives the
// whole of dst as handed to Start with the message after it. flags are the
// header bits besides QR and the RCODE, whose upper bits go into the OPT.
func (b *Builder) Finish(flags, rcode uint16, x *Extra) []byte {
	if x != nil {
		b.opt(rcode, x)
	}
	h := b.buf[b.start:]
	binary.BigEndian.PutUint16(h[2:], FlagQR|flags|rcode&0xf)
	binary.BigEndian.PutUint16(h[6:], b.counts[Answer])
	binary.BigEndian.PutUint16(h[8:], b.counts[Authority])
	binary.BigEndian.PutUint16(h[10:], b.counts[Additional])
	return b.buf
}

func (b *Builder) opt(rcode uint16, x *Extra) {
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
		b.option(optionNSID, len(x.NSID))
		b.buf = append(b.buf, x.NSID...)
	}
	if x.Keepalive > 0 {
		b.option(optionKeepalive, 2)
		b.buf = append(b.buf, byte(x.Keepalive>>8), byte(x.Keepalive))
	}
	if x.Cookie != nil {
		b.option(optionCookie, len(x.Cookie))
		b.buf = append(b.buf, x.Cookie...)
	}
	if x.EDE != 0 && b.Len()+6 <= min(end, x.EDELimit) {
		b.option(optionEDE, 2)
		b.buf = append(b.buf, byte(x.EDE>>8), byte(x.EDE))
	}
	if x.PadTo > 0 {
		b.pad(x.PadTo, end)
	}
	binary.BigEndian.PutUint16(b.buf[at+9:], uint16(len(b.buf)-at-11))
	b.counts[Additional]++
}

// pad adds the Padding option, which is the last thing in the message and all zeros (RFC 7830 section 3).
func (b *Builder) pad(block, end int) {
	bare := b.Len() + 4
	if bare > end {
		return
	}
	n := min((bare+block-1)/block*block, end) - bare
	b.option(optionPadding, n)
	b.buf = append(b.buf, make([]byte, n)...)
}

func (b *Builder) option(code, n int) {
	b.buf = append(b.buf, byte(code>>8), byte(code), byte(n>>8), byte(n))
}

// HeaderOnly appends a response of nothing but a header.
func HeaderOnly(dst []byte, q *Query, rcode uint16) []byte {
	flags := FlagQR | uint16(q.Opcode)<<11 | q.Flags&FlagRD | rcode
	return append(dst, byte(q.ID>>8), byte(q.ID), byte(flags>>8), byte(flags), 0, 0, 0, 0, 0, 0, 0, 0)
}

// Packed writes records that were packed ahead: each of stride octets, owned
// by a pointer to the question, as Pack made them. Owner and TTL are put right
// where they differ. Like RRset it writes all or none.
func (b *Builder) Packed(owner Ref, ttl uint32, packed []byte, stride int) bool {
	if owner.Off == 0 {
		return false // out of reach of pointers; the caller uses RRset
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

// Ready writes n records that are as they have to be: AppendPacked made them, for the question's name. Like RRset it writes all or none.
func (b *Builder) Ready(records string, n int) bool {
	if b.Room() < len(records) {
		return false
	}
	b.buf = append(b.buf, records...)
	b.counts[Answer] += uint16(n)
	return true
}

// Repacked writes records that AppendPacked made, with another owner and TTL. Like RRset it writes all or none.
func (b *Builder) Repacked(s Section, owner Ref, ttl uint32, records []byte) bool {
	m := b.Mark()
	for len(records) > 0 {
		size := 12 + int(binary.BigEndian.Uint16(records[10:]))
		if b.owner(&owner); b.Room() < size-2 {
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

// Retimed writes answers that AppendPacked made, with another TTL. The caller makes sure that there is room.
func (b *Builder) Retimed(ttl uint32, records []byte) {
	at := len(b.buf)
	b.buf = append(b.buf, records...)
	for i := 0; i < len(records); i += 12 + int(binary.BigEndian.Uint16(records[i+10:])) {
		binary.BigEndian.PutUint32(b.buf[at+i+6:], ttl)
		b.counts[Answer]++
	}
}

// AddressLen is how many octets Address writes.
const AddressLen = 16

// Address writes an A record of the question's name, if it fits.
func (b *Builder) Address(ttl uint32, a [4]byte) bool {
	if b.Room() < AddressLen {
		return false
	}
	b.buf = append(b.buf, 0xc0, HeaderLen, 0, typeA, 0, byte(ClassIN), byte(ttl>>24), byte(ttl>>16), byte(ttl>>8), byte(ttl), 0, 4, a[0], a[1], a[2], a[3])
	b.counts[Answer]++
	return true
}

// Led writes a CNAME, which Alias made, and the one address that it leads to: both, if they fit.
func (b *Builder) Led(cname string, ttl uint32, a [4]byte) bool {
	at := b.Len()
	if b.Room() < len(cname)+AddressLen {
		return false
	}
	b.buf = append(b.buf, cname...)
	owner := at + 12 // where the CNAME has its target
	if cname[12] >= 0xc0 {
		owner = int(cname[12]&0x3f)<<8 | int(cname[13])
	}
	b.buf = append(b.buf, 0xc0|byte(owner>>8), byte(owner), 0, typeA, 0, byte(ClassIN), byte(ttl>>24), byte(ttl>>16), byte(ttl>>8), byte(ttl), 0, 4, a[0], a[1], a[2], a[3])
	b.counts[Answer] += 2
	return true
}

// Plain says whether RDATA of a type stands for itself: no name in it may be compressed, and it leads nowhere.
func Plain(typ uint16) bool {
	switch typ {
	case typeDNAME, typeSVCB, typeHTTPS:
		return false
	}
	return int(typ) >= len(rdataForm) || rdataForm[typ].names == 0
}

// AppendPacked appends records of class IN that are owned by a pointer to the question.
func AppendPacked(b []byte, typ uint16, ttl uint32, data [][]byte) []byte {
	for _, d := range data {
		b = append(b, 0xc0, HeaderLen, byte(typ>>8), byte(typ), 0, byte(ClassIN))
		b = binary.BigEndian.AppendUint32(b, ttl)
		b = binary.BigEndian.AppendUint16(b, uint16(len(d)))
		b = append(b, d...)
	}
	return b
}

// Pack makes records for Packed out of RDATA of one length, and says how long each is.
func Pack(typ uint16, data [][]byte) (packed []byte, stride int) {
	if len(data) > 0 {
		stride = 12 + len(data[0])
	}
	return AppendPacked(nil, typ, 0, data), stride
}
