package probes

import (
	"net"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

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
	t.Cleanup(func() {
		l.Close()
		<-done
	})

	for _, c := range []struct {
		at    string
		check monitor.UDPCheck
		want  string
	}{
		{"", monitor.UDPCheck{Send: "ping", Expect: "got ping"}, ""},
		{"", monitor.UDPCheck{SendHex: "00ff", ExpectHex: "2000ff"}, ""},
		{"", monitor.UDPCheck{Send: "ping", Matches: "^got p[a-z]+$"}, ""},
		{"", monitor.UDPCheck{Send: "ping", Expect: "pong"}, "the response does not match what the monitor expects"},
		{"", monitor.UDPCheck{Send: "quiet", Expect: "x"}, "timeout after 100ms"},
		{closedAddr(t), monitor.UDPCheck{Send: "ping", Expect: "x"}, "connection refused"},
	} {
		m := monitor.Monitor{UDP: &c.check}
		if c.check.Send == "quiet" {
			m.Interval, m.Timeout = units.Duration(time.Second), units.Duration(100*time.Millisecond)
		}
		if c.at == "" {
			c.at = l.LocalAddr().String()
		}

		s := probeOnce(t, newTarget(t, c.at, m))
		if c.want == "" {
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
		Monitor: monitor.Monitor{TCP: &monitor.TCPCheck{}, Interval: units.Duration(20 * time.Second)}.WithDefaults(),
	}}
	probe := Kinds()["tcp"]
	b.ReportAllocs()

	for b.Loop() {
		if s := probe(b.Context(), to); !s.OK {
			b.Fatal(s.Error)
		}
	}
}
