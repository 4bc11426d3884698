package edition

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

const failoverConfig = `{
	"monitors": [{"name": "m", "tcp": {"port": 80}}],
	"pools": [
		{"name": "main", "monitor": "m", "endpoints": [{"name": "a", "addresses": ["192.0.2.1", "2001:db8::1"]}]},
		{"name": "standby", "monitor": "m", "endpoints": [{"name": "a", "address": "192.0.2.2"}]}
	],
	"services": [{"name": "www.example.com", "lastResort": "nodata", "steer": {"failover": [{"pool": "main"}, {"pool": "standby"}]}}]
}`

func TestSignedZoneFillsEmptyAddresses(t *testing.T) {
	const old, up, down = feature.IPv4First - 1, policy.Up, policy.Down
	for name, c := range map[string]struct {
		level             int
		main, standby     policy.Status
		drained, unproven bool
		want              string
		warns             bool
	}{
		"all is up":               {level: feature.Latest, main: up, standby: up, want: "[192.0.2.1 2001:db8::1]"},
		"main is down":            {level: feature.Latest, main: down, standby: up, want: "[192.0.2.2]"},
		"main is drained":         {level: feature.Latest, main: up, standby: up, drained: true, want: "[192.0.2.2]"},
		"all is down":             {level: feature.Latest, main: down, standby: down, want: "[192.0.2.1 2001:db8::1]", warns: true},
		"IPv6 has never passed":   {level: feature.Latest, main: up, standby: up, unproven: true, want: "[192.0.2.1]"},
		"that, and all is down":   {level: feature.Latest, main: down, standby: down, unproven: true, want: "[192.0.2.1]", warns: true},
		"main is down, old level": {level: old, main: down, standby: up, want: "[192.0.2.2 2001:db8::1]", warns: true},
	} {
		var config policy.Config
		if err := json.Unmarshal([]byte(failoverConfig), &config); err != nil {
			t.Fatal(err)
		}

		s, zone := policy.NewState(), dnszone.MustName("example.com")
		s.Feature = c.level
		s.Signings.Set(zone.Key(), zonesign.Signing{Zone: zone})
		s.Monitors.Set("m", stored(config.Monitors[0]))
		for i, status := range []policy.Status{c.main, c.standby} {
			p := config.Pools[i]
			s.Pools.Set(p.Name, stored(p))
			for _, id := range append(s.AddressCheckIDs(&p), p.Name+"/a@m") {
				v := policy.Verdict{Check: id, Status: status, Ramp: 100, PassedIPv4: true, PassedIPv6: !c.unproven}
				if _, address := policy.SplitCheckID(id); address.Is6() && c.unproven {
					v.Status = down
				}
				s.Verdicts.Set(id, v)
			}
		}
		if c.drained {
			s.Controls.Set("c", policy.Control{ID: "c", Target: "pool/main", Action: policy.Drain, Phase: policy.InForce})
		}

		var got []netip.Addr
		e, svc := newEvaluator(s), &config.Services[0]
		flat := e.flat(zone, svc, true)
		for _, set := range flat.Sets {
			for _, data := range set.Data {
				address, _ := netip.AddrFromSlice(data)
				got = append(got, address)
			}
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: secondaries get %v, want %s", name, got, c.want)
		}

		www := dnszone.MustName("www.example.com")
		s.Flats.Set(www.Key(), flat)
		s.Editions.Set(zone.Key(), policy.ZoneVersion{Follows: true})
		if list := e.serviceWarnings(svc, www); (list != nil) != c.warns {
			t.Errorf("%s: got the warnings %q, want some: %v", name, list, c.warns)
		}
	}
}

func stored[T any](spec T) policy.Object[T] { return policy.Object[T]{Rev: 1, Spec: spec} }
