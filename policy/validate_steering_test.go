package policy

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// Each mistake in a steering tree is reported at its own pointer, and all are reported at once.
func TestInvalidSteeringTrees(t *testing.T) {
	in := func(pool string) Branch { return Branch{Pool: pool} }
	cidr := netip.MustParsePrefix
	minus := -1
	c := Config{
		Regions: []Region{{Name: "us", Capacity: &Capacity{Limit: -5}}},
		Pools:   []Pool{{Name: "p", Region: "us", Capacity: &Capacity{Limit: 1, Low: 0.9, High: 0.5}, Endpoints: []Endpoint{{Name: "a", Hostname: dnszone.MustName("x.example.net")}, {Name: "b", Address: netip.MustParseAddr("::ffff:192.0.2.1")}}}},
		Templates: []Template{
			{Name: "a", Steer: Steering{Failover: []Branch{{Template: "b"}}}},
			{Name: "b", Steer: Steering{Weighted: []Branch{{Template: "a"}}}},
			{Name: "gone", Steer: Steering{Template: "nowhere"}},
		},
		Services: []Service{
			{Name: dnszone.MustName("a.example.com"), TTL: &TTL{Max: 300}, Sticky: &Sticky{IPv4: 33}, Answers: 2, LastResort: &LastResort{Pool: "none"},
				Steer: Steering{Geo: []Branch{
					{Pool: "p", Match: &Match{CIDRs: []netip.Prefix{cidr("192.0.2.0/24"), cidr("192.0.2.9/24"), cidr("::ffff:192.0.2.0/120")}, Countries: []string{"de"}}},
					{Pool: "p", Match: &Match{CIDRs: []netip.Prefix{cidr("192.0.2.0/24")}, Continents: []string{"EUROPE"}, Subdivisions: []string{"CA"}, ASNs: []uint32{0}}},
					in("p"),
				}}},
			{Name: dnszone.MustName("b.example.com"), Steer: Steering{Weighted: []Branch{{Pool: "p", Weight: &minus}, {Pool: "p", Match: &Match{}}}, Fence: true}},
			{Name: dnszone.MustName("c.example.com"), Steer: Steering{Latency: []Branch{{Pool: "p", Bias: 100}}, LastResort: &LastResort{Mode: ResortAll}}, LastResort: &LastResort{Mode: ResortNoData}},
		},
		Places: []location.Override{{CIDR: cidr("192.0.2.0/24"), Country: "DE"}, {CIDR: cidr("192.0.2.0/24"), Country: "FR"}, {}},
	}

	err := c.Validate()
	e, ok := err.(*apierr.Error)
	if !ok {
		t.Fatal(err)
	}

	for _, want := range []string{
		"/regions/0/capacity: capacity must be above 0 and at most 1e15, not -5",
		"/pools/0/capacity: the capacity settings low (0.9) and high (0.5)",
		"/pools/0/endpoints/1: address ::ffff:192.0.2.1 is IPv4 written as IPv6",
		"/templates/0: templates form a cycle: a -> b -> a",
		`/templates/2/steer/template: there is no template "nowhere"`,
		"/services/0/ttl: ttl needs both",
		"/services/0/sticky: the prefix lengths in the \"sticky\" setting must be 1 to 32 for IPv4 and 1 to 128 for IPv6, not /33 and /56",
		"/services/0: \"sticky\" keeps a client on one endpoint",
		`/services/0/lastResort/pool: there is no pool "none"`,
		"/services/0/answers: service a.example.com returns 2 endpoints per answer, but endpoint/p/a is returned",
		"/services/0/steer/geo/0/match/cidrs/1: 192.0.2.9/24 has host bits set; the network is 192.0.2.0/24",
		"/services/0/steer/geo/0/match/cidrs/2: ::ffff:192.0.2.0/120 is IPv4 written as IPv6",
		`/services/0/steer/geo/0/match/countries/0: "de" is not a country`,
		"/services/0/steer/geo/1/match/cidrs/0: 192.0.2.0/24 is already matched at /services/0/steer/geo/0/match/cidrs/0",
		`/services/0/steer/geo/1/match/continents/0: "EUROPE" is not a continent`,
		`/services/0/steer/geo/1/match/subdivisions/0: "CA" is not a subdivision`,
		"/services/0/steer/geo/1/match/asns/0: AS number 0 is reserved",
		"/services/0/steer/geo/2/match: a geo branch needs a match, such as",
		"/services/1/steer: the keys \"default\" and \"fence\" apply only to geo",
		"/services/1/steer/weighted/0/weight: weight must be between 0 and 1000000, not -1",
		"/services/1/steer/weighted/1/match: the key \"match\" applies only under geo, not under weighted; remove it from this branch",
		"/services/2/steer/latency/0/bias: bias must be between -99 and 99, not 100",
		"/services/2/lastResort: lastResort is set on both the service and its top branch",
		`/places/1/name: the name "192.0.2.0/24" is already used by /places/0`,
		"/places/2: a location override needs a network to apply to: set",
	} {
		if !slices.ContainsFunc(e.Problems, func(p apierr.Problem) bool { return strings.HasPrefix(p.String(), want) }) {
			t.Errorf("nothing says %q", want)
		}
	}

	if t.Failed() {
		for _, p := range e.Problems {
			t.Log(p.String())
		}
	}
}

// Templates that multiply each other cannot expand into a huge tree.
func TestSteeringTreeSizeIsLimited(t *testing.T) {
	c := Config{Pools: []Pool{{Name: "p", Endpoints: []Endpoint{{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}}}}}
	before := Steering{Pool: "p"}
	for _, name := range []string{"a", "b", "c", "d"} {
		var list []Branch
		for range 40 {
			list = append(list, Branch{Steering: before})
		}
		c.Templates = append(c.Templates, Template{Name: name, Steer: Steering{Weighted: list}})
		before = Steering{Template: name}
	}

	c.Services = []Service{{Name: dnszone.MustName("a.example.com"), Steer: before}}
	if err := c.Validate(); err == nil || !strings.Contains(err.Error(), "more than 4096 branches") {
		t.Errorf("Validate() = %v, want an error about more than 4096 branches", err)
	}
}
