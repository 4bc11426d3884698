package peer

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Limits of the port. They apply before the other end is authenticated.
const (
	handshakeTimeout = 10 * time.Second
	maxPerAddress    = 256  // open connections from one IP address
	maxConnections   = 4096 // in total
	dialTimeout      = 3 * time.Second
	identityWait     = 2 * time.Second // how long a handshake waits for a joining node to get its identity
)

// Config configures a Port.
type Config struct {
	Listener net.Listener // closed by Run
	Identity *Identity    // nil until the node has joined; see SetIdentity
	Logger   *slog.Logger

	// Verify compares the credentials of either end with the members' recorded keys. Call [Port.Reverify] when it may
	// refuse what it has accepted. Nil leaves the decision to the authority.
	Verify func(Credentials) KeyVerdict
	// Refuse reports whether a member was removed, and must be rejected despite its valid certificate. Its calls fail
	// with an error that [IsRemoved] recognizes. Nil rejects none.
	Refuse func(nodeID string) bool
	// Behind reports whether a rejected member may come back with Rejoin, because the cluster was recovered without it.
	// Its other calls fail with an error that [IsLeftBehind] recognizes. Nil means that none may.
	Behind func(nodeID string) bool
	// Agent reports whether the member at an address must be an agent rather than a node. Nil means that none is.
	Agent func(addr string) bool
	// Screen returns an error if a member must be shut out for now, despite its valid certificate. It applies to each
	// new connection and each incoming call, and may block for a few seconds. Nil shuts out none.
	Screen func(ctx context.Context, nodeID string) error
}

// Port is a member's cluster port. It accepts and makes the TLS connections for Raft, calls and joins.
type Port struct {
	cfg         Config
	log         *slog.Logger
	identity    atomic.Pointer[Identity]
	hasIdentity chan struct{} // closed when identity is first set
	contacts    chan DiscoveredCluster
	vacant      atomic.Pointer[tls.Config] // set by DeclareVacant
	streams     *Streams
	calls       calls
	join        joinServer

	mu              sync.Mutex
	open            map[*trackedConn]struct{}
	perAddr         map[netip.Addr]int
	closed          bool
	rejectionLogged map[string]time.Time // when the rejection of each ID was last logged
	removedCallers  map[string]RemovedCaller
	running         sync.WaitGroup
}

// New returns a port. It accepts no connections until Run is called.
func New(cfg Config) (*Port, error) {
	if cfg.Listener == nil || cfg.Logger == nil {
		return nil, errors.New("peer: a port needs a listener and a logger")
	}

	p := &Port{cfg: cfg, log: cfg.Logger, hasIdentity: make(chan struct{}), contacts: make(chan DiscoveredCluster, 1), open: map[*trackedConn]struct{}{}, perAddr: map[netip.Addr]int{}}
	if cfg.Identity != nil {
		p.SetIdentity(cfg.Identity)
	}

	p.streams = newStreams(p)
	p.calls.init(p)
	p.join.init()
	Handle(p, callClaim, p.streams.handleClaim)
	return p, nil
}

// SetIdentity sets the port's identity, or replaces it after a renewal. Open connections are unaffected, but no further
// call is made under an earlier node ID or key.
func (p *Port) SetIdentity(id *Identity) {
	if was := p.identity.Swap(id); was == nil {
		close(p.hasIdentity)
	} else if was.NodeID != id.NodeID || !bytes.Equal(was.key, id.key) {
		p.calls.resetClient()
	}
}

// Identity returns the port's current identity, or nil.
func (p *Port) Identity() *Identity { return p.identity.Load() }

// Addr returns the address that the port listens on.
func (p *Port) Addr() net.Addr { return p.cfg.Listener.Addr() }

// Streams returns the part of the port that carries Raft.
func (p *Port) Streams() *Streams { return p.streams }

// Run accepts connections until ctx is done, and returns when all of them are closed.
func (p *Port) Run(ctx context.Context) error {
	listener := newChanListener(p.cfg.Listener.Addr())
	server := &http.Server{
		Handler:           http.HandlerFunc(p.calls.serveHTTP),
		ReadHeaderTimeout: handshakeTimeout,
		ReadTimeout:       2 * time.Minute, // for a request of 16 MiB over a slow link
		IdleTimeout:       2 * idleTimeout, // so that the caller closes first
		MaxHeaderBytes:    16 << 10,
		ErrorLog:          slog.NewLogLogger(p.log.Handler(), slog.LevelDebug),
		BaseContext:       func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, callerKey{}, c.(*callConn).caller)
		},
	}

	p.running.Go(func() { _ = server.Serve(listener) })
	stop := context.AfterFunc(ctx, p.close)
	defer stop()

	err := p.acceptLoop(ctx, listener)
	p.close()
	_ = server.Close()
	p.running.Wait()
	return err
}

// close closes the listener, all incoming connections and streams, and the idle outgoing connections for calls.
func (p *Port) close() {
	_ = p.cfg.Listener.Close()

	p.mu.Lock()
	p.closed = true
	open := make([]*trackedConn, 0, len(p.open))
	for c := range p.open {
		open = append(open, c)
	}
	p.mu.Unlock()

	for _, c := range open {
		_ = c.Close()
	}

	p.streams.Cut()
	p.calls.close()
}

// acceptLoop accepts and routes connections until ctx is done, backing off after errors.
func (p *Port) acceptLoop(ctx context.Context, listener *chanListener) error {
	delay := time.Duration(0)
	for {
		raw, err := p.cfg.Listener.Accept()
		if err != nil {
			if ctx.Err() != nil {
				return nil
			}
			if errors.Is(err, net.ErrClosed) {
				return fmt.Errorf("the cluster port's listener was closed unexpectedly while the node was running: %w", err)
			}

			delay = min(max(2*delay, 5*time.Millisecond), time.Second)
			p.log.Error("the cluster port cannot accept connections; trying again", "error", err, "in", delay)
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(delay):
			}
			continue
		}

		delay = 0
		c := p.track(raw)
		if c == nil {
			if ctx.Err() == nil {
				p.logLimit(raw.RemoteAddr())
			}
			_ = raw.Close()
			continue
		}
		p.running.Go(func() { p.route(ctx, c, listener) })
	}
}

// route performs the TLS handshake, and passes the connection to the handler of its ALPN protocol.
func (p *Port) route(ctx context.Context, c *trackedConn, listener *chanListener) {
	conn := tls.Server(c, &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: p.configFor})
	hctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	err := conn.HandshakeContext(hctx)
	cancel()

	if err != nil {
		level := slog.LevelDebug
		if errors.Is(err, errKeyRefused) && p.shouldLogRejection("", time.Now()) {
			level = slog.LevelWarn
		}
		p.log.Log(ctx, level, "a connection to the cluster port was refused", "from", c.RemoteAddr(), "error", err)
		_ = c.Close()
		return
	}

	state := conn.ConnectionState()
	proto, _ := protocolOf(state)
	if proto == protoVacant {
		_ = conn.Close()
		return
	}

	if proto == protoJoin {
		p.join.serve(ctx, conn, state, p.log)
		_ = conn.Close()
		return
	}

	from, err := credentialsOf(state, p.identity.Load().ClusterID)
	if err == nil && from.Agent && proto == protoRaft {
		err = fmt.Errorf("%s is an agent (a member that only runs probes), and agents do not take part in Raft", from.ID)
	}
	if err == nil && proto != protoCall && p.isRemoved(from.ID) { // calls get an error instead; see calls.serveHTTP
		err = NotMemberError(from.ID)
	}
	if err == nil && proto != protoCall {
		err = p.screen(ctx, from.ID)
	}

	if err != nil {
		level := slog.LevelDebug // a rejected peer reconnects at once
		if p.shouldLogRejection(from.ID, time.Now()) {
			level = slog.LevelWarn
		}
		p.log.Log(ctx, level, "a connection to the cluster port was refused", "from", c.RemoteAddr(), "error", err)
		_ = c.Close()
		return
	}

	c.closeAt(from.expires())
	switch proto {
	case protoRaft:
		p.streams.offer(ctx, conn)
	case protoCall:
		listener.offer(ctx, &callConn{Conn: withCompression(conn), caller: from})
	default: // no ALPN
		_ = c.Close()
	}
}

// shouldLogRejection returns true at most once a minute for each ID. There are only as many IDs as issued certificates.
func (p *Port) shouldLogRejection(id string, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	if now.Sub(p.rejectionLogged[id]) < time.Minute {
		return false
	}
	if p.rejectionLogged == nil || len(p.rejectionLogged) > 1000 {
		p.rejectionLogged = map[string]time.Time{}
	}

	p.rejectionLogged[id] = now
	return true
}

// configFor returns the TLS configuration for an incoming handshake, by its ALPN protocols.
func (p *Port) configFor(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	if len(hello.SupportedProtos) == 1 && hello.SupportedProtos[0] == protoVacant {
		if config := p.vacant.Load(); config != nil && p.identity.Load() == nil {
			return config, nil
		}
		return nil, errors.New("refused another node's check for an empty data directory, because this node may already hold a cluster's data")
	}

	joining := len(hello.SupportedProtos) == 1 && hello.SupportedProtos[0] == protoJoin
	if !joining { // the leader may connect just before this node receives its certificate
		p.recordContact(hello)
		select {
		case <-p.hasIdentity:
		case <-time.After(identityWait):
		case <-hello.Context().Done():
		}
	}

	id := p.identity.Load()
	if id == nil {
		return nil, errors.New("this node has not joined a cluster yet")
	}

	if joining {
		if fn, _ := p.join.handler(); fn == nil {
			return nil, errors.New("this node is not accepting joins yet")
		}
		return id.joinServerConfig(), nil
	}
	return p.serverConfig(id), nil
}

// dial opens a mutual TLS connection to the member expect at addr, or to any member if expect is "". It also returns
// when the connection must close.
func (p *Port) dial(ctx context.Context, expect, addr, proto string) (*tls.Conn, time.Time, error) {
	id := p.identity.Load()
	if id == nil {
		return nil, time.Time{}, apierr.Errorf(apierr.Unavailable, "this node has not joined a cluster yet")
	}

	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()

	raw, err := dialer.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, time.Time{}, err
	}

	conn := tls.Client(raw, p.clientConfig(id, proto, expect, p.cfg.Agent != nil && p.cfg.Agent(addr)))
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		return nil, time.Time{}, fmt.Errorf("the TLS handshake with %s failed: %w", addr, err)
	}
	return conn, conn.ConnectionState().PeerCertificates[0].NotAfter.Add(clockTolerance), nil
}

// dialer uses keepalives that detect a dead idle connection within about ten seconds.
var dialer = &net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 2 * time.Second, Count: 3}}
