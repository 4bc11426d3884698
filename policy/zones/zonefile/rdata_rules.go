package zonefile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// CheckRData returns the error of [CheckLength] or [CheckContent].
func CheckRData(typ uint16, data []byte) error {
	return cmp.Or(CheckLength(typ, data), CheckContent(typ, data))
}

// CheckContent returns an error if well-formed RDATA breaks a rule of its type that makes BIND reject every transfer of
// the zone. It is for new records only: stored ones must stay readable.
func CheckContent(typ uint16, data []byte) error {
	switch typ {
	case dnszone.TypeSVCB, dnszone.TypeHTTPS:
		_, _, params := dnszone.ReadSVCB(data)
		return checkServiceParams(params)
	case dns.TypeNAPTR:
		at := 4 // after the order and the preference come the flags, the services and the regexp
		for n := 0; n < 2 && at < len(data); n++ {
			at += 1 + int(data[at])
		}
		if at < len(data) && at+1+int(data[at]) <= len(data) {
			return checkSubstitution(string(data[at+1 : at+1+int(data[at])]))
		}
	case dns.TypeZONEMD:
		if len(data) < 6+12 {
			return errors.New("the ZONEMD digest needs at least 12 bytes (RFC 8976 section 2.2.4)")
		}
	case dns.TypeX25:
		if len(data) < 1+4 || len(bytes.Trim(data[1:], "0123456789")) > 0 {
			return errors.New("the address in an X25 record needs four or more digits, and no other characters (RFC 1183 section 3.1)")
		}
	}

	return nil
}

// CheckEndpointRecords applies [CheckContent] to the records of an endpoint that [Records] can parse.
func CheckEndpointRecords(e *policy.Endpoint) (problems apierr.Problems) {
	sets, _ := Records(e)
	for _, set := range sets {
		for _, data := range set.Data {
			if err := CheckContent(set.Type, data); err != nil {
				problems.Add("/records/"+TypeString(set.Type), "bad %s record: %v", TypeString(set.Type), err)
			}
		}
	}
	return problems
}

// dnsVariable matches an expression of a URI template (RFC 6570) that has the variable dns.
var dnsVariable = regexp.MustCompile(`\{[+#./;?&]?([^{}]*,)?dns[,:*}]`)

// checkServiceParams checks the parameters of an SVCB or HTTPS record.
func checkServiceParams(params []byte) error {
	_, alpn := dnszone.SVCBParam(params, uint16(dns.SVCB_ALPN))
	if _, ok := dnszone.SVCBParam(params, uint16(dns.SVCB_NO_DEFAULT_ALPN)); ok && !alpn {
		return errors.New("the parameter no-default-alpn needs alpn to be set too, such as alpn=h2 (RFC 9460 section 7.1.1)")
	}
	if path, ok := dnszone.SVCBParam(params, uint16(dns.SVCB_DOHPATH)); ok && !(bytes.HasPrefix(path, []byte("/")) && utf8.Valid(path) && dnsVariable.Match(path)) {
		return errors.New("dohpath needs a path with the variable dns, such as /dns-query{?dns} (RFC 9461 section 5)")
	}
	return nil
}

// checkSubstitution checks the regexp field of a NAPTR record (RFC 3402 section 3.2).
func checkSubstitution(text string) error {
	if text == "" {
		return nil
	}

	var parts []string
	start, highest := 1, 0
	for i := 1; i < len(text); i++ {
		switch {
		case text[i] == text[0]:
			parts, start = append(parts, text[start:i]), i+1
		case text[i] == '\\' && i+1 < len(text):
			i++
			if len(parts) == 1 && text[i] == '0' {
				return errors.New("the regexp's replacement has \\0, which is not a valid back-reference; groups count from \\1")
			} else if len(parts) == 1 && isDigit(text[i]) {
				highest = max(highest, int(text[i]-'0'))
			}
		}
	}

	if len(parts) != 2 || strings.Trim(text[start:], "i") != "" || strings.ContainsAny(text[:1], `0123456789\i`) || strings.Contains(text, "\x00") {
		return errors.New("the regexp must have the form !pattern!replacement!, and may end in the flag i (RFC 3402 section 3.2)")
	}

	groups, ok := countGroups(parts[0])
	if !ok {
		return fmt.Errorf(`the regexp's pattern %q is not a POSIX extended regular expression; a literal + is written \\+ in a zone file`, parts[0])
	}
	if highest > groups {
		return fmt.Errorf("the regexp's replacement refers to group %d, but its pattern has %d", highest, groups)
	}
	return nil
}

// patternToken matches the next bracket expression, bound, escape or other character of a POSIX regular expression.
var patternToken = regexp.MustCompile(`(?s)\[\^?\]?(?:\[:\w+:\]|[^\]])*\]|\{(\d+)(?:,(\d*))?\}|\\.|.`)

// countGroups returns the number of groups in a POSIX extended regular expression. ok is false if it is malformed.
// Package regexp cannot decide that: it allows ^+, which is the commonest mistake, and rejects back-references.
func countGroups(pattern string) (groups int, ok bool) {
	depth, last := 0, "|"
	repeatable := false
	for _, m := range patternToken.FindAllStringSubmatchIndex(pattern, -1) {
		token := pattern[m[0]:m[1]]
		repeats := m[2] >= 0 || token == "*" || token == "+" || token == "?"
		switch {
		case repeats && !repeatable, token == "[", token == `\`:
			return 0, false
		case token == "{" && m[1] < len(pattern) && isDigit(pattern[m[1]]):
			return 0, false
		case token == "|" && (last == "|" || last == "("), token == ")" && depth > 0 && last == "|":
			return 0, false
		case m[2] >= 0:
			low, _ := strconv.Atoi(pattern[m[2]:m[3]])
			high := low
			if m[5] > m[4] {
				high, _ = strconv.Atoi(pattern[m[4]:m[5]])
			}
			if low > high || high > 255 {
				return 0, false
			}
		case token == "(":
			depth, groups = depth+1, groups+1
		case token == ")":
			depth = max(0, depth-1)
		case token[0] == '\\' && isDigit(token[1]) && int(token[1]-'0') > groups:
			return 0, false
		}

		last = token
		repeatable = !repeats && token != "(" && token != "|" && token != "^" && token != "$"
	}

	return groups, depth == 0 && last != "|"
}
