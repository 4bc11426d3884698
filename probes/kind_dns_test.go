package probes

import (
	"net"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestDNS(t *testing.T) {
	handler := dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		m := new(dns.Msg).SetReply(q)
		switch q.Question[0].Name {
		case "www.example.com.":
			alias, _ := dns.NewRR("www.example.com. 5 IN CNAME a.example.com.")
			rr, _ := dns.NewRR("a.example.com. 5 IN A 192.0.2.1")
			m.Answer = []dns.RR{alias, rr}
			m.Truncated = w.LocalAddr().Network() == "udp" && q.RecursionDesired
			if m.Truncated {
				m.Answer = nil
			}
		case "no.example.com.":
			m.Rcode = dns.RcodeNameError
		case "stray.example.com.":
			stray := m.Copy()
			stray.Id++
			_ = w.WriteMsg(stray)
		}
		_ = w.WriteMsg(m)
	})

	var at [2]string
	pc, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	at[0], at[1] = pc.LocalAddr().String(), l.Addr().String()
	for _, s := range []*dns.Server{{PacketConn: pc, Handler: handler}, {Listener: l, Handler: handler}} {
		started := make(chan struct{})
		s.NotifyStartedFunc = func() { close(started) }
		go s.ActivateAndServe()
		<-started
		t.Cleanup(func() { s.Shutdown() })
	}

	for _, c := range []struct {
		check monitor.DNSCheck
		want  string
	}{
		{monitor.DNSCheck{Name: "{service}"}, ""},
		{monitor.DNSCheck{Name: "{service}", Answers: []string{"192.0.2.9", "192.0.2.1"}}, ""},
		{monitor.DNSCheck{Name: "{service}", Answers: []string{"192.0.2.9"}}, "none of the 1 A records in the response matches the monitor's expected answers"},
		{monitor.DNSCheck{Name: "{service}", Type: "CNAME", Answers: []string{"A.example.com."}}, ""},
		{monitor.DNSCheck{Name: "no.example.com"}, "NXDOMAIN, expected NOERROR"},
		{monitor.DNSCheck{Name: "no.example.com", RCode: []string{"NOERROR", "NXDOMAIN"}}, ""},
		{monitor.DNSCheck{Name: "stray.example.com"}, ""},
	} {
		for i, protocol := range []string{"udp", "tcp"} {
			c.check.Protocol = protocol
			s := probeOnce(t, newTarget(t, at[i], monitor.Monitor{DNS: &c.check}))
			if protocol == "tcp" && strings.HasPrefix(c.check.Name, "stray") {
				wantError(t, s, notDNSText)
			} else if c.want == "" {
				wantOK(t, s)
			} else {
				wantError(t, s, c.want)
			}
		}
	}

	cut := monitor.DNSCheck{Name: "{service}", Recursion: true, Answers: []string{"192.0.2.1"}}
	wantError(t, probeOnce(t, newTarget(t, at[0], monitor.Monitor{DNS: &cut})), "the response is truncated; use protocol: tcp in the monitor")
	bad := monitor.DNSCheck{Name: "{service}", Answers: []string{"not an address"}}
	if s := probeOnce(t, newTarget(t, at[0], monitor.Monitor{DNS: &bad})); !s.Refused {
		t.Errorf("with an expected answer that is no address, sample = %+v, want it refused", s)
	}
}
