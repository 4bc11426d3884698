package dnsserver

import (
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// sendQueries queues n queries at the server's socket.
func sendQueries(t *testing.T, client *net.UDPConn, n int) {
	t.Helper()
	packet, err := query("www.example.test", dns.TypeA).Pack()
	if err != nil {
		t.Fatal(err)
	}

	for range n {
		if _, err := client.Write(packet); err != nil {
			t.Fatal(err)
		}
	}
}

// simulateStall advances the server's clock by d, as if the process had been suspended.
func (s *Server) simulateStall(d time.Duration) { s.epoch = s.epoch.Add(-d) }

// Queries that queued up during a stall are dropped and counted, whether a worker or the heartbeat runs first. Later
// queries are answered, which shows that the stale ones did not use up the rate limit of one per second.
func TestStaleQueries(t *testing.T) {
	const queued = batchSize + 36
	limit := Config{Listen: []string{"127.0.0.1:0"}, RateLimit: RateLimit{ResponsesPerSecond: new(1), Exempt: []netip.Prefix{}}}
	for name, c := range map[string]struct {
		stood   time.Duration
		first   string // which goroutine runs first after the stall
		answers int    // responses to the first batch
		dropped uint64
	}{
		"a moment":                  {stood: staleAfter / 2, first: "worker", answers: batchSize}, // every response over the limit slips
		"worker first":              {stood: 2 * staleAfter, first: "worker", dropped: queued},
		"beat first":                {stood: 2 * staleAfter, first: "beat", dropped: queued},
		"a worker, and never again": {stood: 2 * staleAfter, first: "workers", dropped: queued},
	} {
		t.Run(name, func(t *testing.T) {
			w, client := newManualUDPWorker(t, limit)
			s, pauses := w.server, new(counters)
			s.heartbeat(pauses)
			sendQueries(t, client, queued)
			s.simulateStall(c.stood)

			switch c.first {
			case "beat":
				s.heartbeat(pauses)
			case "worker":
				if !w.serveBatch() || w.queued < c.answers || (c.answers == 0 && w.queued > 0) {
					t.Errorf("%d answers to the first batch, want %d", w.queued, c.answers)
				}
				s.heartbeat(pauses)
			case "workers": // the heartbeat never runs
				for w.drainedStall == 0 {
					w.serveBatch()
				}
			}

			if n := w.counters.stale.Load() + pauses.stale.Load(); n != c.dropped {
				t.Errorf("%d queries are counted as stale, want %d", n, c.dropped)
			}
			if c.dropped == 0 {
				return
			}
			if n := w.counters.queries.Load() + pauses.queries.Load(); n != queued {
				t.Errorf("%d queries are counted, want %d", n, queued)
			}

			sendQueries(t, client, 1)
			if !w.serveBatch() || w.queued != 1 || w.counters.limited.Load()+w.counters.slipped.Load() > 0 {
				t.Errorf("%d answers to a query that is not stale, %d limited", w.queued, w.counters.limited.Load())
			}
		})
	}
}

// Queries that arrived long before the server started are stale too, unless another process has been reading from the
// sockets.
func TestStaleQueriesAtStartup(t *testing.T) {
	for name, taken := range map[string]bool{"new sockets": false, "sockets of another process": true} {
		t.Run(name, func(t *testing.T) {
			config := Config{Listen: []string{"127.0.0.1:0"}}
			sockets, err := Listen(config)
			if err != nil {
				t.Fatal(err)
			}
			if taken {
				sockets.inherited = true
			}

			client, err := net.DialUDP("udp", nil, sockets.UDP[0].LocalAddr().(*net.UDPAddr))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()

			sendQueries(t, client, 10)
			s := newTestServer(t, config, sockets)
			s.simulateStall(2 * staleAfter)
			s.run(t)
			s.Publish(viewAt(t, exampleZone, 1))
			want := map[bool]string{false: "stale", true: "answered"}[taken]
			eventually(t, "the queries are "+want, func() bool {
				if taken {
					return s.metric(t, "meridian_dns_responses_total", "NOERROR") == 10
				}
				return s.metric(t, "meridian_dns_dropped_total", "stale") == 10
			})
			exchange(t, "udp", s.addr("udp"), query("www.example.test", dns.TypeA))
		})
	}
}
