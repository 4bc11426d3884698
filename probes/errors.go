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

	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/internal/route"
)

// failure is a probe error with a known cause. Its text never quotes the target's response.
type failure struct {
	cause  monitor.Cause
	detail uint16
	text   string
}

func (f *failure) Error() string { return f.text }

// fail returns a failure with the given cause and a formatted message.
func fail(cause monitor.Cause, detail uint16, format string, args ...any) error {
	return &failure{cause, detail, fmt.Sprintf(format, args...)}
}

// maxErrorText limits a sample's error, in bytes. It has room for a hostname of any length, and the remedy after it.
const maxErrorText = 400

// explainError returns the cause of a failed probe and a short message. The message never quotes the target's response
// or a credential.
func explainError(err error, t *Target) failure {
	f := classifyError(err, t)
	if f.cause == monitor.CauseTLS {
		f = t.adviseTLS(f)
	}
	if f.cause == monitor.CauseTimeout {
		f.text += t.adviseStalledHandshake()
	}
	if t.mayLackTLS(f) {
		f.text = adviseDisablingTLS(f.text)
	}
	if f.cause == monitor.CauseTimeout && t.Trace != nil && t.Trace.accepted {
		f.detail = health.TimeoutConnected
	}
	if len(f.text) > maxErrorText {
		f.text = strings.ToValidUTF8(f.text[:maxErrorText-len("...")], "") + "..."
	}
	return f
}

// classifyError is like explainError, but adds no TLS advice and does not shorten the message.
func classifyError(err error, t *Target) failure {
	if f, ok := recognizeError(err, t); ok {
		if f.cause == monitor.CauseReset && mayNeedTLS(t.Check.Monitor) {
			f.text += "; does the server require TLS?"
		}
		return f
	}

	text := err.Error()                   // safe to show: library errors pass through sanitizeError first
	if strings.HasPrefix(text, "tls: ") { // crypto/tls has no types for handshake errors
		return failure{cause: monitor.CauseTLS, text: text}
	}
	return failure{cause: monitor.CauseOther, text: text}
}

// mayNeedTLS reports whether a monitor disables TLS for a protocol whose servers just close the connection if they
// require it.
func mayNeedTLS(m monitor.Monitor) bool {
	conn := m.Connection()
	return conn.Cleartext && conn.ClosesWithoutTLS
}

// mayLackTLS reports whether f could come from a database server without TLS. Where the protocol does not negotiate
// TLS, such a server closes the connection, waits for more, or replies in its own protocol.
func (t *Target) mayLackTLS(f failure) bool {
	if t.stage != helloSent || !t.Check.Monitor.Connection().ClosesWithoutTLS {
		return false
	}
	return f.cause == monitor.CauseReset || f.cause == monitor.CauseTimeout || (f.cause == monitor.CauseTLS && f.detail == health.TLSNotSpoken)
}

// adviseDisablingTLS adds that advice to a message, ahead of any that it has.
func adviseDisablingTLS(text string) string {
	const advice = "; if the server does not use TLS, set tls: disable in the monitor"
	if problem, other, ok := strings.Cut(text, "; "); ok {
		return problem + advice + "; otherwise " + other
	}
	return text + advice
}

// sanitizeError returns err if recognizeError can describe it without quoting the target, and otherwise a failure with
// the given cause and fallback text. Use it for library errors, which may contain parts of the response.
func sanitizeError(err error, cause monitor.Cause, fallback string) error {
	if _, ok := recognizeError(err, &Target{}); ok {
		return err
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fail(monitor.CauseReset, 0, "connection closed before the end of the response")
	}
	if reason := tlsLibraryError(err); reason != nil {
		return reason
	}
	return fail(cause, 0, "%s", fallback)
}

// notSentFailure returns the failure of a probe that was not sent. For one of an endpoint's addresses, its detail says whether
// this node lacks the whole family.
func notSentFailure(t *Target, text string) failure {
	f := failure{cause: monitor.CauseNotSent, text: text}
	if address := t.Check.Address; address.IsValid() && route.LacksFamily(address) {
		f.detail = health.NotSentNoRoute
	}
	return f
}

// recognizeError describes this package's errors, and system, network and certificate errors. It returns false for any
// other.
func recognizeError(err error, t *Target) (failure, bool) {
	var (
		probeErr  *failure
		refused   *notSentError
		lookup    *net.DNSError
		network   net.Error
		errno     syscall.Errno
		authority x509.UnknownAuthorityError
		hostname  x509.HostnameError
		invalid   x509.CertificateInvalidError
		record    tls.RecordHeaderError
		op        *net.OpError
	)

	result := func(cause monitor.Cause, text string) (failure, bool) { return failure{cause: cause, text: text}, true }
	certificate := func(reason uint16, text string) (failure, bool) {
		return failure{monitor.CauseCertificate, reason, text}, true
	}
	switch d := asDefect(err); {
	case d != nil:
		return notSentFailure(t, d.text), true
	case errors.As(err, &refused):
		return notSentFailure(t, refused.reason), true
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded), errors.As(err, &network) && network.Timeout():
		return result(monitor.CauseTimeout, "timeout after "+t.Check.Monitor.Timeout.String())
	case errors.As(err, &probeErr):
		return *probeErr, true
	case errors.As(err, &lookup) && lookup.IsNotFound:
		return result(monitor.CauseDNS, "no address for "+t.Check.Host)
	case errors.As(err, &lookup):
		return result(monitor.CauseDNS, "cannot resolve "+t.Check.Host)
	case errors.As(err, &errno):
		return errnoFailure(errno), true
	case errors.As(err, &authority):
		return certificate(health.TLSUntrusted, t.describeUnknownAuthority())
	case errors.As(err, &hostname):
		return certificate(health.TLSWrongName, t.describeHostnameError(hostname))
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return certificate(t.describeValidity(invalid.Cert))
	case errors.As(err, &invalid):
		return certificate(health.TLSUntrusted, "certificate is not valid: "+invalidReason(invalid.Reason))
	case errors.As(err, &record):
		return failure{monitor.CauseTLS, health.TLSNotSpoken, "not a TLS response"}, true
	case errors.As(err, &op) && op.Err != nil:
		if text := op.Err.Error(); strings.HasPrefix(text, "tls: ") { // a TLS alert
			return failure{monitor.CauseTLS, health.TLSAlert, text}, true
		}
		return result(monitor.CauseOther, op.Err.Error())
	}

	return failure{}, false
}

// errnoFailure describes the system errors that operators commonly see.
func errnoFailure(e syscall.Errno) failure {
	switch e {
	case syscall.ECONNREFUSED:
		return failure{cause: monitor.CauseRefused, text: "connection refused"}
	case syscall.ECONNRESET, syscall.EPIPE:
		return failure{cause: monitor.CauseReset, text: "connection reset"}
	case syscall.ENETUNREACH:
		return failure{cause: monitor.CauseUnreachable, text: "network unreachable"}
	case syscall.EHOSTUNREACH:
		return failure{cause: monitor.CauseUnreachable, text: "no route to host"}
	}

	return failure{cause: monitor.CauseOther, text: e.Error()}
}
