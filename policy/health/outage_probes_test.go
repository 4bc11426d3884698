package health

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestOutageSparesTheProbesOfOtherMachines(t *testing.T) {
	at := func(address string) *monitor.ProbeTarget {
		return &monitor.ProbeTarget{Address: netip.MustParseAddr(address)}
	}

	for name, c := range map[string]struct {
		probe, target *monitor.ProbeTarget
		hostname      bool
		elsewhere     bool
	}{
		"its own address":           {},
		"another port":              {target: &monitor.ProbeTarget{Port: 81}},
		"a neighbour in the outage": {probe: at("192.0.2.2")},
		"its private address":       {probe: at("10.0.0.1")},
		"loopback, as in the demo":  {probe: at("127.0.0.2")},
		"the address of a hostname": {probe: at("192.0.2.9"), hostname: true},
		"an unknown machine":        {probe: at("192.0.2.9"), elsewhere: true},
		"a server of another pool":  {probe: at("10.0.0.7"), elsewhere: true},
		"a monitor's target":        {target: at("10.0.0.1"), elsewhere: true},
	} {
		e := policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.1"), Probe: c.probe}
		if c.hostname {
			e.Address, e.Hostname = netip.Addr{}, dnszone.MustName("lb.example.net")
		}

		s := policy.NewState()
		s.Feature = feature.Latest
		s.Members.Set("n", policy.Member{ID: "n", Node: "ns1", Voter: true})
		s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}, Target: c.target}})
		for _, p := range []policy.Pool{
			{Name: "web", Monitor: "m", Endpoints: []policy.Endpoint{e, {Name: "b", Address: netip.MustParseAddr("192.0.2.2")}}},
			{Name: "db", Endpoints: []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("10.0.0.7")}}},
		} {
			s.Pools.Set(p.Name, policy.Object[policy.Pool]{Spec: p})
		}
		s.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/web", Action: policy.ForceDown, Outage: &policy.SimulatedOutage{}})

		reason := UndetectableWithout(s, "")["endpoint/web/a"]
		if strings.Contains(reason, "probes another machine") != c.elsewhere || (reason != "") != c.elsewhere {
			t.Errorf("%s: got the reason %q, want one about another machine: %v", name, reason, c.elsewhere)
		}
	}
}
