package probes

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"log"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// maxAllocation is the manual's bound on what one connection of a probe allocates, garbage included.
const maxAllocation = 64 << 20

// replayer plays a script of bytes to a real probe, over socket pairs.
type replayer struct {
	monitor monitor.Monitor
	// serve sends the script on a connection that was made to port. If it is nil, the script is sent unchanged.
	serve func(c *replayConn, port int, script []byte)
	// attempt replaces the monitor's probe.
	attempt func(context.Context, *Target) error
}

// replayConn is the server's side of a connection.
type replayConn struct {
	net.Conn
	cert tls.Certificate
}

func (c *replayConn) startTLS(alpn ...string) {
	c.Conn = tls.Server(c.Conn, &tls.Config{Certificates: []tls.Certificate{c.cert}, NextProtos: alpn, CurvePreferences: []tls.CurveID{tls.X25519}})
}

func (c *replayConn) send(b []byte) { _, _ = c.Write(b) }

func (c *replayConn) readN(n int) []byte {
	b := make([]byte, n)
	_, _ = io.ReadFull(c, b)
	return b
}

// skipPast reads until it has seen text.
func (c *replayConn) skipPast(text string) {
	var seen []byte
	for b := make([]byte, 1); !bytes.HasSuffix(seen, []byte(text)); seen = append(seen, b[0]) {
		if _, err := io.ReadFull(c, b); err != nil {
			return
		}
	}
}

func socketPair() (a, b *net.UnixConn) {
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		panic(err)
	}

	conn := func(fd int) *net.UnixConn {
		f := os.NewFile(uintptr(fd), "")
		defer f.Close()
		c, err := net.FileConn(f)
		if err != nil {
			panic(err)
		}
		return c.(*net.UnixConn)
	}
	return conn(fds[0]), conn(fds[1])
}

// replayIdentity is the server certificate that all replayers share.
var replayIdentity struct {
	sync.Once
	cert tls.Certificate
	pem  string
}

// run makes one attempt. It fails the test if the attempt hangs, panics outside a driver, leaves a connection open, has no
// cause, or allocates too much. The secret "ca" holds the server's certificate, and any other one a password.
func (r replayer) run(t *testing.T, script []byte) policy.Sample {
	t.Helper()
	id := &replayIdentity
	id.Do(func() { id.cert, id.pem = newIdentity(t) })
	var servers sync.WaitGroup
	var mu sync.Mutex
	connections := uint64(0)
	to := newTarget(t, "127.0.0.1:1", r.monitor)
	to.Check.Port, to.Check.Monitor.Timeout = 0, units.Duration(time.Minute)

	to.Secret = func(name string) (string, error) {
		if name == "ca" {
			return id.pem, nil
		}
		return "password", nil
	}

	to.connect = func(port int) net.Conn {
		mu.Lock()
		connections++
		mu.Unlock()

		client, server := socketPair()
		servers.Go(func() {
			defer server.Close()

			c := &replayConn{server, id.cert}
			if r.serve != nil {
				r.serve(c, port, script)
			} else {
				c.send(script)
			}

			_ = server.CloseWrite()
			_ = server.SetDeadline(time.Now().Add(time.Minute))
			if _, err := io.Copy(io.Discard, server); os.IsTimeout(err) {
				t.Error("the probe left its connection open")
			}
		})
		return client
	}

	kind := Kinds()[kindOf(to.Check.Monitor)]
	if r.attempt != nil {
		kind = newKind(r.attempt)
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	var s policy.Sample
	used := bytesAllocated(func() {
		s = kind(ctx, to)
		servers.Wait()
	})
	if used > max(1, connections)*maxAllocation*allocationSlack {
		t.Errorf("allocated %d MiB for %d connections", used>>20, connections)
	}

	checkFailure(t, s)
	return s
}

// bytesAllocated returns how many bytes the process allocates while f runs.
func bytesAllocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// checkFailure fails the test if the probe panicked outside the MySQL driver, hung, or failed without a cause.
func checkFailure(t *testing.T, s policy.Sample) {
	t.Helper()
	_, site, panicked := strings.Cut(s.Error, parserPanicPrefix)
	switch {
	case panicked && !strings.HasPrefix(site, "mysql."): // the driver trusts the lengths in a result
		t.Errorf("panic in %s", site)
	case s.Cause == monitor.CauseTimeout:
		t.Error("the probe hung after the end of the response")
	case !s.OK && (s.Cause == monitor.CauseNone || s.Error == ""):
		t.Errorf("a failure without a cause: %+v", s)
	}
}

// replaySeed is a script for one of a fuzz target's replayers. A healthy one must pass, which shows that it reaches the end of the probe.
type replaySeed struct {
	replayer uint8
	script   string
	healthy  bool
}

// fuzzReplayers fuzzes the scripts of replayers, and checks that each seed has its expected result.
func fuzzReplayers(f *testing.F, replayers []replayer, seeds ...replaySeed) {
	old := log.Writer() // net/http logs some violations of HTTP/2
	log.SetOutput(io.Discard)
	f.Cleanup(func() { log.SetOutput(old) })

	known := map[replaySeed]bool{}
	for _, s := range seeds {
		f.Add(s.replayer, []byte(s.script))
		known[s] = true
	}

	f.Fuzz(func(t *testing.T, which uint8, script []byte) {
		s := replayers[int(which)%len(replayers)].run(t, script)
		if known[replaySeed{which, string(script), !s.OK}] {
			t.Errorf("the seed has the wrong verdict: %+v", s)
		}
	})
}

// allocationSlack multiplies maxAllocation. It is 1 unless the race detector is on.
var allocationSlack uint64 = 1
