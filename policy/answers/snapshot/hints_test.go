package snapshot

import (
	"maps"
	"net/netip"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func TestHintsFollowTheAddresses(t *testing.T) {
	dead, live := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	s := movesState(func(svc *policy.Service) { svc.Answers = 2 })
	o, _ := s.Pools.Get("own0")
	o.Spec.Endpoints = []policy.Endpoint{
		{Name: "a", Addresses: []netip.Addr{dead, live}, Records: map[string][]string{"HTTPS": {"1 . ipv4hint=192.0.2.1,192.0.2.2"}}},
		{Name: "b", Address: netip.MustParseAddr("192.0.2.3"), Records: map[string][]string{"HTTPS": {"1 ."}}},
	}
	s.Pools.Set("own0", o)

	for _, check := range s.AddressCheckIDs(&o.Spec) {
		s.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Up, Ramp: 100, PassedIPv4: true})
	}
	s = withVerdicts(s, "own0/a", func(v *policy.Verdict) {
		if _, address := policy.SplitCheckID(v.Check); address == dead {
			v.Status = policy.Down
		}
	})

	for level, want := range map[int][]netip.Addr{feature.LiveHints - 1: {dead, live}, feature.LiveHints: {live}} {
		s := s.Clone()
		s.Feature = level
		svc := mustCompile(t, nil, s).Services.At(0)

		var got []netip.Addr
		for _, data := range svc.Sets[svc.Decide(&Query{Kind: policy.HTTPS}).Set].Data {
			got = append(got, zonefile.Hints(data)...)
		}
		if !slices.Equal(got, want) {
			t.Errorf("level %d: got the hints %v, want %v", level, got, want)
		}

		hosts := map[EndpointHost]uint32{}
		svc.addServedHosts(hosts)
		if _, served := hosts[EndpointHost{"endpoint/own0/a", dead.String()}]; served != slices.Contains(want, dead) {
			t.Errorf("level %d: the TTL window has the hosts %v, want the hints %v", level, slices.Collect(maps.Keys(hosts)), want)
		}
	}
}
