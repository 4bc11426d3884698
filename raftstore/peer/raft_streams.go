package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"time"
)

// ErrCut is returned by Dial while the streams are cut off from other nodes.
var ErrCut = errors.New("this node has closed its Raft connections to other nodes, because Raft is stopped here")

const (
	acceptTimeout = 5 * time.Second  // for Raft to accept an incoming stream
	stallTimeout  = 30 * time.Second // between two reads within one incoming message
)

// Streams dials and accepts the connections that carry Raft. Cut closes them all and blocks new ones until Mend. That
// makes a leader whose disk hangs look dead to the others, although it would keep sending heartbeats.
type Streams struct {
	port     *Port
	incoming chan *tls.Conn

	mu         sync.Mutex
	conns      map[*stream]struct{}
	connected  context.Context // canceled by Cut
	disconnect context.CancelFunc
}

func newStreams(p *Port) *Streams {
	s := &Streams{port: p, incoming: make(chan *tls.Conn), conns: map[*stream]struct{}{}}
	s.connected, s.disconnect = context.WithCancel(context.Background())
	return s
}

// Cut closes every stream, aborts dials in progress, and refuses new streams until Mend is called.
func (s *Streams) Cut() {
	s.mu.Lock()
	s.disconnect()
	conns := s.conns
	s.conns = map[*stream]struct{}{}
	s.mu.Unlock()
	for c := range conns {
		c.abort()
	}
}

// closeIf closes the streams whose other end matches.
func (s *Streams) closeIf(matches func(other Credentials) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for c := range s.conns {
		if matches(c.other) {
			c.abort()
		}
	}
}

// Mend allows streams again after Cut.
func (s *Streams) Mend() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.connected.Err() != nil {
		s.connected, s.disconnect = context.WithCancel(context.Background())
	}
}

// Accept returns the next stream that another node opened. It blocks while the streams are cut, and fails when ctx is
// done.
func (s *Streams) Accept(ctx context.Context) (net.Conn, error) {
	for {
		select {
		case conn := <-s.incoming:
			if c := s.add(conn, true); c != nil {
				return c, nil
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// Dial opens a stream to the node with the given ID, within timeout and at most 3 s. It fails if another node now has
// addr, because Raft would count that node twice.
func (s *Streams) Dial(id, addr string, timeout time.Duration) (net.Conn, error) {
	s.mu.Lock()
	connected := s.connected
	s.mu.Unlock()
	if connected.Err() != nil {
		return nil, ErrCut
	}

	ctx, cancel := context.WithTimeout(connected, timeout)
	defer cancel()

	conn, expires, err := s.port.dialScreened(ctx, id, addr, protoRaft)
	if err != nil {
		return nil, err
	}

	c := s.add(conn, false)
	if c == nil {
		return nil, ErrCut
	}

	c.closeAt(expires)
	return c, nil
}

// offer passes an incoming stream to Accept, or closes it if it is not accepted in time.
func (s *Streams) offer(ctx context.Context, conn *tls.Conn) {
	s.mu.Lock()
	connected := s.connected
	s.mu.Unlock()

	wait := time.NewTimer(acceptTimeout)
	defer wait.Stop()

	if connected.Err() == nil {
		select {
		case s.incoming <- conn:
			return
		case <-wait.C:
		case <-connected.Done():
		case <-ctx.Done():
		}
	}
	_ = conn.NetConn().Close()
}

// add registers a stream. If the streams are cut or the other end is now refused, it closes the connection and returns nil.
func (s *Streams) add(conn *tls.Conn, accepted bool) *stream {
	other, err := credentialsOf(conn.ConnectionState(), s.port.Identity().ClusterID)
	binding, bindingErr := channelBinding(conn.ConnectionState())
	c := &stream{Conn: withCompression(conn), socket: conn.NetConn(), owner: s, other: other, binding: binding, accepted: accepted}

	s.mu.Lock()
	defer s.mu.Unlock()

	if err != nil || bindingErr != nil || s.connected.Err() != nil || s.port.verdict(other) == KeyRefused {
		c.abort()
		return nil
	}
	s.conns[c] = struct{}{}
	return c
}

// stream is one Raft connection, which Cut can close.
type stream struct {
	net.Conn
	socket    net.Conn // below TLS
	owner     *Streams
	other     Credentials // guarded by owner.mu
	binding   string
	accepted  bool
	inMessage bool // a request has begun and is unanswered; only for accepted streams, which one goroutine uses
	timer     *time.Timer
}

// Read limits the wait for the rest of an incoming message. A sender that stalls in the middle of a snapshot would
// otherwise block Raft's main loop forever. Between messages, a stream may be idle indefinitely.
func (c *stream) Read(b []byte) (int, error) {
	if c.accepted {
		var limit time.Time
		if c.inMessage {
			limit = time.Now().Add(stallTimeout)
		}
		if err := c.SetReadDeadline(limit); err != nil {
			return 0, err
		}
	}

	n, err := c.Conn.Read(b)
	if c.accepted && n > 0 {
		c.inMessage = true
	}
	return n, err
}

// Write writes to the stream. On an accepted stream that is the response, which ends the message.
func (c *stream) Write(b []byte) (int, error) {
	if c.accepted {
		c.inMessage = false
	}
	return c.Conn.Write(b)
}

// closeAt schedules the stream to close when the peer's certificate expires.
func (c *stream) closeAt(t time.Time) {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	if _, open := c.owner.conns[c]; open {
		c.timer = time.AfterFunc(time.Until(t), c.abort)
	}
}

// Close closes and unregisters the stream.
func (c *stream) Close() error {
	c.owner.mu.Lock()
	delete(c.owner.conns, c)
	if c.timer != nil {
		c.timer.Stop()
	}
	c.owner.mu.Unlock()
	c.abort()
	return nil
}

// abort closes the socket at once, because sending a TLS close_notify could block on a dead peer.
func (c *stream) abort() { _ = c.socket.Close() }
