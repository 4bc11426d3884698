package sign

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const (
	classIN = 1
	typeA6  = 38
)

// rdataLayout locates the domain names in RDATA: they follow a number of fixed bytes and a number of character strings.
type rdataLayout struct{ fixed, strings, names int }

// lowercased lists the types whose names are signed in lower case (RFC 4034 section 6.2, RFC 6840 section 5.1).
// The list is closed: later types, such as HTTPS, keep their case (RFC 3597 section 7).
var lowercased = [...]rdataLayout{
	2:  {names: 1},                       // NS
	3:  {names: 1},                       // MD
	4:  {names: 1},                       // MF
	5:  {names: 1},                       // CNAME
	6:  {names: 2},                       // SOA
	7:  {names: 1},                       // MB
	8:  {names: 1},                       // MG
	9:  {names: 1},                       // MR
	12: {names: 1},                       // PTR
	14: {names: 2},                       // MINFO
	15: {fixed: 2, names: 1},             // MX
	17: {names: 2},                       // RP
	18: {fixed: 2, names: 1},             // AFSDB
	21: {fixed: 2, names: 1},             // RT
	24: {fixed: 18, names: 1},            // SIG
	26: {fixed: 2, names: 2},             // PX
	30: {names: 1},                       // NXT
	33: {fixed: 6, names: 1},             // SRV
	35: {fixed: 4, strings: 3, names: 1}, // NAPTR
	36: {fixed: 2, names: 1},             // KX
	38: {fixed: 17, names: 1},            // A6, less the bytes of its prefix
	39: {names: 1},                       // DNAME
}

// appendCanonical appends an RRset in the form and order that signatures cover (RFC 4034 sections 6.2 and 6.3).
func appendCanonical(b []byte, owner dnszone.Name, set dnszone.RRset) []byte {
	records := make([][]byte, len(set.Data))
	for i, data := range set.Data {
		records[i] = canonicalRDATA(set.Type, data)
	}

	slices.SortFunc(records, bytes.Compare)
	for _, data := range slices.CompactFunc(records, bytes.Equal) {
		b = append(b, owner...)
		b = binary.BigEndian.AppendUint16(b, set.Type)
		b = binary.BigEndian.AppendUint16(b, classIN)
		b = binary.BigEndian.AppendUint32(b, set.TTL)
		b = binary.BigEndian.AppendUint16(b, uint16(len(data)))
		b = append(b, data...)
	}
	return b
}

// canonicalRDATA returns RDATA with its names in lower case. It tolerates truncated data.
func canonicalRDATA(typ uint16, data []byte) []byte {
	if int(typ) >= len(lowercased) || lowercased[typ].names == 0 || len(data) == 0 {
		return data
	}

	left := lowercased[typ]
	at := left.fixed
	if typ == typeA6 {
		at -= int(min(data[0], 128)) / 8
	}

	for ; left.strings > 0 && at < len(data); left.strings-- {
		at += 1 + int(data[at])
	}

	end := at
	for ; left.names > 0 && end < len(data); end += 1 + int(data[end]) {
		if data[end] == 0 {
			left.names--
		}
	}

	data = bytes.Clone(data)
	for ; at < min(end, len(data)); at++ {
		if c := data[at]; 'A' <= c && c <= 'Z' { // label lengths are below 'A'
			data[at] += 'a' - 'A'
		}
	}
	return data
}
