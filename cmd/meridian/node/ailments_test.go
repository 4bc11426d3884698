package node

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestReferencesOutsideAllRegions(t *testing.T) {
	s := newTestState(3)
	p, _ := s.Pools.Get("web")
	p.Spec.Endpoints = append(slices.Clone(p.Spec.Endpoints), policy.Endpoint{Name: "lb", Hostname: policy.MustName("lb.example.net")}, policy.Endpoint{Name: "six", Addresses: []netip.Addr{netip.MustParseAddr("2001:db8::1")}})
	s.Pools.Set("web", p)
	for targets, want := range map[string]int{
		"": 0, "tcp://198.51.100.1:443": 1, "tcp://198.51.100.1:443 tcp://198.51.100.2:443": 2,
		"tcp://198.51.100.1:443 tcp://198.51.100.1:80":                           1, // one machine
		"tcp://198.51.100.1:443 tcp://192.0.2.1:22":                              1, // a node
		"tcp://203.0.113.1:443 tcp://[2001:db8::1]:443":                          0, // endpoints
		"tcp://lb.example.net:443 tcp://example.org:443 tcp://[2001:db8::2]:443": 2,
	} {
		if got := countExternalTargets(strings.Fields(targets), s); got != want {
			t.Errorf("%q: %d, want %d", targets, got, want)
		}
	}
}

// A node reports its own problems, and the others include them in the cluster status.
func TestStatusIncludesPeersAlarms(t *testing.T) {
	first := nodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	second := nodeConfig(t, "ns2", first.Cluster.Listen)
	_, port, _ := net.SplitHostPort(second.Cluster.Listen)
	second.Cluster.Listen, second.Cluster.Advertise = "127.0.0.1:"+port, "localhost:"+port // a hostname does not count as loopback
	startNode(t, second)
	eventually(t, "ns2 has joined, and tells that it may be cut off", func() bool {
		c := n1.Cluster(t.Context())
		return len(c.Warnings) == 1 && strings.HasPrefix(c.Warnings[0], "ns2: probing.reference needs 2 targets") && *c.Spare == (policy.Spare{})
	})
}

func TestForbiddenProbesAreReportedUntilThereIsAVerdict(t *testing.T) {
	s := newTestState(1)
	list := newCheckList(s)
	check := list.checks[0]
	for status, warned := range map[policy.Status]bool{policy.Unknown: true, policy.Up: false} {
		s.Verdicts.Set(check.ID, policy.Verdict{Check: check.ID, Status: status})
		var a policy.Amiss
		addUnprobedWarning(&a, s, list, []policy.Opinion{{Key: check.Key, Cause: policy.CauseNotSent}})
		if got := len(a.Warnings) > 0; got != warned {
			t.Errorf("verdict %v: warned is %v, want %v", status, got, warned)
		}
	}
}
