package probes

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// aliasResolver resolves every name to 127.0.0.1, and alias.example.net through a CNAME to www.example.com.
func aliasResolver(t *testing.T) *net.Resolver {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	started := make(chan struct{})
	server := &dns.Server{PacketConn: conn, NotifyStartedFunc: func() { close(started) }, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		m, name := new(dns.Msg).SetReply(q), q.Question[0].Name
		m.RecursionAvailable = true
		if name == "alias.example.net." {
			m.Answer = append(m.Answer, &dns.CNAME{Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeCNAME, Class: dns.ClassINET}, Target: "www.example.com."})
			name = "www.example.com."
		}
		if q.Question[0].Qtype == dns.TypeA {
			m.Answer = append(m.Answer, &dns.A{Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.IPv4(127, 0, 0, 1)})
		}
		_ = w.WriteMsg(m)
	})}

	go func() { _ = server.ActivateAndServe() }()
	<-started
	t.Cleanup(func() { _ = server.Shutdown() })

	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("udp", conn.LocalAddr().String())
	}}
}

// TestRedirectToSteeredName probes a healthy endpoint while every name resolves to a broken one.
func TestRedirectToSteeredName(t *testing.T) {
	port := peertest.CommonPort(t, []string{"127.0.0.1", peertest.Host})
	listen := func(host string, h http.HandlerFunc) {
		l, err := net.Listen("tcp", net.JoinHostPort(host, fmt.Sprint(port)))
		if err != nil {
			t.Fatal(err)
		}
		s := &httptest.Server{Listener: l, Config: &http.Server{Handler: h}}
		s.Start()
		t.Cleanup(s.Close)
	}

	listen("127.0.0.1", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	listen(peertest.Host, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			http.Redirect(w, r, fmt.Sprintf("http:/%s:%d/", r.URL.Path, port), http.StatusMovedPermanently)
		} else if r.Header.Get("Authorization") != "" {
			t.Error("authorization went to another name")
		}
	})

	s := policy.NewState()
	for name, address := range map[string]string{"web": peertest.Host, "twin": peertest.Host, "other": "127.0.0.1"} {
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Endpoints: []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr(address)}}}})
	}

	for names, pool := range map[string]string{"example.com www.example.com *.app.example.com": "web", "login.example.com": "twin", "x.app.example.com": "other"} {
		service := policy.Service{Steer: policy.Steering{Pool: pool}}
		for name := range strings.FieldsSeq(names) {
			service.Names = append(service.Names, dnszone.MustName(name))
		}
		s.Services.Set(service.ID(), policy.Object[policy.Service]{Spec: service})
	}

	p, err := New(Config{Guard: loopbackGuard, Resolver: aliasResolver(t), Steered: s.SteeredNames, Secret: func(string) (string, error) { return "x", nil }})
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		to          string
		stays, warn bool
	}{
		{"WWW.example.com.", true, false}, {"a.b.app.example.com", true, false}, {"login.example.com", true, false}, {"alias.example.net", true, false},
		{"x.app.example.com", false, true}, {"stranger.example.net", false, false},
	} {
		check := peerTarget(t, port, monitor.Monitor{HTTP: &monitor.HTTPCheck{Host: "example.com", Path: "/" + c.to, FollowRedirects: 1, Authorization: replayPassword}}).Check
		p.SetChecks([]policy.Check{check})
		if got := p.sample(t.Context(), check, nil); got.OK != c.stays || (!c.stays && got.Detail != http.StatusBadGateway) {
			t.Errorf("redirect to %s: sample = %+v, want OK: %t, and status 502 if it fails", c.to, got, c.stays)
		}
		if warning := p.RedirectWarning(check.ID); (warning != "") != c.warn || (c.warn && !strings.Contains(warning, c.to)) {
			t.Errorf("%s: warning %q", c.to, warning)
		}
	}
}
