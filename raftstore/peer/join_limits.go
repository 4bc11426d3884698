package peer

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"time"
)

// Limits on guessing tokens. An address with maxFailures failed proofs within failureWindow is ignored until the window
// ends.
const (
	maxFailures        = 5
	failureWindow      = time.Minute
	maxTracked         = 1024 // addresses; any further ones share one count
	maxConcurrentJoins = 16   // concurrent exchanges after a valid proof
)

// joinServer is the server's side of the join exchange, with its limits.
type joinServer struct {
	mu       sync.Mutex
	fn       func(context.Context, JoinRequest) (JoinReply, error)
	keys     func() [][]byte
	now      func() time.Time // replaced by tests
	active   int
	failures map[netip.Addr]*failureCount
}

// failureCount counts the failed proofs from one address in the current window.
type failureCount struct {
	count int
	since time.Time
}

func (j *joinServer) init() { j.now, j.failures = time.Now, map[netip.Addr]*failureCount{} }

// ServeJoin lets nodes join through this port. fn is called for each request whose sender has proved that it knows one
// of the keys (from JoinKey). keys is called for each exchange.
func (p *Port) ServeJoin(fn func(context.Context, JoinRequest) (JoinReply, error), keys func() [][]byte) {
	p.join.mu.Lock()
	defer p.join.mu.Unlock()
	p.join.fn, p.join.keys = fn, keys
}

// handler returns the function that admits joiners, and the one that lists the join keys.
func (j *joinServer) handler() (func(context.Context, JoinRequest) (JoinReply, error), func() [][]byte) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.fn, j.keys
}

// allowed reports whether an address is below the limit of failed proofs.
func (j *joinServer) allowed(from netip.Addr) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.expireFailures()
	f := j.failures[j.failureKey(from)]
	return f == nil || f.count < maxFailures
}

// acquire reserves one of the concurrent exchanges, and reports whether one was free. The caller must then call
// release.
func (j *joinServer) acquire() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.active >= maxConcurrentJoins {
		return false
	}
	j.active++
	return true
}

// release frees the slot of a join attempt that has ended.
func (j *joinServer) release() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.active--
}

// recordFailure counts a failed proof from an address.
func (j *joinServer) recordFailure(from netip.Addr) {
	j.mu.Lock()
	defer j.mu.Unlock()
	b := j.failureKey(from)
	if j.failures[b] == nil {
		j.failures[b] = &failureCount{since: j.now()}
	}
	j.failures[b].count++
}

// failureKey returns the address under which failures are counted: the /64 for IPv6, or the zero Addr if too many
// addresses are tracked.
func (j *joinServer) failureKey(from netip.Addr) netip.Addr {
	if from.Is6() {
		if p, err := from.Prefix(64); err == nil {
			from = p.Addr()
		}
	}
	if _, known := j.failures[from]; !known && len(j.failures) >= maxTracked {
		return netip.Addr{}
	}
	return from
}

// expireFailures forgets the counts whose window has ended. The caller must hold j.mu.
func (j *joinServer) expireFailures() {
	now := j.now()
	for a, f := range j.failures {
		if now.Sub(f.since) > failureWindow {
			delete(j.failures, a)
		}
	}
}

// remoteIP returns the IP address of the other end of c, or the zero Addr.
func remoteIP(c net.Conn) netip.Addr {
	ap, err := netip.ParseAddrPort(c.RemoteAddr().String())
	if err != nil {
		return netip.Addr{}
	}
	return ap.Addr().Unmap()
}
