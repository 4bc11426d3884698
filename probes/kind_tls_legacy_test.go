package probes

import (
	"bufio"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// rsaIdentity returns a self-signed certificate with the common name www.example.com, and its key, as PEM.
func rsaIdentity(t *testing.T, alternativeNames ...string) string {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}

	c := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "www.example.com"}, DNSNames: alternativeNames,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}

	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})) +
		string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
}

func peerAddress(t *testing.T) netip.AddrPort {
	return netip.AddrPortFrom(netip.MustParseAddr(peertest.Host), uint16(peertest.Port(t)))
}

func TestOldTLSServers(t *testing.T) {
	named, unnamed := rsaIdentity(t, "www.example.com"), rsaIdentity(t)
	s := newWebSite(t, named)
	s.write(t, "unnamed.pem", unnamed)
	s.plain, s.secure = s.plain[:1], nil

	servers := []struct{ config, cause string }{
		{"ssl_protocols TLSv1.2; ssl_ciphers AES256-GCM-SHA384;", "RSA key exchange"},
		{"ssl_protocols TLSv1; ssl_ciphers DEFAULT:@SECLEVEL=0;", "neither TLS 1.2 nor 1.3"},
		{"ssl_certificate DIR/unnamed.pem; ssl_certificate_key DIR/unnamed.pem;", "only a common name"},
	}

	config := eachAddress("server { listen %v; }", s.plain)
	for i, server := range servers {
		s.secure = append(s.secure, peerAddress(t))
		config += fmt.Sprintf("server { listen %v ssl; %s return 200; }", s.secure[i], server.config)
	}

	s.nginxWith(t, config)
	for i, server := range servers {
		c := webCase{monitor.HTTPCheck{Host: "www.example.com"}, true, s.secure[i]}
		wantErrorContaining(t, c.probe(t, named+unnamed), server.cause, "legacyTLS: true")
		c.LegacyTLS = true
		wantOK(t, c.probe(t, named+unnamed))
		_, stranger := newIdentity(t)
		wantErrorContaining(t, c.probe(t, stranger), "none of the authorities")
		c.Host = "other.test"
		wantErrorContaining(t, c.probe(t, named+unnamed), "not valid for other.test")
	}
}

// TestRenegotiation has Apache ask for a client certificate for one path.
func TestRenegotiation(t *testing.T) {
	_, pem := newIdentity(t)
	for _, protocol := range []string{"TLSv1.2", "all"} {
		t.Run(protocol, func(t *testing.T) {
			s := newWebSite(t, pem)
			s.apacheWith(t, "SSLProtocol "+protocol)
			c := webCase{monitor.HTTPCheck{Host: "www.example.com", Path: "/private"}, true, s.secure[0]}
			c.ClientCertificate = &secrets.Ref{Secret: "ca"}
			if protocol == "TLSv1.2" {
				wantErrorContaining(t, c.probe(t, pem), "renegotiation", "legacyTLS: true")
			}

			c.LegacyTLS = true
			wantOK(t, c.probe(t, pem))
			c.ClientCertificate = nil
			if protocol == "TLSv1.2" {
				wantErrorContaining(t, c.probe(t, pem), "set clientCertificate")
			}
		})
	}
}

// peekedConn is a connection that is read through a buffer.
type peekedConn struct {
	net.Conn
	buffer *bufio.Reader
}

func (c peekedConn) Read(b []byte) (int, error) { return c.buffer.Read(b) }

func TestFirewallStallsLongClientHello(t *testing.T) {
	cert, _ := newIdentity(t)
	at := serveTCP(t, func(c net.Conn) {
		r := bufio.NewReader(c)
		if header, err := r.Peek(5); err == nil && int(header[3])<<8|int(header[4]) <= 1400 {
			_ = tls.Server(peekedConn{c, r}, &tls.Config{Certificates: []tls.Certificate{cert}}).Handshake()
		}
		_, _ = io.Copy(io.Discard, r)
	})

	stalled := monitor.Monitor{TLS: &monitor.TLSCheck{Insecure: true}, Timeout: units.Duration(500 * time.Millisecond)}
	wantErrorContaining(t, probeOnce(t, newTarget(t, at, stalled)), "in the TLS handshake", "legacyTLS: true")

	legacy := monitor.Monitor{TLS: &monitor.TLSCheck{Insecure: true, LegacyTLS: true}}
	wantOK(t, probeOnce(t, newTarget(t, at, legacy)))
}
