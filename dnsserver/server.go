package dnsserver

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/dnsserver/cookie"
	"github.com/meridian-gtm/meridian/dnsserver/limit"
	"github.com/meridian-gtm/meridian/policy"
)

// Server answers DNS queries on a set of sockets, from the last published view.
type Server struct {
	config          Config
	sockets         *Sockets
	log             *slog.Logger
	views           viewTracker
	metrics         *metrics
	tcp             tcpConns
	handoff         handoff
	closing         atomic.Bool
	epoch           time.Time // origin of monotonic timestamps
	limiter         *limit.Limiter
	amplifiedBytes  *limit.ByteLimiter
	signedBytes     *limit.ByteLimiter // amplifiedBytes, unless signed responses have a budget of their own
	exemptFirstByte [256]bool          // first bytes of the exempt IPv4 networks
	cookies         atomic.Pointer[cookie.Keys]
	silent          atomic.Bool
	withheld        atomic.Bool
	lastHeartbeat   atomic.Int64 // when the process was last known to run, by Server.now

	samples     atomic.Pointer[sampleBuffer] // nil while sampling is off
	meter       atomic.Pointer[serviceMeter]
	tap         atomic.Pointer[Tap]
	census      atomic.Pointer[CensusSampler]
	workerCount atomic.Uint32 // number created so far

	signing signingState

	priorityLogged atomic.Bool
	panicLogged    atomic.Int64 // when a panic was last logged, by Server.now
}

// New returns a server that takes ownership of sockets. It registers its metrics with reg, unless that is nil. A nil
// log discards messages. If config is invalid, New returns an error of kind apierr.Invalid and the caller keeps the
// sockets.
func New(config Config, sockets *Sockets, log *slog.Logger, reg prometheus.Registerer) (*Server, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	if len(sockets.TLS) > 0 && config.TLS.Certificate == nil {
		return nil, errors.New("the DNS server was given sockets for DNS over TLS, but no certificate to use on them")
	}
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}

	s := &Server{config: config.WithDefaults(), sockets: sockets, log: log, epoch: time.Now()}
	if n := *s.config.RateLimit.ResponsesPerSecond; n > 0 {
		s.limiter = limit.New(n)
	}
	s.amplifiedBytes = limit.NewByteLimiter(*s.config.RateLimit.BytesPerSecond, *s.config.RateLimit.NodeBytesPerSecond)
	s.signedBytes = s.amplifiedBytes
	if n := s.config.RateLimit.SignedBytesPerSecond; n != nil && *n != *s.config.RateLimit.BytesPerSecond {
		s.signedBytes = limit.NewByteLimiter(*n, defaultNodeBytes(*n))
	}

	for firstByte := range s.exemptFirstByte {
		all := netip.PrefixFrom(netip.AddrFrom4([4]byte{byte(firstByte)}), 8)
		s.exemptFirstByte[firstByte] = slices.ContainsFunc(s.config.RateLimit.Exempt, all.Overlaps)
	}

	s.SetCookieKeys(cookie.NewKeys(randomCookieKey()))
	s.panicLogged.Store(-int64(time.Hour))
	s.signing.init(s.config)
	s.views.init()
	s.tcp.init()
	s.metrics = newMetrics(s)
	if reg != nil {
		if err := errors.Join(reg.Register(s.metrics), reg.Register(signingMetrics{s})); err != nil {
			return nil, err
		}
	}

	return s, nil
}

// Publish makes v the view that queries are answered from, and reports whether it did: it ignores a view whose position
// is not later than the current one's (I-02). left is closed once no worker uses an earlier view, and no TCP response
// from one is still being written.
func (s *Server) Publish(v *answer.View) (left <-chan struct{}, ok bool) { return s.views.publish(v) }

// LastServed calls yield for each endpoint of a service that v has included in an answer, with the time of the last such
// answer, to about a millisecond. The times are final once every worker has left v; see [Server.Publish].
func (s *Server) LastServed(v *answer.View, service int32, yield func(endpoint string, at time.Time)) {
	v.LastServed(service, func(endpoint string, at int64) { yield(endpoint, s.epoch.Add(time.Duration(at))) })
}

// SetCookieKeys replaces the server's initial random cookie key. Servers with the same keys accept each other's cookies
// (RFC 9018 section 5).
func (s *Server) SetCookieKeys(k *cookie.Keys) { s.cookies.Store(k) }

func randomCookieKey() (k cookie.Key) {
	rand.Read(k[:]) // never fails (crypto/rand, Go 1.24)
	return k
}

// SetSilent makes the server drop every query, as if it were down, or resume answering.
func (s *Server) SetSilent(silent bool) { s.silent.Store(silent) }

// SetWithheld is like SetSilent, for the moments in which the view is known to be out of date. The server answers only
// while neither is set.
func (s *Server) SetWithheld(withheld bool) { s.withheld.Store(withheld) }

// View returns the current view, or nil before the first is published.
func (s *Server) View() *answer.View { return s.views.current.Load() }

// Addrs returns the addresses served over UDP and TCP.
func (s *Server) Addrs() []net.Addr { return s.sockets.Addrs() }

// TLSAddrs returns the addresses served over TLS.
func (s *Server) TLSAddrs() []net.Addr { return s.sockets.TLSAddrs() }

// Run answers queries until ctx is done. It returns after its goroutines have ended and the sockets are closed. Until
// the first view is published, queries wait in the kernel; those that become stale there are dropped.
func (s *Server) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	wg.Go(func() { // Run waits for this too, because a listener holds its port until Close has returned
		<-ctx.Done()
		s.beginShutdown()
	})

	select {
	case <-s.views.ready:
	case <-ctx.Done():
	}

	stallCounters := s.metrics.newUDPCounters()
	if s.sockets.inherited { // the queued packets are recent
		s.lastHeartbeat.Store(s.now())
	}

	s.heartbeat(stallCounters)
	s.startHandOff(ctx)
	wg.Go(func() { s.watchStalls(ctx, stallCounters) })
	wg.Go(func() { s.runPresigner(ctx) })
	for _, conn := range s.sockets.UDP {
		wg.Go(func() { s.serveUDP(conn) })
	}

	for _, l := range s.sockets.TCP {
		wg.Go(func() { s.acceptTCP(l, nil, &wg) })
	}

	tlsConfig := s.config.TLS.tlsConfig()
	for _, l := range s.sockets.TLS {
		wg.Go(func() { s.acceptTCP(l, tlsConfig, &wg) })
	}

	wg.Wait()
	s.handoff.running.Wait()
	s.sockets.Close()
	return nil
}

// beginShutdown stops all reading. Responses in progress are still sent.
func (s *Server) beginShutdown() {
	s.closing.Store(true)
	s.sockets.stopReading()
	s.tcp.each((*tcpConn).interrupt)
}

// isShutdown reports whether a socket error means that the server is stopping.
func (s *Server) isShutdown(err error) bool { return s.closing.Load() || errors.Is(err, net.ErrClosed) }

// now returns the monotonic time since s.epoch, in nanoseconds.
func (s *Server) now() int64 { return int64(time.Since(s.epoch)) }

// responderOptions returns the settings for each worker's Responder.
func (s *Server) responderOptions() answer.Options {
	o := answer.Options{
		UDPSize:   uint16(s.config.UDPSize),
		Keepalive: uint16(min(time.Duration(s.config.TCP.IdleTimeout)/(100*time.Millisecond), 0xffff)),
		Chaos:     answer.Chaos(s.config.Chaos),

		Amplification: *s.config.RateLimit.Amplification,
		Signatures:    s.signing.cache,
	}

	if s.config.NSID != "" {
		o.NSID = []byte(s.config.NSID)
	}
	return o
}

// position returns the position of the current view, or the zero Position before the first.
func (s *Server) position() policy.Position {
	if v := s.View(); v != nil {
		return v.Position()
	}
	return policy.Position{}
}
