package probes

import (
	"net"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestICMP(t *testing.T) {
	m := monitor.Monitor{ICMP: &monitor.ICMPCheck{}}
	for _, host := range []string{"127.0.0.1", "::1"} {
		s := probeOnce(t, newTarget(t, net.JoinHostPort(host, "0"), m))
		if s.Refused && strings.Contains(s.Error, "ping_group_range") {
			t.Skip(s.Error)
		}
		if host == "::1" && !s.OK {
			t.Skipf("no IPv6 on loopback: %+v", s)
		}
		wantOK(t, s)
	}

	to := newTarget(t, "127.0.0.1:0", m)
	to.Guard = Guard{}
	if s := probeOnce(t, to); !s.Refused || !strings.Contains(s.Error, "probing.allow") {
		t.Errorf("pinging loopback by default: sample = %+v, want a refusal that names probing.allow", s)
	}
}
