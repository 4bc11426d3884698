package migrate

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// answersWithout returns what a client can get for an A query while the endpoints with some addresses are down.
func answersWithout(t *testing.T, r *Result, s *snapshot.Snapshot, name, client string, down []string) string {
	t.Helper()
	var assume []string
	svc := &r.Config.Services[slices.IndexFunc(r.Config.Services, func(s policy.Service) bool { return slices.Contains(ownerNames(&s), name) })]
	for _, p := range r.Config.Pools {
		for _, e := range p.Endpoints {
			if slices.Contains(slices.Collect(poolsOf(svc)), p.Name) && len(e.Addrs()) > 0 && slices.Contains(down, e.Addrs()[0].String()) {
				assume = append(assume, "down:"+policy.EndpointID(p.Name, e.Name))
			}
		}
	}
	return strings.Join(possibleAnswers(t, s, name, "A", client+"/32", assume), "|")
}

func ownerNames(s *policy.Service) (list []string) {
	for _, n := range s.Owners() {
		list = append(list, n.String())
	}
	return list
}

// subsets returns every subset of a list.
func subsets(list []string) [][]string {
	all := [][]string{nil}
	for _, item := range list {
		for _, subset := range all {
			all = append(all, append(slices.Clone(subset), item))
		}
	}
	return all
}

// Route 53's API reference, under HealthCheckId: an unhealthy geolocation record gives way to that of the larger region
// that contains it, up to the default. If all of those are unhealthy, the answer is that of the smallest region.
func TestRoute53GeolocationUnderFailure(t *testing.T) {
	const germany, europe, america, anywhere = "192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4"
	locations := map[string]string{germany: `"CountryCode": "DE"`, europe: `"ContinentCode": "EU"`, america: `"ContinentCode": "NA"`, anywhere: `"CountryCode": "*"`}
	for _, addresses := range [][]string{{germany, europe, america}, {anywhere, america, europe, germany}} {
		sets := []string{
			`{"Name": "example.com.", "Type": "SOA", "TTL": 30, "ResourceRecords": [{"Value": "ns1.example.net. h.example.net. 1 7200 900 1209600 86400"}]}`,
			`{"Name": "example.com.", "Type": "NS", "TTL": 30, "ResourceRecords": [{"Value": "ns1.example.net."}]}`,
		}
		for _, a := range addresses {
			sets = append(sets, fmt.Sprintf(`{"Name": "www.example.com.", "Type": "A", "TTL": 30, "SetIdentifier": "%s", "ResourceRecords": [{"Value": "%[1]s"}], "GeoLocation": {%s}}`, a, locations[a]))
		}

		r, err := Route53(Route53Files{Records: []byte(`{"ResourceRecordSets": [` + strings.Join(sets, ",") + `]}`), RecordsName: "records.json"})
		if err != nil {
			t.Fatal(err)
		}

		s := compileSnapshot(t, r)
		for client, order := range map[string][]string{
			"91.10.0.1": {germany, europe, anywhere}, "90.63.0.1": {europe, anywhere}, "171.64.0.1": {america, anywhere}, "133.11.0.1": {anywhere},
		} {
			order = slices.DeleteFunc(order, func(a string) bool { return !slices.Contains(addresses, a) })
			for _, down := range subsets(addresses) {
				healthy := slices.DeleteFunc(slices.Clone(order), func(a string) bool { return slices.Contains(down, a) })
				want := slices.Concat(healthy, order, []string{""})[0]
				if got := answersWithout(t, r, s, "www.example.com", client, down); got != want {
					t.Errorf("with %v down, %s gets %q, want %q", down, client, got, want)
				}
			}
		}
	}
}

// Each sample's first choices give way in the order that its provider documents.
func TestSamplesUnderFailure(t *testing.T) {
	const german, american, office = "91.10.0.1", "8.8.8.8", "203.0.113.5"
	for _, c := range []struct {
		format, name, client string
		tiers                [][]string // a client gets the working addresses of the first tier that has any
		together             bool       // all of them in one answer
	}{
		{"cloudflare", "www.shop.example", american, [][]string{{"192.0.2.1", "192.0.2.2"}, {"198.51.100.1"}, {"203.0.113.9"}}, false},
		{"cloudflare", "www.shop.example", german, [][]string{{"198.51.100.1"}, {"203.0.113.9"}}, false},
		{"route53", "www.shop.example", american, [][]string{{"192.0.2.1", "192.0.2.2"}, {"198.51.100.1"}}, false},
		{"route53", "net.shop.example", office, [][]string{{"192.0.2.14"}, {"198.51.100.14"}}, false},
		{"octodns", "www.shop.example", office, [][]string{{"203.0.113.1"}, {"192.0.2.1", "192.0.2.2"}}, false},
		{"pdns-lua", "www.shop.example", german, [][]string{{"192.0.2.1", "192.0.2.2"}}, false},
		{"pdns-lua", "api.shop.example", german, [][]string{{"192.0.2.3", "192.0.2.4"}, {"198.51.100.3"}}, true},
		{"gdnsd", "www.shop.example", german, [][]string{{"198.51.100.1", "198.51.100.2"}, {"192.0.2.1", "192.0.2.2"}}, true},
	} {
		r := importSample(t, c.format)
		if len(r.Zones) == 0 {
			r.Zones = importSample(t, "route53").Zones
		}

		s := compileSnapshot(t, r)
		for _, down := range subsets(slices.Concat(c.tiers...)) {
			for _, tier := range c.tiers {
				working := slices.DeleteFunc(slices.Clone(tier), func(a string) bool { return slices.Contains(down, a) })
				if len(working) == 0 {
					continue
				}

				want := strings.Join(working, "|")
				if c.together {
					want = strings.Join(working, " ")
				}
				if got := answersWithout(t, r, s, c.name, c.client, down); got != want {
					t.Errorf("%s: with %v down, %s gets %q for %s, want %q", c.format, down, c.client, got, c.name, want)
				}
				break
			}
		}
	}
}

// PowerDNS's reference for ifportup and ifurlup: the first list with a working address is used. If there is none,
// backupSelector picks among all addresses, or gives an empty answer. A branch of an if never tries another.
func TestPowerDNSUnderFailure(t *testing.T) {
	const a, b, c = "192.0.2.1", "192.0.2.2", "192.0.2.3"
	for _, tc := range []struct {
		code    string
		tiers   [][]string
		allDown string
	}{
		{`ifportup(443, {'A', 'B', 'C'})`, [][]string{{a, b, c}}, a + "|" + b + "|" + c},
		{`ifportup(443, {{'A'}, {'B', 'C'}}, {backupSelector='empty'})`, [][]string{{a}, {b, c}}, ""},
		{`ifurlup('http://www.example.com/', {{'A', 'B'}, {'C'}}, {backupSelector='empty'})`, [][]string{{a, b}, {c}}, ""},
		{`;if country('DE') then return ifportup(443, {'A', 'B'}) else return ifportup(443, {'C'}) end`, [][]string{{a, b}}, a + "|" + b},
	} {
		code := strings.NewReplacer("'A'", "'"+a+"'", "'B'", "'"+b+"'", "'C'", "'"+c+"'").Replace(tc.code)
		zone := "$ORIGIN example.com.\n$TTL 60\n@ SOA ns1.example.net. h 1 7200 1800 1209600 300\n@ NS ns1.example.net.\nwww IN LUA A \"" + code + "\"\n"
		r, err := PowerDNS([]byte(zone), "example.com.zone", "")
		if err != nil {
			t.Fatal(err)
		}

		s := compileSnapshot(t, r)
		for _, down := range subsets([]string{a, b, c}) {
			want := tc.allDown
			for _, tier := range slices.Backward(tc.tiers) {
				if working := slices.DeleteFunc(slices.Clone(tier), func(addr string) bool { return slices.Contains(down, addr) }); len(working) > 0 {
					want = strings.Join(working, "|")
				}
			}

			if got := answersWithout(t, r, s, "www.example.com", "91.10.0.1", down); got != want {
				t.Errorf("%s: with %v down, the answers are %q, want %q", tc.code, down, got, want)
			}
		}
	}
}

func TestRoute53KeepsTimeoutsAndOldTLS(t *testing.T) {
	for typ, want := range map[string]time.Duration{"TCP": 10 * time.Second, "HTTP": 6 * time.Second, "HTTPS_STR_MATCH": 8 * time.Second} {
		h := new(healthCheck)
		h.HealthCheckConfig.Type, h.HealthCheckConfig.Port = typ, 443
		h.HealthCheckConfig.SearchString = "ok"
		m, ok := (&route53Importer{builder: new(builder)}).monitorFor(h)
		if !ok || time.Duration(m.Timeout) != want || m.LegacyTLS() != (m.HTTPS != nil) {
			t.Errorf("%s: got %+v", typ, m)
		}
	}
}

func TestCloudflareDetailKeepsService(t *testing.T) {
	for _, c := range []struct{ origin, monitor, want string }{
		{``, `, "method": "HEAD", "expected_body": "alive"`, "its expected body is left out"},
		{``, `, "method": "TRACE"`, "its method is left out"},
		{``, `, "header": {"bad name": ["x"]}`, "its header bad name is left out"},
		{``, `, "consecutive_down": 100000`, "its number of failures is left out"},
		{``, `, "type": "tcp"`, "its endpoints are unmonitored"},
		{`, {"name": "c", "address": "192.0.2.2", "port": 8081}`, ``, "origin c has the same address as b"},
		{`, {"name": "c", "address": "192.0.2.3", "port": 99999}`, ``, "not translated: pool spare: origin c"},
	} {
		r, err := Cloudflare(File{"all.json", fmt.Appendf(nil, `[{"name": "www.example.com", "default_pools": ["p1", "p2"], "fallback_pool": "p1"},
			{"id": "p1", "name": "main", "origins": [{"name": "a", "address": "192.0.2.1"}]},
			{"id": "p2", "name": "spare", "monitor": "m1", "origins": [{"name": "b", "address": "192.0.2.2"}%s]},
			{"id": "m1", "type": "http", "path": "/", "expected_codes": "200"%s}]`, c.origin, c.monitor)})
		if err != nil {
			t.Fatal(err)
		}

		checkResult(t, r)
		wantText(t, notesText(r), c.want)
		if len(r.Config.Services) != 1 || !r.LeftOut() {
			t.Errorf("%+v: %d services, and the notes\n%s", c, len(r.Config.Services), notesText(r))
		}
	}
}
