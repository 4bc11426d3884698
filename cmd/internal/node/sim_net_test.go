package node

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// simNet is the network between simulated machines. Data sent while a link is cut arrives when it is restored.
type simNet struct {
	mu      sync.Mutex
	ports   map[string]*simPort // by address
	cut     map[[2]string]bool  // links that are cut, by source and destination address
	changed chan struct{}       // closed when links are cut or restored
	addrs   []string
	latency func(*rand.Rand) time.Duration // draws the delay of one packet
	chance  *simChance
	draws   map[[2]string]*rand.Rand // by link
}

func newSimNet(seed uint64) *simNet {
	return &simNet{
		ports: map[string]*simPort{}, cut: map[[2]string]bool{}, changed: make(chan struct{}),
		latency: latency, chance: &simChance{seed: seed}, draws: map[[2]string]*rand.Rand{},
	}
}

// setLinks cuts the links for which broken returns true, and restores all others.
func (n *simNet) setLinks(broken func(from, to string) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, from := range n.addrs {
		for _, to := range n.addrs {
			n.cut[[2]string{from, to}] = from != to && broken(from, to)
		}
	}
	close(n.changed)
	n.changed = make(chan struct{})
}

// isCut reports whether a link is cut, and returns a channel that is closed when that may have changed.
func (n *simNet) isCut(from, to string) (bool, <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.cut[[2]string{from, to}], n.changed
}

func (n *simNet) at(addr string) *simPort {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.ports[addr]
}

// latency returns a random delay for one packet, occasionally that of a retransmission.
func latency(r *rand.Rand) time.Duration {
	if r.IntN(200) == 0 {
		return 200 * time.Millisecond
	}
	return time.Millisecond/4 + simDuration(r, 4*time.Millisecond)
}

// delay returns the delay of the next packet on a link.
func (n *simNet) delay(from, to string) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()

	link := [2]string{from, to}
	if n.draws[link] == nil {
		n.draws[link] = n.chance.stream(from, to)
	}
	return n.latency(n.draws[link])
}

// travel waits for as long as a packet takes, which is until ctx is done if the link stays cut.
func (n *simNet) travel(ctx context.Context, from, to string) error {
	late := time.After(n.delay(from, to))
	for {
		cut, news := n.isCut(from, to)
		if !cut {
			select {
			case <-late:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		}

		select {
		case <-news:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// simPort is the cluster port of one process. It implements the store's Streams and Calls.
type simPort struct {
	net      *simNet
	addr, id string
	refuse   func(id string) bool // reports whether a member was removed
	up       context.Context
	down     context.CancelFunc
	incoming chan net.Conn

	mu       sync.Mutex
	handlers map[string]peer.Handler
	conns    map[*simConn]struct{}
	whole    context.Context // cancelled by Cut
	sever    context.CancelFunc
}

// listen opens a port. Closing it has the effect of killing the process.
func (n *simNet) listen(addr, id string, refuse func(string) bool) *simPort {
	p := &simPort{net: n, addr: addr, id: id, refuse: refuse, incoming: make(chan net.Conn), handlers: map[string]peer.Handler{}, conns: map[*simConn]struct{}{}}
	p.up, p.down = context.WithCancel(context.Background())
	p.whole, p.sever = context.WithCancel(p.up)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ports[addr] = p
	return p
}

func (p *simPort) close() {
	p.net.mu.Lock()
	if p.net.ports[p.addr] == p {
		delete(p.net.ports, p.addr)
	}
	p.net.mu.Unlock()
	p.down()
	p.Cut()
}

func (p *simPort) Accept(ctx context.Context) (net.Conn, error) {
	select {
	case c := <-p.incoming:
		return c, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (p *simPort) Dial(id, addr string, timeout time.Duration) (net.Conn, error) {
	p.mu.Lock()
	intact := p.whole
	p.mu.Unlock()

	ctx, cancel := context.WithTimeout(intact, min(timeout, 3*time.Second))
	defer cancel()
	if err := errors.Join(p.net.travel(ctx, p.addr, addr), p.net.travel(ctx, addr, p.addr)); err != nil {
		return nil, err
	}

	other := p.net.at(addr)
	if other == nil || other.id != id || other.refuse(p.id) {
		return nil, errors.New("connection refused")
	}

	there, back := newSimPipe(p.net, p.addr, addr), newSimPipe(p.net, addr, p.addr)
	local := &simConn{port: p, in: back, out: there}
	far := &simConn{port: other, in: there, out: back}
	if !p.add(local) || !other.add(far) {
		_ = local.Close()
		return nil, peer.ErrCut
	}

	go func() {
		late := time.NewTimer(5 * time.Second)
		defer late.Stop()
		select {
		case other.incoming <- far:
		case <-late.C:
			_ = far.Close()
		case <-other.up.Done():
		}
	}()
	return local, nil
}

func (p *simPort) add(c *simConn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.whole.Err() != nil {
		return false
	}
	p.conns[c] = struct{}{}
	return true
}

func (p *simPort) Cut() {
	p.mu.Lock()
	p.sever()
	conns := p.conns
	p.conns = map[*simConn]struct{}{}
	p.mu.Unlock()
	for c := range conns {
		c.end()
	}
}

func (p *simPort) Mend() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.whole.Err() != nil {
		p.whole, p.sever = context.WithCancel(p.up)
	}
}

func (p *simPort) Register(spec peer.Spec, fn peer.Handler) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.handlers[spec.Name] = fn
}

// Send fails at once if nothing listens at addr. If no response arrives, its outcome is unknown.
func (p *simPort) Send(ctx context.Context, addr, name string, body []byte) ([]byte, error) {
	lost := func(err error) error {
		return apierr.Errorf(apierr.Unavailable, "call %s to %s got no answer: %v", name, addr, err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.up, cancel)()

	if err := p.net.travel(ctx, p.addr, addr); err != nil {
		return nil, lost(err)
	}

	other := p.net.at(addr)
	if other == nil {
		return nil, apierr.Errorf(apierr.NotFound, "connection to %s refused", addr)
	}
	if other.refuse(p.id) {
		return nil, apierr.Errorf(apierr.Conflict, "%s", simRemoved)
	}

	other.mu.Lock()
	fn := other.handlers[name]
	other.mu.Unlock()
	if fn == nil {
		return nil, apierr.Errorf(apierr.NotFound, "there is no call %s at %s", name, addr)
	}

	type result struct {
		answer []byte
		err    error
	}
	done := make(chan result, 1)
	go func() {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(other.up, cancel)()
		answer, err := fn(ctx, p.id, body)
		if other.up.Err() == nil && p.net.travel(ctx, addr, p.addr) == nil {
			done <- result{answer, err}
		}
	}()

	select {
	case r := <-done:
		return r.answer, r.err
	case <-ctx.Done():
		return nil, lost(ctx.Err())
	case <-other.up.Done():
		return nil, lost(io.EOF)
	}
}

// simRemoved is the error text that a removed member gets.
const simRemoved = "not a member any more"

// simPipe is one direction of a connection.
type simPipe struct {
	net      *simNet
	from, to string
	more     chan struct{} // signalled when a packet arrives or the reader closes

	mu      sync.Mutex
	packets []simPacket
	closed  bool // by the reader
}

// simPacket is in transit until due. A packet without data ends the stream.
type simPacket struct {
	due  time.Time
	data []byte
}

func newSimPipe(n *simNet, from, to string) *simPipe {
	return &simPipe{net: n, from: from, to: to, more: make(chan struct{}, 1)}
}

func (p *simPipe) poke() {
	select {
	case p.more <- struct{}{}:
	default:
	}
}

func (p *simPipe) send(data []byte) {
	due := time.Now().Add(p.net.delay(p.from, p.to))
	p.mu.Lock()
	if n := len(p.packets); n > 0 && due.Before(p.packets[n-1].due) {
		due = p.packets[n-1].due
	}
	p.packets = append(p.packets, simPacket{due, data})
	p.mu.Unlock()
	p.poke()
}

// take reads data that has arrived. If it returns neither data nor an error, more may arrive at due.
func (p *simPipe) take(b []byte) (n int, due time.Time, news <-chan struct{}, err error) {
	cut, news := p.net.isCut(p.from, p.to)

	p.mu.Lock()
	defer p.mu.Unlock()

	switch {
	case p.closed:
		return 0, due, news, net.ErrClosed
	case len(p.packets) == 0 || cut:
		return 0, due, news, nil
	case time.Now().Before(p.packets[0].due):
		return 0, p.packets[0].due, news, nil
	case p.packets[0].data == nil:
		return 0, due, news, io.EOF
	}

	n = copy(b, p.packets[0].data)
	p.packets[0].data = p.packets[0].data[n:]
	if len(p.packets[0].data) == 0 {
		p.packets = p.packets[1:]
	}
	return n, due, news, nil
}

// simConn is one end of a connection. Writes never wait.
type simConn struct {
	port    *simPort
	in, out *simPipe
	mu      sync.Mutex
	limit   time.Time // deadline for new reads
}

func (c *simConn) Read(b []byte) (int, error) {
	c.mu.Lock()
	limit := c.limit
	c.mu.Unlock()

	for {
		n, due, news, err := c.in.take(b)
		if n > 0 || err != nil {
			return n, err
		}

		if !limit.IsZero() {
			if !time.Now().Before(limit) {
				return 0, os.ErrDeadlineExceeded
			}
			if due.IsZero() || limit.Before(due) {
				due = limit
			}
		}

		var late <-chan time.Time
		if !due.IsZero() {
			late = time.After(time.Until(due))
		}

		select {
		case <-c.in.more:
		case <-late:
		case <-news:
		}
	}
}

func (c *simConn) Write(b []byte) (int, error) {
	c.in.mu.Lock()
	closed := c.in.closed
	c.in.mu.Unlock()
	if closed {
		return 0, net.ErrClosed
	}
	if len(b) > 0 {
		c.out.send(append([]byte(nil), b...))
	}
	return len(b), nil
}

func (c *simConn) Close() error {
	c.port.mu.Lock()
	delete(c.port.conns, c)
	c.port.mu.Unlock()
	c.end()
	return nil
}

// end makes local reads fail at once, and remote reads after the remaining data.
func (c *simConn) end() {
	c.in.mu.Lock()
	was := c.in.closed
	c.in.closed = true
	c.in.mu.Unlock()
	if !was {
		c.in.poke()
		c.out.send(nil)
	}
}

func (c *simConn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limit = t
	return nil
}

func (c *simConn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *simConn) SetWriteDeadline(time.Time) error { return nil }
func (c *simConn) LocalAddr() net.Addr              { return simAddr(c.port.addr) }
func (c *simConn) RemoteAddr() net.Addr             { return simAddr(c.out.to) }

type simAddr string

func (simAddr) Network() string  { return "sim" }
func (a simAddr) String() string { return string(a) }
