package probes

import (
	"compress/flate"
	"compress/gzip"
	"io"
	"net"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/units"
)

// TestResetAfterResponse acts like a script under xinetd, whose unread request turns its close into a reset.
func TestResetAfterResponse(t *testing.T) {
	at := serveTCP(t, func(c net.Conn) {
		_, _ = c.Read(make([]byte, 1))
		_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\n\r\nPrimary\r\n")
		_ = c.(*net.TCPConn).SetLinger(0)
	})

	for _, c := range []monitor.HTTPCheck{
		{}, {MaxLatency: units.Duration(time.Minute)}, {Body: &monitor.BodyCheck{Contains: "Primary"}}, {Roles: &monitor.HTTPRoles{Primary: "/", Replica: "/"}},
	} {
		wantOK(t, probeOnce(t, newTarget(t, at, monitor.Monitor{HTTP: &c})))
	}
}

func TestBodyEncodings(t *testing.T) {
	zipped := compressed(gzip.NewWriter, healthyJSON)
	raw := compressed(func(w io.Writer) *flate.Writer {
		z, _ := flate.NewWriter(w, 1)
		return z
	}, healthyJSON)
	for _, c := range []struct{ encoding, body, fails string }{
		{"X-GZIP", zipped + "\r\n", ""}, {"deflate", raw, ""}, {"UTF-8", "\ufeff" + healthyJSON, ""},
		{"gzip", healthyJSON, "does not match its Content-Encoding"}, {"gzip", zipped[:len(zipped)-9], "closed before the end"}, {"zstd", "x", "not gzip or deflate"},
	} {
		s := httpReplayers[0].run(t, []byte("HTTP/1.1 200 OK\r\nContent-Encoding: "+c.encoding+"\r\n\r\n"+c.body))
		if c.fails == "" {
			wantOK(t, s)
		} else {
			wantErrorContaining(t, s, c.fails)
		}
	}
}

func TestMaxLatencyIncludesTheBody(t *testing.T) {
	at := serveTCP(t, func(c net.Conn) {
		skipRequest(c)
		_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\n\r\nhalf")
		waitClosed(c)
	})
	const limit = units.Duration(100 * time.Millisecond)
	wantError(t, probeOnce(t, newTarget(t, at, monitor.Monitor{HTTP: &monitor.HTTPCheck{MaxLatency: limit}, Timeout: limit})), "timeout after 100ms")
}
