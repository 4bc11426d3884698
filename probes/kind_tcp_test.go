package probes

import (
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestTCP(t *testing.T) {
	tcp := monitor.Monitor{TCP: &monitor.TCPCheck{}}
	wantOK(t, probeOnce(t, newTarget(t, serveTCP(t, func(net.Conn) {}), tcp)))
	wantError(t, probeOnce(t, newTarget(t, closedAddr(t), tcp)), "connection refused")
	v6, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		t.Skip("no IPv6 on loopback")
	}
	defer v6.Close()
	wantOK(t, probeOnce(t, newTarget(t, v6.Addr().String(), tcp)))
}

func TestTCPReply(t *testing.T) {
	const mismatch = "the response does not match what the monitor expects"
	smtp := monitor.TCPCheck{Port: 25, Matches: "^220"}

	for name, c := range map[string]struct {
		check monitor.TCPCheck
		serve func(net.Conn)
		want  string
	}{
		"greets":            {smtp, trickle("220 ready\r\n", ""), ""},
		"greets in pieces":  {smtp, trickle("22", "0"), ""},
		"refuses and ends":  {smtp, func(c net.Conn) { _, _ = io.WriteString(c, "421 busy\r\n") }, mismatch},
		"refuses and waits": {smtp, trickle("554 no\r\n", ""), mismatch},
		"floods":            {smtp, trickle("", strings.Repeat("x", 9000)), mismatch},
		"is silent":         {smtp, waitClosed, "timeout after 500ms"},
		"closes":            {smtp, func(net.Conn) {}, "the server closed the connection without a reply"},
		"replies":           {monitor.TCPCheck{Port: 7, Send: "ping", Expect: "in"}, echo, ""},
		"replies in binary": {monitor.TCPCheck{Port: 7, SendHex: "00ff", ExpectHex: "ff"}, echo, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := monitor.Monitor{TCP: &c.check, Timeout: units.Duration(distantTimeout)}
				if s := (link{rtt: farthest, serve: c.serve}).probe(t, m); s.Error != c.want {
					t.Errorf("got the error %q, want %q", s.Error, c.want)
				}
			})
		})
	}
}
