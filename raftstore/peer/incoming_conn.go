package peer

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"time"
)

// trackedConn is an incoming connection that counts towards the port's limits until it is closed.
type trackedConn struct {
	net.Conn
	port  *Port
	from  netip.Addr
	once  sync.Once
	timer *time.Timer // closes it when the peer's certificate expires
}

// track registers an incoming connection. It returns nil if a limit is reached or the port is closed.
func (p *Port) track(raw net.Conn) *trackedConn {
	var from netip.Addr
	if ap, err := netip.ParseAddrPort(raw.RemoteAddr().String()); err == nil {
		from = ap.Addr().Unmap()
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if p.closed || len(p.open) >= maxConnections || p.perAddr[from] >= maxPerAddress {
		return nil
	}

	c := &trackedConn{Conn: raw, port: p, from: from}
	p.open[c] = struct{}{}
	p.perAddr[from]++
	return c
}

// logLimit warns, at most once a minute, that a connection was over a limit.
func (p *Port) logLimit(from net.Addr) {
	if p.shouldLogRejection("limit", time.Now()) {
		p.log.Warn("the cluster port refuses connections, because too many are open; if many nodes share one address, give them several",
			"from", from, "limit-per-address", maxPerAddress, "limit", maxConnections)
	}
}

// closeAt schedules the connection to close when the peer's certificate expires.
func (c *trackedConn) closeAt(t time.Time) {
	c.port.mu.Lock()
	defer c.port.mu.Unlock()
	if _, open := c.port.open[c]; open {
		c.timer = time.AfterFunc(time.Until(t), func() { _ = c.Close() })
	}
}

// Close closes the connection, and releases its share of the limits.
func (c *trackedConn) Close() error {
	c.once.Do(func() {
		c.port.mu.Lock()
		defer c.port.mu.Unlock()
		if c.timer != nil {
			c.timer.Stop()
		}
		delete(c.port.open, c)
		c.port.perAddr[c.from]--
		if c.port.perAddr[c.from] == 0 {
			delete(c.port.perAddr, c.from)
		}
	})
	return c.Conn.Close()
}

// callConn is a connection for calls. It hides the TLS connection from net/http, which would otherwise look for its own
// protocols in the ALPN result.
type callConn struct {
	net.Conn
	caller Credentials // set only for incoming connections
}

// chanListener is a net.Listener that yields the connections which the port routes to it.
type chanListener struct {
	addr net.Addr
	ch   chan net.Conn
	once sync.Once
	done chan struct{}
}

func newChanListener(addr net.Addr) *chanListener {
	return &chanListener{addr: addr, ch: make(chan net.Conn), done: make(chan struct{})}
}

// offer passes c to Accept, or closes it if the listener is closed or ctx is done first.
func (l *chanListener) offer(ctx context.Context, c net.Conn) {
	select {
	case l.ch <- c:
	case <-l.done:
		_ = c.Close()
	case <-ctx.Done():
		_ = c.Close()
	}
}

// Accept waits for the next connection.
func (l *chanListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.ch:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

// Close makes Accept fail.
func (l *chanListener) Close() error {
	l.once.Do(func() { close(l.done) })
	return nil
}

// Addr returns the port's address.
func (l *chanListener) Addr() net.Addr { return l.addr }
