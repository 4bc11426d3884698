package migrate

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// wantText checks that text contains each of the parts.
func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in\n%s", part, text)
		}
	}
}

// zoneText returns the first zone as a zone file with single spaces.
func zoneText(t *testing.T, r *Result) string {
	t.Helper()
	var b bytes.Buffer
	if len(r.Zones) == 0 || zonefile.Write(&b, r.Zones[0]) != nil {
		t.Fatalf("no zone:\n%s", notesText(r))
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

// TestUnknownFieldsAreReported adds a field to each object of an input in turn, and checks that it is reported.
func TestUnknownFieldsAreReported(t *testing.T) {
	const sets = `{"ResourceRecordSets": [
{"Name": "a.e.", "Type": "A", "SetIdentifier": "1", "GeoLocation": {"CountryCode": "*"}, "ResourceRecords": [{"Value": "192.0.2.1"}], "HealthCheckId": "x"},
{"Name": "b.e.", "Type": "A", "SetIdentifier": "1", "GeoProximityLocation": {"Coordinates": {"Latitude": "1", "Longitude": "2"}}, "AliasTarget": {"DNSName": "a.e."}}]}
|{"HealthChecks": [{"Id": "x", "HealthCheckConfig": {"Type": "TCP", "Port": 1}}]}|{"CidrBlocks": [{"CidrBlock": "10.0.0.0/8", "LocationName": "l"}]}`
	const balancers = `{"result": [{"name": "a.e", "default_pools": ["p"], "random_steering": {"default_weight": 1}, "location_strategy": {"mode": "pop"}},
{"id": "p", "monitor": "m", "origin_steering": {"policy": "random"}, "load_shedding": {"default_percent": 0}, "origins": [{"address": "192.0.2.1"}]}, {"id": "m", "type": "http"},
{"regions": [{"countries": [{"country_subdivisions": [{"subdivision_code_a2": "CA"}]}]}]}]}`
	const octo = `a: {type: MX, value: {preference: 1, exchange: m.e.}}
b: {type: Route53Provider/ALIAS, value: {name: a, type: MX}}
c: {type: A, octodns: {healthcheck: {port: 1}}, dynamic: {pools: <p: {values: [{value: 192.0.2.1}]}>, rules: [{pool: p}]}}`

	const gdnsd = `options = { listen = any }
service_types = < t = { plugin = tcp_connect, port = 1 }, h = { plugin = http_status } >
plugins = < simplefo = { s = { service_types = t, addrs_v4 = { primary = 192.0.2.1, secondary = 192.0.2.2 } } }
multifo = { m = { service_types = h, addrs_v4 = { a = 192.0.2.1 } } }
weighted = { w = { g = { a = [ 192.0.2.1, 1 ] } } }
metafo = { resources = < f = { datacenters = [ a, b ], dcmap = { a = %simplefo!s, b = %weighted!w } } > }
geoip = { maps = < m = { datacenters = [ a, b ], auto_dc_coords = { a = [ 1, 2 ] }, nets = { 10.0.0.0/8 = a } } >
  resources = < g = { map = m, dcmap = { a = %metafo!f, b = %multifo!m } } > } >`

	for format, c := range map[string]struct {
		text, field string // < and > enclose maps whose keys the user chooses
		read        func(string) (*Result, error)
	}{
		"route53": {sets, `"surprise": 1, `, func(text string) (*Result, error) {
			files := bytes.Split([]byte(text), []byte("|"))
			return Route53(Route53Files{Records: files[0], HealthChecks: files[1], CIDRBlocks: files[2]})
		}},
		"cloudflare": {balancers, `"surprise": 1, `, func(text string) (*Result, error) { return Cloudflare(File{"f", []byte(text)}) }},
		"octodns":    {octo, "surprise: 1, ", func(text string) (*Result, error) { return Octodns([]byte(text), "e.yaml", "") }},
		"gdnsd": {gdnsd, " surprise = surprise, ", func(text string) (*Result, error) {
			return Gdnsd(writeFiles(t, map[string]string{"config": text, "zones/e": apexRecords + "g DYNA geoip!g\n"}))
		}},
		"pdns-lua": {`a.e. LUA A "ifportup(1, {{'192.0.2.1'}}, {timeout=1})"`, "surprise=1, ", func(text string) (*Result, error) { return PowerDNS([]byte(text), "f", "") }},
	} {
		for i := range c.text {
			if c.text[i] != '{' {
				continue
			}

			text := strings.NewReplacer("<", "{", ">", "}").Replace(c.text[:i+1] + c.field + c.text[i+1:])
			r, err := c.read(text)
			if err != nil {
				t.Fatalf("%s: importing with an unknown field: %v", format, err)
			}

			reported := false
			for _, n := range r.Notes {
				reported = reported || (n.Left && strings.Contains(n.Message, "surprise"))
			}

			if !reported {
				t.Errorf("%s: the field is not reported in\n%s\n%s", format, text, notesText(r))
			}
		}
	}
}

func TestRoute53Aliases(t *testing.T) {
	sets := []string{
		`{"Name": "e.", "Type": "SOA", "TTL": 1, "ResourceRecords": [{"Value": "ns. h. 1 2 3 4 5"}]}`,
		`{"Name": "e.", "Type": "NS", "TTL": 1, "ResourceRecords": [{"Value": "ns.example.net"}]}`,
		`{"Name": "a.e.", "Type": "MX", "TTL": 70, "ResourceRecords": [{"Value": "10 mx.example.net"}]}`,
		`{"Name": "a.e.", "Type": "A", "TTL": 80, "ResourceRecords": [{"Value": "192.0.2.1"}]}`,
		`{"Name": "a.e.", "Type": "AAAA", "TTL": 80, "ResourceRecords": [{"Value": "2001:db8::1"}]}`,
	}
	alias := func(name, typ, target, more string) string {
		return fmt.Sprintf(`{"Name": %q, "Type": %q, %s "AliasTarget": {"HostedZoneId": "Z", "DNSName": %q, "EvaluateTargetHealth": true}}`, name, typ, more, target)
	}
	read := func(more ...string) *Result {
		return importRoute53(t, `{"ResourceRecordSets": [`+strings.Join(append(more, sets...), ",")+`]}`)
	}
	r := read(alias("mx2.e.", "MX", "mx.e.", ""), alias("mx.e.", "MX", "a.e.", ""), alias("v4.e.", "A", "a.e.", ""),
		alias("both.e.", "A", "a.e.", ""), alias("both.e.", "AAAA", "a.e.", ""), alias("e.", "A", "lb.example.net.", ""))
	if r.LeftOut() {
		t.Errorf("the import left something out, want every alias:\n%s", notesText(r))
	}
	s := compileSnapshot(t, r)
	for question, want := range map[string]string{
		"mx2.e MX": "10 mx.example.net.", "mx.e A": "", "v4.e A": "192.0.2.1", "v4.e AAAA": "", "v4.e MX": "", "both.e AAAA": "2001:db8::1",
	} {
		name, typ, _ := strings.Cut(question, " ")
		if got := strings.Join(possibleAnswers(t, s, name, typ, "192.0.2.0/24", nil), "|"); got != want {
			t.Errorf("%s: got %q, want %q", question, got, want)
		}
	}
	wantText(t, configYAML(t, r), "hostname: lb.example.net, resolve: flatten", "name: v4.e, ttl: 80")

	const primary = `"SetIdentifier": "p", "Failover": "PRIMARY",`
	const unmonitored = "EvaluateTargetHealth: only AWS knows the health of lb.example.net., so it is unmonitored"
	wantText(t, notesText(read(alias("w.e.", "A", "lb.example.net.", primary))), "not translated: w.e: "+unmonitored)
	wantText(t, notesText(read(alias("w.e.", "A", "x.e.", primary), alias("x.e.", "A", "lb.example.net.", ""))), "not translated: x.e: "+unmonitored)
	wantText(t, notesText(read(alias("w.e.", "TXT", "a.e.", ""))), "not translated: w.e: its target a.e has no TXT records")
	wantText(t, notesText(read(alias("w.e.", "HTTPS", "cdn.example.net.", ""))), "not translated: w.e HTTPS: this alias points to the external name")
}

func TestOctodnsValues(t *testing.T) {
	const text = `'': [{type: NS, value: ns.example.net.}, {type: ALIAS, value: lb.example.net.}]
<<: !include more/names.yaml
a: &record {type: A, values: &ips [192.0.2.1]}
b: {type: A, values: *ips}
c: {<<: *record, ttl: 7}
d: {type: TXT, value: !include more/spf.txt}
e: {type: TXT, value: '"one\; " "two"'}
f: {type: CAA, value: {tag: issue, value: ca.example.net}}
g: {type: HTTPS, value: {svcpriority: 1, targetname: ., svcparams: {alpn: [h2, h3], no-default-alpn: null, port: 8443}}}
h: {type: LOC, value: {lat_degrees: 31, lat_minutes: 58, lat_seconds: 52.1, lat_direction: s, long_degrees: 115, long_minutes: 49,
  long_seconds: 11.7, long_direction: E, altitude: 20, size: 10, precision_horz: 10, precision_vert: 2}}
i: {type: Route53Provider/ALIAS, value: {name: x.elb.example.net., hosted-zone-id: Z1, type: A, evaluate-target-health: false}}
j: {type: Route53Provider/ALIAS, values: [{name: i, type: A}, {name: d, type: TXT}]}
`

	read := func(text string) (*Result, error) {
		dir := writeFiles(t, map[string]string{"more/spf.txt": "v=spf1 mx -all\n", "more/names.yaml": "k: {type: TXT, value: !include spf.txt}\n", "loop": "!include loop"})
		return Octodns([]byte(text), filepath.Join(dir, "e.example.yaml"), "")
	}

	r, err := read(text)
	if err != nil || r.LeftOut() {
		t.Fatalf("Octodns() = %+v, %v; want nothing left out", r, err)
	}

	checkResult(t, r)
	s := compileSnapshot(t, r)
	for question, want := range map[string]string{
		"b A": "192.0.2.1", "c A": "192.0.2.1", "d TXT": `"v=spf1 mx -all"`, "e TXT": `"one; two"`, "f CAA": `0 issue "ca.example.net"`,
		"g HTTPS": "h2,h3", "h LOC": "31 58 52.100 S 115 49 11.700 E", "j TXT": `"v=spf1 mx -all"`, "k TXT": `"v=spf1 mx -all"`,
	} {
		name, typ, _ := strings.Cut(question, " ")
		wantText(t, strings.Join(possibleAnswers(t, s, name+".e.example", typ, "192.0.2.0/24", nil), "|"), want)
	}

	if got := configYAML(t, r); strings.Count(got, "hostname: x.elb.example.net, resolve: flatten") != 2 || !strings.Contains(got, "hostname: lb.example.net, resolve: flatten") {
		t.Errorf("want x.elb.example.net flattened twice, and lb.example.net flattened; got:\n%s", got)
	}

	for value, want := range map[string]string{
		"!include missing": "z.e.example: !include missing: ", "!include loop": "z.e.example: an alias or !include leads back to itself",
		"!env TOKEN": "z.e.example: the YAML tag !env is not supported", "~": "z.e.example TXT: the record has no value",
	} {
		if r, err := read(text + "z: {type: TXT, value: " + value + " }\n"); err != nil {
			t.Error(err)
		} else {
			wantText(t, notesText(r), "not translated: "+want)
		}
	}

	x := &yamlExpander{added: maxExpandedNodes}
	if _, err := x.resolve(yamlValue{indirect: true}); err != errExpansion {
		t.Errorf("expansion is unbounded: %v", err)
	}
}

func TestLongTextIsSplit(t *testing.T) {
	long := strings.Repeat("a", 254)
	r, err := Gdnsd(writeFiles(t, map[string]string{
		"config": "options = { min_ttl = 30 }", "zones/includes/x": "",
		"zones/e": apexRecords + `k 1 TXT "` + long + `\"\098;c" "d"` + "\n",
	}))
	if err != nil {
		t.Fatal(err)
	}
	wantText(t, zoneText(t, r), `"`+long+`\"" "b;c" "d"`, " 30 ")
}

func TestPowerDNSAlias(t *testing.T) {
	r := importPowerDNS(t, apexRecords+"@ 60 ALIAS lb.example.net.\n")
	wantText(t, configYAML(t, r), "hostname: lb.example.net, resolve: flatten")
	wantText(t, zoneText(t, r), "SOA")
	r = importPowerDNS(t, apexRecords+"@ 60 ALIAS www\nwww 60 LUA A \"'192.0.2.1'\"\nx 60 ALIAS @\n")
	wantText(t, configYAML(t, r), "{name: example.com, ttl: 60, steer: {pool: www.example.com}}")
	wantText(t, notesText(r), "not translated: service x.example.com is not imported: it would answer with the addresses of example.com")
}
