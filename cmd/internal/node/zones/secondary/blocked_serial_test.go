package secondary

import (
	"net/netip"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

func TestBlockedSerialIsTransferredOnce(t *testing.T) {
	t.Parallel()
	plain := startPrimary(t, peertest.Knot, nil, zoneText(10, 1))
	signed := peertest.NewNameserver(t, peertest.Knot)
	r := newFixture(t)
	signed.Start(peertest.Zone{Name: apex, Text: zoneText(20, 1), Signed: true})
	r.configure(policy.SecondaryZone{Primaries: []string{plain.Addr}}, "")
	r.applyAndAwait(change.PutConfig{Merge: true, Config: policy.Config{
		Regions:  []policy.Region{{Name: "eu"}},
		Pools:    []policy.Pool{{Name: "web", Region: "eu", Endpoints: []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}}}},
		Services: []policy.Service{{Name: dnszone.MustName("www." + apex), Steer: policy.Steering{Pool: "web"}}},
	}}, "")
	r.configure(policy.SecondaryZone{Primaries: []string{signed.Addr}}, "is signed")

	before, later := r.transfers.Load(), r.Clock()+int64(time.Hour)
	r.ahead.Add(int64(time.Hour))
	r.await("a retry puts off the expiry", func(f policy.SecondaryZoneState) bool { return f.Blocked && f.Refreshed >= later })
	if n := r.transfers.Load() - before; n != 0 {
		t.Errorf("%d more transfers", n)
	}
	if err := r.apply(t.Context(), change.DeleteObject{Object: "service/www." + apex}); err != nil {
		t.Fatal(err)
	}
	r.await("the zone is served", func(f policy.SecondaryZoneState) bool { return f.Problem == "" })
	r.wantSameZone(signed)
}
