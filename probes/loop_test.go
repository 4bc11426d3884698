package probes

import (
	"net"
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestHostnameThatLeadsToItsOwnServiceFails(t *testing.T) {
	open := serveTCP(t, func(net.Conn) {})
	pools := map[string][]string{"www.gtm.test": {"main", "spare"}, "*.apps.test": {"main", "spare"}, "other.gtm.test": {"spare"}}
	hosts := map[string][]string{"main": {"lb.test"}, "spare": {"backup.test", "127.0.0.1"}}

	for name, c := range map[string]struct {
		aliases                []string
		invert, oldLevel, loop bool
		flattened              bool
	}{
		"no alias":                    {},
		"another service":             {aliases: []string{"other.gtm.test", "backup.test"}},
		"its service":                 {aliases: []string{"www.gtm.test"}, loop: true},
		"its service, on to a spare":  {aliases: []string{"cdn.test", "www.gtm.test", "backup.test"}, loop: true},
		"its wildcard":                {aliases: []string{"a.apps.test"}, loop: true},
		"a record below its wildcard": {aliases: []string{"a.apps.test", "cdn.test"}},
		"an inverted monitor":         {aliases: []string{"www.gtm.test"}, invert: true, loop: true},
		"flattened":                   {aliases: []string{"www.gtm.test"}, flattened: true, loop: true},
		"flattened, without a loop":   {aliases: []string{"cdn.test"}, flattened: true},
		"an old level":                {aliases: []string{"www.gtm.test"}, oldLevel: true},
	} {
		p, err := New(Config{
			Guard:   loopbackGuard,
			Lookups: func() Lookups { return fakeLookups{aliases: c.aliases} },
			Steered: func() *policy.SteeredNames {
				return &policy.SteeredNames{Pools: pools, Hosts: hosts, FindsLoops: !c.oldLevel}
			},
		})
		if err != nil {
			t.Fatal(err)
		}

		check := newTarget(t, open, monitor.Monitor{TCP: &monitor.TCPCheck{}, Invert: c.invert}).Check
		check.Host = "lb.test"
		if c.flattened {
			check.Address = netip.MustParseAddr("127.0.0.1")
		}
		p.SetChecks([]policy.Check{check})
		if s := probeScheduled(t, p); s.OK == c.loop || s.Refused || foundLoop(&s) != c.loop {
			t.Errorf("%s: got %+v, want a loop: %v", name, s, c.loop)
		}
	}
}
