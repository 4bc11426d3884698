package dnsserver

import (
	"errors"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// serveSignedZone starts a server with example.test signed, and with loopback not exempt from limits.
func serveSignedZone(t *testing.T, config Config, denial zonesign.Denial) *testServer {
	private, record, err := sign.Generate(dns.ECDSAP256SHA256, 257)
	if err != nil {
		t.Fatal(err)
	}

	state, z := policy.NewState(), parseZone(t, exampleZone)
	state.Zones.Set(z.Name.Key(), z)
	state.Signings.Set(z.Name.Key(), zonesign.Signing{
		Zone: z.Name, Denial: denial, Validity: units.Duration(14 * 24 * time.Hour),
		Keys: []zonesign.Key{{DNSKEY: record, Sealed: private, Published: true, SignsKeys: true, SignsZone: true}},
	})

	compiled, err := snapshot.Compile(nil, state, snapshot.Local{})
	if err != nil {
		t.Fatal(err)
	}

	config.Listen, config.RateLimit.Exempt = []string{"127.0.0.1:0"}, []netip.Prefix{}
	if config.Signing.Unseal == nil {
		config.Signing.Unseal = func(_ string, key []byte) ([]byte, error) { return key, nil }
	}

	s := startServer(t, config)
	s.SetSigningTime(time.Unix(1_800_000_000, 0)) // so that no renewal falls into a test
	s.Publish(answer.NewView(nil, compiled))
	return s
}

// querySigned sends an A query with the DO bit for a label below example.test.
func (s *testServer) querySigned(t *testing.T, network, label string) *dns.Msg {
	t.Helper()
	return s.queryFrom(t, network, "127.0.0.1", query(label+".example.test", dns.TypeA).SetEdns0(1232, true))
}

func TestSignedResponsesAreLimitedByBytes(t *testing.T) {
	s := serveSignedZone(t, Config{RateLimit: RateLimit{SignedBytesPerSecond: new(2000)}}, zonesign.DenialNSEC)
	if m := s.querySigned(t, "udp", "nx"); len(m.Ns) != 6 {
		t.Fatalf("a signed NXDOMAIN does not go by UDP:\n%v", m)
	}

	eventually(t, "large responses are truncated", func() bool { return s.querySigned(t, "udp", "big").Truncated })
	if s.querySigned(t, "udp", "www").Truncated || s.querySigned(t, "tcp", "big").Truncated {
		t.Error("a small response, or one over TCP, is limited")
	}

	q := query("big.example.test", dns.TypeA).SetEdns0(1232, true)
	if s.queryFrom(t, "udp", "127.0.1.1", q).Truncated {
		t.Error("another network is limited")
	}

	q.IsEdns0().SetDo(false)
	eventually(t, "large responses without DO are truncated", func() bool { return s.queryFrom(t, "udp", "127.0.2.1", q).Truncated })
}

func TestTCPWaitsForTheSigningBudget(t *testing.T) {
	s := serveSignedZone(t, Config{}, zonesign.DenialCompact)
	label := ""
	eventually(t, "a query waits", func() bool {
		for s.signing.tcpBudget.Debt(s.now()) < 200*time.Millisecond {
			s.signing.tcpBudget.Spend(10*time.Millisecond, s.now())
		}

		label += "x"
		if len(s.querySigned(t, "tcp", label).Ns) != 4 {
			t.Fatal("the response is not whole")
		}
		return s.metric(t, "meridian_dnssec_signing_deferred_total", "budget") > 0
	})
}

func TestSigningWaitDoesNotBlockPublish(t *testing.T) {
	s := serveSignedZone(t, Config{TCP: TCPConfig{IdleTimeout: units.Duration(time.Hour)}}, zonesign.DenialCompact)
	s.querySigned(t, "tcp", "www")
	s.signing.tcpBudget.Spend(10*time.Minute, s.now())

	conn, err := dns.Dial("tcp", s.Addrs()[0].String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	if err := conn.WriteMsg(query("nx.example.test", dns.TypeA).SetEdns0(1232, true)); err != nil {
		t.Fatal(err)
	}

	eventually(t, "the query waits", func() bool { return s.metric(t, "meridian_dnssec_signing_deferred_total", "budget") == 1 })
	if m := s.querySigned(t, "tcp", "www"); len(m.Answer) != 2 {
		t.Errorf("a name that is signed already:\n%v", m)
	}

	left, _ := s.Publish(viewAt(t, exampleZone, 2))
	select {
	case <-left:
	case <-time.After(testTimeout):
		t.Error("the waiting connection holds the old view")
	}
}

func TestServerThatCannotSign(t *testing.T) {
	var repaired atomic.Bool
	s := serveSignedZone(t, Config{Signing: SigningConfig{Unseal: func(_ string, key []byte) ([]byte, error) {
		if !repaired.Load() {
			return nil, errors.New("no cluster key")
		}
		return key, nil
	}}}, zonesign.DenialNSEC)

	for network, label := range map[string]string{"udp": "www", "tcp": "nx"} {
		if m := s.querySigned(t, network, label); m.Rcode != dns.RcodeServerFailure || m.Truncated || len(m.Answer)+len(m.Ns) > 0 {
			t.Errorf("want SERVFAIL:\n%v", m)
		}
	}

	if m := s.queryFrom(t, "udp", "127.0.0.1", query("www.example.test", dns.TypeA)); len(m.Answer) != 1 {
		t.Errorf("without DO:\n%v", m)
	}
	if err := s.CheckSigning(); err == nil || !strings.Contains(err.Error(), "example.test for DNSSEC signing: no cluster key") {
		t.Errorf("CheckSigning: %v", err)
	}
	if n := s.metric(t, "meridian_dnssec_signing_failures_total", "key"); n != 2 {
		t.Errorf("%v failures are counted", n)
	}

	repaired.Store(true)
	eventually(t, "it signs", func() bool { return s.CheckSigning() == nil && len(s.querySigned(t, "udp", "www").Answer) == 2 })
}

func TestPresignerSignsAndRenewsApex(t *testing.T) {
	s := serveSignedZone(t, Config{}, zonesign.DenialNSEC)
	eventually(t, "SOA, NS and DNSKEY are signed", func() bool { return s.signing.cache.SignatureCount() >= 3 })
	later := s.SigningTime().AddDate(0, 2, 0)
	s.SetSigningTime(later)
	eventually(t, "they are renewed", func() bool { return s.signing.cache.SignatureCount() >= 6 })
	if sig := s.querySigned(t, "udp", "www").Answer[1].(*dns.RRSIG); !sig.ValidityPeriod(later) {
		t.Errorf("not valid at %v: %v", later, sig)
	}
}

func TestSignedResponsesKeepTheirOwnBudget(t *testing.T) {
	s := serveSignedZone(t, Config{RateLimit: RateLimit{SignedBytesPerSecond: new(0), BytesPerSecond: new(2000)}}, zonesign.DenialNSEC)
	eventually(t, "large unsigned responses are truncated", func() bool { return s.queryFrom(t, "udp", "127.0.0.1", largeQuery()).Truncated })
	for range 10 {
		if s.querySigned(t, "udp", "big").Truncated {
			t.Fatal("a signed response is truncated")
		}
	}
}
