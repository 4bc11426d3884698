package limits

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/web/internal/origin"
)

// maxConns bounds the memory used by connections, and still allows for every event stream and long poll.
const maxConns = 10_000

// MaxConns returns the number of connections that the API may hold: at most a quarter of the file descriptor limit, so
// that DNS, probes, Raft and files keep the rest.
func MaxConns() int { return int(min(maxConns, descriptorLimit()/4)) }

// connKey is the context key of a connection's trackedConn.
type connKey struct{}

// connLimiter closes connections that are over the limit.
type connLimiter struct {
	limit   int
	dropped prometheus.Counter

	mu      sync.Mutex
	conns   map[net.Conn]*trackedConn
	clients map[string]*int // connection count by client address
	clock   uint64
}

// trackedConn holds the facts by which connLimiter chooses a connection to close.
type trackedConn struct {
	authenticated atomic.Bool
	client        string
	clientConns   *int // number of connections from the same client
	idle          bool
	since         uint64
}

// Conns makes a server hold at most limit TCP connections. At the limit, a new connection displaces one that has
// not authenticated, or else an idle one; failing that, it is closed. Unix sockets are exempt, so that break-glass
// access always works.
func Conns(srv *http.Server, limit int, registry prometheus.Registerer) {
	l := &connLimiter{limit: limit, conns: map[net.Conn]*trackedConn{}, clients: map[string]*int{}, dropped: prometheus.NewCounter(prometheus.CounterOpts{
		Name: "meridian_api_connections_dropped_total", Help: "API connections closed because the node was at its limit.",
	})}
	registry.MustRegister(l.dropped, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_api_connections", Help: "Open TCP connections to the API.",
	}, func() float64 {
		l.mu.Lock()
		defer l.mu.Unlock()
		return float64(len(l.conns))
	}))

	next := srv.ConnContext
	srv.ConnState = l.onStateChange
	srv.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		if next != nil {
			ctx = next(ctx, c)
		}
		if c.LocalAddr().Network() == "unix" {
			return ctx
		}

		tracked, surplus := l.add(c)
		if surplus != nil {
			l.dropped.Inc()
			if t, ok := surplus.(*tls.Conn); ok {
				surplus = t.NetConn() // sending the closing alert could block the accept loop
			}
			surplus.Close()
		}
		return context.WithValue(ctx, connKey{}, tracked)
	}
}

// MarkAuthenticated records that a request's connection has carried valid credentials.
func MarkAuthenticated(ctx context.Context) {
	if c, ok := ctx.Value(connKey{}).(*trackedConn); ok {
		c.authenticated.Store(true)
	}
}

// add tracks a new connection, and returns the one to close, if any.
func (l *connLimiter) add(c net.Conn) (_ *trackedConn, surplus net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.clock++
	t := &trackedConn{client: origin.LimitKey(&http.Request{RemoteAddr: c.RemoteAddr().String()}), since: l.clock}
	if len(l.conns) >= l.limit {
		surplus = l.victim()
		if surplus == nil {
			return t, c
		}
		l.remove(surplus)
	}

	t.clientConns = cmp.Or(l.clients[t.client], new(int))
	*t.clientConns++
	l.conns[c], l.clients[t.client] = t, t.clientConns
	return t, surplus
}

// victim returns the best connection to close, or nil if all are serving authenticated requests.
func (l *connLimiter) victim() (conn net.Conn) {
	var worst *trackedConn
	for c, t := range l.conns {
		if (t.idle || !t.authenticated.Load()) && (worst == nil || t.closesBefore(worst)) {
			conn, worst = c, t
		}
	}
	return conn
}

// closesBefore reports whether t should be closed before other. Unauthenticated connections go first, then those of the
// client with the most connections, so that a flood displaces only itself.
func (t *trackedConn) closesBefore(other *trackedConn) bool {
	switch {
	case t.authenticated.Load() != other.authenticated.Load():
		return other.authenticated.Load()
	case *t.clientConns != *other.clientConns:
		return *t.clientConns > *other.clientConns
	case t.idle != other.idle:
		return t.idle
	}
	return t.since < other.since
}

// onStateChange is the server's ConnState hook. It tracks which connections are idle or closed.
func (l *connLimiter) onStateChange(c net.Conn, state http.ConnState) {
	l.mu.Lock()
	defer l.mu.Unlock()

	switch t := l.conns[c]; {
	case t == nil:
	case state == http.StateClosed, state == http.StateHijacked:
		l.remove(c)
	default:
		l.clock++
		t.idle, t.since = state == http.StateIdle, l.clock
	}
}

// remove forgets a connection, and its client if that has no others.
func (l *connLimiter) remove(c net.Conn) {
	t := l.conns[c]
	delete(l.conns, c)
	*t.clientConns--
	if *t.clientConns == 0 {
		delete(l.clients, t.client)
	}
}
