package dnsserver

import (
	"context"
	"encoding/base64"
	"net"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

var handOffKey = &tsig.Key{Name: dnszone.MustName("key"), Algorithm: "hmac-sha256", Secrets: [][]byte{[]byte("0123456789abcdef")}}

// startWithHandlers starts a server with the given handlers and waits until it answers queries.
func startWithHandlers(t *testing.T, listen string, h Handlers) *testServer {
	t.Helper()
	config := Config{Listen: []string{listen}}
	sockets, err := Listen(config)
	if err != nil {
		t.Fatal(err)
	}

	s := newTestServer(t, config, sockets)
	h.Keys = func(dnszone.Name) *tsig.Key { return handOffKey }
	s.Handle(h)
	s.SetHandOff(true)
	s.Publish(viewAt(t, exampleZone, 1))
	s.run(t)
	eventually(t, "the server answers", func() bool {
		_, err := dns.Exchange(query("www.example.test.", dns.TypeA), s.addr("udp"))
		return err == nil
	})
	return s
}

func TestHandOffSignsQueries(t *testing.T) {
	s := startWithHandlers(t, "0.0.0.0:0", Handlers{})
	_, port, _ := net.SplitHostPort(s.addr("udp"))
	ask := func(network, name string, typ uint16) *dns.Msg {
		secrets := map[string]string{"key.": base64.StdEncoding.EncodeToString(handOffKey.Secrets[0])}
		client := dns.Client{Net: network, Timeout: testTimeout, TsigSecret: secrets}
		q := new(dns.Msg).SetQuestion(name, typ).SetTsig("key.", dns.HmacSHA256, 300, time.Now().Unix())
		m, _, err := client.Exchange(q, "127.0.0.2:"+port) // the client accepts responses only from this address
		if err != nil {
			t.Fatal(err)
		}
		return m
	}

	for _, network := range []string{"udp", "tcp"} {
		if m := ask(network, "example.test.", dns.TypeSOA); len(m.Answer) != 1 || m.IsTsig() == nil {
			t.Errorf("SOA query over %s: want one answer with a TSIG; got:\n%v", network, m)
		}
		if m := ask(network, "big.example.test.", dns.TypeA); m.Truncated != (network == "udp") || m.IsTsig() == nil {
			t.Errorf("large answer over %s: want a TSIG, and truncation only over UDP; got:\n%v", network, m)
		}
		if m := ask(network, "example.test.", dns.TypeIXFR); m.Rcode != dns.RcodeRefused || m.IsTsig() == nil {
			t.Errorf("%s without a handler: %v", network, m)
		}
	}

	s.SetHandOff(false)
	if m := ask("udp", "example.test.", dns.TypeSOA); len(m.Answer) != 1 || m.IsTsig() != nil {
		t.Errorf("with the hand-off turned off: %v", m)
	}
}

func TestHandOffBlocksNothing(t *testing.T) {
	s := startWithHandlers(t, "127.0.0.1:0", Handlers{
		Update: func(ctx context.Context, _ *Request) { <-ctx.Done() },
		Transfer: func(ctx context.Context, r *Request) {
			r.Reply(dns.RcodeSuccess)
			<-ctx.Done()
		},
	})

	exchange(t, "tcp", s.addr("tcp"), query("example.test.", dns.TypeAXFR))
	conn, err := dns.Dial("udp", s.addr("udp"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	eventually(t, "updates are dropped", func() bool {
		for range 50 {
			conn.WriteMsg(new(dns.Msg).SetUpdate("example.test."))
		}
		return s.metric(t, "meridian_dns_dropped_total", "limit") > 0
	})

	if n := s.handoff.udpInFlight.Load(); n != maxUDPHandoffs {
		t.Errorf("%d updates are being handled, want %d", n, maxUDPHandoffs)
	}

	eventually(t, "queries are answered", func() bool {
		m, err := dns.Exchange(query("www.example.test.", dns.TypeA), s.addr("udp"))
		return err == nil && len(m.Answer) == 1
	})

	left, _ := s.Publish(viewAt(t, exampleZone, 2))
	select {
	case <-left:
	case <-time.After(testTimeout):
		t.Error("a handler holds up the publication")
	}
}
