package zonefile

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// ParseRData converts one record's data from presentation form to uncompressed wire form. Relative names are completed
// with origin, and are errors if origin is "". Names keep their case. The \# form of RFC 3597 works for every type.
// Errors are *apierr.Error of kind Invalid.
func ParseRData(typ uint16, text string, origin dnszone.Name) ([]byte, error) {
	l := newTextLexer(text)
	e, f := l.next()
	var wire []byte
	if f == nil {
		wire, f = encodeRData(typ, e.tokens, []byte(origin), 1)
	}

	if f == nil {
		e, f = l.next()
		if len(e.tokens) > 0 {
			f = e.tokens[0].errorf("expected the data of only one record")
		}
	}

	if f != nil {
		return nil, f.invalid(TypeString(typ)+" data", "")
	}
	return wire, nil
}

// encodeRData converts the tokens of one record's data to wire form. line locates the error if there are no tokens.
func encodeRData(typ uint16, tokens []token, origin []byte, line int) ([]byte, *diagnostic) {
	if len(tokens) > 0 && tokens[0].text == `\#` && !tokens[0].quoted {
		return encodeGeneric(typ, tokens)
	}
	if len(tokens) == 0 && typ != dns.TypeAPL { // RFC 3123 section 4 allows an empty list
		return nil, diagnosticAt(line, 0, "the %s record has no data", TypeString(typ))
	}

	c := fieldEncoder{typ: typ, tokens: tokens, origin: origin}
	switch typ {
	case dnszone.TypeA, dnszone.TypeAAAA:
		c.addr(typ == dnszone.TypeA)
	case dnszone.TypeNS, dnszone.TypeCNAME, dnszone.TypeDNAME, dns.TypePTR:
		c.name()
	case dnszone.TypeMX:
		c.uint16("preference")
		c.name()
	case dnszone.TypeSRV:
		c.uint16("priority")
		c.uint16("weight")
		c.uint16("port")
		c.name()
	case dnszone.TypeSOA:
		c.soa()
	case dnszone.TypeTXT, dns.TypeSPF:
		c.strings()
	case dns.TypeCAA:
		c.caa()
	case dns.TypeURI:
		c.uint16("priority")
		c.uint16("weight")
		c.text("target")
	default:
		return encodeWithMiekg(typ, tokens, origin, line)
	}

	return c.done()
}

// A fieldEncoder encodes the RDATA of the common types, field by field. It stops at the first error.
type fieldEncoder struct {
	typ    uint16
	tokens []token
	origin []byte
	at     int
	out    []byte
	err    *diagnostic
}

// word consumes the next field, which must not be quoted. what names the field in errors.
func (e *fieldEncoder) word(what string) (token, bool) {
	switch {
	case e.err != nil:
		return token{}, false
	case e.at == len(e.tokens):
		last := e.tokens[e.at-1]
		e.err = last.errorf("the %s record lacks its %s", TypeString(e.typ), what)
		return token{}, false
	case e.tokens[e.at].quoted:
		e.err = e.tokens[e.at].errorf("the %s of type %s must not be quoted", what, TypeString(e.typ))
		return token{}, false
	}

	e.at++
	return e.tokens[e.at-1], true
}

// check records err, if it is not nil, at the position of t.
func (e *fieldEncoder) check(t token, err error) {
	if err != nil {
		e.err = t.errorf("%v", err)
	}
}

// addr encodes an IPv4 or IPv6 address.
func (e *fieldEncoder) addr(v4 bool) {
	t, ok := e.word("address")
	if !ok {
		return
	}

	a, err := netip.ParseAddr(t.text)
	if err != nil || a.Is4() != v4 || a.Zone() != "" {
		want := "IPv6 address like 2001:db8::1"
		if v4 {
			want = "IPv4 address like 192.0.2.1"
		}
		e.err = t.errorf("bad address %q: the %s record needs an %s", excerpt(t.text), TypeString(e.typ), want)
		return
	}
	e.out = append(e.out, a.AsSlice()...)
}

// name encodes a domain name.
func (e *fieldEncoder) name() {
	if t, ok := e.word("name"); ok {
		out, err := appendName(e.out, t.text, e.origin)
		e.check(t, err)
		e.out = out
	}
}

// uint16 encodes a 16-bit number.
func (e *fieldEncoder) uint16(what string) {
	if t, ok := e.word(what); ok {
		v, err := parseUint16(t.text, what)
		e.check(t, err)
		e.out = binary.BigEndian.AppendUint16(e.out, v)
	}
}

// soa encodes all fields of an SOA record.
func (e *fieldEncoder) soa() {
	e.name()
	e.name()
	if t, ok := e.word("serial"); ok {
		v, err := strconv.ParseUint(t.text, 10, 32)
		if err != nil {
			err = fmt.Errorf("bad serial %q: a number from 0 to 4294967295 is needed", excerpt(t.text))
		}
		e.check(t, err)
		e.out = binary.BigEndian.AppendUint32(e.out, uint32(v))
	}

	for _, what := range []string{"refresh", "retry", "expire", "minimum"} {
		if t, ok := e.word(what); ok {
			v, err := parseSeconds(t.text)
			if err != nil {
				err = fmt.Errorf("bad %s: %w", what, err)
			}
			e.check(t, err)
			e.out = binary.BigEndian.AppendUint32(e.out, v)
		}
	}
}

// strings encodes all tokens as character-strings (RFC 1035 section 3.3).
func (e *fieldEncoder) strings() {
	for _, t := range e.tokens {
		start := len(e.out)
		e.out = append(e.out, 0)
		e.appendUnescaped(t)

		n := len(e.out) - start - 1
		if e.err == nil && n > 255 {
			e.err = t.errorf("the string is %d bytes long; the limit is 255, so write several strings", n)
		}
		if e.err != nil {
			return
		}
		e.out[start] = byte(n)
	}
	e.at = len(e.tokens)
}

// appendUnescaped appends the bytes of a token, with escapes decoded and without a length prefix.
func (e *fieldEncoder) appendUnescaped(t token) {
	for i := 0; i < len(t.text); i++ {
		b := t.text[i]
		if b == '\\' {
			v, n, err := unescape(t.text[i:])
			if err != nil {
				e.err = t.errorf("the string has %v", err)
				return
			}
			b, i = v, i+n-1
		}
		e.out = append(e.out, b)
	}
}

// text encodes a quoted or unquoted string that fills the rest of the data.
func (e *fieldEncoder) text(what string) {
	if e.err != nil {
		return
	}
	if e.at == len(e.tokens) {
		e.err = e.tokens[e.at-1].errorf("the %s record lacks its %s", TypeString(e.typ), what)
		return
	}
	e.appendUnescaped(e.tokens[e.at])
	e.at++
}

// caa encodes all fields of a CAA record (RFC 8659 section 4.1).
func (e *fieldEncoder) caa() {
	if t, ok := e.word("flags"); ok {
		v, err := strconv.ParseUint(t.text, 10, 8)
		if err != nil {
			err = fmt.Errorf("bad flags %q: a number from 0 to 255 is needed", excerpt(t.text))
		}
		e.check(t, err)
		e.out = append(e.out, byte(v))
	}

	if e.err == nil && e.at < len(e.tokens) && e.tokens[e.at].quoted {
		e.tokens = slices.Clone(e.tokens)
		e.tokens[e.at].quoted = false // Knot DNS and NSD accept a quoted tag
	}

	if t, ok := e.word("tag"); ok {
		if !validCAATag([]byte(t.text)) {
			e.err = t.errorf("bad tag %q: 1 to 255 letters and digits are needed", excerpt(t.text))
			return
		}
		e.out = append(append(e.out, byte(len(t.text))), t.text...)
	}
	e.text("value")
}

// validCAATag reports whether tag has 1 to 255 letters and digits.
func validCAATag(tag []byte) bool {
	for _, c := range tag {
		if l := c | 0x20; !isDigit(c) && (l < 'a' || l > 'z') {
			return false
		}
	}
	return len(tag) > 0 && len(tag) <= 255
}

// done returns the encoded data, or an error if a field was invalid, tokens remain or the data is too long.
func (e *fieldEncoder) done() ([]byte, *diagnostic) {
	switch {
	case e.err != nil:
		return nil, e.err
	case e.at < len(e.tokens):
		t := e.tokens[e.at]
		return nil, t.errorf("unexpected %q after the data of the %s record", excerpt(t.text), TypeString(e.typ))
	case len(e.out) > dnszone.MaxRDataLength:
		return nil, e.tokens[0].errorf("the data is %d bytes long; the limit is %d", len(e.out), dnszone.MaxRDataLength)
	}
	return e.out, nil
}

// encodeGeneric encodes data in the form \# LENGTH HEX... (RFC 3597 section 5).
func encodeGeneric(typ uint16, tokens []token) ([]byte, *diagnostic) {
	if len(tokens) < 2 {
		return nil, tokens[0].errorf(`\# needs the length of the data and the data in hex`)
	}

	n, err := parseUint16(tokens[1].text, "length")
	if err != nil {
		return nil, tokens[1].errorf("%v", err)
	}

	var digits strings.Builder
	for _, t := range tokens[2:] {
		if i := strings.IndexFunc(t.text, func(r rune) bool { return !strings.ContainsRune("0123456789abcdefABCDEF", r) }); i >= 0 || t.quoted {
			return nil, t.errorf("%q is not hex", excerpt(t.text))
		}
		digits.WriteString(t.text)
	}

	if digits.Len() != 2*int(n) {
		return nil, tokens[1].errorf("the data has %d hex digits, but its declared length of %d bytes needs %d", digits.Len(), n, 2*int(n))
	}

	wire, err := hex.DecodeString(digits.String())
	if err == nil {
		err = validate(typ, wire)
	}
	if err != nil {
		return nil, tokens[1].errorf("%v", err)
	}
	return wire, nil
}

// validate returns an error unless wire is valid RDATA for its type: complete, without compression pointers, and
// unchanged by unpacking and packing it.
func validate(typ uint16, wire []byte) error {
	_, err := unpack(typ, wire)
	return err
}

// unpack validates RDATA and returns it as a miekg/dns record. The record is nil for unknown types, CAA and URI.
func unpack(typ uint16, wire []byte) (dns.RR, error) {
	if len(wire) > dnszone.MaxRDataLength {
		return nil, fmt.Errorf("the data is %d bytes long; the limit is %d", len(wire), dnszone.MaxRDataLength)
	}

	switch _, known := dns.TypeToRR[typ]; {
	case !known:
		return nil, nil
	case typ == dns.TypeCAA || typ == dns.TypeURI: // miekg/dns packs these only up to about 1,000 bytes
		good := len(wire) >= 4
		if typ == dns.TypeCAA {
			good = len(wire) > 2 && len(wire) >= 2+int(wire[1]) && validCAATag(wire[2:2+int(wire[1])])
		}
		if !good {
			return nil, fmt.Errorf("the data is not valid for type %s", TypeString(typ))
		}
		return nil, nil
	}

	if len(wire) == 0 && typ != dns.TypeAPL && typ != dns.TypeNULL {
		return nil, fmt.Errorf("the %s record has no data", TypeString(typ))
	}

	h := dns.RR_Header{Name: ".", Rrtype: typ, Class: dns.ClassINET, Rdlength: uint16(len(wire))}
	rr, off, err := dns.UnpackRRWithHeader(h, wire, 0)
	if err != nil || off != len(wire) || lacksName(reflect.ValueOf(rr).Elem()) {
		return nil, fmt.Errorf("the data is not valid for type %s", TypeString(typ))
	}
	if err := validateSVCB(rr); err != nil {
		return nil, err
	}
	if again, err := pack(rr, len(wire)); err != nil || !bytes.Equal(again, wire) {
		return nil, fmt.Errorf("the data is not the exact wire format of a record of type %s; check the bytes, and write any names in full, without DNS name compression", TypeString(typ))
	}

	return rr, nil
}

// lacksName reports whether the data ended where a name should be. miekg/dns reads that as an empty name, and packs it
// to nothing again.
func lacksName(rr reflect.Value) bool {
	for i := range rr.NumField() {
		f, v := rr.Type().Field(i), rr.Field(i)
		switch {
		case f.Anonymous && v.Kind() == reflect.Struct:
			if lacksName(v) {
				return true
			}
		case v.Kind() == reflect.String && strings.HasSuffix(f.Tag.Get("dns"), "domain-name") && v.Len() == 0:
			return true
		}
	}

	return false
}

// rrHeaderLen is the number of bytes before the RDATA of a record owned by the root.
const rrHeaderLen = 1 + 10

// pack returns the uncompressed RDATA of a record owned by the root.
func pack(rr dns.RR, sizeHint int) ([]byte, error) {
	buf := make([]byte, rrHeaderLen+sizeHint+64)
	n, err := dns.PackRR(rr, buf, 0, nil, false)
	if err != nil && len(buf) < rrHeaderLen+dnszone.MaxRDataLength {
		buf = make([]byte, rrHeaderLen+dnszone.MaxRDataLength)
		n, err = dns.PackRR(rr, buf, 0, nil, false)
	}
	if err != nil {
		return nil, err
	}
	return bytes.Clone(buf[rrHeaderLen:n]), nil
}
