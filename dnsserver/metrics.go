package dnsserver

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
)

// transport identifies how a query arrived: over UDP, TCP or TLS.
type transport int

const (
	udp transport = iota
	tcp
	dot // DNS over TLS
	numTransports
)

var transportNames = [numTransports]string{"udp", "tcp", "dot"}

// numRcodes is the number of RCODEs that are counted: 0 to BADCOOKIE.
const numRcodes = int(wire.BadCookie) + 1

var rcodeNames = map[uint16]string{
	wire.NoError: "NOERROR", wire.FormErr: "FORMERR", wire.ServFail: "SERVFAIL", wire.NXDomain: "NXDOMAIN",
	wire.NotImp: "NOTIMP", wire.Refused: "REFUSED", wire.YXDomain: "YXDOMAIN", wire.BadVers: "BADVERS", wire.BadCookie: "BADCOOKIE",
}

// tally holds a worker's counts since it last added them to the shared counters. Only that worker uses it, so it needs
// no atomic operations.
type tally struct {
	queries, truncated, unanswerable, unsent, panics uint64
	limited, slipped, verified, stale                uint64
	responses                                        [numRcodes]uint64
}

// count records the outcome of r's last response.
func (t *tally) count(r *answer.Responder) {
	o := &r.Outcome
	if !o.Answered {
		t.unanswerable++
		return
	}
	if int(o.Rcode) < numRcodes {
		t.responses[o.Rcode]++
	}
	if o.Truncated {
		t.truncated++
	}
	if o.Verified {
		t.verified++
	}
}

// counters accumulates the tallies of workers, for the metrics collector to read.
type counters struct {
	queries, truncated, unanswerable, unsent, panics atomic.Uint64
	limited, slipped, verified, stale                atomic.Uint64
	responses                                        [numRcodes]atomic.Uint64
}

// drain adds t to c and resets t.
func (c *counters) drain(t *tally) {
	add := func(to *atomic.Uint64, n uint64) {
		if n > 0 {
			to.Add(n)
		}
	}

	add(&c.queries, t.queries)
	add(&c.truncated, t.truncated)
	add(&c.unanswerable, t.unanswerable)
	add(&c.unsent, t.unsent)
	add(&c.panics, t.panics)
	add(&c.limited, t.limited)
	add(&c.slipped, t.slipped)
	add(&c.verified, t.verified)
	add(&c.stale, t.stale)

	for i, n := range t.responses {
		add(&c.responses[i], n)
	}
	*t = tally{}
}

// metrics is the Prometheus collector of a server. It sums the counters when it is scraped.
type metrics struct {
	server *Server

	streams [numTransports]counters // shared by all connections; the UDP element is unused
	mu      sync.Mutex
	udp     []*counters // one per UDP worker

	conns             [numTransports]connMetrics
	handshakesFull    atomic.Uint64
	handshakesResumed atomic.Uint64
	handshakesFailed  [numHandshakeFailures]atomic.Uint64
}

// connMetrics counts the connections of one transport.
type connMetrics struct {
	open                                 atomic.Int64
	accepted, refused, evicted, oversize atomic.Uint64
}

func newMetrics(s *Server) *metrics { return &metrics{server: s} }

// newUDPCounters registers and returns the counters for a new UDP worker.
func (m *metrics) newUDPCounters() *counters {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := new(counters)
	m.udp = append(m.udp, c)
	return c
}

// newDesc returns the descriptor of a metric whose name begins with meridian_dns_.
func newDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("meridian_dns_"+name, help, labels, nil)
}

var (
	descQueries   = newDesc("queries_total", "Packets and messages received. The transport is `udp`, `tcp`, or `dot` for DNS over TLS.", "transport")
	descResponses = newDesc("responses_total", "Responses by response code. A rising count of SERVFAIL points to an expired secondary zone or a signing failure.", "transport", "rcode")
	descTruncated = newDesc("responses_truncated_total", "Responses that were truncated, so that the client has to retry over TCP.", "transport")
	descDropped   = newDesc("dropped_total", "Queries that got no response. The reason is `unanswerable` (shorter than a header, or itself a response), `send` (a network error), "+
		"`panic` (a bug), `limit` (the rate limit) or `stale` (it waited for over 2 s, because the machine stalled).", "transport", "reason")
	descSlipped           = newDesc("slipped_total", "Rate-limited responses that were sent truncated, or as their original error, so that the client can retry over TCP. It rises if queries have forged sources, or one network sends too many.")
	descVerified          = newDesc("cookies_verified_total", "Queries with a valid DNS server cookie.", "transport")
	descPanics            = newDesc("panics_total", "Queries dropped because of a bug. If it rises, report the stack trace from the node's log.")
	descConns             = newDesc("tcp_connections", "TCP and TLS connections that are open now.", "transport")
	descAccepted          = newDesc("tcp_accepted_total", "TCP and TLS connections accepted.", "transport")
	descConnsClosedEarly  = newDesc("tcp_closed_early_total", "Connections closed at a limit. The reason is `client` (the limit per client), `idle` (closed to make room for a new one) or `buffer` (no memory left for partial queries).", "transport", "reason")
	descHandshakes        = newDesc("tls_handshakes_total", "Successful TLS handshakes. The kind is `full` or `resumed`.", "kind")
	descHandshakeFailures = newDesc("tls_handshake_failures_total", "Failed TLS handshakes. The reason is `cleartext` (the client did not use TLS), `timeout`, `closed` (by the client, or to make room) or `protocol` (no common version, cipher or ALPN, or an alert). Watch `protocol` after you change the certificate.", "reason")
	descIndex             = newDesc("view_index", "The Raft index of the state that queries are answered from.")
	descEpoch             = newDesc("view_epoch", "The epoch of the state that queries are answered from. It rises when the cluster is recovered.")
	descGeneration        = newDesc("view_generation", "The generation of the answers, which tells apart those that were built from the same Raft index.")
	descAge               = newDesc("view_age_seconds", "The time since the node last updated its answers. A high age is normal while nothing changes.")
)

// Describe implements prometheus.Collector.
func (m *metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		descQueries, descResponses, descTruncated, descDropped, descSlipped, descVerified, descPanics, descConns, descAccepted, descConnsClosedEarly,
		descHandshakes, descHandshakeFailures, descIndex, descEpoch, descGeneration, descAge,
	} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (m *metrics) Collect(ch chan<- prometheus.Metric) {
	counter := func(d *prometheus.Desc, v uint64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), labels...)
	}
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	panics := uint64(0)
	for t, name := range transportNames {
		sum := m.sum(transport(t))
		panics += sum.panics
		counter(descQueries, sum.queries, name)
		counter(descTruncated, sum.truncated, name)
		counter(descDropped, sum.unanswerable, name, "unanswerable")
		counter(descDropped, sum.unsent, name, "send")
		counter(descDropped, sum.panics, name, "panic")
		counter(descVerified, sum.verified, name)

		if transport(t) == udp { // only UDP is rate-limited
			counter(descDropped, sum.limited, name, "limit")
			counter(descDropped, sum.stale, name, "stale")
			counter(descSlipped, sum.slipped)
		}

		for code, text := range rcodeNames {
			counter(descResponses, sum.responses[code], name, text)
		}

		if transport(t) == udp {
			continue
		}

		conns := &m.conns[t]
		gauge(descConns, float64(conns.open.Load()), name)
		counter(descAccepted, conns.accepted.Load(), name)
		counter(descConnsClosedEarly, conns.refused.Load(), name, "client")
		counter(descConnsClosedEarly, conns.evicted.Load(), name, "idle")
		counter(descConnsClosedEarly, conns.oversize.Load(), name, "buffer")
	}

	counter(descPanics, panics)
	counter(descHandshakes, m.handshakesFull.Load(), "full")
	counter(descHandshakes, m.handshakesResumed.Load(), "resumed")
	for i, reason := range handshakeFailureNames {
		counter(descHandshakeFailures, m.handshakesFailed[i].Load(), reason)
	}

	if m.server.View() == nil {
		return
	}

	p := m.server.position()
	gauge(descIndex, float64(p.Index))
	gauge(descEpoch, float64(p.Epoch))
	gauge(descGeneration, float64(p.Generation))
	gauge(descAge, m.server.views.age().Seconds())
}

// sum returns the total of all counters of a transport.
func (m *metrics) sum(t transport) (sum tally) {
	all := []*counters{&m.streams[t]}
	if t == udp {
		m.mu.Lock()
		all = slices.Clone(m.udp)
		m.mu.Unlock()
	}

	for _, c := range all {
		sum.queries += c.queries.Load()
		sum.truncated += c.truncated.Load()
		sum.unanswerable += c.unanswerable.Load()
		sum.unsent += c.unsent.Load()
		sum.panics += c.panics.Load()
		sum.limited += c.limited.Load()
		sum.slipped += c.slipped.Load()
		sum.verified += c.verified.Load()
		sum.stale += c.stale.Load()

		for i := range c.responses {
			sum.responses[i] += c.responses[i].Load()
		}
	}

	return sum
}
