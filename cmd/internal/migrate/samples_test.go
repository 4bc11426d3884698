package migrate

import (
	"bytes"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func readTestdata(t *testing.T, file string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", file))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// sampleImports holds, for each format, a function that imports its sample in testdata.
var sampleImports = map[string]func(t *testing.T) (*Result, error){
	"gdnsd": func(*testing.T) (*Result, error) { return Gdnsd("testdata/gdnsd") },
	"route53": func(t *testing.T) (*Result, error) {
		return Route53(Route53Files{
			Records: readTestdata(t, "route53/records.json"), HealthChecks: readTestdata(t, "route53/health-checks.json"), CIDRBlocks: readTestdata(t, "route53/cidr-blocks.json"),
			RecordsName: "records.json", ChecksName: "health-checks.json", CIDRName: "cidr-blocks.json",
		})
	},
	"cloudflare": func(t *testing.T) (*Result, error) { return importCloudflare(t, "", "") },
	"octodns": func(t *testing.T) (*Result, error) {
		return Octodns(readTestdata(t, "octodns/shop.example.yaml"), "shop.example.yaml", "")
	},
	"pdns-lua": func(t *testing.T) (*Result, error) {
		return PowerDNS(readTestdata(t, "pdns/shop.example.zone"), "shop.example.zone", "")
	},
}

func importSample(t *testing.T, format string) *Result {
	t.Helper()
	r, err := sampleImports[format](t)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// checkResult checks that a result is valid, survives a round trip through YAML, and has zones that can be written.
func checkResult(t *testing.T, r *Result) {
	t.Helper()
	if err := r.Config.Validate(); err != nil {
		t.Fatal(err)
	}

	text, err := document.Encode(r.Config, document.YAML)
	if err != nil {
		t.Fatal(err)
	}
	if string(text) == "{}\n" { // Decode rejects this as an empty document
		return
	}

	again, err := document.Decode(text, "out.yaml")
	if err != nil {
		t.Fatalf("decoding the imported configuration: %v\n%s", err, text)
	}
	if err := again.Validate(); err != nil {
		t.Fatal(err)
	}
	if second, err := document.Encode(again, document.YAML); err != nil || !bytes.Equal(text, second) {
		t.Errorf("%v; it is written in two ways:\n%s\n%s", err, text, second)
	}

	for _, z := range r.Zones {
		var b bytes.Buffer
		if err := zonefile.Write(&b, z); err != nil {
			t.Errorf("zone %s: %v", z.Name, err)
		}
	}
}

func TestSampleResultsAreValid(t *testing.T) {
	for format := range sampleImports {
		t.Run(format, func(t *testing.T) {
			r := importSample(t, format)
			checkResult(t, r)
			if len(r.Config.Services) < 2 || (len(r.Zones) != 1 && format != "cloudflare") {
				t.Errorf("%d services and %d zones", len(r.Config.Services), len(r.Zones))
			}
		})
	}
}

// TestNotes checks that exactly the untranslatable input is reported, with its line.
func TestNotes(t *testing.T) {
	for format, want := range map[string][]string{
		"gdnsd": {
			"testdata/gdnsd/config:13: not translated: service type burnin: extmon",
			"testdata/gdnsd/config:65: not translated: cannot match the city EU FR Paris",
			"testdata/gdnsd/zones/shop.example:18: not translated: plugin reflect generates its own answers",
			"testdata/gdnsd/zones/shop.example:18: not translated: where.shop.example: this DYNA or DYNC record is left out, because the gdnsd plugin resource that it points to could not be translated",
		},
		"route53": {
			"health-checks.json:49: not translated: health check 44444444-dddd of type CALCULATED",
		},
		"octodns": nil,
		"cloudflare": {
			"balancers.json:12: not translated: api.shop.example is proxied",
			"balancers.json:12: not translated: api.shop.example: session_affinity cookie",
			"balancers.json:12: not translated: api.shop.example: rule 1 (beta)",
		},
		"pdns-lua": {
			"shop.example.zone:14: not translated: near.shop.example: cannot locate 192.0.2.9",
			"shop.example.zone:18: not translated: ext.shop.example: LUA A: ifurlextup",
			"shop.example.zone:19: not translated: loop.shop.example: LUA A: only if and return statements",
			"shop.example.zone:20: not translated: txt.shop.example: LUA TXT",
		},
	} {
		var got []string
		r := importSample(t, format)
		for _, n := range r.Notes {
			if n.Left {
				got = append(got, n.String())
			}
		}

		if !slices.EqualFunc(got, want, strings.HasPrefix) {
			t.Errorf("%s: got\n%s\nwant\n%s", format, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		if r.LeftOut() != (len(want) > 0) {
			t.Errorf("%s: LeftOut is %v", format, r.LeftOut())
		}
	}
}

// compileSnapshot compiles a result into the snapshot that a node would serve.
func compileSnapshot(t *testing.T, r *Result) *snapshot.Snapshot {
	t.Helper()
	s := policy.NewState()
	s.Index = 1
	for _, z := range r.Zones {
		s.Zones.Set(z.Name.Key(), z)
	}

	for _, o := range r.Config.Regions {
		s.Regions.Set(o.Name, policy.Object[policy.Region]{Rev: 1, Spec: o})
	}

	for _, o := range r.Config.Pools {
		o.Monitor = "m" // so that any endpoint can be assumed down
		o.Endpoints = slices.Clone(o.Endpoints)
		for i := range o.Endpoints {
			o.Endpoints[i].Monitor = ""
		}
		s.Pools.Set(o.Name, policy.Object[policy.Pool]{Rev: 1, Spec: o})
	}

	for _, o := range r.Config.Services {
		s.Services.Set(o.ID(), policy.Object[policy.Service]{Rev: 1, Spec: o})
	}

	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})
	for _, c := range s.Checks() {
		s.Verdicts.Set(c.ID, policy.Verdict{Check: c.ID, Status: policy.Up, Ramp: 100})
	}

	table, err := geo.Embedded()
	if err != nil {
		t.Fatal(err)
	}

	c, err := snapshot.Compile(nil, s, snapshot.Local{Geo: table})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// possibleAnswers returns the distinct answers that a client can get, in sorted order.
func possibleAnswers(t *testing.T, s *snapshot.Snapshot, name, typ, client string, assume []string) (list []string) {
	t.Helper()
	number, err := zonefile.ParseType(typ)
	if err != nil {
		t.Fatal(err)
	}

	x, err := s.Explain(snapshot.ExplainQuery{Name: dnszone.MustName(name), Type: number, Client: netip.MustParsePrefix(client), Assume: assume})
	if err != nil {
		t.Fatal(err)
	}

	for _, d := range x.Distribution {
		list = append(list, strings.Join(slices.Sorted(slices.Values(d.Answers)), " "))
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// TestAnswersMatchSourceServer checks that clients get the answers that the original server would give.
func TestAnswersMatchSourceServer(t *testing.T) {
	const german, american, office = "91.10.0.1", "8.8.8.8", "203.0.113.5"
	type question struct {
		name, typ, client, assume string
		want                      string // the possible answers, separated by |
	}

	for format, list := range map[string][]question{
		"gdnsd": {
			{"www.shop.example", "A", german, "", "198.51.100.1 198.51.100.2"},
			{"shop.example", "A", american, "", "192.0.2.1 192.0.2.2"},
			{"www.shop.example", "A", office, "down:region/shop.example-europe", "198.51.100.1 198.51.100.2"}, // this network maps to one datacenter, so it cannot fail over
			{"www.shop.example", "A", german, "down:region/shop.example-europe", "192.0.2.1 192.0.2.2"},
			{"list.shop.example", "A", german, "", "198.51.100.3"},
			{"list.shop.example", "A", german, "down:region/shop.example-europe", "192.0.2.3"},
			{"api.shop.example", "A", german, "down:endpoint/shop.example-api-east/lb1", "192.0.2.2"},
			{"api.shop.example", "A", german, "down:region/shop.example-east", "192.0.2.80 192.0.2.81"},
			{"dual.shop.example", "AAAA", german, "down:endpoint/shop.example-dual-primary/primary-v6", "2001:db8:2::11"},
			{"dual.shop.example", "A", german, "down:endpoint/shop.example-dual-primary/primary-v6", "192.0.2.11"},
			{"beta.shop.example", "A", german, "", "192.0.2.90|192.0.2.91"},
			{"cdn.shop.example", "A", german, "", "near.cdn.example.net.|far.cdn.example.net."},
			{"static.shop.example", "A", german, "", "192.0.2.200"},
		},
		"route53": {
			{"www.shop.example", "A", german, "", "198.51.100.1"},
			{"www.shop.example", "AAAA", american, "", "2001:db8::1|2001:db8::2"},
			{"shop.example", "A", american, "down:pool/us.shop.example-blue", "192.0.2.2"},
			{"law.shop.example", "A", german, "", "198.51.100.11"},
			{"law.shop.example", "A", american, "", ""},
			{"net.shop.example", "A", office, "", "192.0.2.14"},
			{"net.shop.example", "A", american, "", "198.51.100.14"},
			{"api.shop.example", "A", american, "", "192.0.2.10 192.0.2.9"},
			{"multi.shop.example", "A", american, "", "192.0.2.15 192.0.2.16"},
			{"x.apps.shop.example", "CNAME", american, "", "www.shop.example."},
		},
		"cloudflare": {
			{"www.shop.example", "A", german, "", "198.51.100.1"},
			{"www.shop.example", "A", american, "", "192.0.2.1|192.0.2.2"},
			{"www.shop.example", "A", american, "down:pool/www.shop.example-us", "198.51.100.1"},
			{"www.shop.example", "A", german, "down:pool/www.shop.example-eu", "203.0.113.9"}, // the fallback pool, not the default pools
			{"near.shop.example", "A", german, "", "198.51.100.1"},
			{"shop.example", "A", german, "", "198.51.100.1"},
		},
		"octodns": {
			{"www.shop.example", "A", office, "", "203.0.113.1"},
			{"www.shop.example", "A", office, "down:pool/www.shop.example-office", "192.0.2.1|192.0.2.2"},
			{"www.shop.example", "AAAA", american, "", "2001:db8:1::1"}, // in the US, the sample's rules match only California
		},
		"pdns-lua": {
			{"www.shop.example", "AAAA", german, "down:endpoint/www.shop.example/1", "2001:db8::2"},
			{"api.shop.example", "A", german, "down:pool/api.shop.example", "198.51.100.3"},
			{"geo.shop.example", "A", german, "", "198.51.100.10"},
			{"geo.shop.example", "A", american, "", "192.0.2.10"},
			{"law.shop.example", "A", american, "", ""},
			{"law.shop.example", "A", office, "", "192.0.2.11"},
		},
	} {
		r := importSample(t, format)
		if len(r.Zones) == 0 {
			r.Zones = importSample(t, "route53").Zones
		}

		s := compileSnapshot(t, r)
		for _, q := range list {
			typ, err := zonefile.ParseType(q.typ)
			if err != nil {
				t.Fatal(err)
			}

			query := snapshot.ExplainQuery{Name: dnszone.MustName(q.name), Type: typ, Client: netip.PrefixFrom(netip.MustParseAddr(q.client), 32)}
			if q.assume != "" {
				query.Assume = []string{q.assume}
			}

			x, err := s.Explain(query)
			if err != nil {
				t.Fatalf("%s: explaining %+v: %v", format, q, err)
			}

			var got []string
			for _, d := range x.Distribution {
				slices.Sort(d.Answers)
				got = append(got, strings.Join(d.Answers, " "))
			}

			if strings.Join(got, "|") != q.want {
				t.Errorf("%s: %+v: got %q\n%s", format, q, got, x.Text())
			}
		}
	}
}
