package zonefile

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// bareKey matches the start of a DNSKEY's data alone, as dig +short and providers' consoles show it.
var bareKey = regexp.MustCompile(`(?m)^[ \t]*25[67][ \t]+3[ \t]`)

// indentedOwner matches a domain name that was pasted with space before it. No other field of a key has a dot.
var indentedOwner = regexp.MustCompile(`(?m)^[ \t]+([^\s;]*\.)`)

// namedAlgorithm matches a key's flags and protocol, and an algorithm given by its name (RFC 4034 section 2.2).
var namedAlgorithm = regexp.MustCompile(`(\b\d+\s+3\s+)([A-Za-z][\w-]*)`)

// NormalizeKeys rewrites pasted key records in the one spelling that miekg/dns reads.
func NormalizeKeys(text string) string {
	return namedAlgorithm.ReplaceAllStringFunc(indentedOwner.ReplaceAllString(text, "$1"), func(fields string) string {
		m := namedAlgorithm.FindStringSubmatch(fields)
		if number, ok := dns.StringToAlgorithm[strings.ToUpper(m[2])]; ok {
			return m[1] + strconv.Itoa(int(number))
		}
		return fields
	})
}

// KeyRecords parses a zone's DNSKEY, CDNSKEY, CDS and DS records, as dig and key tools print them. DS records become
// CDS records, and signatures are skipped.
func KeyRecords(zone dnszone.Name, text string) (list []zonesign.ForeignRecord, _ error) {
	decoded, err := textfile.Decode([]byte(text), "")
	if err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "%v", err)
	}

	text = string(decoded)
	if !strings.Contains(text, "(") { // no record spans lines
		text = bareKey.ReplaceAllString(text, "@ DNSKEY $0")
	}

	text = NormalizeKeys(text)
	parser := dns.NewZoneParser(strings.NewReader(text), zone.FQDN(), "")
	parser.SetDefaultTTL(0)
	if strings.Contains(strings.ToUpper(text), "$GENERATE") {
		return nil, apierr.Errorf(apierr.Invalid, "$GENERATE cannot be used for keys; write out each DNSKEY, CDNSKEY, CDS or DS record")
	}

	for rr, ok := parser.Next(); ok; rr, ok = parser.Next() {
		header, typ := rr.Header(), rr.Header().Rrtype
		switch typ {
		case dnszone.TypeRRSIG:
			continue
		case dnszone.TypeDS:
			typ = dnszone.TypeCDS
		case dnszone.TypeDNSKEY, dnszone.TypeCDNSKEY, dnszone.TypeCDS:
		default:
			return nil, apierr.Errorf(apierr.Invalid, "expected DNSKEY, CDNSKEY, CDS or DS records, not %s", TypeString(typ))
		}

		name := strings.TrimSuffix(header.Name, "."+zone.FQDN()) // the zone's name may lack its final dot
		if owner, err := dnszone.ParseName(name); err != nil || owner != zone {
			return nil, apierr.Errorf(apierr.Invalid, "a record belongs to %q, not to zone %s", header.Name, zone)
		}

		data, err := ParseRData(typ, strings.TrimPrefix(rr.String(), header.String()), zone)
		if err != nil {
			return nil, apierr.Errorf(apierr.Invalid, "invalid %s record: %s", TypeString(header.Rrtype), messageOnly(err))
		}
		list = append(list, zonesign.ForeignRecord{Type: typ, Data: data})
	}

	if err := parser.Err(); err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "%s; give whole records, such as %s DNSKEY 257 3 13 ...", strings.TrimPrefix(err.Error(), "dns: "), zone.FQDN())
	}
	return list, nil
}
