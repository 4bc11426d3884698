package policy

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestChecksAndTheirRevisions(t *testing.T) {
	config := goodConfig()
	config.Pools[1].Monitor = "api"
	got := stateOf(config).Checks()
	var ids []string
	for _, c := range got {
		ids = append(ids, fmt.Sprintf("%s %s %s:%d %s", c.ID, c.Endpoint, c.Host, c.Port, c.Service))
	}

	want := []string{
		"eu/a@api endpoint/eu/a x.example.net:0 www.example.com",
		"us/a@web endpoint/us/a 192.0.2.1:0 www.example.com",
		"us/b@web endpoint/us/b 192.0.2.2:99 www.example.com",
	}
	if !slices.Equal(ids, want) {
		t.Fatalf("checks are %q, want %q", ids, want)
	}

	// The revision changes with the probe's target and settings, and with nothing else.
	revision := func(change func(*Config)) uint64 {
		c := goodConfig()
		change(c)
		for _, k := range stateOf(c).Checks() {
			if strings.HasPrefix(k.ID, "us/a@") {
				return k.Revision
			}
		}
		return 0
	}

	base := revision(func(*Config) {})
	for what, change := range map[string]func(*Config){
		"interval": func(c *Config) { c.Monitors[0].Interval *= 2 }, "fall": func(c *Config) { c.Monitors[0].Fall = 9 },
		"weight": func(c *Config) { c.Pools[0].Endpoints[0].Weight = new(7) }, "another monitor": func(c *Config) { c.Monitors[1].HTTPS.Path = "/x" },
		"the default path": func(c *Config) { c.Monitors[0].HTTP.SNI = "" }, "ttl": func(c *Config) { c.Services[0].TTL = nil },
		"minAvailable": func(c *Config) { c.Pools[0].MinAvailable.Count = 2 }, "region": func(c *Config) { c.Pools[0].Region = "eu" },
	} {
		if revision(change) != base {
			t.Errorf("the check has another revision though only %s changed", what)
		}
	}

	for what, change := range map[string]func(*Config){
		"address": func(c *Config) { c.Pools[0].Endpoints[0].Address = netip.MustParseAddr("192.0.2.77") },
		"port":    func(c *Config) { c.Monitors[0].HTTP.Port = 81 }, "path": func(c *Config) { c.Monitors[0].HTTP.Path = "/x" },
		"status": func(c *Config) { c.Monitors[0].HTTP.Status = monitor.HTTPStatuses(204) }, "kind": func(c *Config) { c.Monitors[0].HTTPS, c.Monitors[0].HTTP = c.Monitors[0].HTTP, nil },
		"probe address": func(c *Config) {
			c.Pools[0].Endpoints[0].Probe = &monitor.ProbeTarget{Address: netip.MustParseAddr("10.0.0.1")}
		},
		"probe port":   func(c *Config) { c.Pools[0].Endpoints[0].Probe = &monitor.ProbeTarget{Port: 1} },
		"service name": func(c *Config) { c.Services[0].Name = dnszone.MustName("other.example.com") },
	} {
		if r := revision(change); r == base || r == 0 {
			t.Errorf("the check has the same revision though %s changed", what)
		}
	}
}

// No valid document makes a vantage send more than MaxTargetRate probes per second to one public host.
func TestProbeRateLimit(t *testing.T) {
	monitors := func(n int, path string) (list []monitor.Monitor) {
		for i := range n {
			list = append(list, monitor.Monitor{Name: fmt.Sprintf("m%d", i), HTTP: &monitor.HTTPCheck{Port: 80, Path: strings.Replace(path, "N", fmt.Sprint(i), 1)}, Interval: units.Duration(200 * time.Millisecond)})
		}
		return list
	}

	for name, c := range map[string]struct {
		addr     string
		monitors []monitor.Monitor // each checks one endpoint at the address
		refused  string
	}{
		"as many as may be":            {"192.0.2.1", monitors(20, "/N"), ""},
		"one more":                     {"192.0.2.1", monitors(21, "/N"), "/pools/20/endpoints/0"},
		"the same, so that they share": {"192.0.2.1", monitors(100, "/"), ""},
		"allowed by hand":              {"10.0.0.1", monitors(100, "/N"), ""},
		"by a target of its own": {"10.0.0.1", func() []monitor.Monitor {
			l := monitors(21, "/N")
			for i := range l {
				l[i].Target = &monitor.ProbeTarget{Address: netip.MustParseAddr("192.0.2.9")}
			}
			return l
		}(), "/pools/20/endpoints/0"},
		"Sentinels of servers that are allowed by hand": {"10.0.0.1", func() (l []monitor.Monitor) {
			for i := range 21 {
				l = append(l, monitor.Monitor{Name: fmt.Sprintf("m%d", i), Interval: units.Duration(200 * time.Millisecond), Redis: &monitor.RedisCheck{
					Role: monitor.RoleObserve, Sentinels: &monitor.Sentinels{Master: fmt.Sprint(i), Addresses: []string{"10.0.0.2", "192.0.2.9"}}}})
			}
			return l
		}(), "/pools/20/endpoints/0"},
	} {
		conf := Config{Monitors: c.monitors}
		for i, m := range c.monitors {
			conf.Pools = append(conf.Pools, Pool{Name: fmt.Sprintf("p%d", i), Monitor: m.Name, Endpoints: []Endpoint{{Name: "a", Address: netip.MustParseAddr(c.addr)}}})
		}
		err := conf.Validate()
		if (c.refused == "" && err != nil) || (c.refused != "" && (err == nil || !strings.Contains(err.Error(), c.refused) || !strings.Contains(err.Error(), "more than 100 times a second"))) {
			t.Errorf("%s: Validate() = %v, want the probe rate refused at %q, or nil if that is empty",
				name, err, c.refused)
		}
	}
}
