package probes

import (
	"net"
	"testing"

	"github.com/meridian-gtm/meridian/policy/monitor"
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
