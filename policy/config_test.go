package policy

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// goodConfig returns a valid configuration with regions, monitors, pools, a service and a safety rule.
func goodConfig() *Config {
	return &Config{
		Regions: []Region{
			{Name: "us-east", Place: &location.Place{IATA: "IAD"}, Provider: "aws", AZs: []string{"a", "b"}},
			{Name: "eu", Place: &location.Place{Lat: new(50.11), Lon: new(8.68)}},
		},
		Monitors: []monitor.Monitor{
			{Name: "web", HTTP: &monitor.HTTPCheck{Port: 8080, Path: "/healthz", Status: monitor.HTTPStatuses(200, 204)}, Interval: units.Duration(time.Second), Timeout: units.Duration(500 * time.Millisecond)},
			{Name: "api", HTTPS: &monitor.HTTPCheck{Host: "{service}", SNI: "{service}", Authorization: &secrets.Ref{Secret: "token"}}},
			{Name: "port", TCP: &monitor.TCPCheck{Port: 25}},
		},
		Pools: []Pool{
			{Name: "us", Region: "us-east", Monitor: "web", MinAvailable: units.Amount{Count: 1}, Endpoints: []Endpoint{
				{Name: "a", Address: netip.MustParseAddr("192.0.2.1"), AZ: "a", Weight: new(0)},
				{Name: "b", Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("2001:db8::2")}, Probe: &monitor.ProbeTarget{Port: 99}},
			}},
			{Name: "eu", Region: "eu", Endpoints: []Endpoint{{Name: "a", Hostname: dnszone.MustName("x.example.net")}}},
		},
		Services: []Service{{
			Name: dnszone.MustName("www.example.com"), TTL: &TTL{Min: 30, Max: 30}, LastResort: &LastResort{Mode: ResortAll}, Families: "independent",
			Steer: Steering{Nearest: []Branch{
				{Pool: "us", Bias: 10, Weight: new(5)},
				{Failover: []Branch{{Pool: "eu"}, {Weighted: []Branch{{Pool: "us"}}}}, Place: &location.Place{Cloud: "aws/us-east-1"}},
			}, MinAvailable: 2},
		}},
		SafetyRules: []SafetyRule{{Name: "keep", Service: dnszone.MustName("www.example.com"), AtLeast: &AtLeast{Regions: 1}, AppliesTo: []string{"operator", "drill"}}},
	}
}

func TestValidate(t *testing.T) {
	if err := goodConfig().Validate(); err != nil {
		t.Fatalf("a good configuration is refused: %v", err)
	}
	if err := new(Config).Validate(); err != nil {
		t.Fatalf("an empty configuration is refused: %v", err)
	}

	addr := netip.MustParseAddr
	endpoints := func(n int) []Endpoint {
		var list []Endpoint
		for i := range n {
			list = append(list, Endpoint{Name: fmt.Sprintf("e%d", i), Address: netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)})})
		}
		return list
	}

	deep := func(n int) Steering {
		s := Steering{Pool: "us"}
		for range n - 1 {
			s = Steering{Failover: []Branch{{Steering: s}}}
		}
		return s
	}

	const svc, mon, reg, pool, ep, rule = "/services/0", "/monitors/0", "/regions/0", "/pools/0", "/pools/0/endpoints/0", "/safetyRules/0"
	records := func(c *Config, key string, data ...string) {
		c.Pools[0].Endpoints[0].Records = map[string][]string{key: data}
	}
	for _, c := range []struct {
		damage  func(*Config)
		pointer string
		message string
	}{
		{func(c *Config) { c.Regions[0].Name = "" }, "/regions/0/name", "a name is missing"},
		{func(c *Config) { c.Regions[1].Name = "us-east" }, "/regions/1/name", `the name "us-east" is already used by /regions/0`},
		{func(c *Config) { c.Monitors[1].Name = "web" }, "/monitors/1/name", `the name "web" is already used by /monitors/0`},
		{func(c *Config) { c.Pools[1].Name = "us" }, "/pools/1/name", `the name "us" is already used by /pools/0`},
		{func(c *Config) { c.SafetyRules = append(c.SafetyRules, c.SafetyRules[0]) }, "/safetyRules/1/name", `the name "keep" is already used by /safetyRules/0`},
		{func(c *Config) { c.Pools[0].Name = strings.Repeat("x", 64) }, "/pools/0/name", "has 64 characters; the limit is 63"},
		{func(c *Config) { c.Monitors[0].Name = "a/b" }, "/monitors/0/name", "contains '/'; use only"},
		{func(c *Config) { c.Monitors[0].Name = "-a" }, "/monitors/0/name", "contains '-'; use only"},
		{func(c *Config) { c.Monitors[0].Name = "ü" }, "/monitors/0/name", "contains 'ü'; use only"},
		{func(c *Config) { c.Regions[0].Provider = "a b" }, reg + "/provider", "contains ' '; use only"},
		{func(c *Config) { c.Regions[0].AZs[1] = "" }, reg + "/azs/1", "a name is missing"},
		{func(c *Config) { c.Regions[0].AZs[1] = "a" }, reg + "/azs/1", `"a" is listed twice`},

		{func(c *Config) { c.Regions[0].Place = &location.Place{IATA: "QQQ"} }, reg + "/place/iata", `airport code "QQQ"; use`},
		{func(c *Config) { c.Regions[0].Place = &location.Place{Cloud: "aws/moon-1"} }, reg + "/place/cloud", `cloud region "aws/moon-1"; use the form`},
		{func(c *Config) { c.Regions[0].Place = &location.Place{Lat: new(1.0)} }, reg + "/place", "set both lat and lon"},
		{func(c *Config) { c.Regions[0].Place = &location.Place{Lat: new(90.5), Lon: new(0.0)} }, reg + "/place/lat", "latitude must be between -90 and 90, not 90.5"},
		{func(c *Config) { c.Regions[0].Place = &location.Place{Lat: new(math.NaN()), Lon: new(0.0)} }, reg + "/place/lat", "latitude must be between -90 and 90, not NaN"},
		{func(c *Config) { c.Regions[0].Place = &location.Place{Lat: new(0.0), Lon: new(-180.5)} }, reg + "/place/lon", "longitude must be between -180 and 180, not -180.5"},
		{func(c *Config) { c.Regions[0].Place = &location.Place{} }, reg + "/place", "a place needs exactly one of iata, cloud, or lat and lon"},
		{func(c *Config) { c.Regions[0].Place = &location.Place{IATA: "IAD", Lat: new(1.0), Lon: new(1.0)} }, reg + "/place", "a place needs exactly one of"},

		{func(c *Config) { c.Monitors[0].HTTP = nil }, mon, "exactly one of http, https, tcp, tls, icmp, dns, grpc, udp, postgres, mysql, redis, cassandra, mongodb, exec or signal; found 0"},
		{func(c *Config) { c.Monitors[0].TCP = &monitor.TCPCheck{Port: 1} }, mon, "exactly one of http, https, tcp, tls, icmp, dns, grpc, udp, postgres, mysql, redis, cassandra, mongodb, exec or signal; found 2"},
		{func(c *Config) { c.Monitors[2].TCP.Port = 0 }, "/monitors/2/tcp/port", "port must be between 1 and 65535, not 0"},
		{func(c *Config) { c.Monitors[0].HTTP.Port = 65536 }, mon + "/http/port", "port must be between 1 and 65535, not 65536"},
		{func(c *Config) { c.Monitors[0].Interval = units.Duration(100 * time.Millisecond) }, mon + "/interval", "an interval must be between 200ms and 1h0m0s, not 100ms"},
		{func(c *Config) { c.Monitors[0].Interval = units.Duration(61 * time.Minute) }, mon + "/interval", "an interval must be between 200ms and 1h0m0s, not 1h1m0s"},
		{func(c *Config) { c.Monitors[0].Timeout = units.Duration(time.Millisecond) }, mon + "/timeout", "a timeout must be between 10ms and 1m0s, not 1ms"},
		{func(c *Config) { c.Monitors[0].Timeout = units.Duration(2 * time.Second) }, mon + "/timeout", "the timeout of 2s is longer than the interval of 1s"},
		{func(c *Config) { c.Monitors[0].HoldDown = units.Duration(25 * time.Hour) }, mon + "/holdDown", "a hold-down must be between 0s and 24h0m0s, not 25h0m0s"},
		{func(c *Config) { c.Monitors[0].Ramp = -1 }, mon + "/ramp", "a ramp must be between 0s and 24h0m0s, not -1ns"},
		{func(c *Config) { c.Monitors[0].Fall = -1 }, mon + "/fall", "the key \"fall\" must be between 1 and 100, not -1"},
		{func(c *Config) { c.Monitors[0].Rise = 101 }, mon + "/rise", "the key \"rise\" must be between 1 and 100, not 101"},
		{func(c *Config) { c.Monitors[0].Quorum.Agree = "most" }, mon + "/quorum", `quorum "most"; use majority, all, any`},
		{func(c *Config) { c.Monitors[0].Quorum.Providers = 21 }, mon + "/quorum/providers", "providers must be between 0 and 20, not 21"},
		{func(c *Config) { c.Monitors[0].Vantages.Nearest = -1 }, mon + "/vantages/nearest", "the key \"nearest\" must be between 0 and 100, not -1"},
		{func(c *Config) { c.Monitors[0].Resume = "never" }, mon + "/resume", `unknown resume value "never"; use auto or manual`},
		{func(c *Config) { c.Pools[0].Monitors = &monitor.Set{All: []string{"web"}} }, "/pools/0/monitors", "has both monitor (web) and monitors"},
		{func(c *Config) {
			c.Pools[0].Monitor = ""
			c.Pools[0].Monitors = &monitor.Set{AtLeast: 2, Of: []string{"web"}}
		}, "/pools/0/monitors/atLeast", "atLeast must be between 1 and the number of monitors (1), not 2"},
		{func(c *Config) {
			c.Pools[0].Monitor = ""
			c.Pools[0].Monitors = &monitor.Set{Any: []string{"web", "nope", "web"}}
		}, "/pools/0/monitors/any/1", `there is no monitor "nope"`},
		{func(c *Config) { c.Pools[0].Monitor, c.Pools[0].Monitors = "", &monitor.Set{} }, "/pools/0/monitors", "the key \"monitors\" needs exactly one of all: [...], any: [...]"},
		{func(c *Config) { c.Monitors[0].HTTP.Path = "healthz" }, mon + "/http/path", `path "healthz" must start with /`},
		{func(c *Config) { c.Monitors[0].HTTP.Path = "/a b" }, mon + "/http/path", `path "/a b"`},
		{func(c *Config) { c.Monitors[0].HTTP.Host = "a\r\nX: y" }, mon + "/http/host", `has white space or a slash in it`},
		{func(c *Config) { c.Monitors[0].HTTP.Status = monitor.HTTPStatuses(200, 99) }, mon + "/http/status/1", "status must be between 100 and 599, not 99"},
		{func(c *Config) { c.Monitors[0].HTTP.Insecure = true }, mon + "/http", "the keys \"sni\" and \"insecure\" apply only to https; remove them, or use an https monitor"},
		{func(c *Config) { c.Monitors[1].HTTPS.Authorization.Secret = "" }, "/monitors/1/https/authorization/secret", "a name is missing"},

		{func(c *Config) { c.Pools[0].Monitor = "no" }, pool + "/monitor", `there is no monitor "no"`},
		{func(c *Config) { c.Pools[1].Region = "no" }, "/pools/1/region", `there is no region "no"`},
		{func(c *Config) { c.Pools[1].Endpoints = nil }, "/pools/1/endpoints", `pool "eu" needs at least one endpoint`},
		{func(c *Config) { c.Pools[1].Endpoints = endpoints(257) }, "/pools/1/endpoints", "has 257 endpoints; the limit is 256"},
		{func(c *Config) { c.Pools[0].MinAvailable.Count = 3 }, pool + "/minAvailable", "minAvailable must be between 0 and the pool's 2 endpoints, not 3"},
		{func(c *Config) { c.Pools[0].MinAvailable.Share = 101 }, pool + "/minAvailable", "minAvailable must be between 1% and 100%, not 101%"},
		{func(c *Config) { c.Pools[0].PanicThreshold = 101 }, pool + "/panicThreshold", "panicThreshold must be between 1% and 100%, not 101%"},
		{func(c *Config) { c.Pools[0].PanicThreshold, c.Pools[0].Monitor = 50, "" }, pool + "/panicThreshold", `pool "us" has no monitor; add a monitor`},
		{func(c *Config) { c.Regions[0].DownWhen = &DownWhen{AZ: -1} }, "/regions/0/downWhen/az", "downWhen must be between 1% and 100%, not -1%"},
		{func(c *Config) { c.Regions[0].DownWhen = &DownWhen{} }, "/regions/0/downWhen", "downWhen is empty; set a"},
		{func(c *Config) { c.Providers = []Provider{{Name: "no", DownWhen: 50}} }, "/providers/0/name", `no region uses provider "no"`},
		{func(c *Config) { c.Providers = []Provider{{Name: c.Regions[0].Provider}} }, "/providers/0/downWhen", "has no settings"},
		{func(c *Config) { c.Pools[0].MinAvailable.Count = -1 }, pool + "/minAvailable", "minAvailable must be between 0 and the pool's 2 endpoints, not -1"},
		{func(c *Config) { c.Pools[0].Endpoints[1].Name = "a" }, "/pools/0/endpoints/1/name", `pool "us" already has an endpoint named "a"`},
		{func(c *Config) { c.Pools[0].Endpoints[0].Name = "" }, ep + "/name", "a name is missing"},
		{func(c *Config) { c.Pools[0].Endpoints[1].Addresses[0] = addr("192.0.2.1") }, "/pools/0/endpoints/1", `address 192.0.2.1 is already used by endpoint "a"`},
		{func(c *Config) { c.Pools[0].Endpoints[0].Hostname = dnszone.MustName("x.y") }, ep, `has both a hostname (x.y) and an address (192.0.2.1)`},
		{func(c *Config) { c.Pools[0].Endpoints[0].Address = netip.Addr{} }, ep, `endpoint "a" needs an address, a hostname or records`},
		{func(c *Config) {
			records(c, "MX", "1 x.")
			c.Pools[0].Endpoints[0].Address = netip.Addr{}
		}, ep, `endpoint "a" has only records, so there is no address to probe`},
		{func(c *Config) { records(c, "A", "192.0.2.1") }, ep + "/records/A", "use address"},
		{func(c *Config) { records(c, "CNAME", "x.") }, ep + "/records/CNAME", "use hostname for an endpoint's CNAME"},
		{func(c *Config) { records(c, "mx", "1 x.") }, ep + "/records/mx", `"mx" records cannot be steered; use MX, TXT, SRV, SVCB or HTTPS`},
		{func(c *Config) { records(c, "MX") }, ep + "/records/MX", "there are 0 MX records; the allowed range is 1 to 32"},
		{func(c *Config) { records(c, "MX", make([]string, 33)...) }, ep + "/records/MX", "there are 33 MX records"},
		{func(c *Config) { c.Pools[0].Endpoints[0].Resolve = "flatten" }, ep + "/resolve", `the key "resolve" applies only to a hostname, and endpoint "a" has none; remove the key`},
		{func(c *Config) { c.Pools[0].Endpoints[0].Resolve = "yes" }, ep + "/resolve", `resolve value "yes"; use flatten, or omit`},
		{func(c *Config) {
			records(c, "MX", "1 x.")
			c.Pools[0].Endpoints[0].Address = netip.Addr{}
			c.Pools[0].Endpoints[0].Hostname = dnszone.MustName("x.net")
		}, ep + "/records", "which cannot coexist with other records (RFC 2181 section 10.1); set resolve: flatten"},
		{func(c *Config) {
			records(c, "MX", "1 x.")
			c.Pools[0].Endpoints = append(c.Pools[0].Endpoints, Endpoint{Name: "alias", Hostname: dnszone.MustName("x.net")})
		}, svc, "mixes endpoint/us/alias (a hostname, returned as a CNAME) with endpoint/us/a (which has records)"},
		{func(c *Config) { c.Pools[0].Endpoints[0].Address = addr("fe80::1%eth0") }, ep, `address "fe80::1%eth0" is not valid in an A or AAAA record`},
		{func(c *Config) { c.Pools[0].Endpoints[0].Address = addr("::ffff:192.0.2.9") }, ep, "is IPv4 written as IPv6; write 192.0.2.9"},
		{func(c *Config) { c.Pools[0].Endpoints[0].Address = addr("0.0.0.0") }, ep, "0.0.0.0 is not a host address"},
		{func(c *Config) { c.Pools[0].Endpoints[0].Address = addr("ff02::1") }, ep, "ff02::1 is not a host address"},
		{func(c *Config) { c.Pools[0].Endpoints[0].Weight = new(-1) }, ep + "/weight", "weight must be between 0 and 1000000, not -1"},
		{func(c *Config) { c.Pools[0].Endpoints[0].Weight = new(1_000_001) }, ep + "/weight", "weight must be between 0 and 1000000, not 1000001"},
		{func(c *Config) { c.Pools[0].Endpoints[0].Region = "no" }, ep + "/region", `there is no region "no"`},
		{func(c *Config) { c.Pools[0].Endpoints[0].AZ = "z" }, ep + "/az", `region "us-east" has no availability zone "z"; it has a, b`},
		{func(c *Config) { c.Pools[1].Region, c.Pools[1].Endpoints[0].AZ = "", "a" }, "/pools/1/endpoints/0/az", `endpoint "a" has an availability zone but no region; set its region too`},
		{func(c *Config) { c.Pools[0].Endpoints[1].Probe.Port = -1 }, "/pools/0/endpoints/1/probe/port", "port must be between 1 and 65535, not -1"},

		{func(c *Config) { c.Services[0].Name = "" }, svc, "a service needs a name to answer for; set the key \"name\" or \"names\""},
		{func(c *Config) { c.Services[0].Names = []dnszone.Name{c.Services[0].Name} }, svc, "www.example.com is listed twice"},
		{func(c *Config) {
			c.Services = append(c.Services, Service{Names: []dnszone.Name{dnszone.MustName("o.example.com"), dnszone.MustName("www.example.com")}, Steer: Steering{Pool: "us"}})
		}, "/services/1", "www.example.com is steered twice: by service www.example.com and by service o.example.com"},
		{func(c *Config) { c.Services[0].TTL = &TTL{Min: 86401, Max: 86401} }, svc + "/ttl", "a TTL of 86401 s"},
		{func(c *Config) { c.Services[0].LastResort = &LastResort{Pool: "gone"} }, svc + "/lastResort/pool", `there is no pool "gone"`},
		{func(c *Config) { c.Services[0].Families = "apart" }, svc + "/families", `unknown families value "apart"; use together or independent`},
		{func(c *Config) { c.Services[0].Steer = Steering{} }, svc + "/steer", "exactly one of pool, template, failover, weighted, nearest, latency and geo as a key, to say how it steers; found 0"},
		{func(c *Config) { c.Services[0].Steer.Pool = "us" }, svc + "/steer", "needs exactly one of"},
		{func(c *Config) { c.Services[0].Steer = Steering{Pool: "no"} }, svc + "/steer/pool", `there is no pool "no"`},
		{func(c *Config) { c.Services[0].Steer = Steering{Pool: "us", MinAvailable: 1} }, svc + "/steer/minAvailable", "on the pool, not on its branch"},
		{func(c *Config) { c.Services[0].Steer = Steering{Failover: []Branch{}} }, svc + "/steer/failover", "failover has 0 branches; the allowed range is 1 to 64"},
		{func(c *Config) {
			c.Services[0].Steer = Steering{Weighted: slices.Repeat([]Branch{{Pool: "us"}}, 65)}
		}, svc + "/steer/weighted", "weighted has 65 branches; the allowed range is 1 to 64"},
		{func(c *Config) { c.Services[0].Steer.MinAvailable = 3 }, svc + "/steer/minAvailable", "minAvailable must be between 0 and the number of branches (2), not 3"},
		{func(c *Config) { c.Services[0].Steer = deep(17) }, svc + "/steer" + strings.Repeat("/failover/0", 16), "more than 16 branches deep"},
		{func(c *Config) { c.Services[0].Steer.Nearest[0].Weight = new(-5) }, svc + "/steer/nearest/0/weight", "weight must be between 0 and 1000000, not -5"},
		{func(c *Config) { c.Services[0].Steer.Nearest[1].Failover[0].Weight = new(1) }, svc + "/steer/nearest/1/failover/0/weight", "branches of failover are chosen by order and cannot have a weight"},
		{func(c *Config) { c.Services[0].Steer.Nearest[0].Bias = -100 }, svc + "/steer/nearest/0/bias", "bias must be between -99 and 99, not -100"},
		{func(c *Config) { c.Services[0].Steer.Nearest[1].Failover[0].Bias = 1 }, svc + "/steer/nearest/1/failover/0", "the keys \"bias\" and \"place\" apply only under \"nearest\" and \"latency\", not under failover"},
		{func(c *Config) { c.Services[0].Steer.Nearest[1].Place = &location.Place{IATA: "QQQ"} }, svc + "/steer/nearest/1/place/iata", `unknown airport code "QQQ"; use lat and lon instead`},
		{func(c *Config) { c.Services[0].Steer.Nearest[0] = Branch{To: &Steering{Pool: "us"}} }, svc + "/steer/nearest/0/to", `"to" is allowed only in documents`},
		{func(c *Config) { c.Services[0].Steer.Nearest[0].To = &Steering{Pool: "eu"} }, svc + "/steer/nearest/0/to", `"to" is allowed only in documents`},

		{func(c *Config) { c.SafetyRules[0].Service = dnszone.MustName("no.example.com") }, rule + "/service", "there is no service no.example.com"},
		{func(c *Config) { c.SafetyRules[0].AtLeast = nil }, rule + "/atLeast", "a safety rule needs at least one of atLeast (such"},
		{func(c *Config) { c.SafetyRules[0].AtLeast.Regions = 0 }, rule + "/atLeast", "a minimum: set regions (1"},
		{func(c *Config) { c.SafetyRules[0].AppliesTo[1] = "all" }, rule + "/appliesTo/1", `unknown value "all"; use operator, drill or automation`},
	} {
		config := goodConfig()
		c.damage(config)
		err := config.Validate()
		if apierr.KindOf(err) != apierr.Invalid {
			t.Errorf("want %s %q, got %v", c.pointer, c.message, err)
			continue
		}

		problems := err.(*apierr.Error).Problems
		if !slices.ContainsFunc(problems, func(p apierr.Problem) bool {
			return p.Pointer == c.pointer && strings.Contains(p.Message, c.message)
		}) {
			t.Errorf("want %s %q, got %v", c.pointer, c.message, problems)
		}
	}

	limits := goodConfig() // values exactly at the limits
	limits.Pools[1].Endpoints = endpoints(256)
	limits.Services[0].Steer = deep(16)
	limits.Services[0].TTL = &TTL{Min: 86400, Max: 86400}
	limits.Monitors[0].Interval = units.Duration(200 * time.Millisecond)
	limits.Monitors[0].Timeout = units.Duration(200 * time.Millisecond)
	limits.Regions = append(limits.Regions, Region{Name: strings.Repeat("x", 63)})

	if err := limits.Validate(); err != nil {
		t.Errorf("what is within the bounds is refused: %v", err)
	}
}

// Validate reports all mistakes of a document at once.
func TestValidateAllAtOnce(t *testing.T) {
	c := goodConfig()
	c.Regions[0].Provider = "a b"
	c.Pools[0].Monitor = "no"
	c.Services[0].Families = "apart"

	err := c.Validate()
	if e, ok := err.(*apierr.Error); !ok || len(e.Problems) != 3 {
		t.Fatalf("want 3 problems, got %v", err)
	}

	for _, want := range []string{"the configuration is not valid\n", "/regions/0/provider: ", "\n/pools/0/monitor: ", "\n/services/0/families: "} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q is not in %q", want, err)
		}
	}
}
