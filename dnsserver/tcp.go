package dnsserver

import (
	"crypto/tls"
	"encoding/binary"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
)

const (
	initialReadBuffer = 1 << 10 // initial read buffer in bytes; it grows for longer queries
	maxReadBuffer     = 2 + wire.MaxTCP
	maxTotalGrowth    = 16 << 20 // total bytes by which all read buffers may grow
	flushThreshold    = 4 << 10  // bytes of pending responses that trigger a write
	maxPooledBuffer   = 32 << 10 // larger write buffers are not pooled
	// acceptBackoff is the pause after an accept error, such as running out of descriptors.
	acceptBackoff = 50 * time.Millisecond
	// firstQueryGrace is how long a new connection may take to send its first query during shutdown.
	firstQueryGrace = 250 * time.Millisecond
)

// tcpConns tracks the open TCP and TLS connections, and their number per client.
type tcpConns struct {
	mu          sync.Mutex
	open        map[*tcpConn]struct{}
	clients     map[netip.Prefix]int
	workers     sync.Pool    // of *tcpWorker, so that idle connections hold none
	totalGrowth atomic.Int64 // bytes by which all read buffers have grown
}

// tcpConn is one TCP or TLS connection. Its queries are answered in order, and those that arrive together are answered
// with one write.
type tcpConn struct {
	net.Conn   // the socket, or a TLS connection over it
	socket     *net.TCPConn
	transport  transport
	server     *Server
	slot       *viewSlot
	from       netip.Addr
	client     netip.Prefix
	lastActive atomic.Int64 // time of opening or of the last complete query, by Server.now
	queried    atomic.Bool  // at least one query was answered
	in         []byte       // bytes read but not yet answered
}

// tcpWorker is a worker with an output buffer, which a connection borrows while it answers queries.
type tcpWorker struct {
	worker
	out []byte
}

func (t *tcpConns) init() {
	t.open, t.clients = map[*tcpConn]struct{}{}, map[netip.Prefix]int{}
}

// each calls f for every open connection.
func (t *tcpConns) each(f func(c *tcpConn)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for c := range t.open {
		f(c)
	}
}

// acceptTCP accepts connections until the listener is closed. tlsConfig is nil for plain TCP. Each connection performs
// its own handshake.
func (s *Server) acceptTCP(l *net.TCPListener, tlsConfig *tls.Config, wg *sync.WaitGroup) {
	for {
		conn, err := l.AcceptTCP()
		if err != nil {
			if s.isShutdown(err) {
				return
			}
			time.Sleep(acceptBackoff)
			continue
		}

		c := &tcpConn{Conn: conn, socket: conn, transport: tcp, server: s}
		if tlsConfig != nil {
			c.Conn, c.transport = tls.Server(conn, tlsConfig), dot
		}

		s.metrics.conns[c.transport].accepted.Add(1)
		if s.admit(c) {
			wg.Go(c.serve)
		}
	}
}

// clientPrefix returns the prefix that counts as one client: an IPv4 address or an IPv6 /64.
func clientPrefix(a netip.Addr) netip.Prefix {
	bits := 32
	if a.Is6() {
		bits = 64
	}
	p, _ := a.Prefix(bits)
	return p
}

// admit registers a connection, evicting an idle one if the server is full. If the client is at its limit, admit closes
// the connection and returns false.
func (s *Server) admit(c *tcpConn) bool {
	c.from = c.socket.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap().WithZone("")
	c.client = clientPrefix(c.from)
	c.lastActive.Store(s.now())
	t := &s.tcp

	t.mu.Lock()
	defer t.mu.Unlock()

	if t.clients[c.client] >= s.config.TCP.MaxConnsPerClient {
		s.metrics.conns[c.transport].refused.Add(1)
		c.socket.Close()
		return false
	}

	if len(t.open) >= s.config.TCP.MaxConns {
		victim := t.evictionCandidate()
		s.metrics.conns[victim.transport].evicted.Add(1)
		t.remove(victim)
	}

	c.slot = s.views.register()
	t.open[c] = struct{}{}
	t.clients[c.client]++
	s.metrics.conns[c.transport].open.Add(1)
	return true
}

// evictionSampleSize is how many random connections are compared to choose one for eviction. Scanning all of them would
// let an attacker cause work cheaply.
const evictionSampleSize = 16

// evictionCandidate returns the longest-idle connection in a random sample. The caller must hold t.mu.
func (t *tcpConns) evictionCandidate() (oldest *tcpConn) {
	n := 0
	for c := range t.open { // map order is random
		if oldest == nil || c.lastActive.Load() < oldest.lastActive.Load() {
			oldest = c
		}

		n++
		if n == evictionSampleSize {
			break
		}
	}
	return oldest
}

// remove unregisters a connection and closes its socket, without a TLS close_notify that could block. The caller must
// hold t.mu.
func (t *tcpConns) remove(c *tcpConn) {
	c.socket.Close()
	if _, ok := t.open[c]; !ok {
		return // already evicted
	}
	delete(t.open, c)
	c.server.metrics.conns[c.transport].open.Add(-1)
	t.clients[c.client]--
	if t.clients[c.client] == 0 {
		delete(t.clients, c.client)
	}
}

// serve answers a connection's queries until it ends.
func (c *tcpConn) serve() {
	defer c.shutdown()

	if !c.resetIdleTimeout() || !c.handshake() {
		return
	}

	c.in = make([]byte, 0, initialReadBuffer)
	for {
		for !c.hasCompleteMessage() {
			if !c.read() {
				return
			}
		}
		if !c.answerBuffered() || !c.resetIdleTimeout() {
			return
		}
	}
}

// shutdown closes and unregisters the connection. Over TLS it first sends close_notify, so that the client knows that
// nothing was truncated (RFC 8446 section 6.1); WriteTimeout bounds that.
func (c *tcpConn) shutdown() {
	s := c.server
	s.views.unregister(c.slot)
	if c.transport == dot {
		giveUp := time.AfterFunc(time.Duration(s.config.TCP.WriteTimeout), func() { c.socket.Close() })
		c.Close()
		giveUp.Stop()
	}

	s.tcp.totalGrowth.Add(-c.bufferGrowth())

	s.tcp.mu.Lock()
	s.tcp.remove(c)
	s.tcp.mu.Unlock()
}

// resetIdleTimeout restarts the idle timeout, and reports whether to keep reading. Only a complete query may restart it
// (RFC 9210 section 4.5). The deadline also covers writes, because TLS may write during a read.
func (c *tcpConn) resetIdleTimeout() bool {
	c.SetDeadline(time.Now().Add(time.Duration(c.server.config.TCP.IdleTimeout)))
	if !c.server.closing.Load() { // beginShutdown interrupts all connections after setting this
		return true
	}
	c.interrupt()
	return !c.queried.Load()
}

// interrupt shortens the connection's deadlines for shutdown. Reading stops at once, or after firstQueryGrace if the
// connection has sent no query yet.
func (c *tcpConn) interrupt() {
	now := time.Now()
	c.SetWriteDeadline(now.Add(time.Duration(c.server.config.TCP.WriteTimeout))) // TLS may be writing in a read, or in its handshake
	if c.queried.Load() {
		c.SetReadDeadline(time.Unix(1, 0))
	} else {
		c.SetReadDeadline(now.Add(firstQueryGrace))
	}
}

// hasCompleteMessage reports whether the read buffer begins with a complete message.
func (c *tcpConn) hasCompleteMessage() bool {
	return len(c.in) >= 2 && len(c.in) >= 2+int(binary.BigEndian.Uint16(c.in))
}

// read appends available bytes to the read buffer, and reports whether the connection stays open. The buffer grows with
// the bytes received, not with the announced length, so an attacker must send as much as the server allocates.
func (c *tcpConn) read() bool {
	if len(c.in) == cap(c.in) && !c.grow() {
		return false
	}
	n, err := c.Read(c.in[len(c.in):cap(c.in)])
	c.in = c.in[:len(c.in)+n]
	return n > 0 || err == nil
}

// grow doubles the read buffer. It returns false if all connections together would exceed maxTotalGrowth; this
// connection is then closed, so that queries of ordinary size are still served.
func (c *tcpConn) grow() bool {
	size := min(2*cap(c.in), maxReadBuffer)
	more := int64(size - cap(c.in))
	if c.server.tcp.totalGrowth.Add(more) > maxTotalGrowth {
		c.server.tcp.totalGrowth.Add(-more)
		c.server.metrics.conns[c.transport].oversize.Add(1)
		return false
	}
	c.in = append(make([]byte, 0, size), c.in...)
	return true
}

// bufferGrowth returns how many bytes the read buffer has grown beyond its initial size.
func (c *tcpConn) bufferGrowth() int64 { return int64(max(0, cap(c.in)-initialReadBuffer)) }

// answerBuffered answers all complete messages in the read buffer. It returns false if the connection must be closed,
// because the client does not read its responses or sent no valid query.
func (c *tcpConn) answerBuffered() bool {
	w := c.server.getTCPWorker(c.transport)
	defer c.server.putTCPWorker(w, c.transport)

	w.refresh()
	views := &c.server.views
	view := views.enter(c.slot)
	defer views.leave(c.slot)

	rest := c.in
	answered := false
	for len(rest) >= 2 {
		n := int(binary.BigEndian.Uint16(rest))
		if len(rest) < 2+n {
			break
		}

		at := len(w.out)
		out := w.respond(view, append(w.out, 0, 0), rest[2:2+n], c.from)
		if w.mustWait {
			if !c.awaitSigning(w) {
				return false
			}
			view = views.enter(c.slot)
			continue
		}

		rest = rest[2+n:]
		if w.handoff.pending {
			if !c.handOff(w) {
				return false
			}
			view, answered = views.enter(c.slot), true
		}

		if len(out) == at+2 {
			continue // no response
		}

		binary.BigEndian.PutUint16(out[at:], uint16(len(out)-at-2))
		w.out, answered = out, true
		if len(w.out) < flushThreshold {
			continue
		}
		if !c.flush(w) {
			return false
		}

		// Re-enter, so that a slow reader holds a view for at most one write.
		views.leave(c.slot)
		view = views.enter(c.slot)
	}

	if cap(c.in) > initialReadBuffer && len(rest) <= initialReadBuffer {
		c.server.tcp.totalGrowth.Add(-c.bufferGrowth())
		c.in = make([]byte, 0, initialReadBuffer)
	}

	c.in = append(c.in[:0], rest...)
	if !answered {
		return false
	}

	c.queried.Store(true)
	c.lastActive.Store(c.server.now())
	return c.flush(w)
}

// flush writes the pending responses and reports whether it succeeded. Each length prefix goes in the same write as its
// message (RFC 7766 section 8).
func (c *tcpConn) flush(w *tcpWorker) bool {
	if len(w.out) == 0 {
		return true
	}

	c.SetWriteDeadline(time.Now().Add(time.Duration(c.server.config.TCP.WriteTimeout)))
	_, err := c.Write(w.out)
	w.out = w.out[:0]

	if err != nil {
		w.tally.unsent++
		c.socket.Close() // so that shutdown does not wait to send close_notify
	}
	return err == nil
}

// getTCPWorker returns a pooled or new worker for the transport.
func (s *Server) getTCPWorker(t transport) *tcpWorker {
	if w, ok := s.tcp.workers.Get().(*tcpWorker); ok {
		w.setTransport(t)
		return w
	}
	return &tcpWorker{worker: *s.newWorker(t), out: make([]byte, 0, flushThreshold+2+wire.MinUDP+wire.Slack)}
}

// putTCPWorker adds w's tally to the metrics and returns w to the pool, unless its buffer has grown large.
func (s *Server) putTCPWorker(w *tcpWorker, t transport) {
	s.metrics.streams[t].drain(&w.tally)
	w.out = w.out[:0]
	if cap(w.out) <= maxPooledBuffer {
		s.tcp.workers.Put(w)
	}
}
