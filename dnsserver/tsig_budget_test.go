package dnsserver

import (
	"net/netip"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

func TestTSIGQueryIsAnsweredOverTheSigningBudget(t *testing.T) {
	s := serveSignedZone(t, Config{}, zonesign.DenialCompact)
	s.querySigned(t, "tcp", "www")
	s.handoff.Keys = func(dnszone.Name) *tsig.Key { return handOffKey }

	packet, err := query("nx.example.test", dns.TypeA).SetEdns0(1232, true).Pack()
	if err != nil {
		t.Fatal(err)
	}

	packet, _ = tsig.Sign(packet, handOffKey, time.Now())
	for s.signing.tcpBudget.Debt(s.now()) < 500*time.Millisecond {
		s.signing.tcpBudget.Spend(10*time.Millisecond, s.now())
	}

	var response dns.Msg
	s.dispatch(&Request{Packet: packet, Client: netip.MustParseAddr("127.0.0.1"), TCP: true, transport: tcp, write: response.Unpack})
	if len(response.Ns) != 4 || response.IsTsig() == nil {
		t.Errorf("the response is not whole:\n%v", &response)
	}
}
