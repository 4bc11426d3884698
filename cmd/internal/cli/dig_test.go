package cli

import (
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/miekg/dns"
)

// startNameServer starts a DNS server that answers every query with one A record, and with scope 20 if it has a client
// subnet. It returns the server's address.
func startNameServer(t *testing.T, address string) string {
	t.Helper()
	pc, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	s := &dns.Server{PacketConn: pc, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		m := new(dns.Msg)
		m.SetReply(q)
		rr, _ := dns.NewRR(q.Question[0].Name + " 30 IN A " + address)
		m.Answer = append(m.Answer, rr)

		if opt := q.IsEdns0(); opt != nil {
			m.SetEdns0(1232, false)
			for _, o := range opt.Option {
				if e, ok := o.(*dns.EDNS0_SUBNET); ok {
					echo := *e
					echo.SourceScope = 20
					m.IsEdns0().Option = append(m.IsEdns0().Option, &echo)
				}
			}
		}
		_ = w.WriteMsg(m)
	})}

	go func() { _ = s.ActivateAndServe() }()
	t.Cleanup(func() { _ = s.Shutdown() })
	return pc.LocalAddr().String()
}

func TestDig(t *testing.T) {
	a := startNameServer(t, "192.0.2.1")
	b := startNameServer(t, "192.0.2.1")
	c := startNameServer(t, "192.0.2.2")
	run := func(args ...string) (string, int) {
		return runArgs(t, "http://127.0.0.1:1", append([]string{"dig"}, args...)...)
	}

	out, code := run("www.example.com", "--client", "91.10.0.0/24", "--server", a+","+b)
	if code != 0 || !strings.Contains(out, "All 2 responses agree.") || !strings.Contains(out, "/20") {
		t.Errorf("exit code %d: %s", code, out)
	}

	out, code = run("www.example.com", "a", "--server", a, "--server", c)
	if code != 0 || !strings.Contains(out, "The answers differ:") || !strings.Contains(out, c+": 192.0.2.2 (NOERROR)") {
		t.Errorf("exit code %d: %s", code, out)
	}

	dead, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	gone := dead.LocalAddr().String()
	dead.Close()
	if out, code = run("www.example.com", "--server", a+","+gone); code != 1 || !strings.Contains(out, "no answer") {
		t.Errorf("exit code %d: %s", code, out)
	}

	var list []struct{ Answers []string }
	out, _ = run("www.example.com", "--server", a, "-o", "json")
	if err := json.Unmarshal([]byte(out), &list); err != nil || len(list) != 1 || fmt.Sprint(list[0].Answers) != "[192.0.2.1]" {
		t.Errorf("dig -o json: decoding error %v, want one answer with 192.0.2.1: %s", err, out)
	}

	for _, invalid := range [][]string{{"a..b"}, {"x", "NONSENSE"}, {"x", "--client", "Berlin"}, {}} {
		if out, code := run(append(invalid, "--server", a)...); code != 1 {
			t.Errorf("%q: exit code %d: %s", invalid, code, out)
		}
	}
}
