package wire

import "encoding/binary"

// OPT holds the contents of a response's OPT record (RFC 6891 section 6.1), which is written only if the query had
// one.
type OPT struct {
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
func (x *OPT) Reserve() int {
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

// writeOPT writes the OPT record with its options.
func (b *Builder) writeOPT(rcode uint16, x *OPT) {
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
