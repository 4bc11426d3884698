package zonefile

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// WireRecord is a record of a DNS message, with its names uncompressed.
type WireRecord struct {
	Name dnszone.Name
	Type uint16
	TTL  uint32
	Data []byte
}

var errMalformed = errors.New("the DNS message is malformed")

// ReadAnswers returns the answer section of a message. Unlike unpacking and packing with miekg/dns, it keeps each
// record's data byte for byte, which its signature depends on.
func ReadAnswers(msg []byte) ([]WireRecord, error) {
	r := messageReader{msg: msg}
	header := r.take(12)
	var scratch [dnszone.MaxNameLength]byte
	for n := binary.BigEndian.Uint16(header[4:]); n > 0 && !r.broken; n-- {
		r.name(scratch[:0])
		r.take(4)
	}

	count := int(binary.BigEndian.Uint16(header[6:]))
	records := make([]WireRecord, 0, min(count, len(msg)/rrHeaderLen))
	for range count {
		owner, fixed := r.name(scratch[:0]), r.take(10)
		end := r.at + int(binary.BigEndian.Uint16(fixed[8:]))
		if r.broken || end > len(msg) || binary.BigEndian.Uint16(fixed[2:]) != dns.ClassINET {
			return nil, errMalformed
		}

		rr := WireRecord{Name: ownerName(owner), Type: binary.BigEndian.Uint16(fixed), TTL: binary.BigEndian.Uint32(fixed[4:])}
		if rr.TTL > dnszone.MaxTTL { // RFC 2181 section 8
			rr.TTL = 0
		}

		data := messageReader{msg: msg[:end], at: r.at}
		rr.Data = data.rdata(rr.Type)
		if data.broken || !wellFormed(rr.Type, rr.Data) {
			return nil, fmt.Errorf("the %s record of %s is malformed", TypeString(rr.Type), rr.Name)
		}
		records, r.at = append(records, rr), end
	}

	if r.broken {
		return nil, errMalformed
	}
	return records, nil
}

// wellFormed reports whether data is valid RDATA of a type that a zone can hold.
func wellFormed(typ uint16, data []byte) bool {
	switch typ {
	case dnszone.TypeA:
		return len(data) == 4
	case dnszone.TypeAAAA:
		return len(data) == 16
	}
	return CheckStorable(typ) == nil && validate(typ, data) == nil
}

// A messageReader reads a DNS message in wire format. It sets broken if the message is malformed.
type messageReader struct {
	msg    []byte
	at     int
	broken bool
}

// take returns the next n bytes, or zeros if the message ends first.
func (r *messageReader) take(n int) []byte {
	if r.at+n > len(r.msg) {
		r.broken = true
		return make([]byte, n)
	}
	r.at += n
	return r.msg[r.at-n : r.at]
}

// name appends the next name. Each pointer must lead further back, so there can be no loop.
func (r *messageReader) name(out []byte) []byte {
	start := len(out)
	earliest := r.at
	resume := 0

	for !r.broken {
		n := int(r.take(1)[0])
		if n >= 0xc0 {
			to := n&0x3f<<8 | int(r.take(1)[0])
			if resume == 0 {
				resume = r.at
			}
			r.broken = r.broken || to >= earliest
			earliest = min(earliest, to)
			r.at = earliest
			continue
		}

		out = append(append(out, byte(n)), r.take(n)...)
		r.broken = r.broken || n > 63 || len(out)-start > dnszone.MaxNameLength
		if n == 0 {
			break
		}
	}

	if resume != 0 {
		r.at = resume
	}
	return out
}

// rdata reads to the end, expanding the names that servers may compress (RFC 3597 section 4).
func (r *messageReader) rdata(typ uint16) []byte {
	l := nameLayouts[typ]
	out := append(make([]byte, 0, len(r.msg)-r.at), r.take(l.skip)...)
	if typ == dns.TypeNAPTR {
		out, l.count = append(out, r.take(4)...), 1
		for range 3 {
			n := r.take(1)[0]
			out = append(append(out, n), r.take(int(n))...)
		}
	}

	for range l.count {
		out = r.name(out)
	}
	return append(out, r.msg[r.at:]...)
}
