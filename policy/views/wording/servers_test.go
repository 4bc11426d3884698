package wording

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func testServers(t *testing.T) Servers {
	t.Helper()

	var pools []policy.Pool
	err := json.Unmarshal([]byte(`[
		{"name": "api", "region": "us", "endpoints": [
			{"name": "server-1", "addresses": ["2001:db8::1", "192.0.2.1"]},
			{"name": "server-2", "address": "192.0.2.2"}]},
		{"name": "shop", "region": "us", "endpoints": [
			{"name": "192-0-2-1", "address": "192.0.2.1"},
			{"name": "db1", "address": "192.0.2.2"}]},
		{"name": "www", "region": "us", "endpoints": [
			{"name": "server-1", "address": "192.0.2.1"},
			{"name": "server-2", "address": "192.0.2.1", "region": "eu"},
			{"name": "server-3", "hostname": "lb.example.net"},
			{"name": "mx1", "records": {"MX": ["10 a.example.net."]}},
			{"name": "mx2", "records": {"MX": ["10 b.example.net."]}}]}
	]`), &pools)
	if err != nil {
		t.Fatal(err)
	}

	s := policy.NewState()
	for _, pool := range pools {
		s.Pools.Set(pool.Name, policy.Object[policy.Pool]{Spec: pool})
	}
	return ServersOf(s)
}

func TestServerNames(t *testing.T) {
	servers := testServers(t)
	for name, c := range map[string]struct{ endpoints, want []string }{
		"all pools":      {[]string{"api/server-1", "shop/192-0-2-1", "www/server-1"}, []string{"192.0.2.1"}},
		"one pool":       {[]string{"api/server-1", "api/server-1"}, []string{"192.0.2.1 in pool api"}},
		"some pools":     {[]string{"api/server-1", "www/server-1"}, []string{"192.0.2.1 in 2 of its 3 pools"}},
		"a chosen name":  {[]string{"api/server-2", "shop/db1"}, []string{"db1 (192.0.2.2)"}},
		"another region": {[]string{"www/server-2"}, []string{"192.0.2.1"}},
		"a hostname":     {[]string{"www/server-3"}, []string{"lb.example.net"}},
		"only records":   {[]string{"www/mx1", "www/mx2"}, []string{"www/mx1", "www/mx2"}},
		"deleted":        {[]string{"www/gone"}, []string{"www/gone"}},
	} {
		var ids []string
		for _, path := range c.endpoints {
			ids = append(ids, "endpoint/"+path)
		}

		if got := servers.Names(ids...); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestServerTargets(t *testing.T) {
	servers := testServers(t)
	for target, want := range map[string]string{
		"region/us":                         "region/us",
		"address/192.0.2.1":                 "server 192.0.2.1",
		"address/192.0.2.2":                 "server db1 (192.0.2.2)",
		"address/192.0.2.9":                 "server 192.0.2.9",
		"address/2001:db8::1":               "server 2001:db8::1",
		"address/lb.example.net":            "server lb.example.net",
		"endpoint/shop/db1":                 "server db1 (192.0.2.2) in pool shop",
		"endpoint/www/server-1":             "server 192.0.2.1 in pool www",
		"endpoint/api/server-1#2001:db8::1": "address 2001:db8::1 of server 192.0.2.1",
	} {
		if got := servers.Target(target); got != want {
			t.Errorf("Target(%q) = %q, want %q", target, got, want)
		}
	}
}

func TestLiteralTargetKeepsAnAddress(t *testing.T) {
	if got, want := testServers(t).LiteralTarget("address/192.0.2.2"), "server 192.0.2.2"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAddressTarget(t *testing.T) {
	servers := testServers(t)
	for name, c := range map[string]struct {
		endpoints []string
		want      string
	}{
		"all pools":             {[]string{"endpoint/api/server-2", "endpoint/shop/db1"}, "address/192.0.2.2"},
		"one pool":              {[]string{"endpoint/shop/db1"}, ""},
		"two servers":           {[]string{"endpoint/shop/db1", "endpoint/api/server-1"}, ""},
		"in another region too": {servers.Of("endpoint/api/server-1").Endpoints, ""},
		"a hostname":            {[]string{"endpoint/www/server-3"}, ""},
	} {
		if got := servers.AddressTarget(c.endpoints...); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
