package migrate

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func notesText(r *Result) string {
	var b strings.Builder
	for _, n := range r.Notes {
		b.WriteString(n.String() + "\n")
	}
	return b.String()
}

func TestRoute53Errors(t *testing.T) {
	for text, want := range map[string]string{
		"":                                  `f: expected a JSON object with "ResourceRecordSets"`,
		"[]":                                `f: expected a JSON object with "ResourceRecordSets"`,
		`{"HostedZones": []}`:               `f: no "ResourceRecordSets" list found`,
		"{\n\"ResourceRecordSets\": [\n{]}": `f:3: invalid JSON: invalid character ']'`,
		"{\"ResourceRecordSets\": [\n {\"Name\": \"a..b\"}]}": `f:2: name "a..b" has an empty label`,
		`{"ResourceRecordSets": [{"TTL": "x"}]}`:              `f:1: in the entry that starts here: TTL cannot be a JSON string`,
	} {
		_, err := Route53(Route53Files{Records: []byte(text), RecordsName: "f"})
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

// TestRoute53UntranslatedRecords checks the notes for conflicting routing policies, invalid aliases and missing input.
func TestRoute53UntranslatedRecords(t *testing.T) {
	const text = `{"ResourceRecordSets": [
{"Name": "e.", "Type": "SOA", "TTL": 1, "ResourceRecords": [{"Value": "ns. h. 1 2 3 4 5"}]},
{"Name": "e.", "Type": "NS", "TTL": 1, "ResourceRecords": [{"Value": "ns.example.net."}]},
{"Name": "e.", "Type": "A", "AliasTarget": {"DNSName": "lb.example.net."}},
{"Name": "w.e.", "Type": "A", "SetIdentifier": "1", "Weight": 1, "ResourceRecords": [{"Value": "192.0.2.1"}]},
{"Name": "w.e.", "Type": "AAAA", "SetIdentifier": "1", "Failover": "PRIMARY", "ResourceRecords": [{"Value": "2001:db8::1"}], "HealthCheckId": "x"},
{"Name": "w.e.", "Type": "AAAA", "SetIdentifier": "2", "Failover": "SECONDARY", "ResourceRecords": [{"Value": "2001:db8::2"}]},
{"Name": "l.e.", "Type": "A", "AliasTarget": {"DNSName": "m.e."}},
{"Name": "m.e.", "Type": "A", "AliasTarget": {"DNSName": "l.e."}},
{"Name": "r.e.", "Type": "A", "SetIdentifier": "1", "Region": "xx-moon-1", "ResourceRecords": [{"Value": "192.0.2.1"}]},
{"Name": "n.e.", "Type": "NAPTR", "SetIdentifier": "1", "Weight": 1, "ResourceRecords": [{"Value": "x"}]},
{"Name": "c.e.", "Type": "A", "SetIdentifier": "1", "CidrRoutingConfig": {"CollectionId": "k", "LocationName": "paris"}, "ResourceRecords": [{"Value": "192.0.2.1"}]}]}`

	r, err := Route53(Route53Files{Records: []byte(text), RecordsName: "f"})
	if err != nil {
		t.Fatal(err)
	}

	checkResult(t, r)
	for _, want := range []string{
		"f:4: note: e: a CNAME is not allowed at the apex of a zone",
		"f:6: not translated: w.e: health check x: pass the output of aws route53 list-health-checks with --health-checks",
		"f:6: not translated: the AAAA records of w.e are steered differently from that name's records of another type, but Meridian uses one set of steering rules for all of a name's record types: ",
		"leads back to itself",
		`f:10: not translated: unknown AWS region "xx-moon-1"`,
		"f:11: not translated: n.e: NAPTR records cannot be steered",
		`f:12: not translated: c.e: the networks of CIDR location "paris" are missing; pass --cidr-blocks`,
	} {
		if !strings.Contains(notesText(r), want) {
			t.Errorf("%q is not in\n%s", want, notesText(r))
		}
	}

	if n, err := parseRoute53Name(`\052.e.`); err != nil || !n.Wildcard() {
		t.Errorf(`\052 is %s, %v`, n, err)
	}
}

func TestOctodnsUntranslatedRecords(t *testing.T) {
	const text = `
'': {type: NS, value: ns.example.net.}
a:
  type: A
  dynamic:
    pools: {x: {fallback: y, values: [{value: 192.0.2.1}]}, y: {fallback: x, values: [{value: 192.0.2.2}]}}
    rules: [{pool: x}]
b:
  type: A
  dynamic:
    pools: {x: {values: [{value: 192.0.2.1, status: down}, {value: 192.0.2.2}]}}
    rules: [{geos: [EUROPE, NA], pool: x}, {pool: z}]
c: {type: MX, value: {preference: 1}}
d: {type: URLFWD, value: x}
e:
  type: A
  dynamic:
    pools: {x: {values: [{value: 192.0.2.1, status: down}, {value: 192.0.2.2}]}}
    rules: [{geos: [EUROPE, NA], pool: x}]
`

	r, err := Octodns([]byte(text), "f", dnszone.MustName("example.com"))
	if err != nil {
		t.Fatal(err)
	}

	checkResult(t, r)
	for _, want := range []string{
		"f:7: not translated: a.example.com: the fallbacks of pool x lead back to x",
		`f:12: not translated: b.example.com: there is no pool "z"`,
		"f:13: not translated: c.example.com MX: the record's value has no exchange|value field",
		"f:14: not translated: d.example.com URLFWD: ",
		`f:19: not translated: "EUROPE" is not a valid continent`,
		"f:19: not translated: e.example.com: 192.0.2.1 has status down",
	} {
		if !strings.Contains(notesText(r), want) {
			t.Errorf("%q is not in\n%s", want, notesText(r))
		}
	}

	for in, want := range map[string]string{"- a": "f: expected a mapping of names", "a: [": "f:1: did not find expected node content", "a: {}\nb:\u00a0c\nd: {}": "f:2:3: found a no-break space"} {
		if _, err := Octodns([]byte(in), "f", dnszone.MustName("example.com")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", in, err, want)
		}
	}

	if _, err := Octodns([]byte("{}"), "-", ""); err == nil || !strings.Contains(err.Error(), "--name") {
		t.Errorf("standard input without a name: %v", err)
	}
}

func TestLuaErrors(t *testing.T) {
	for text, want := range map[string]string{
		"":                                       "expected a value but the code ends",
		"pickrandom({'192.0.2.1'":                `"}" is missing before the end`,
		"pickrandom({'x.example'})":              `"x.example" is not a valid A value`,
		"ifportup('x', {'192.0.2.1'})":           `ifportup: "x" is not a port`,
		"ifurlup('ftp://a', {})":                 `ifurlup: "ftp://a" is not an http or https URL`,
		"pickwrandom({'192.0.2.1'})":             "weights must be in the form",
		"os.exec('x')":                           `unsupported Lua at "."`,
		"closestMagnet()":                        "the function closestMagnet is not supported",
		"'a' .. 'b'":                             `unsupported Lua at "."`,
		"'192.0.2.1' 'x'":                        `unsupported Lua at "x"`,
		";while true do end":                     `only if and return statements are supported, not "while"`,
		";if x('a') then return '192.0.2.1' end": `x(): the supported conditions are country`,
		";if country('a') return 'b'":            `"then" is missing before "return"`,
		strings.Repeat("{", 99):                  "the Lua code is nested more than 32 deep",
	} {
		p := &pdnsImporter{builder: &builder{}, record: steeredRecord{data: []zoneToken{{text: "A"}}}}
		_, err := p.translateLua([]zoneToken{{text: text, quoted: true}})
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

// FuzzLua checks that any LUA record yields a valid result.
func FuzzLua(f *testing.F) {
	f.Add("ifportup(443, {{'192.0.2.1'}, {'192.0.2.2', '192.0.2.3'}}, {selector='all', interval=-1, minimumFailures=999})")
	f.Add("ifurlup('https://a:99999/ b', {'192.0.2.1'}, {httpcode='7'})")
	f.Add(";if country{'DE'} then return pickwrandom({{9999999, '192.0.2.1'}}) elseif asnum(0) then return {} end return 'x'")
	f.Add("pickclosest({'8.8.8.8', '::'})")

	f.Fuzz(func(t *testing.T, text string) {
		quotable := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", " ").Replace(text)
		r, err := PowerDNS([]byte(apexRecords+"www 60 IN LUA A \""+quotable+"\"\n"), "f", dnszone.MustName("example.com"))
		if err != nil {
			t.Fatal(err)
		}
		checkResult(t, r)
	})
}
