package timeout

import (
	"context"
	"net"
	"sync"
	"time"
)

const (
	// synRetry is when TCP first retransmits a handshake (RFC 6298 section 2). A round trip that long includes a lost packet.
	synRetry = time.Second

	// initialWindow is the number of bytes that a server may send before it must wait for an acknowledgement: ten
	// segments of IPv6's minimum size (RFC 6928). The window doubles with each round trip.
	initialWindow = 10 * 1220
)

// A Conn is a TCP connection that counts its round trips.
type Conn struct {
	net.Conn
	unwatch func() bool

	mu         sync.Mutex
	rtt        time.Duration // the lowest so far
	roundTrips int
	replied    bool // data has arrived since the last write
	final      bool // writes begin no more exchanges
	received   int  // bytes
	windowEnd  int  // the value of received at which the server next waits for an acknowledgement
}

// Watch returns a connection whose reads and writes time out when ctx is done. If ctx derives from a [Context], that gets
// the credit for the connection's round trips. handshake is how long connecting took.
func Watch(ctx context.Context, conn net.Conn, handshake time.Duration) *Conn {
	c := &Conn{Conn: conn, rtt: handshake, roundTrips: 1, windowEnd: initialWindow}
	c.unwatch = context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) }) // fails only if conn is closed

	if owner, ok := ctx.Value(contextKey{}).(*Context); ok {
		owner.mu.Lock()
		owner.conns = append(owner.conns, c)
		owner.mu.Unlock()
	}
	return c
}

// Read counts a round trip for each window that a long reply fills.
func (c *Conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)

	c.mu.Lock()
	defer c.mu.Unlock()

	c.replied = c.replied || n > 0
	c.received += n
	for c.received >= c.windowEnd {
		c.windowEnd = 2*c.windowEnd + initialWindow
		c.roundTrips++
	}
	return n, err
}

// Write begins an exchange if the previous one has had a reply.
func (c *Conn) Write(b []byte) (int, error) {
	c.mu.Lock()
	if c.replied && !c.final {
		c.roundTrips++
	}
	c.replied = false
	c.mu.Unlock()

	return c.Conn.Write(b)
}

// BeginLastExchange begins an exchange like Write, and allows no more. It is for protocols such as HTTP/2, whose client
// acknowledges a server's pings and settings while it waits for the response.
func (c *Conn) BeginLastExchange() {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.replied {
		c.roundTrips++
	}
	c.final = true
}

// CreditRedial counts the handshake of another connection to the same server as a round trip of c, which may be closed.
func (c *Conn) CreditRedial() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.roundTrips++
}

// Close closes the connection, which keeps its credit.
func (c *Conn) Close() error {
	c.unwatch()

	c.mu.Lock()
	c.updateRTT()
	c.mu.Unlock()

	return c.Conn.Close()
}

// measure returns the number of round trips so far, and the lowest round-trip time. That is 0 while it is unknown.
func (c *Conn) measure() (roundTrips int, rtt time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.updateRTT()
	if c.rtt >= synRetry {
		return c.roundTrips, 0
	}
	return c.roundTrips, c.rtt
}

// updateRTT takes the kernel's measurement, if there is one. The lock must be held.
func (c *Conn) updateRTT() {
	if rtt := kernelRTT(c.Conn); rtt > 0 {
		c.rtt = rtt
	}
}
