package alarms

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestReferencesOutsideAllRegions(t *testing.T) {
	s := nodetest.State(3)
	p, _ := s.Pools.Get("web")
	p.Spec.Endpoints = append(slices.Clone(p.Spec.Endpoints), policy.Endpoint{Name: "lb", Hostname: dnszone.MustName("lb.example.net")}, policy.Endpoint{Name: "six", Addresses: []netip.Addr{netip.MustParseAddr("2001:db8::1")}})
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

func TestMissingReferencesAreANoteInThreeRegions(t *testing.T) {
	for regions, warnings := range map[string]int{"eu us ap": 0, "eu us us": 1} {
		s := nodetest.State(0)
		for i, region := range strings.Fields(regions) {
			s.Members.Set(strconv.Itoa(i), policy.Member{Region: region})
		}

		var a policy.Alarms
		AddMissingReferences(&a, s, "192.0.2.1:7300", nil)
		if len(a.Coded) != 1 || len(a.Warnings) != warnings {
			t.Errorf("nodes in %s: got %+v, want one alarm and %d warnings", regions, a.Coded, warnings)
		}
	}
}
