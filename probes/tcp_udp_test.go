package probes

import (
	"net"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

func TestTCP(t *testing.T) {
	tcp := policy.Monitor{TCP: &policy.TCPCheck{}}
	wantOK(t, probeOnce(t, newTarget(t, serveTCP(t, func(net.Conn) {}), tcp)))
	wantError(t, probeOnce(t, newTarget(t, closedAddr(t), tcp)), "connection refused")
	v6, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		t.Skip("no IPv6 on loopback")
	}
	defer v6.Close()
	wantOK(t, probeOnce(t, newTarget(t, v6.Addr().String(), tcp)))
}

func TestUDP(t *testing.T) {
	l, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		buf := make([]byte, 2048)
		for {
			n, from, err := l.ReadFrom(buf)
			if err != nil {
				return
			}
			if string(buf[:n]) != "quiet" {
				_, _ = l.WriteTo(append([]byte("got "), buf[:n]...), from)
			}
		}
	}()
	t.Cleanup(func() { l.Close(); <-done })
	for _, c := range []struct {
		at    string
		check policy.UDPCheck
		want  string
	}{
		{"", policy.UDPCheck{Send: "ping", Expect: "got ping"}, ""},
		{"", policy.UDPCheck{SendHex: "00ff", ExpectHex: "2000ff"}, ""},
		{"", policy.UDPCheck{Send: "ping", Matches: "^got p[a-z]+$"}, ""},
		{"", policy.UDPCheck{Send: "ping", Expect: "pong"}, "the response does not match"},
		{"", policy.UDPCheck{Send: "quiet", Expect: "x"}, "timeout after 100ms"},
		{closedAddr(t), policy.UDPCheck{Send: "ping", Expect: "x"}, "connection refused"},
	} {
		m := policy.Monitor{UDP: &c.check}
		if c.check.Send == "quiet" {
			m.Interval, m.Timeout = policy.Duration(time.Second), policy.Duration(100*time.Millisecond)
		}
		if c.at == "" {
			c.at = l.LocalAddr().String()
		}
		if s := probeOnce(t, newTarget(t, c.at, m)); c.want == "" {
			wantOK(t, s)
		} else {
			wantError(t, s, c.want)
		}
	}
}

func BenchmarkTCPProbe(b *testing.B) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	defer l.Close()
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			c.Close()
		}
	}()
	to := Target{Guard: loopbackGuard, Check: policy.Check{
		Host: "127.0.0.1", Port: l.Addr().(*net.TCPAddr).Port,
		Monitor: policy.Monitor{TCP: &policy.TCPCheck{}, Interval: policy.Duration(20 * time.Second)}.WithDefaults(),
	}}
	probe := Kinds()["tcp"]
	b.ReportAllocs()
	for b.Loop() {
		if s := probe(b.Context(), to); !s.OK {
			b.Fatal(s.Error)
		}
	}
}
