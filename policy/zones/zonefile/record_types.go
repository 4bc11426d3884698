package zonefile

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// TypeString returns a type's mnemonic, or the form TYPE123 if it has none (RFC 3597 section 5).
func TypeString(t uint16) string {
	if s, ok := dns.TypeToString[t]; ok && t != dns.TypeNone && t != dns.TypeReserved {
		return s
	}
	return "TYPE" + strconv.Itoa(int(t))
}

// ParseType parses a mnemonic or the form TYPE123, in any case. It also accepts types that no zone can hold (see
// [CheckStorable]).
func ParseType(s string) (uint16, error) {
	upper := strings.ToUpper(s)
	if t, ok := dns.StringToType[upper]; ok && t != dns.TypeNone && t != dns.TypeReserved {
		return t, nil
	}

	if digits, ok := strings.CutPrefix(upper, "TYPE"); ok && digits != "" {
		if v, err := strconv.ParseUint(digits, 10, 16); err == nil {
			return uint16(v), nil
		}
		return 0, fmt.Errorf("bad record type %q: TYPE0 to TYPE65535 exist", excerpt(s))
	}
	return 0, fmt.Errorf("unknown record type %q; write TYPE and its number for one without a name", excerpt(s))
}

// CheckStorable returns an error if a zone cannot hold records of type t.
func CheckStorable(t uint16) error {
	// RFC 6895 section 3.1: 128 to 255 are query types and meta-types.
	if t == 0 || t == dns.TypeOPT || (128 <= t && t <= 255) {
		return fmt.Errorf("%s is not a type that a zone can hold", TypeString(t))
	}
	return nil
}

// nameLayout locates the case-insensitive names in a type's RDATA: count consecutive names follow the first skip bytes.
type nameLayout struct{ skip, count int }

// nameLayouts locates the domain names in the RDATA of each listed type.
var nameLayouts = map[uint16]nameLayout{
	dnszone.TypeNS: {0, 1}, dns.TypeMD: {0, 1}, dns.TypeMF: {0, 1}, dnszone.TypeCNAME: {0, 1},
	dnszone.TypeSOA: {0, 2}, dns.TypeMB: {0, 1}, dns.TypeMG: {0, 1}, dns.TypeMR: {0, 1},
	dns.TypePTR: {0, 1}, dns.TypeMINFO: {0, 2}, dnszone.TypeMX: {2, 1}, dns.TypeRP: {0, 2},
	dns.TypeAFSDB: {2, 1}, dns.TypeRT: {2, 1}, dns.TypePX: {2, 2}, dns.TypeKX: {2, 1},
	dnszone.TypeSRV: {6, 1}, dnszone.TypeDNAME: {0, 1},
}

// Canonical returns RDATA with its embedded names in lower case, for comparison (RFC 4034 section 6.2).
func Canonical(typ uint16, rdata []byte) []byte {
	l, ok := nameLayouts[typ]
	if !ok || len(rdata) < l.skip {
		return rdata
	}

	end := l.skip
	for range l.count {
		end += nameLen(rdata[end:])
	}

	out := append([]byte(nil), rdata...)
	copy(out[l.skip:end], lowered(out[l.skip:end]))
	return out
}

// targetName returns, in lower case, the name at the end of RDATA that has exactly one. It returns "" for other types.
func targetName(typ uint16, rdata []byte) dnszone.Name {
	l, ok := nameLayouts[typ]
	if !ok || l.count != 1 || len(rdata) <= l.skip || nameLen(rdata[l.skip:]) != len(rdata)-l.skip {
		return ""
	}
	return ownerName(rdata[l.skip:])
}
