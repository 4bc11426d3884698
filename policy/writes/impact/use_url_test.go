package impact

import "testing"

func TestHostOfURL(t *testing.T) {
	for _, test := range []struct {
		url, host string
		port      int
	}{
		{"https://a.example", "a.example", 443},
		{"HTTP://a.example:/x:1", "a.example", 80},
		{"https://a.example:8443?@b.example", "a.example", 8443},
		{"https://b.example:1@a.example#x", "a.example", 443},
		{"https://[2001:db8::1]/", "2001:db8::1", 443},
		{"https://[fe80::1%25eth0]:9/%zz", "fe80::1%eth0", 9},
	} {
		if host, port := hostOfURL(test.url); host != test.host || port != test.port {
			t.Errorf("%s: host %q, port %d", test.url, host, port)
		}
	}
}
