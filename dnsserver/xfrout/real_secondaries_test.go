package xfrout

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// TestRealSecondariesFollowSignedZone checks that BIND, NSD and Knot follow a signed zone by IXFR, over TLS if they
// can.
func TestRealSecondariesFollowSignedZone(t *testing.T) {
	for _, program := range []string{peertest.BIND, peertest.NSD, peertest.Knot} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			ns, r := peertest.NewNameserver(t, program), newTestPrimary(t)
			zone := peertest.Zone{Name: "example.com", Primary: r.addr}
			ns.Key = peerKey
			if program != peertest.Knot {
				zone.Primary = r.tlsAddr
				zone.TLSName = "ns.example.com"
				ns.CAFile = peertest.PrivateFile(t, "", r.certificate)
			}

			r.load(300, "sub NS ns.sub\nns.sub A 127.0.0.1\n*.wild TXT any")
			r.signWith(zonesign.DenialNSEC3)
			settings := policy.ZoneTransfer{Secondaries: []string{ns.Addr}, Key: keyName, RequireTLS: zone.TLSName != ""}
			r.enable(settings)
			ns.Start(zone)
			r.await(policy.PeerCurrent)

			address := dnszone.RRset{Type: dnszone.TypeA, TTL: 60, Data: [][]byte{{192, 0, 2, 1}}}
			for i, step := range []func(){func() { r.set("h1", address) }, func() { r.set("a.new", address) }, r.renew} {
				step()
				if last := r.await(policy.PeerCurrent).LastTransfer; last.Type != "IXFR" {
					t.Fatalf("step %d took %+v", i, last)
				}
			}

			settings.RequireTLS = false
			r.enable(settings)
			if !slices.Equal(must(peertest.Transfer(ns.Addr, zone.Name, peerKey)), must(peertest.Transfer(r.addr, zone.Name, peerKey))) {
				t.Error("the secondary has other records")
			}
		})
	}
}
