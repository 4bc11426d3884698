package dnszone

import "testing"

func TestIsLocal(t *testing.T) {
	for name, want := range map[string]bool{
		"meridian-0.meridian-peers.meridian.svc.cluster.local":   true,
		"meridian-0.meridian-peers.meridian.svc.k8s.example.com": true,
		"meridian-dns.meridian.svc.corp":                         true,
		"NS1.Local":                                              true,
		"ns1.local.example.com":                                  false,
		"ns1.us.svc.example.com":                                 false,
		"ns-1.eu.svc.example.com":                                false,
		"ns-1.dns.eu.svc.example.com":                            false,
		"ns-dns.a.eu.svc.example.com":                            false,
		"ns1.nonlocal":                                           false,
	} {
		if got := MustName(name).IsLocal(); got != want {
			t.Errorf("IsLocal(%s) = %t, want %t", name, got, want)
		}
	}
}
