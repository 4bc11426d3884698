package probes

import (
	"compress/flate"
	"compress/gzip"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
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

func TestBodyOfStream(t *testing.T) {
	const (
		chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
		timeout = "timeout after 5s"
	)
	contains := monitor.BodyCheck{Contains: "ok"}

	for name, c := range map[string]struct {
		head, more string
		check      monitor.BodyCheck
		want       string
	}{
		"idle":           {chunked + "2\r\nok\r\n", "", contains, ""},
		"busy":           {chunked, "2\r\nok\r\n", monitor.BodyCheck{Matches: "(ok){20}"}, ""},
		"JSON lines":     {"HTTP/1.1 200 OK\r\n\r\n", `{"a":1}` + "\n", monitor.BodyCheck{JSON: &monitor.JSONCheck{Path: "$.a", Equals: "1"}}, ""},
		"other text":     {chunked, "2\r\nno\r\n", contains, timeout},
		"needs the end":  {chunked + "2\r\nok\r\n", "", monitor.BodyCheck{Matches: "^[^!]*$"}, timeout},
		"stalls halfway": {"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nok", "", contains, timeout},
		"page stalls":    {"HTTP/1.1 200 OK\r\nContent-Type: text/html\r\n\r\nok", "", contains, timeout},
		"line end": {chunked + "3\r\nok\n\r\n0\r\n\r\n", "", monitor.BodyCheck{Matches: "^ok$"},
			`the body does not match the monitor's regular expression, because of its trailing newline; write \s*$ instead of $`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := link{serve: trickle(c.head, c.more)}.probe(t, monitor.Monitor{HTTP: &monitor.HTTPCheck{Body: &c.check}})
				if s.Error != c.want {
					t.Errorf("got the error %q, want %q", s.Error, c.want)
				}
			})
		})
	}
}
