package tsig

import (
	"bytes"
	"encoding/binary"

	"github.com/miekg/dns"
	"golang.org/x/crypto/cryptobyte"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const (
	headerLen     = 12
	arcountOffset = 10
	fixedLen      = 10 // type, class, TTL and length of a record
)

var be = binary.BigEndian

// record is a TSIG record (RFC 8945 section 4.2).
type record struct {
	key, algorithm  dnszone.Name
	time            uint64
	fudge, id, code uint16
	mac, other      []byte
}

// splitTSIG returns a message as it was before it was signed, and its TSIG record, which is nil if it has none.
func splitTSIG(msg []byte) ([]byte, *record, error) {
	if len(msg) < headerLen {
		return nil, nil, Malformed
	}

	off := headerLen
	for range be.Uint16(msg[4:]) {
		off = skipName(msg, off) + 4
		if off > len(msg) {
			return nil, nil, Malformed
		}
	}

	additional := be.Uint16(msg[arcountOffset:])
	for left := int(be.Uint16(msg[6:])) + int(be.Uint16(msg[8:])) + int(additional); left > 0; left-- {
		start, fixed := off, skipName(msg, off)
		if fixed+fixedLen > len(msg) {
			return nil, nil, Malformed
		}

		off = fixed + fixedLen + int(be.Uint16(msg[fixed+8:]))
		if off > len(msg) {
			return nil, nil, Malformed
		}
		if be.Uint16(msg[fixed:]) != dns.TypeTSIG {
			continue
		}

		r := parseRecord(msg[:off], start, fixed)
		if r == nil || left > 1 || additional == 0 {
			return nil, nil, Malformed
		}

		bare := bytes.Clone(msg[:start])
		be.PutUint16(bare[arcountOffset:], additional-1)
		return bare, r, nil
	}

	return msg, nil, nil
}

// skipName returns the offset after the name at off. For a truncated message, that is at or past the end.
func skipName(msg []byte, off int) int {
	for off < len(msg) && msg[off] != 0 {
		if msg[off] >= 0xc0 {
			return off + 2
		}
		off += 1 + int(msg[off])
	}
	return off + 1
}

// parseRecord parses the TSIG record that ends msg, or returns nil if it is malformed. start and fixed are the offsets
// of its name and its type.
func parseRecord(msg []byte, start, fixed int) *record {
	r := &record{key: nameAt(msg, start), algorithm: nameAt(msg, fixed+fixedLen)}
	if r.key == "" || r.algorithm == "" || be.Uint16(msg[fixed+2:]) != dns.ClassANY || be.Uint32(msg[fixed+4:]) != 0 {
		return nil
	}

	rest := cryptobyte.String(bytes.Clone(msg[skipName(msg, fixed+fixedLen):]))
	ok := rest.ReadUint48(&r.time) && rest.ReadUint16(&r.fudge) && rest.ReadUint16LengthPrefixed((*cryptobyte.String)(&r.mac)) &&
		rest.ReadUint16(&r.id) && rest.ReadUint16(&r.code) && rest.ReadUint16LengthPrefixed((*cryptobyte.String)(&r.other))
	if !ok || !rest.Empty() {
		return nil
	}
	return r
}

// nameAt returns the name at off, or "" if it is malformed.
func nameAt(msg []byte, off int) dnszone.Name {
	text, _, err := dns.UnpackDomainName(msg, off)
	if err != nil {
		return ""
	}
	name, _ := dnszone.ParseName(text)
	return name
}

// appendTime appends t as a 48-bit number.
func appendTime(b []byte, t uint64) []byte {
	return be.AppendUint32(be.AppendUint16(b, uint16(t>>32)), uint32(t))
}

// appendLengthPrefixed appends data after its 16-bit length.
func appendLengthPrefixed(b, data []byte) []byte {
	return append(be.AppendUint16(b, uint16(len(data))), data...)
}

// appendTimers appends the record's Time Signed and Fudge fields.
func (r *record) appendTimers(b []byte) []byte {
	return be.AppendUint16(appendTime(b, r.time), r.fudge)
}

// variables returns the fields of the record that a signature covers (RFC 8945 section 4.3.3).
func (r *record) variables() []byte {
	b := append([]byte(r.key), 0, dns.ClassANY, 0, 0, 0, 0)
	b = r.appendTimers(append(b, r.algorithm...))
	return appendLengthPrefixed(be.AppendUint16(b, r.code), r.other)
}

// pack returns the whole TSIG record in wire format.
func (r *record) pack() []byte {
	data := appendLengthPrefixed(r.appendTimers([]byte(r.algorithm)), r.mac)
	data = appendLengthPrefixed(be.AppendUint16(be.AppendUint16(data, r.id), r.code), r.other)
	return appendLengthPrefixed(append([]byte(r.key), 0, byte(dns.TypeTSIG), 0, dns.ClassANY, 0, 0, 0, 0), data)
}
