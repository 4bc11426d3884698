package probes

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// probeTLS succeeds if the handshake completes, with one of the monitor's ALPN protocols and a certificate that remains
// valid for long enough.
func probeTLS(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.TLS
	conn, err := t.dial(ctx, c.Port)
	if err != nil {
		return err
	}
	defer conn.Close()

	secure, err := t.handshake(ctx, conn, t.serverName(c.SNI, ""), !c.Insecure, c.ALPN...)
	if err != nil {
		return err
	}
	if chosen := secure.ConnectionState().NegotiatedProtocol; len(c.ALPN) > 0 && !slices.Contains(c.ALPN, chosen) {
		return fail(monitor.CauseTLS, health.TLSProtocol, "the server chose none of the protocols %s, which the monitor offers through ALPN", strings.Join(c.ALPN, ", "))
	}
	if left := time.Until(t.Trace.TLSExpiry); c.MinDaysLeft > 0 && left < time.Duration(c.MinDaysLeft)*24*time.Hour {
		return fail(monitor.CauseCertificate, health.TLSExpiresSoon, "certificate expires in %.1f days, expected %d or more", left.Hours()/24, c.MinDaysLeft)
	}

	return nil
}

// handshake runs a client TLS handshake on conn, and returns the encrypted connection.
func (t *Target) handshake(ctx context.Context, conn net.Conn, name string, verify bool, alpn ...string) (*tls.Conn, error) {
	cfg := t.tlsConfig(name, verify)
	cfg.NextProtos = alpn
	if slices.Contains(alpn, "h2") {
		cfg.Renegotiation = tls.RenegotiateNever // RFC 9113 section 9.2.1
	}

	secure := tls.Client(conn, cfg)
	if err := t.timeHandshake(ctx, secure); err != nil {
		return nil, handshakeError(err)
	}
	return secure, nil
}

// timeHandshake runs a handshake, and adds its duration to the trace.
func (t *Target) timeHandshake(ctx context.Context, conn *tls.Conn) error {
	began := time.Now()
	err := conn.HandshakeContext(ctx)
	t.Trace.TLS += time.Since(began)
	return err
}

// tlsConfig returns a client configuration that records the server's certificate in the trace before verifying it, so
// that even an expired one appears in the evidence.
func (t *Target) tlsConfig(name string, verify bool) *tls.Config {
	cfg := &tls.Config{
		ServerName: name, MinVersion: tls.VersionTLS12,
		InsecureSkipVerify: true, // VerifyConnection does the same checks
		VerifyConnection: func(s tls.ConnectionState) error {
			t.Trace.TLSVersion = tls.VersionName(s.Version)
			if len(s.PeerCertificates) == 0 {
				return fail(monitor.CauseTLS, 0, "the server has no certificate")
			}

			t.chain = s.PeerCertificates
			t.Trace.tlsIssued = s.PeerCertificates[0].NotBefore
			t.Trace.TLSExpiry, t.stage = s.PeerCertificates[0].NotAfter, max(t.stage, certificateSeen)
			t.verifyPeer = sync.OnceValue(func() error { return t.verifyChain(s.PeerCertificates, name) })
			if !verify {
				return nil
			}
			return t.verifyPeer()
		},
	}

	cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		t.stage = certificateRequested
		// Send it whichever CAs the server lists, because a rejection then gives a clearer error.
		return cmp.Or(t.clientCert, new(tls.Certificate)), nil
	}

	if t.Check.Monitor.LegacyTLS() {
		t.allowLegacy(cfg)
	}

	t.stage = helloSent
	return cfg
}

// handshakeError sanitizes a handshake error, which may quote a malformed certificate.
func handshakeError(err error) error {
	if _, known := recognizeError(err, &Target{}); !known && (errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)) {
		return fail(monitor.CauseReset, 0, "the server closed the connection during the TLS handshake; check the port and sni")
	}
	return sanitizeError(err, monitor.CauseTLS, "tls: the server's handshake cannot be understood")
}

// tlsLibraryError returns the failure for an error of crypto/tls or crypto/x509 in err's tree, or nil if there is none.
// Those have no types. Their texts put what the server sent in quotes, so the result ends before the first.
func tlsLibraryError(err error) error {
	text, _, _ := strings.Cut(err.Error(), `"`)
	text = strings.TrimRight(text, ": ")
	switch {
	case strings.HasPrefix(text, "x509: "):
		return fail(monitor.CauseCertificate, health.TLSUntrusted, "%s", text)
	case strings.HasPrefix(text, "tls: failed to parse certificate"):
		return fail(monitor.CauseTLS, health.TLSMalformed, "%s", text)
	case strings.HasPrefix(text, "tls: "):
		return fail(monitor.CauseTLS, 0, "%s", text)
	}

	inner := []error{errors.Unwrap(err)}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		inner = joined.Unwrap()
	}

	for _, e := range inner {
		if e == nil {
			continue
		}
		if found := tlsLibraryError(e); found != nil {
			return found
		}
	}
	return nil
}

// serverName returns the name for SNI and verification: sni, else host, else the check's host. It removes any port.
func (t *Target) serverName(sni, host string) string {
	for _, name := range []string{sni, host} {
		name = t.expandService(name)
		if name == "" {
			continue
		}
		if h, _, err := net.SplitHostPort(name); err == nil {
			name = h
		}
		return strings.Trim(strings.TrimSuffix(name, "."), "[]")
	}
	return t.Check.Host
}
