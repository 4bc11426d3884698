package nodeconfig

import (
	"crypto/x509"
	"net"
	"testing"
)

func TestUIOrigin(t *testing.T) {
	cert := &x509.Certificate{DNSNames: []string{"localhost", "*.example.com", "meridian.dns.svc", "ns1.example.com"}}
	cert.IPAddresses = []net.IP{net.ParseIP("2001:db8::1")}

	for api, want := range map[string]string{
		``:                                     "",
		`url: "https://gtm.example.com/"`:      "https://gtm.example.com",
		`listen: "0.0.0.0:80", insecure: true`: "",
		`listen: "[2001:db8::1]:443", tls: {cert: a, key: b}`: "https://[2001:db8::1]:443",
		`listen: "0.0.0.0:8443", tls: {cert: a, key: b}`:      "https://ns1.example.com:8443",
		`listen: "127.0.0.1:443", tls: {cert: a, key: b}`:     "",
	} {
		c, err := Parse([]byte(`{node: a, dataDir: /d, cluster: {advertise: "192.0.2.1:7300"}, api: {`+api+`}}`), "node.yaml")
		if err != nil {
			t.Fatal(err)
		}
		if got := UIOrigin(c, cert); got != want {
			t.Errorf("%s: got %q, want %q", api, got, want)
		}
	}
}
