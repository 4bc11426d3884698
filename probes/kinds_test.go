package probes

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// loopbackGuard allows probes of loopback addresses.
var loopbackGuard = Guard{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}}

// newTarget returns a Target that probes a loopback address with monitor m.
func newTarget(t *testing.T, address string, m monitor.Monitor) Target {
	t.Helper()
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}

	n, err := strconv.Atoi(port)
	if err != nil {
		t.Fatal(err)
	}
	if m.Timeout == 0 {
		m.Interval, m.Timeout = units.Duration(time.Minute), units.Duration(20*time.Second)
	}

	return Target{
		Guard: loopbackGuard,
		Check: policy.Check{ID: "web/a@m", Host: host, Port: n, Service: "www.example.com.", Monitor: m.WithDefaults()},
	}
}

// probeOnce runs one probe with the monitor's timeout.
func probeOnce(t *testing.T, to Target) policy.Sample {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Duration(to.Check.Monitor.Timeout))
	defer cancel()
	return Kinds()[kindOf(to.Check.Monitor)](ctx, to)
}

func wantOK(t *testing.T, s policy.Sample) {
	t.Helper()
	if !s.OK || s.Error != "" || s.Took <= 0 {
		t.Errorf("%+v, want success", s)
	}
}

func wantError(t *testing.T, s policy.Sample, text string) {
	t.Helper()
	if s.OK || s.Refused || s.Error != text {
		t.Errorf("%+v, want the failure %q", s, text)
	}
}

// serveHTTP starts an HTTP server and returns its address.
func serveHTTP(t *testing.T, h http.HandlerFunc) string {
	t.Helper()
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

// serveTCP starts a TCP server that passes each connection in turn to handle, and returns its address.
func serveTCP(t *testing.T, handle func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			handle(c)
			c.Close()
		}
	}()
	t.Cleanup(func() {
		l.Close()
		<-done
	})
	return l.Addr().String()
}

// closedAddr returns an address on which nothing listens.
func closedAddr(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

var defaultHTTPMonitor = monitor.Monitor{HTTP: &monitor.HTTPCheck{}}

// Every kind of monitor has a probe, except signals, which come from outside.
func TestEveryMonitorHasItsProbe(t *testing.T) {
	mon := reflect.TypeFor[monitor.Monitor]()
	for f := range mon.Fields() {
		key, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if strings.HasSuffix(f.Type.String(), "Check") && key != "signal" && Kinds()[key] == nil {
			t.Errorf("monitors of kind %s are never probed: Kinds has no row for them", key)
		}
	}
}

// skipRequest reads an HTTP request up to the end of its header.
func skipRequest(c net.Conn) {
	r := bufio.NewReader(c)
	for {
		line, err := r.ReadString('\n')
		if err != nil || line == "\r\n" {
			return
		}
	}
}

// waitClosed discards input until the peer closes the connection.
func waitClosed(c net.Conn) { io.Copy(io.Discard, c) }

// wantReplication fails the test unless the probe succeeded with the given replication status.
func wantReplication(t *testing.T, s policy.Sample, want policy.ReplicationStatus) {
	t.Helper()
	wantOK(t, s)
	if s.Standing != want {
		t.Errorf("it is %+v, want %+v", s.Standing, want)
	}
}

// wantErrorContaining fails the test unless the probe failed with an error that contains all parts.
func wantErrorContaining(t *testing.T, s policy.Sample, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if s.OK || !strings.Contains(s.Error, part) {
			t.Errorf("%+v, want a failure that mentions %q", s, part)
		}
	}
}
