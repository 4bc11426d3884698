package snapshot_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

func TestUnprobedAddressWarning(t *testing.T) {
	const warning = "p/a is probed only at 192.0.2.1, so 2001:db8::1 stays in the answers"
	for name, want := range map[string]bool{"tcp": true, "": false} {
		s := tierState()
		s.Monitors.Set("tcp", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "tcp", TCP: &monitor.TCPCheck{Port: 80}}})
		p, _ := s.Pools.Get("p")
		p.Spec.Monitor = name
		p.Spec.Endpoints[0] = policy.Endpoint{Name: "a", Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("2001:db8::1")}}
		s.Pools.Set("p", p)

		list := compile(t, nil, s, snapshot.Local{}).Warnings()
		if slices.ContainsFunc(list, func(w string) bool { return strings.Contains(w, warning) }) != want {
			t.Errorf("monitor %q: the warnings are %q; want one of the second address: %v", name, list, want)
		}
	}
}
