package zonefile

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/miekg/dns"
)

// minFields gives the minimum number of fields for the types where miekg/dns allows the last one to be missing.
var minFields = map[uint16]int{
	dns.TypeHINFO: 2, dns.TypeSSHFP: 3, dns.TypeTLSA: 4, dns.TypeSMIMEA: 4, dns.TypeZONEMD: 4, dns.TypeCERT: 4,
	dns.TypeDS: 4, dns.TypeCDS: 4, dns.TypeDLV: 4, dns.TypeTA: 4, dns.TypeDNSKEY: 4, dns.TypeCDNSKEY: 4, dns.TypeRRSIG: 9, dns.TypeNSEC3PARAM: 4,
}

// normalizeFields rewrites fields into the one spelling that miekg/dns accepts, where BIND, NSD and Knot DNS all accept
// more. It also reports errors that miekg/dns misses.
func normalizeFields(typ uint16, tokens []token) ([]token, *diagnostic) {
	if n := minFields[typ]; len(tokens) < n {
		return nil, tokens[len(tokens)-1].errorf("type %s needs %d fields; found %d", TypeString(typ), n, len(tokens))
	}

	tokens = slices.Clone(tokens)
	switch typ {
	case dns.TypeHINFO:
		if len(tokens) > 2 {
			return nil, tokens[2].errorf("type HINFO needs 2 fields; found %d", len(tokens))
		}
	case dns.TypeNAPTR:
		markQuoted(tokens, 2, 5)
	case dns.TypeIPSECKEY:
		if len(tokens) > 1 && !slices.Contains([]string{"0", "1", "2", "3"}, tokens[1].text) {
			return nil, tokens[1].errorf("bad gateway type %q: 0 to 3 exist (RFC 4025 section 2.3)", excerpt(tokens[1].text))
		}
	case dns.TypeNID, dns.TypeL64:
		if len(tokens) > 1 {
			text, ok := padGroups(tokens[1].text)
			if !ok {
				return nil, tokens[1].errorf("bad locator %q: four groups of up to four hex digits are needed, like 2001:db8:1140:1000", excerpt(tokens[1].text))
			}
			tokens[1].text = text
		}
	case dns.TypeAPL:
		for i, t := range tokens {
			tokens[i].text = maskPrefix(t.text)
		}
	case dns.TypeLOC:
		tokens = padAngles(tokens)
	case dns.TypeDNSKEY, dns.TypeCDNSKEY, dns.TypeKEY:
		if len(tokens) > 2 {
			if v, ok := dns.StringToAlgorithm[strings.ToUpper(tokens[2].text)]; ok {
				tokens[2].text = strconv.Itoa(int(v))
			}
		}
	case dns.TypeRRSIG, dns.TypeSIG:
		if _, err := ParseType(tokens[0].text); err != nil {
			return nil, tokens[0].errorf("%v", err)
		}
	case dns.TypeNSEC, dns.TypeNXT:
		return sortTypes(tokens, 1)
	case dns.TypeCSYNC:
		return sortTypes(tokens, 2)
	case dns.TypeNSEC3:
		return sortTypes(tokens, 5)
	}

	return tokens, nil
}

// markQuoted marks tokens[from:to] as quoted strings.
func markQuoted(tokens []token, from, to int) {
	for i := from; i < min(to, len(tokens)); i++ {
		tokens[i].quoted = true
	}
}

// maskPrefix clears the bits after the prefix length of an APL item (RFC 3123 section 5). The other servers keep them,
// and miekg/dns rejects them.
func maskPrefix(text string) string {
	family, prefix, ok := strings.Cut(text, ":")
	if p, err := netip.ParsePrefix(prefix); ok && err == nil {
		return family + ":" + p.Masked().String()
	}
	return text
}

// padGroups writes the four groups of a 64-bit locator with four digits each.
func padGroups(text string) (string, bool) {
	groups := strings.Split(text, ":")
	for i, g := range groups {
		v, err := strconv.ParseUint(g, 16, 16)
		if err != nil || len(g) > 4 {
			return "", false
		}
		groups[i] = fmt.Sprintf("%04x", v)
	}
	return strings.Join(groups, ":"), len(groups) == 4
}

// padAngles inserts the minutes and seconds that a LOC record may omit (RFC 1876 section 3).
func padAngles(tokens []token) []token {
	var out []token
	numbers, angles := 0, 0
	for _, t := range tokens {
		switch {
		case angles < 2 && len(t.text) == 1 && strings.Contains("NSEWnsew", t.text):
			for ; numbers < 3; numbers++ {
				zero := t
				zero.text = "0"
				out = append(out, zero)
			}
			numbers = 0
			angles++
		default:
			numbers++
		}
		out = append(out, t)
	}

	return out
}

// sortTypes sorts and deduplicates the type bitmap in tokens[from:]. It also validates the types, because miekg/dns
// accepts any word that ends in digits.
func sortTypes(tokens []token, from int) ([]token, *diagnostic) {
	if len(tokens) <= from {
		return tokens, nil
	}

	number := map[string]uint16{}
	for _, t := range tokens[from:] {
		v, err := ParseType(t.text)
		if err != nil {
			return nil, t.errorf("%v", err)
		}
		number[t.text] = v
	}

	types := tokens[from:]
	slices.SortStableFunc(types, func(a, b token) int { return cmp.Compare(number[a.text], number[b.text]) })
	types = slices.CompactFunc(types, func(a, b token) bool { return number[a.text] == number[b.text] })
	return tokens[:from+len(types)], nil
}

// extractSVCBParams removes the service parameters that miekg/dns misreads from tokens, and returns them encoded. These
// are named keys written as key1=..., whose value is raw bytes (RFC 9460 section 2.1), and alpn, whose value is escaped
// twice (appendix A.1).
func extractSVCBParams(typ uint16, tokens []token) ([]token, []*dns.SVCBLocal, *diagnostic) {
	if typ != dns.TypeSVCB && typ != dns.TypeHTTPS {
		return tokens, nil, nil
	}

	var params []*dns.SVCBLocal
	var rest []token
	for i := 0; i < len(tokens); i++ {
		t := tokens[i]
		name, value, valued := strings.Cut(t.text, "=")
		key, ok := misreadKey(name)
		if i < 2 || t.quoted || !ok {
			rest = append(rest, t)
			continue
		}

		if i+1 < len(tokens) && tokens[i+1].glued {
			i++
			if !valued || value != "" || !tokens[i].quoted {
				return nil, nil, t.errorf("bad parameter %s: key=value or key=\"value\" is needed", excerpt(t.text))
			}
			value = tokens[i].text
		}

		c := fieldEncoder{}
		c.appendUnescaped(token{text: value, line: t.line, col: t.col})
		if c.err == nil && name == "alpn" {
			if c.out, ok = encodeALPN(c.out); !ok {
				c.err = t.errorf("bad alpn: the value must be a comma-separated list of protocol names, each 1 to 255 bytes long, such as h2,h3")
			}
		}

		if c.err != nil {
			return nil, nil, c.err
		}
		params = append(params, &dns.SVCBLocal{KeyCode: key, Data: c.out})
	}

	return rest, params, nil
}

// misreadKey returns the number of an SVCB key, and reports whether extractSVCBParams must encode it.
func misreadKey(name string) (dns.SVCBKey, bool) {
	if name == "alpn" {
		return dns.SVCB_ALPN, true
	}
	digits, ok := strings.CutPrefix(name, "key")
	key, err := strconv.ParseUint(digits, 10, 16)
	return dns.SVCBKey(key), ok && err == nil && digits == strconv.Itoa(int(key)) && hasKeyName(dns.SVCBKey(key))
}

// encodeALPN converts a comma-separated list, in which a backslash escapes the next byte, to length-prefixed strings.
func encodeALPN(value []byte) ([]byte, bool) {
	var out []byte
	start := 0
	end := func() bool {
		n := len(out) - start - 1
		if n < 1 || n > 255 {
			return false
		}
		out[start] = byte(n)
		return true
	}

	out = append(out, 0)
	for i := 0; i < len(value); i++ {
		switch c := value[i]; {
		case c == ',':
			if !end() {
				return nil, false
			}
			start = len(out)
			out = append(out, 0)
		case c == '\\' && i+1 < len(value):
			i++
			out = append(out, value[i])
		default:
			out = append(out, c)
		}
	}

	return out, end()
}

// hasKeyName reports whether miekg/dns has a name for a service parameter key.
func hasKeyName(k dns.SVCBKey) bool { return !strings.HasPrefix(k.String(), "key") && k.String() != "" }

// addParams appends service parameters to an SVCB or HTTPS record.
func addParams(rr dns.RR, params []*dns.SVCBLocal) {
	for _, p := range params {
		switch rr := rr.(type) {
		case *dns.SVCB:
			rr.Value = append(rr.Value, p)
		case *dns.HTTPS:
			rr.Value = append(rr.Value, p)
		}
	}
}

// validateSVCB applies the rules for alpn and mandatory (RFC 9460 section 8) that miekg/dns does not check.
func validateSVCB(rr dns.RR) error {
	var values []dns.SVCBKeyValue
	switch rr := rr.(type) {
	case *dns.SVCB:
		values = rr.Value
	case *dns.HTTPS:
		values = rr.Value
	}

	for _, v := range values {
		if alpn, ok := v.(*dns.SVCBAlpn); ok && (len(alpn.Alpn) == 0 || slices.Contains(alpn.Alpn, "")) {
			return fmt.Errorf("alpn needs at least one protocol, and no empty one")
		}

		mandatory, ok := v.(*dns.SVCBMandatory)
		if !ok {
			continue
		}

		for i, key := range mandatory.Code {
			present := slices.ContainsFunc(values, func(v dns.SVCBKeyValue) bool { return v.Key() == key })
			if !present || key == dns.SVCB_MANDATORY || slices.Contains(mandatory.Code[:i], key) {
				return fmt.Errorf("mandatory names %s, which must be another parameter of the record, once", key)
			}
		}
	}

	return nil
}
