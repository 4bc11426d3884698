package dnsclient

import (
	"net"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/probes/peertest"
)

// startServer serves UDP and TCP on loopback, and returns its address. Only responses over TCP are authoritative. Over
// UDP, it truncates the response for "large." and sends a malformed one for "lost.".
func startServer(t *testing.T) string {
	addr := peertest.Addr(t, "127.68.0.2")
	for _, network := range []string{"udp", "tcp"} {
		ready := make(chan error, 1)
		server := &dns.Server{Addr: addr, Net: network, NotifyStartedFunc: func() { ready <- nil }}
		server.Handler = dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
			r, name := new(dns.Msg).SetReply(q), q.Question[0].Name
			r.Authoritative, r.Truncated = network == "tcp", network == "udp" && name == "large."
			if network == "udp" && name == "lost." {
				_, _ = w.Write([]byte{0}) // fails at once, where silence would take a timeout
				return
			}
			_ = w.WriteMsg(r)
		})

		go func() { ready <- server.ListenAndServe() }()
		if err := <-ready; err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = server.Shutdown() })
	}

	return addr
}

func TestChoiceOfTransport(t *testing.T) {
	addr := startServer(t)
	for _, c := range []struct {
		client     Client
		name, want string
	}{
		{Client{}, "small.", "udp"},
		{Client{}, "large.", "tcp"},
		{Client{Dialer: new(net.Dialer)}, "large.", "tcp"},
		{Client{TCPOnly: true}, "small.", "tcp"},
		{Client{}, "lost.", "error"},
		{Client{RetryLost: true}, "lost.", "tcp"},
	} {
		c.client.Timeout = 10 * time.Second
		got := "error"
		if r, _, err := c.client.Exchange(t.Context(), new(dns.Msg).SetQuestion(c.name, dns.TypeA), addr); err == nil {
			got = map[bool]string{false: "udp", true: "tcp"}[r.Authoritative]
		}
		if got != c.want {
			t.Errorf("%+v, %s: got %s, want %s", c.client, c.name, got, c.want)
		}
	}
}
