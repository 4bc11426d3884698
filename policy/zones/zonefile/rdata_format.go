package zonefile

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// FormatRData returns the presentation form of uncompressed wire RDATA, with absolute names. [ParseRData] converts the
// result back to the same bytes. Where a type's own form cannot guarantee that, the result uses the \# form of RFC
// 3597. Malformed data of a known type gives a *apierr.Error of kind Invalid.
func FormatRData(typ uint16, rdata []byte) (string, error) {
	rr, err := unpack(typ, rdata)
	if err != nil {
		return "", asInvalid(err)
	}
	if text, ok := formatCommon(typ, rdata); ok {
		return text, nil
	}

	// miekg/dns takes quadratic time to format a HIP record.
	if rr != nil && typ != dns.TypeNULL && (typ != dns.TypeHIP || len(rdata) <= 4096) {
		text := trimEmptyParams(typ, strings.TrimSpace(strings.TrimPrefix(rr.String(), rr.Header().String())))
		if again, err := ParseRData(typ, text, dnszone.Root); err == nil && bytes.Equal(again, rdata) {
			return text, nil
		}
	}
	return strings.TrimSpace(`\# ` + strconv.Itoa(len(rdata)) + " " + hex.EncodeToString(rdata)), nil
}

// trimEmptyParams writes an SVCB parameter without a value as its key alone, because Knot DNS rejects
// no-default-alpn="".
func trimEmptyParams(typ uint16, text string) string {
	if typ != dns.TypeSVCB && typ != dns.TypeHTTPS {
		return text
	}

	fields, ok := splitFields(text)
	if !ok {
		return text
	}

	for i, f := range fields {
		fields[i] = strings.TrimSuffix(f, `=""`)
	}
	return strings.Join(fields, " ")
}

// formatCommon formats valid RDATA of the types that fieldEncoder handles. It returns false for other types.
func formatCommon(typ uint16, d []byte) (string, bool) {
	u16 := func(at int) string { return strconv.Itoa(int(binary.BigEndian.Uint16(d[at:]))) }
	switch typ {
	case dnszone.TypeA:
		return netip.AddrFrom4([4]byte(d)).String(), true
	case dnszone.TypeAAAA:
		return netip.AddrFrom16([16]byte(d)).String(), true
	case dnszone.TypeNS, dnszone.TypeCNAME, dnszone.TypeDNAME, dns.TypePTR:
		return nameText(d), true
	case dnszone.TypeMX:
		return u16(0) + " " + nameText(d[2:]), true
	case dnszone.TypeSRV:
		return u16(0) + " " + u16(2) + " " + u16(4) + " " + nameText(d[6:]), true
	case dnszone.TypeSOA:
		fields, numbers := soaText(d)
		return strings.Join(append(fields, numbers...), " "), true
	case dnszone.TypeTXT, dns.TypeSPF:
		return stringsText(d), true
	case dns.TypeCAA:
		tag := 2 + int(d[1])
		return strconv.Itoa(int(d[0])) + " " + string(d[2:tag]) + " " + quoted(d[tag:]), true
	case dns.TypeURI:
		return u16(0) + " " + u16(2) + " " + quoted(d[4:]), true
	}

	return "", false
}

// soaText returns the two names and five numbers of an SOA record as text.
func soaText(d []byte) (names, numbers []string) {
	for range 2 {
		n := nameLen(d)
		names = append(names, nameText(d[:n]))
		d = d[n:]
	}
	for ; len(d) >= 4; d = d[4:] {
		numbers = append(numbers, strconv.FormatUint(uint64(binary.BigEndian.Uint32(d)), 10))
	}
	return names, numbers
}

// stringsText formats a sequence of character-strings, each in quotes.
func stringsText(d []byte) string {
	var b strings.Builder
	for len(d) > 0 {
		if b.Len() > 0 {
			b.WriteByte(' ')
		}
		n := min(1+int(d[0]), len(d))
		b.WriteString(quoted(d[1:n]))
		d = d[n:]
	}
	return b.String()
}

// quoted returns d as a quoted string with master file escapes.
func quoted(d []byte) string {
	b := make([]byte, 0, len(d)+2)
	b = append(b, '"')
	for _, c := range d {
		switch {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c < ' ' || c >= 0x7f:
			b = fmt.Appendf(b, "\\%03d", c)
		default:
			b = append(b, c)
		}
	}

	return string(append(b, '"'))
}
