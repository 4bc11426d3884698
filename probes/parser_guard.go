package probes

import (
	"net"
	"path"
	"runtime"
	"strings"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// maxSessionBytes is the most that a probe reads from one TCP connection, including TLS. Every length prefix is checked
// against it, or a lower limit, before anything is allocated.
const maxSessionBytes = 1 << 20

var errSessionLimit = fail(monitor.CauseProtocol, 0, "the server sends more than %d KiB, the most that a probe reads from one connection", maxSessionBytes>>10)

// limitedConn fails with errSessionLimit after maxSessionBytes.
type limitedConn struct {
	net.Conn
	read atomic.Int64 // drivers also read from their own goroutines
}

// Read fails with errSessionLimit once maxSessionBytes have been read.
func (c *limitedConn) Read(b []byte) (int, error) {
	left := maxSessionBytes - c.read.Load()
	if left <= 0 {
		return 0, errSessionLimit
	}
	n, err := c.Conn.Read(b[:min(int64(len(b)), left)])
	c.read.Add(int64(n))
	return n, err
}

const parserPanicPrefix = "invalid response, which could not be parsed by "

// catchPanic calls f, and turns a panic into an error. It is the last defence: it cannot catch a failed allocation or a
// panic in another goroutine. The error names the function, but not the panic's value, which may quote the response.
func catchPanic(f func() error) (err error) {
	defer func() {
		if recover() != nil {
			err = fail(monitor.CauseProtocol, 0, "%s%s", parserPanicPrefix, panicSite())
		}
	}()
	return f()
}

// panicSite returns the innermost function outside the standard library on a panicking goroutine's stack.
func panicSite() string {
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs)]) // skip the deferred function too
	for {
		frame, more := frames.Next()
		if host, _, ok := strings.Cut(frame.Function, "/"); (ok && strings.Contains(host, ".")) || !more {
			return path.Base(frame.Function)
		}
	}
}

// explainAndCount is like explainError, but also counts an invalid response in the metrics, under kind.
func (t *Target) explainAndCount(kind string, err error) failure {
	f := explainError(err, t)
	if f.cause == monitor.CauseProtocol && t.prober != nil {
		t.prober.metrics.invalid.WithLabelValues(kind).Inc()
	}
	return f
}
