package migrate

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
)

func importOctodns(t *testing.T, zone, text string) *Result {
	t.Helper()
	r, err := Octodns([]byte(text), zone+".yaml", "")
	if err != nil {
		t.Fatal(err)
	}
	checkResult(t, r)
	return r
}

func importPowerDNS(t *testing.T, text string) *Result {
	t.Helper()
	r, err := PowerDNS([]byte("$ORIGIN example.com.\n"+text), "f", "")
	if err != nil {
		t.Fatal(err)
	}
	checkResult(t, r)
	return r
}

func importRoute53(t *testing.T, text string) *Result {
	t.Helper()
	r, err := Route53(Route53Files{Records: []byte(text), RecordsName: "f"})
	if err != nil {
		t.Fatal(err)
	}
	checkResult(t, r)
	return r
}

func configYAML(t *testing.T, r *Result) string {
	t.Helper()
	text, err := document.Encode(r.Config, document.YAML)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestImportedZonesDoNotClash checks that two zones share no differing object, so applying the second does not change
// the first.
func TestImportedZonesDoNotClash(t *testing.T) {
	const octo = "'': {type: NS, value: ns.example.net.}\nwww:\n  type: A\n  dynamic: {pools: {main: {values: [{value: 192.0.2.1}]}}, rules: [{pool: main}]}\n  value: 192.0.2.1\n  octodns: {healthcheck: {protocol: HTTP, port: 8100, path: /ZONE}}\n"
	const lua = "$ORIGIN ZONE.\n" + apexRecords + "www 60 IN LUA A \"ifportup(443, {'192.0.2.1'}, {timeout=TIME})\"\n"
	const aws = `{"ResourceRecordSets": [{"Name": "ZONE.", "Type": "SOA", "TTL": 1, "ResourceRecords": [{"Value": "ns. h. 1 2 3 4 5"}]},
{"Name": "w.ZONE.", "Type": "A", "SetIdentifier": "1", "Region": "us-east-1", "ResourceRecords": [{"Value": "192.0.2.1"}], "HealthCheckId": "x"}]}`
	const checks = `{"HealthChecks": [{"Id": "x", "HealthCheckConfig": {"Type": "TCP", "Port": 443, "RequestInterval": TIME0}}]}`
	deep := strings.Repeat("a-long-label-of-a-name.", 4)
	for format, of := range map[string]func(zone, time string) *Result{
		"octodns": func(zone, _ string) *Result { return importOctodns(t, zone, strings.ReplaceAll(octo, "ZONE", zone)) },
		"pdns-lua": func(zone, time string) *Result {
			return importPowerDNS(t, strings.NewReplacer("ZONE", zone, "TIME", time).Replace(lua))
		},
		"route53": func(zone, time string) *Result {
			r, err := Route53(Route53Files{Records: []byte(strings.ReplaceAll(aws, "ZONE", zone)), HealthChecks: []byte(strings.ReplaceAll(checks, "TIME", time))})
			if err != nil {
				t.Fatal(err)
			}
			return r
		},
		"gdnsd": func(zone, time string) *Result {
			r, err := Gdnsd(writeFiles(t, map[string]string{
				"config":        "service_types => { web => { plugin => tcp_connect, port => 443, interval => " + time + " } }\nplugins => { multifo => { www => { service_types => web, a => 192.0.2." + time + " } } }\n",
				"zones/" + zone: apexRecords + "www 60 DYNA multifo!www\n",
			}))
			if err != nil {
				t.Fatal(err)
			}
			return r
		},
	} {
		for _, zones := range [][2]string{{"a.example", "b.example"}, {deep + "a.example", deep + "b.example"}} {
			first, second := of(zones[0], "2").Config, of(zones[1], "3").Config
			if len(first.Services) != 1 || len(first.Pools) == 0 || len(first.Monitors) != 1 {
				t.Errorf("%s: imported %+v, want one service, one monitor and some pools", format, first)
			}

			for _, k := range policy.ObjectKinds {
				for name, was := range k.In(first) {
					for other, is := range k.In(second) {
						if name == other && !reflect.DeepEqual(was, is) {
							t.Errorf("%s: both have a %s %s: %+v and %+v", format, k.Text, name, was, is)
						}
					}
				}
			}
		}
	}
}

// A dynamic record's top-level values are served, unmonitored, when all its pools are down.
func TestOctodnsBackupValues(t *testing.T) {
	const head = "'': {type: NS, value: ns.example.net.}\nwww:\n"
	const dynamic = "dynamic: {pools: {us: {values: [{value: ONE}]}}, rules: [{pool: us}]}"
	r := importOctodns(t, "e.example", head+"  - {type: A, values: [203.0.113.8, 203.0.113.9], "+strings.Replace(dynamic, "ONE", "192.0.2.1", 1)+"}\n"+
		"  - {type: AAAA, value: '2001:db8::8', "+strings.Replace(dynamic, "ONE", "'2001:db8::1'", 1)+"}\n")
	resort := r.Config.Services[0].Steer.LastResort
	if r.LeftOut() || resort == nil || resort.Pool != "www.e.example-backup" {
		t.Fatalf("want nothing left out, and the backup pool as the last resort; got:\n%s\n%s",
			notesText(r), configYAML(t, r))
	}

	for _, p := range r.Config.Pools {
		if p.Name == resort.Pool && (p.Monitor != "" || len(p.Endpoints) != 1 || len(p.Endpoints[0].Addrs()) != 3) {
			t.Errorf("backup pool = %+v, want no monitor, and one endpoint with 3 addresses", p)
		}
	}

	if r := importOctodns(t, "e.example", head+"  {type: CNAME, value: other.example.net., "+strings.Replace(dynamic, "ONE", "lb.example.net.", 1)+"}\n"); !strings.Contains(configYAML(t, r), "hostname: other.example.net") {
		t.Errorf("want the CNAME's backup value as the hostname other.example.net; got:\n%s", configYAML(t, r))
	}

	for text, want := range map[string]string{
		"  {type: A, value: nonsense., " + strings.Replace(dynamic, "ONE", "192.0.2.1", 1) + "}\n":                                       "field, is not valid:",
		"  {type: A, value: 192.0.2.1, colour: red}\n":                                                                                   `www.e.example A: unknown field "colour"`,
		"  {type: A, value: 192.0.2.1, octodns: {cloudflare: {proxied: true}}}\n":                                                        "octodns.cloudflare is provider-specific",
		"  {type: A, value: 192.0.2.1, octodns: {healthcheck: {timeout: 3}}, " + strings.Replace(dynamic, "ONE", "192.0.2.1", 1) + "}\n": "octodns.healthcheck.timeout",
	} {
		if r := importOctodns(t, "e.example", head+text); !r.LeftOut() || !strings.Contains(notesText(r), want) {
			t.Errorf("importing %q: want something left out with a note of %q; got:\n%s", text, want, notesText(r))
		}
	}
}

func TestPowerDNSDetails(t *testing.T) {
	r := importPowerDNS(t, apexRecords+"a 60 LUA A \"ifurlup('https://a.example/x', {{'192.0.2.1'},{'192.0.2.2'}}, {backupSelector='empty'})\"\n")
	s := r.Config.Services[0]
	if r.LeftOut() || s.Steer.LastResort == nil || s.Steer.LastResort.Mode != policy.ResortNoData {
		t.Errorf("backupSelector='empty': want nothing left out, and NODATA as the last resort; got:\n%s\n%s",
			notesText(r), configYAML(t, r))
	}
	if !r.Config.Monitors[0].HTTPS.Insecure || !strings.Contains(notesText(r), "accepts any certificate, as in PowerDNS") {
		t.Errorf("PowerDNS looks at no certificate: %s", notesText(r))
	}
	if r := importPowerDNS(t, apexRecords+"_dmarc 60 TXT v=DMARC1; p=none\n"); !strings.Contains(notesText(r), "f:4: note: the text ends at the semicolon") {
		t.Errorf("a text that is cut: %s", notesText(r))
	}

	r = importPowerDNS(t, "$TTL 60\n"+apexRecords+"a LUA A \"'192.0.2.1'\"\n$TTL 2m\nb LUA A \"'192.0.2.1'\"\n")
	if a, b := r.Config.Services[0].TTL.Max, r.Config.Services[1].TTL.Max; a != 60 || b != 120 {
		t.Errorf("TTLs are %d and %d", a, b)
	}
}

// Each $TTL applies from its line onward.
func TestStaticAAAABesideIPv4ServiceIsLeftOut(t *testing.T) {
	r, err := Gdnsd(writeFiles(t, map[string]string{
		"config":            "plugins => { multifo => { v4 => [ 192.0.2.1 ], v6 => [ 2001:db8::1 ] } }\n",
		"zones/example.com": "$TTL 60\n" + apexRecords + "www DYNA multifo!v4\nwww AAAA 2001:db8::7\nsix DYNA multifo!v6\nsix A 192.0.2.7\n",
	}))
	if err != nil {
		t.Fatal(err)
	}

	z := r.Zones[0]
	if z.Owner(dnszone.MustName("www.example.com")) != nil || z.Owner(dnszone.MustName("six.example.com")) == nil {
		t.Error("want only the AAAA record left out")
	}
	if !slices.ContainsFunc(r.Notes, func(n Note) bool { return n.Left && strings.Contains(n.Message, "2001:db8::7") }) {
		t.Errorf("the notes do not name the address: %v", r.Notes)
	}
}

func TestGdnsdTTLs(t *testing.T) {
	r, err := Gdnsd(writeFiles(t, map[string]string{
		"config":            "options => { zones_default_ttl => 100 }\nplugins => { multifo => { www => [ 192.0.2.1 ] } }\n",
		"zones/example.com": apexRecords + "a DYNA multifo!www\nx A 192.0.2.9\n$TTL 200\nb DYNA multifo!www\n$TTL 300\nc DYNA multifo!www\ny A 192.0.2.9\n",
	}))
	if err != nil {
		t.Fatal(err)
	}

	checkResult(t, r)
	for i, want := range []units.Seconds{100, 200, 300} {
		if got := r.Config.Services[i].TTL.Max; got != want {
			t.Errorf("%s has %d, want %d", r.Config.Services[i].Name, got, want)
		}
	}

	for name, want := range map[string]uint32{"x.example.com": 100, "y.example.com": 300} {
		if got := r.Zones[0].Owner(dnszone.MustName(name)).Find(dnszone.TypeA).TTL; got != want {
			t.Errorf("%s has %d, want %d", name, got, want)
		}
	}
}

func TestRoute53Details(t *testing.T) {
	const head = `{"Name": "e.", "Type": "SOA", "TTL": 1, "ResourceRecords": [{"Value": "ns. h. 1 2 3 4 5"}]}, {"Name": "e.", "Type": "NS", "TTL": 1, "ResourceRecords": [{"Value": "ns.example.net"}]}`
	one := func(name, typ, value, more string) string {
		return `{"Name": "` + name + `", "Type": "` + typ + `", "TTL": 1, "ResourceRecords": [{"Value": "` + value + `"}]` + more + `}`
	}
	first := `{"ResourceRecordSets": [` + head + `, ` + one(`\\052.w.e.`, "CNAME", `a\\100b.e.`, "") + `], "IsTruncated": true, "NextRecordName": "x.e."}`
	second := `{"ResourceRecordSets": [` + one("x.e.", "TXT", `\"\\303\\274 \\\\052\"`, "") + `, ` + one("y.e.", "MX", `10 mx\\055a.e`, `, "SetIdentifier": "1", "Weight": 1`) + `], "IsTruncated": false}`
	for name, text := range map[string]string{"one after another": first + "\n" + second, "in a list": "[" + first + ", " + second + "]"} {
		r := importRoute53(t, text)
		if r.LeftOut() {
			t.Errorf("%s: the import left something out, want all of it:\n%s", name, notesText(r))
		}

		for owner, want := range map[string]string{"*.w.e": "\x03a@b\x01e\x00", "x.e": "\x07\xc3\xbc \\052"} {
			o := r.Zones[0].Owner(dnszone.MustName(owner))
			if o == nil || string(o.RRsets[0].Data[0]) != want {
				t.Errorf("%s: %s is %+v, want %q", name, owner, o, want)
			}
		}

		if !strings.Contains(configYAML(t, r), "10 mx-a.e.") {
			t.Errorf("%s: want the MX value unescaped to 10 mx-a.e.; got:\n%s", name, configYAML(t, r))
		}
	}

	for _, text := range []string{first, strings.Replace(first, `"IsTruncated": true`, `"NextToken": "eyJ"`, 1)} {
		if r := importRoute53(t, text); !r.LeftOut() || !strings.Contains(notesText(r), "ResourceRecordSets is truncated") {
			t.Errorf("a first page alone: %s", notesText(r))
		}
	}
}

func TestRoute53RecordSetWithoutTTL(t *testing.T) {
	for field, want := range map[string]uint32{`"TTL": null,`: 60, "": 60, `"TTL": 0,`: 0} {
		r := importRoute53(t, `{"ResourceRecordSets": [
{"Name": "example.com.", "Type": "SOA", "TTL": 900, "ResourceRecords": [{"Value": "ns.example.net. h.example.net. 1 2 3 4 5"}]},
{"Name": "example.com.", "Type": "NS", "TTL": 900, "ResourceRecords": [{"Value": "ns.example.net."}]},
{"Name": "www.example.com.", "Type": "A", `+field+` "ResourceRecords": [{"Value": "192.0.2.1"}]}]}`)

		got := r.Zones[0].Owner(dnszone.MustName("www.example.com")).Find(dnszone.TypeA).TTL
		noted := strings.Contains(fmt.Sprint(r.Notes), "without a TTL")
		if got != want || noted != (want != 0) {
			t.Errorf("with %q: TTL = %d, want %d; notes: %v", field, got, want, r.Notes)
		}
	}
}
