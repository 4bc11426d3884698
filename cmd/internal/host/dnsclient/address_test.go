package dnsclient

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestDefault(t *testing.T) {
	for name, c := range map[string]struct{ listen, bound, advertised, want string }{
		"plain":                 {"192.0.2.1:53", "192.0.2.1", "192.0.2.1", "192.0.2.1:53"},
		"wildcard":              {":5301", "0.0.0.0", "192.0.2.1", "192.0.2.1:5301"},
		"IPv6 wildcard":         {"[::]:53", "[::]", "[2001:db8::1]", "[2001:db8::1]:53"},
		"NAT":                   {"10.0.1.5:53", "10.0.1.5", "192.0.2.1", "192.0.2.1:53"},
		"NAT, default listener": {"10.0.1.5:53", "0.0.0.0", "203.0.113.77", "203.0.113.77:53"},
		"hostname":              {"10.0.1.5:53", "10.0.1.5", "ns1.example", "ns1.example:53"},
		"anycast first":         {"203.0.113.53:53 192.0.2.1:53", "192.0.2.1", "192.0.2.1", "192.0.2.1:53"},
		"private cluster":       {"127.0.0.1:53 192.0.2.1:53", "0.0.0.0", "10.0.1.5", "192.0.2.1:53"},
		"public and private":    {"192.0.2.1:53 10.0.1.5:53", "10.0.1.5", "10.0.1.5", "192.0.2.1:53"},
		"single node":           {"192.0.2.1:53 127.0.0.1:53", "127.0.0.1", "127.0.0.1", "192.0.2.1:53"},
		"private DNS":           {"10.0.1.5:53", "192.0.2.1", "192.0.2.1", "10.0.1.5:53"},
		"loopback only":         {"127.0.0.1:5301", "127.0.0.1", "192.0.2.1", "127.0.0.1:5301"},
		"agent":                 {"", "0.0.0.0", "192.0.2.1", ""},
	} {
		if got := DefaultAddress(strings.Fields(c.listen), c.bound+":7300", c.advertised+":7300"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAddressesOfMember(t *testing.T) {
	m := policy.Member{Cluster: "192.0.2.1:7300", DNS: []string{":5353"}}
	if got := AddressOf(m); got != "192.0.2.1:5353" {
		t.Errorf("without a recorded address: got %q, want the cluster's host and the listener's port", got)
	}

	m.DNSAddress = "198.51.100.1:53"
	if got := AddressOf(m); got != m.DNSAddress {
		t.Errorf("got %q, want the recorded address", got)
	}
	if got := LocalAddress(m); got != "127.0.0.1:5353" {
		t.Errorf("on its own machine: got %q, want loopback", got)
	}
}
