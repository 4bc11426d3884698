package probes

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// newCertificate returns a self-signed certificate for www.example.com that expires after left, and a pool that trusts
// it.
func newCertificate(t testing.TB, left time.Duration) (tls.Certificate, *x509.CertPool) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	c := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"}, DNSNames: []string{"www.example.com"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-48 * time.Hour), NotAfter: time.Now().Add(left), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}

	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}

	parsed, _ := x509.ParseCertificate(der)
	roots := x509.NewCertPool()
	roots.AddCert(parsed)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, roots
}

// serveTLSHandshakes starts a server that only completes TLS handshakes, and returns its address.
func serveTLSHandshakes(t *testing.T, cert tls.Certificate, alpn ...string) string {
	return serveTCP(t, func(c net.Conn) {
		s := tls.Server(c, &tls.Config{Certificates: []tls.Certificate{cert}, NextProtos: alpn})
		if s.Handshake() == nil {
			waitClosed(s)
		}
	})
}

func TestTLS(t *testing.T) {
	accept, roots := newCertificate(t, 240*time.Hour)
	gone, goneRoots := newCertificate(t, -time.Hour)
	leaf, err := x509.ParseCertificate(gone.Certificate[0])
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		what  string
		cert  tls.Certificate
		roots *x509.CertPool
		check monitor.TLSCheck
		want  string
	}{
		{"right", accept, roots, monitor.TLSCheck{SNI: "{service}", MinDaysLeft: 9}, ""},
		{"soon over", accept, roots, monitor.TLSCheck{SNI: "{service}", MinDaysLeft: 11}, "certificate expires in 10.0 days, expected 11 or more"},
		{"soon over, insecure", accept, x509.NewCertPool(), monitor.TLSCheck{Insecure: true, MinDaysLeft: 11}, "certificate expires in 10.0 days, expected 11 or more"},
		{"wrong name", accept, roots, monitor.TLSCheck{SNI: "other.test"}, "certificate is not valid for other.test; install one that is, or set sni if clients use another name"},
		{"unknown", accept, x509.NewCertPool(), monitor.TLSCheck{SNI: "{service}"}, unknownAuthorityText},
		{"expired", gone, goneRoots, monitor.TLSCheck{SNI: "{service}"}, "certificate expired on " + leaf.NotAfter.Format(time.DateOnly) + "; renew it at the server"},
		{"expired, insecure", gone, x509.NewCertPool(), monitor.TLSCheck{Insecure: true}, ""},
		{"alpn", accept, roots, monitor.TLSCheck{SNI: "{service}", ALPN: []string{"h2", "imap"}}, ""},
	} {
		t.Run(c.what, func(t *testing.T) {
			to := newTarget(t, serveTLSHandshakes(t, c.cert, "imap"), monitor.Monitor{TLS: &c.check})
			to.Roots, to.Trace = c.roots, new(Trace)
			s := probeOnce(t, to)
			if c.want == "" {
				wantOK(t, s)
			} else {
				wantError(t, s, c.want)
			}

			if issued := to.Trace.tlsIssued; issued.IsZero() || issued.Equal(to.Trace.TLSExpiry) {
				t.Errorf("the start of validity noted is %v", issued)
			}
			if left := time.Until(to.Trace.TLSExpiry); to.Trace.TLSExpiry.IsZero() || left > 241*time.Hour {
				t.Errorf("the expiry noted is %v, also of a certificate that is not accepted", to.Trace.TLSExpiry)
			}
		})
	}

	to := newTarget(t, serveTLSHandshakes(t, accept), monitor.Monitor{TLS: &monitor.TLSCheck{Insecure: true, ALPN: []string{"h2"}}})
	wantError(t, probeOnce(t, to), "the server chose none of the protocols h2, which the monitor offers through ALPN")
}

// newChain returns a certificate for www.example.com with its intermediate, and a pool with their root. Of the three, the
// one with the name in expired has expired.
func newChain(t *testing.T, expired string) (chain tls.Certificate, roots *x509.CertPool) {
	t.Helper()
	roots = x509.NewCertPool()

	var issuer *x509.Certificate
	for _, name := range []string{"root", "intermediate", "leaf"} {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}

		c := &x509.Certificate{
			Subject: pkix.Name{CommonName: name}, DNSNames: []string{"www.example.com"},
			IsCA: name != "leaf", BasicConstraintsValid: true, NotAfter: time.Now().Add(time.Hour),
		}
		if name == expired {
			c.NotAfter = time.Date(2020, 1, 2, 0, 0, 0, 0, time.UTC)
		}
		if name == "root" {
			issuer = c
			chain.PrivateKey = key
		}

		der, err := x509.CreateCertificate(rand.Reader, c, issuer, key.Public(), chain.PrivateKey)
		if err == nil {
			issuer, err = x509.ParseCertificate(der)
		}
		if err != nil {
			t.Fatal(err)
		}

		chain.PrivateKey = key
		if name == "root" {
			roots.AddCert(issuer)
		} else {
			chain.Certificate = append([][]byte{der}, chain.Certificate...)
		}
	}
	return chain, roots
}

func TestBrokenChains(t *testing.T) {
	for _, c := range []struct {
		expired string
		sent    int
		want    string
	}{
		{"", 1, "the server sent no intermediate certificate; have it send its full chain"},
		{"leaf", 2, "certificate expired on 2020-01-02; renew it"},
		{"intermediate", 2, "an intermediate certificate expired on 2020-01-02; install"},
		{"root", 2, "the CA's certificate expired on 2020-01-02; replace"},
	} {
		chain, roots := newChain(t, c.expired)
		chain.Certificate = chain.Certificate[:c.sent]

		to := newTarget(t, serveTLSHandshakes(t, chain), monitor.Monitor{TLS: &monitor.TLSCheck{SNI: "www.example.com"}})
		to.Roots = roots
		wantErrorContaining(t, probeOnce(t, to), c.want)
	}
}
