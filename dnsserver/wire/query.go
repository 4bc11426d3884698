package wire

import (
	"encoding/binary"
	"net/netip"
)

// ParseResult is the result of parsing a packet, which determines how the server responds.
type ParseResult uint8

// The results of parsing. They replace the MsgAcceptFunc of servers built on miekg/dns, which decides from the header
// before anything is unpacked.
const (
	// Drop means that the packet must not be answered: it is shorter than a header, or is itself a response, and
	// answering that could start a loop (D-20).
	Drop ParseResult = iota
	// Malformed gets a header-only FORMERR. The packet has no question and no cookie, several questions (RFC 9619),
	// names or records that overrun it, or a second OPT record (D-21 to D-25).
	Malformed
	// OtherOpcode means an opcode other than QUERY, which gets a header-only response (D-07, D-27, D-28).
	OtherOpcode
	// BadOption means a complete query with a malformed EDNS option. It gets FORMERR with the question and OPT (D-61,
	// D-71).
	BadOption
	// NoQuestion means a query that only requests a server cookie (RFC 7873 section 5.4, D-23).
	NoQuestion
	// OK means a well-formed query.
	OK
)

// Query is a parsed query. Its slices point into the packet.
type Query struct {
	ID     uint16
	Flags  uint16 // the header's third and fourth bytes
	Opcode uint8
	Signed bool // there is a TSIG record

	Name     []byte // of the question: wire format, original case, never compressed
	Labels   uint8  // of Name, without the root
	Type     uint16
	Class    uint16
	Question []byte // name, type and class, exactly as sent

	EDNS    bool // there is an OPT record
	UDPSize uint16
	Version uint8
	DO      bool
	CO      bool // the client accepts NXDOMAIN with a compact denial (RFC 9824 section 5.1)

	Subnet    Subnet
	Cookie    []byte // the option's data: 8 or 16 to 40 bytes (RFC 7873 section 4); nil if absent
	NSID      bool
	Keepalive bool
	Padding   bool // the option is present, with any length (RFC 7830)
}

// Subnet is an EDNS Client Subnet option (RFC 7871 section 6).
type Subnet struct {
	Present bool
	Family  uint16 // 1 IPv4, 2 IPv6; 0 only with Source 0
	Source  uint8  // SOURCE PREFIX-LENGTH, in bits
	Addr    netip.Addr
	raw     []byte // the address bytes as sent
}

// Parse parses a packet into q, replacing its contents. Bytes after the message are ignored (D-26). After Malformed and
// OtherOpcode, only q's ID, Flags and Opcode are valid.
func (q *Query) Parse(msg []byte) ParseResult {
	*q = Query{}
	if len(msg) < HeaderLen {
		return Drop
	}

	q.ID = binary.BigEndian.Uint16(msg)
	q.Flags = binary.BigEndian.Uint16(msg[2:])
	q.Opcode = uint8(q.Flags >> 11 & 0xf)
	if q.Flags&FlagQR != 0 {
		return Drop
	}
	if q.Opcode != OpcodeQuery {
		return OtherOpcode
	}

	switch binary.BigEndian.Uint16(msg[4:]) {
	case 0:
		if q.parseRecords(msg, HeaderLen) != OK || q.Cookie == nil {
			return Malformed
		}
		return NoQuestion
	case 1:
	default:
		return Malformed
	}

	off, labels := scanQuestionName(msg)
	if off < 0 || off+4 > len(msg) {
		return Malformed
	}

	q.Name, q.Labels = msg[HeaderLen:off:off], labels
	q.Type = binary.BigEndian.Uint16(msg[off:])
	q.Class = binary.BigEndian.Uint16(msg[off+2:])
	q.Question = msg[HeaderLen : off+4 : off+4]
	return q.parseRecords(msg, off+4)
}

const typeTSIG = 250

// parseRecords scans the records after the question for OPT and TSIG, and skips all others.
func (q *Query) parseRecords(msg []byte, off int) ParseResult {
	before := int(binary.BigEndian.Uint16(msg[6:])) + int(binary.BigEndian.Uint16(msg[8:]))
	count := before + int(binary.BigEndian.Uint16(msg[10:]))
	verdict := OK
	for i := range count {
		start := off
		off = skipName(msg, off)
		if off < 0 || off+10 > len(msg) {
			return Malformed
		}

		h := msg[off:]
		end := off + 10 + int(binary.BigEndian.Uint16(h[8:]))
		if end > len(msg) {
			return Malformed
		}

		if binary.BigEndian.Uint16(h) == typeOPT {
			// At most one, in the additional section, owned by the root (RFC 6891 section 6.1.1).
			if q.EDNS || i < before || off != start+1 || msg[start] != 0 {
				return Malformed
			}

			q.EDNS = true
			q.UDPSize = binary.BigEndian.Uint16(h[2:])
			q.Version = h[5]
			q.DO, q.CO = h[6]&0x80 != 0, h[6]&0x40 != 0
			if verdict = q.parseOptions(msg[off+10 : end]); verdict == Malformed {
				return Malformed
			}
		}

		q.Signed = q.Signed || binary.BigEndian.Uint16(h) == typeTSIG
		off = end
	}

	return verdict
}

// parseOptions parses the options of the OPT record.
func (q *Query) parseOptions(data []byte) ParseResult {
	verdict := OK
	for len(data) > 0 {
		if len(data) < 4 {
			return Malformed
		}

		code, n := binary.BigEndian.Uint16(data), int(binary.BigEndian.Uint16(data[2:]))
		if 4+n > len(data) {
			return Malformed
		}

		value := data[4 : 4+n : 4+n]
		data = data[4+n:]
		if q.Version != 0 {
			continue // options have no known meaning in other versions
		}

		switch code {
		case optionECS:
			if q.Subnet.Present || !q.Subnet.parse(value) {
				verdict = BadOption
			}
		case optionCookie:
			if q.Cookie != nil {
				break // all but the first are ignored (RFC 7873 section 5.2)
			}
			if n != 8 && (n < 16 || n > 40) {
				verdict = BadOption
			}
			q.Cookie = value
		case optionNSID:
			q.NSID = true
		case optionKeepalive:
			q.Keepalive = true
		case optionPadding:
			q.Padding = true
		}
	}

	return verdict
}

// parse parses a query's ECS option data, and reports whether it is well formed. Family 0 is valid only with SOURCE 0:
// dig sends that for +subnet=0, and BIND accepts it too.
func (s *Subnet) parse(value []byte) bool {
	if len(value) < 4 || value[3] != 0 {
		return false // SCOPE must be 0 in queries (RFC 7871 section 6)
	}

	s.Family = binary.BigEndian.Uint16(value)
	s.Source = value[2]
	s.raw = value[4:]

	var size int
	switch s.Family {
	case 0:
		size = 0
	case 1:
		size = 32
	case 2:
		size = 128
	default:
		return false
	}

	n := (int(s.Source) + 7) / 8
	if int(s.Source) > size || len(s.raw) != n {
		return false
	}
	if rest := s.Source % 8; rest != 0 && s.raw[n-1]<<rest != 0 {
		return false // bits beyond SOURCE must be 0
	}

	switch s.Family {
	case 1:
		var x uint32 // in a register: reading back a partial copy would stall the processor
		for _, b := range s.raw {
			x = x<<8 | uint32(b)
		}
		var a [4]byte
		binary.BigEndian.PutUint32(a[:], x<<(32-8*n))
		s.Addr = netip.AddrFrom4(a)
	case 2:
		var a [16]byte
		copy(a[:], s.raw)
		s.Addr = netip.AddrFrom16(a)
	}

	s.Present = true
	return true
}

// scanQuestionName returns the offset after the question's name, or -1 if it is malformed, and its number of labels.
// The name must not be compressed, because nothing precedes it to point to.
func scanQuestionName(msg []byte) (end int, labels uint8) {
	for off := HeaderLen; off < len(msg); labels++ {
		l := int(msg[off])
		if l == 0 {
			return off + 1, labels
		}
		off += 1 + l
		if l > 63 || off-HeaderLen >= 255 {
			break
		}
	}

	return -1, 0
}

// maxHops limits the compression pointers followed in one name. Each must point further back than the last, and no name
// has more labels than this.
const maxHops = 127

// skipName returns the offset after the name at off, or -1 if it is malformed.
func skipName(msg []byte, off int) int {
	end := -1
	hops := 0
	length := 1
	floor := off // pointers must point before the part that was read last
	for off < len(msg) {
		l := int(msg[off])
		switch {
		case l == 0:
			if end < 0 {
				end = off + 1
			}
			return end
		case l < 64:
			off += 1 + l
			length += 1 + l
			if length > 255 {
				return -1
			}
		case l >= 0xc0 && off+1 < len(msg):
			to := l&0x3f<<8 | int(msg[off+1])
			if end < 0 {
				end = off + 2
			}

			hops++
			if to >= floor || to < HeaderLen || hops > maxHops {
				return -1
			}
			off, floor = to, to
		default:
			return -1
		}
	}

	return -1
}
