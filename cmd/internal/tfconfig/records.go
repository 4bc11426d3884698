package tfconfig

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// RecordSet holds the attributes of a record_set resource.
type RecordSet struct {
	Zone    dnszone.Name `json:"zone"`
	Name    string       `json:"name"`
	Type    string       `json:"type"`
	TTL     uint32       `json:"ttl"`
	Records []string     `json:"records"`
}

// RecordSetOf returns the attributes of a record set in a zone.
func RecordSetOf(zone string, set api.RRset) Object {
	o := ObjectOf(set)
	o["zone"] = zone
	return o
}

// Values returns the records as the API takes them. The resource also accepts two spellings of Route 53's provider: a
// text with "" where it is split, and a target without the final dot.
func (s RecordSet) Values() []string {
	values := slices.Clone(s.Records)
	typ, err := zonefile.ParseType(s.Type)
	if err != nil {
		return values
	}

	name := zonefile.TypeString(typ)
	for i, text := range values {
		if name == "TXT" || name == "SPF" {
			values[i] = quoteSplitText(text)
		} else if before, ok := fieldsBeforeTarget[name]; ok {
			values[i] = qualifyTarget(text, before)
		}
	}
	return values
}

// splitText matches an unquoted text whose quotes all come in pairs, as in a""b or a" "b. Its group is the last part.
var splitText = regexp.MustCompile(`^(?:(?:[^"\\]|\\.)+" *")+((?:[^"\\]|\\.)*)$`)

// quoteSplitText adds the outer quotes that Route 53's provider would add to a split text. It returns other texts
// unchanged, including a short one that only ends in a pair of quotes, such as key="".
func quoteSplitText(text string) string {
	const longestString = 255

	line := strings.TrimRight(text, "\r\n")
	m := splitText.FindStringSubmatch(strings.TrimLeft(line, " \t"))
	if m == nil || (m[1] == "" && len(line) <= longestString) {
		return text
	}
	return `"` + line + `"`
}

// fieldsBeforeTarget lists the types whose data names a host, with the number of fields before that name.
var fieldsBeforeTarget = map[string]int{
	"CNAME": 0, "DNAME": 0, "NS": 0, "PTR": 0, "MX": 1, "KX": 1, "AFSDB": 1, "HTTPS": 1, "SVCB": 1, "SRV": 3, "NAPTR": 5,
}

// recordField matches one field of a record's data, quoted or not.
var recordField = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|(?:[^\s\\]|\\.)+`)

// qualifyTarget adds the final dot to the field at an index, if that is a name with several labels. A single label is
// more likely meant to be in the zone, and an address is no name, so both are left for the parser to refuse.
func qualifyTarget(text string, index int) string {
	fields := recordField.FindAllStringIndex(text, index+1)
	if len(fields) <= index {
		return text
	}

	end := fields[index][1]
	target := text[fields[index][0]:end]
	if _, err := netip.ParseAddr(target); err == nil {
		return text
	}

	name, err := dnszone.ParseName(target + ".") // fails if it has the dot already
	if err != nil || name.Labels() < 2 {
		return text
	}
	return text[:end] + "." + text[end:]
}

// canonicalRecordSet sorts the records, and writes the names in them in lower case.
func canonicalRecordSet(o Object) (Object, error) {
	var set RecordSet
	if err := Decode(o, &set); err != nil {
		return nil, err
	}

	var p apierr.Problems
	name, err := nameInZone(set.Zone, set.Name)
	if err != nil {
		p.Add("/name", "%v", err)
	}

	typ, err := zonefile.ParseType(set.Type)
	if err == nil {
		err = zonefile.CheckStorable(typ)
	}

	switch {
	case err != nil:
		p.Add("/type", "%v", err)
	case typ == dnszone.TypeSOA, typ == dnszone.TypeNS && name == set.Zone && set.Name != "":
		p.Add("/type", "the meridian_zone resource manages the SOA and NS records at the apex; set that resource's attributes instead")
	case len(set.Records) == 0:
		p.Add("/records", "a record set needs at least one record")
	default:
		set.Records = canonicalRecords(typ, set.Values(), &p)
	}

	if err := p.Err("the value is not valid"); err != nil {
		return nil, err
	}

	set.Name = name.String()
	set.Type = zonefile.TypeString(typ)
	return ObjectOf(set), nil
}

// canonicalRecords returns the distinct values in canonical form and order. It adds the invalid ones to p.
func canonicalRecords(typ uint16, values []string, p *apierr.Problems) []string {
	for i, text := range values {
		data, err := zonefile.ParseValue(typ, text)
		if err == nil {
			values[i], err = zonefile.FormatRData(typ, zonefile.Canonical(typ, data))
		}
		if err != nil {
			p.Add(fmt.Sprint("/records/", i), "%v", err)
		}
	}

	slices.Sort(values)
	return slices.Compact(values)
}

// nameInZone parses a full name in a zone, or "@" for the apex. The zone is empty if it is not known yet.
func nameInZone(zone dnszone.Name, text string) (dnszone.Name, error) {
	if text == "@" {
		return zone, nil
	}
	name, err := dnszone.ParseName(text)
	if err == nil && zone != "" && !name.Under(zone) {
		err = fmt.Errorf("%s is not in the zone %s; write the full name, or @ for the apex", name, zone)
	}
	return name, err
}

// SplitRecordSetID parses ZONE/NAME/TYPE. Both names may contain slashes, as in the reverse zones of RFC 2317.
func SplitRecordSetID(id string) (zone, name, typ string, err error) {
	parts := strings.Split(id, "/")
	last := len(parts) - 1
	t, errType := zonefile.ParseType(parts[last])
	for i := 1; i < last && errType == nil; i++ {
		apex, err := dnszone.ParseName(strings.Join(parts[:i], "/"))
		if err != nil {
			continue
		}
		if n, err := nameInZone(apex, strings.Join(parts[i:last], "/")); err == nil {
			return apex.String(), n.String(), zonefile.TypeString(t), nil
		}
	}

	return "", "", "", fmt.Errorf("%q does not name a record set; write ZONE/NAME/TYPE, as in example.com/www.example.com/A", id)
}
