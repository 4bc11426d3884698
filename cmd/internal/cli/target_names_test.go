package cli

import (
	"strings"
	"testing"
)

func TestANameAloneMeansItsTarget(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	for _, c := range []struct{ line, name, target string }{
		{"capacity @", "us-east", "region/us-east"},
		{"capacity --assume drain:@", "gcp", "provider/gcp"},
		{"describe @", "us-east", "region/us-east"},
		{"describe @", "web", "monitor/web"},
		{"describe @", "example.com", "zone/example.com"},
		{"describe @", "WWW.example.com.", "service/www.example.com"},
		{"describe @", "192.0.2.11", "endpoint/web-us-east/a"},
		{"describe @", "web-eu/a", "endpoint/web-eu/a"},
		{"explain www.example.com --client country/US --assume down:@", "us-east", "region/us-east"},
		{"explain www.example.com --client country/US --assume share:@=20", "web-eu", "pool/web-eu"},
		{"drill preflight --outage @", "us-east", "region/us-east"},
		{"drill start --dry-run --outage @", "us-east", "region/us-east"},
		{"drain web-eu --reason r --dry-run --over 1m --back-when down:@", "us-east", "region/us-east"},
		{"residual @ --since 2026-01-02T03:04:05Z", "us-east", "region/us-east"},
		{"residual @", "us-east", "region/us-east"},
		{"probe @", "b", "web-us-east/b"},
		{"resume @ --reason r --dry-run", "192.0.2.12", "web-us-east/b"},
		{"get health @", "b", "web-us-east/b"},
		{"get health @", "us-east", "--region us-east"},
		{"load set @=5 --dry-run", "us-east", "region/us-east"},
		{"load set @=5 --dry-run", "192.0.2.12", "endpoint/web-us-east/b"},
		{"load retract @ --above 5 --dry-run", "web-eu", "pool/web-eu"},
		{"audit --object @", "web-eu", "pool/web-eu"},
		{"delete @ --dry-run", "b", "endpoint/web-us-east/b"},
	} {
		line := strings.Replace(c.line, "@", c.name, 1)
		got, code := runLine(t, addr, line, "")
		if want, wantCode := runLine(t, addr, strings.Replace(c.line, "@", c.target, 1), ""); got != want || code != wantCode {
			t.Errorf("%s exits with %d and prints\n%s\nwant %d and, as for %s,\n%s", line, code, got, wantCode, c.target, want)
		}
	}
}

func TestAnAmbiguousNameChangesNothing(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	pool := "pools: [{name: us-east, region: us-east, endpoints: [{name: x, address: 192.0.2.11}]}]"
	if out, code := runLine(t, addr, "apply -f - --yes", pool); code != 0 {
		t.Fatal(out)
	}

	before := node.State().Index
	for _, line := range []string{
		"capacity us-east", "describe us-east", "drill start --outage us-east", "load set web-eu=1 us-east=5", "residual us-east",
		"delete us-east --yes", "share us-east 5 --reason r", "drain web-eu --reason r --over 1m --pause-when load:us-east>90",
	} {
		wantOutput(t, addr, line, 1, `"us-east" is ambiguous`, "pool/us-east", "region/us-east")
	}
	wantOutput(t, addr, "resume 192.0.2.11 --reason r", 1, "us-east/x", "web-us-east/a")
	wantOutput(t, addr, "observe - --endpoint a", 1, `"a" is ambiguous`)

	if after := node.State().Index; after != before {
		t.Errorf("the commands made %d changes, want none", after-before)
	}

	wantOutput(t, addr, "describe 192.0.2.11", 0, "address/192.0.2.11\n", "pool/us-east", "pool/web-us-east")
	wantOutput(t, addr, "probe web-eu", 1, `"web-eu" is pool/web-eu, but only these kinds`)
}

func TestServerCommandsTakeAName(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	pool := "pools: [{name: more, region: us-east, endpoints: [{name: web1.prod, address: 192.0.2.21}, " +
		"{name: lb.example.net, address: 192.0.2.22}, {name: lb, hostname: lb.example.net}]}]"
	if out, code := runLine(t, addr, "apply -f - --yes", pool); code != 0 {
		t.Fatal(out)
	}

	for name, address := range map[string]string{
		"b": "192.0.2.12", "web-us-east/a": "192.0.2.11", "endpoint/web-us-east/a": "192.0.2.11", "address/192.0.2.11": "192.0.2.11",
		"web1.prod": "192.0.2.21", "lb": "lb.example.net", "lb.example.net": "more/lb",
	} {
		for _, line := range []string{"server list @", "server remove @ --dry-run", "server replace @ 192.0.2.99 --dry-run"} {
			got, code := runLine(t, addr, strings.Replace(line, "@", name, 1), "")
			if want, _ := runLine(t, addr, strings.Replace(line, "@", address, 1), ""); got != want || code != 0 {
				t.Errorf("%s exits with %d for %s, and prints\n%s\nwant 0 and, as for %s,\n%s", line, code, name, got, address, want)
			}
		}
	}

	wantOutput(t, addr, "server remove a --yes", 1, `"a" is ambiguous`, "web-eu/a", "web-us-east/a")
	wantOutput(t, addr, "server remove web-eu --yes", 1, `"web-eu" is pool/web-eu, but only`)
	wantOutput(t, addr, "server remove pool/web-eu --yes", 1, "pool/web-eu is not a server")
	wantOutput(t, addr, "server remove gone.example.net --yes", 1, "no server has the address gone.example.net")

	pool = "pools: [{name: api, region: us-east, endpoints: [{name: a, addresses: [192.0.2.11, '2001:db8::11']}]}]"
	if out, code := runLine(t, addr, "apply -f - --yes", pool); code != 0 {
		t.Fatal(out)
	}
	wantOutput(t, addr, "server remove api/a --yes", 1, "would change all of", "web-us-east/a")
	wantOutput(t, addr, "server replace web-us-east/a 192.0.2.99 --yes", 1, "would change all of", "api/a")
	wantOutput(t, addr, "server list api/a", 0, "192.0.2.11")
}

func TestAScopeCanBeANameAlone(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL

	wantOutput(t, addr, "token create ci --role editor --scope us-east --scope example.com --scope web --scope pool/later", 0, "region/us-east")
	wantOutput(t, addr, "token list", 0, "region/us-east", "zone/example.com", "monitor/web", "pool/later")

	if out, code := runLine(t, addr, "user add anna --role editor --scope www.example.com", "correct horse battery\n"); code != 0 {
		t.Fatal(out)
	}
	wantOutput(t, addr, "user list", 0, "service/www.example.com")

	if out, code := runLine(t, addr, "apply -f - --yes", "pools: [{name: web, region: us-east, endpoints: [{name: x, address: 192.0.2.21}]}]"); code != 0 {
		t.Fatal(out)
	}
	wantOutput(t, addr, "token create other --role editor --scope web", 1, `"web" is ambiguous`, "monitor/web", "pool/web")

	for _, text := range []string{"nothing", "192.0.2.12", "gcp", "*"} {
		wantOutput(t, addr, "token create other --role editor --scope "+text, 1, `"`+text+`" is not a scope`)
	}
}
