package dnsserver

import (
	"context"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// viewAt returns a view at the given index, with the zone example.test parsed from a zone file.
func viewAt(t testing.TB, zone string, index uint64) *answer.View {
	t.Helper()
	state := policy.NewState()
	state.Index = index
	z := parseZone(t, zone)
	state.Zones.Set(z.Name.Key(), z)

	s, err := snapshot.Compile(nil, state, snapshot.Local{})
	if err != nil {
		t.Fatal(err)
	}
	return answer.NewView(nil, s)
}

// parseZone parses the zone file of example.test.
func parseZone(t testing.TB, text string) *dnszone.Zone {
	t.Helper()
	z, _, err := zonefile.Parse(strings.NewReader(text), dnszone.MustName("example.test"), "example.test", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	return z
}

// testServer is a Server with its own metrics registry.
type testServer struct {
	*Server
	registry *prometheus.Registry
}

// startServer runs a server without a view until the test ends.
func startServer(t testing.TB, config Config) *testServer {
	t.Helper()
	sockets, err := Listen(config)
	if err != nil {
		t.Fatal(err)
	}
	return startOn(t, config, sockets)
}

// startOn is like startServer, but uses the given sockets.
func startOn(t testing.TB, config Config, sockets *Sockets) *testServer {
	t.Helper()
	s := newTestServer(t, config, sockets)
	s.run(t)
	return s
}

// newTestServer returns a server that is not running yet.
func newTestServer(t testing.TB, config Config, sockets *Sockets) *testServer {
	t.Helper()
	var err error
	s := &testServer{registry: prometheus.NewPedanticRegistry()}
	if s.Server, err = New(config, sockets, slog.New(slog.NewTextHandler(io.Discard, nil)), s.registry); err != nil {
		t.Fatal(err)
	}
	return s
}

// run runs the server until the test ends, and checks that it then stops.
func (s *testServer) run(t testing.TB) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		select {
		case err := <-done:
			if err != nil {
				t.Errorf("Run: %v", err)
			}
		case <-time.After(testTimeout):
			t.Error("Run did not return")
		}
	})
}

// serveExampleZone starts a server and publishes exampleZone.
func serveExampleZone(t testing.TB, config Config) *testServer {
	s := startServer(t, config)
	if _, ok := s.Publish(viewAt(t, exampleZone, 1)); !ok {
		t.Fatal("the first view was not taken")
	}
	return s
}

// metric returns the sum of a metric's series that have the given label value, or of all its series if label is "".
func (s *testServer) metric(t testing.TB, name, label string) (sum float64) {
	t.Helper()
	families, err := s.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range families {
		if f.GetName() != name {
			continue
		}

		for _, m := range f.GetMetric() {
			has := label == ""
			for _, l := range m.GetLabel() {
				has = has || l.GetValue() == label
			}
			if has {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}

	return sum
}

// addr returns the server's first address for a miekg/dns network name.
func (s *testServer) addr(network string) string {
	if network == "tcp-tls" {
		return s.TLSAddrs()[0].String()
	}
	return s.Addrs()[0].String()
}

// eventually polls f until it returns true, and fails the test after testTimeout.
func eventually(t testing.TB, what string, f func() bool) {
	t.Helper()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()

	late := time.After(testTimeout)
	for !f() {
		select {
		case <-tick.C:
		case <-late:
			t.Fatalf("%s: not within %v", what, testTimeout)
		}
	}
}

// withIPv6 appends the IPv6 loopback address to listen, if the machine has one.
func withIPv6(t testing.TB, listen ...string) []string {
	l, err := net.Listen("tcp6", "[::1]:0")
	if err != nil {
		t.Logf("without IPv6: %v", err)
		return listen
	}
	l.Close()
	return append(listen, "[::1]:0")
}

// testTimeout is how long tests wait for an expected event.
const testTimeout = 20 * time.Second

func query(name string, typ uint16) *dns.Msg {
	q := new(dns.Msg)
	q.SetQuestion(dns.Fqdn(name), typ)
	return q
}

func exchange(t testing.TB, network, addr string, q *dns.Msg) *dns.Msg {
	t.Helper()
	c := dns.Client{Net: network, Timeout: testTimeout, UDPSize: 4096, TLSConfig: clientTLSConfig(testCertificate())}
	m, _, err := c.Exchange(q, addr)
	if err != nil {
		t.Fatalf("%s %s to %s: %v", network, q.Question[0].String(), addr, err)
	}
	return m
}
