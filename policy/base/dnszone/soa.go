package dnszone

import (
	"bytes"
	"encoding/binary"
)

// serialFromEnd is the offset of the serial from the end of SOA RDATA (RFC 1035 section 3.3.13).
const serialFromEnd = 20

// Serial returns the serial in the zone's own SOA record, or 0 if it has none.
func (z *Zone) Serial() uint32 {
	soa := z.SOA()
	if soa == nil || len(soa.Data[0]) < serialFromEnd {
		return 0
	}
	return binary.BigEndian.Uint32(soa.Data[0][len(soa.Data[0])-serialFromEnd:])
}

// WithSerial returns a copy of SOA RDATA with another serial. ok is false if the RDATA is too short to have one.
func WithSerial(rdata []byte, serial uint32) (data []byte, ok bool) {
	if len(rdata) < serialFromEnd {
		return nil, false
	}
	data = bytes.Clone(rdata)
	binary.BigEndian.PutUint32(data[len(data)-serialFromEnd:], serial)
	return data, true
}

// SerialAfter reports whether serial a is later than b (RFC 1982).
func SerialAfter(a, b uint32) bool { return int32(a-b) > 0 }

// SOATimers are the fields of an SOA record that drive a secondary. Durations are in seconds.
type SOATimers struct {
	Serial  uint32 `json:"serial"`
	Refresh uint32 `json:"refresh"`
	Retry   uint32 `json:"retry"`
	Expire  uint32 `json:"expire"`
}

// ReadSOATimers parses well-formed SOA RDATA. It bounds the timers, so a zone cannot expire before its first retry.
func ReadSOATimers(rdata []byte) SOATimers {
	const fourWeeks = 28 * 24 * 3600
	field := func(i int) uint32 { return binary.BigEndian.Uint32(rdata[len(rdata)-serialFromEnd+4*i:]) }
	refresh, retry := min(max(field(1), 1), fourWeeks), min(max(field(2), 1), fourWeeks)
	return SOATimers{Serial: field(0), Refresh: refresh, Retry: retry, Expire: max(field(3), refresh+retry, 3)}
}
