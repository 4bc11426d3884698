package probes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestExplainError(t *testing.T) {
	to := &Target{Check: policy.Check{Host: "a.test", Monitor: monitor.Monitor{Timeout: units.Duration(time.Second)}}}
	dial := func(err error) error {
		return &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", err)}
	}
	for _, c := range []struct {
		err    error
		cause  monitor.Cause
		detail uint16
		text   string
	}{
		{notSent("refused: private"), monitor.CauseNotSent, 0, "refused: private"},
		{fmt.Errorf("reading: %w", context.DeadlineExceeded), monitor.CauseTimeout, 0, "timeout after 1s"},
		{&net.OpError{Op: "read", Err: os.ErrDeadlineExceeded}, monitor.CauseTimeout, 0, "timeout after 1s"},
		{fail(monitor.CauseStatus, 503, "status %d", 503), monitor.CauseStatus, 503, "status 503"},
		{fmt.Errorf("the answer: %w", fail(monitor.CauseReset, 0, "cut")), monitor.CauseReset, 0, "cut"},
		{&net.DNSError{IsNotFound: true}, monitor.CauseDNS, 0, "no address for a.test"},
		{&net.DNSError{Err: "server misbehaving"}, monitor.CauseDNS, 0, "cannot resolve a.test"},
		{dial(syscall.ECONNREFUSED), monitor.CauseRefused, 0, "connection refused"},
		{dial(syscall.ECONNRESET), monitor.CauseReset, 0, "connection reset"},
		{dial(syscall.ENETUNREACH), monitor.CauseUnreachable, 0, "network unreachable"},
		{dial(syscall.EHOSTUNREACH), monitor.CauseUnreachable, 0, "no route to host"},
		{dial(syscall.EMFILE), monitor.CauseNotSent, 0, "this node has too many open files; raise its limit"},
		{dial(syscall.EINVAL), monitor.CauseOther, 0, "invalid argument"},
		{&tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}, monitor.CauseCertificate, health.TLSUntrusted, unknownAuthorityText},
		{&tls.CertificateVerificationError{Err: x509.CertificateInvalidError{Reason: x509.Expired, Cert: &x509.Certificate{NotAfter: time.Date(2026, 2, 3, 0, 0, 0, 0, time.UTC)}}}, monitor.CauseCertificate, health.TLSExpired,
			"certificate expired on 2026-02-03; renew it at the server"},
		{tls.RecordHeaderError{Msg: "first record does not look like a TLS handshake"}, monitor.CauseTLS, health.TLSNotSpoken, "not a TLS response"},
		{&net.OpError{Op: "remote error", Err: errors.New("tls: handshake failure")}, monitor.CauseTLS, health.TLSAlert, "tls: handshake failure"},
		{errors.New("tls: server selected unsupported protocol version 301"), monitor.CauseTLS, 0, "tls: server selected unsupported protocol version 301"},
		{handshakeError(io.EOF), monitor.CauseReset, 0, "the server closed the connection during the TLS handshake; check the port and sni"},
		{handshakeError(errors.New("tls: failed to parse certificate from server: x509: negative serial number")), monitor.CauseTLS, health.TLSMalformed,
			"tls: failed to parse certificate from server: x509: negative serial number"},
		{handshakeError(errors.New(`tls: failed to parse certificate from server: x509: cannot parse URI "from the server"`)), monitor.CauseTLS, health.TLSMalformed,
			"tls: failed to parse certificate from server: x509: cannot parse URI"},
		{handshakeError(x509.UnhandledCriticalExtension{}), monitor.CauseCertificate, health.TLSUntrusted, "x509: unhandled critical extension"},
		{handshakeError(x509.CertificateInvalidError{Reason: x509.IncompatibleUsage}), monitor.CauseCertificate, health.TLSUntrusted,
			"certificate is not valid: its key usage does not allow a server"},
		{postgresError(errors.Join(fmt.Errorf("write: %w", errors.New("tls: invalid signature")))), monitor.CauseTLS, 0, "tls: invalid signature"},
		{io.ErrClosedPipe, monitor.CauseOther, 0, "io: read/write on closed pipe"},
	} {
		if got := explainError(c.err, to); got != (failure{c.cause, c.detail, c.text}) {
			t.Errorf("%v: %v %d %q, want %v %d %q", c.err, got.cause, got.detail, got.text, c.cause, c.detail, c.text)
		}
	}

	if got := explainError(errors.New(strings.Repeat("x", 500)), to); len(got.text) != maxErrorText {
		t.Errorf("a text of %d bytes", len(got.text))
	}
}
