package dnsserver

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const (
	// maxUDPHandoffs limits the UDP requests that handlers serve at once. Further ones are dropped, and clients retry.
	maxUDPHandoffs = 512
	// udpHandoffsPerSecond limits the requests that one UDP worker hands off, to bound the CPU time that a flood takes
	// from queries.
	udpHandoffsPerSecond = 5000
	// handlerWriteTimeout is how long a client may take to accept one message. Secondaries pause to load records.
	handlerWriteTimeout = 30 * time.Second
)

// Handler serves a request outside the query path, and may block. Its context is canceled when the server stops.
type Handler func(ctx context.Context, r *Request)

// Handlers serve the requests that a view cannot answer. Requests without a handler are refused.
type Handlers struct {
	Keys     func(name dnszone.Name) *tsig.Key  // returns nil for an unknown key
	Rejected func(client netip.Addr, err error) // called for each bad TSIG signature; may be nil

	Update Handler

	Notify Handler

	Transfer Handler // AXFR and IXFR
}

// Handle sets the handlers. Call it before Run.
func (s *Server) Handle(h Handlers) { s.handoff.Handlers = h }

// SetHandOff enables or disables the handlers. While they are disabled, workers refuse updates, NOTIFY and transfers,
// and ignore TSIG.
func (s *Server) SetHandOff(on bool) { s.handoff.enabled.Store(on) }

// handoff passes requests from workers to handlers.
type handoff struct {
	Handlers
	enabled     atomic.Bool
	ctx         context.Context
	udpInFlight atomic.Int32 // UDP requests being handled
	running     sync.WaitGroup
	counters    [numTransports]*counters
}

// startHandOff sets the context and the counters that handlers use.
func (s *Server) startHandOff(ctx context.Context) {
	s.handoff.ctx = ctx
	s.handoff.counters = [numTransports]*counters{udp: s.metrics.newUDPCounters(), tcp: &s.metrics.streams[tcp], dot: &s.metrics.streams[dot]}
}

// handoffState is a worker's private state for handing requests to handlers.
type handoffState struct {
	enabled bool
	pending bool  // the last request must be handed off
	second  int64 // the second to which count applies
	count   int
}

// markForHandOff marks the last request for a handler. It drops a UDP request that exceeds a rate or concurrency limit.
func (w *worker) markForHandOff() {
	h := &w.handoff
	if !w.request.TCP {
		if second := w.now / int64(time.Second); second != h.second {
			h.second, h.count = second, 0
		}
		if w.overRateLimit() || h.count >= udpHandoffsPerSecond || w.server.handoff.udpInFlight.Load() >= maxUDPHandoffs {
			w.tally.limited++
			return
		}
		h.count++
	}
	h.pending = true
}

// handOffUDP passes the worker's last request to its handler in a new goroutine, which responds by calling write.
func (w *worker) handOffUDP(write func(msg []byte) error) {
	w.handoff.pending = false
	s := w.server
	r := &Request{Packet: slices.Clone(w.request.Packet), Client: w.request.Client, write: write}
	s.handoff.udpInFlight.Add(1)
	s.handoff.running.Go(func() {
		defer s.handoff.udpInFlight.Add(-1)
		s.dispatch(r)
	})
}

// handOff passes the worker's last request to its handler, and reports whether the connection stays open. It leaves the
// connection's view first, so that a long transfer does not delay a publication.
func (c *tcpConn) handOff(w *tcpWorker) bool {
	w.handoff.pending = false
	if !c.flush(w) {
		return false
	}

	c.server.views.leave(c.slot)
	r := &Request{Packet: slices.Clone(w.request.Packet), Client: c.from, TCP: true, transport: c.transport, write: c.writeMessage}
	if tlsConn, ok := c.Conn.(*tls.Conn); ok {
		r.TLS = new(tlsConn.ConnectionState())
	}

	c.server.dispatch(r)
	w.refresh()
	return r.answered && !r.aborted
}

// writeMessage sends one length-prefixed message for a handler.
func (c *tcpConn) writeMessage(msg []byte) error {
	c.SetWriteDeadline(time.Now().Add(handlerWriteTimeout))
	if c.server.closing.Load() {
		return net.ErrClosed
	}
	c.lastActive.Store(c.server.now())
	_, err := c.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(msg))), msg...))
	return err
}

// dispatch verifies a request and calls its handler, recovering from any panic.
func (s *Server) dispatch(r *Request) {
	h := &s.handoff
	defer func() {
		if cause := recover(); cause != nil {
			r.Abort()
			r.tally.panics++
			s.logPanic(cause)
		}
		h.counters[r.transport].drain(&r.tally)
	}()

	r.View, r.udpSize = s.View(), uint16(s.config.UDPSize)
	if rcode := h.parseRequest(r); rcode != dns.RcodeSuccess {
		_ = r.Reply(rcode) // a failure is counted
		return
	}

	handler := s.handleTSIGQuery
	switch typ := r.Msg.Question[0].Qtype; {
	case r.Msg.Opcode == dns.OpcodeUpdate:
		handler = h.Update
	case r.Msg.Opcode == dns.OpcodeNotify:
		handler = h.Notify
	case typ == dns.TypeAXFR || typ == dns.TypeIXFR:
		handler = h.Transfer
	}

	if handler == nil {
		_ = r.Reply(dns.RcodeRefused)
		return
	}
	handler(h.ctx, r)
}

// parseRequest unpacks a request and verifies its TSIG signature. It returns the RCODE to reject the request with, or
// RcodeSuccess.
func (h *handoff) parseRequest(r *Request) (rcode int) {
	bare, session, err := tsig.Accept(r.Packet, h.Keys, time.Now())
	r.Msg, r.session = new(dns.Msg), session
	if errors.Is(err, tsig.Malformed) || r.Msg.Unpack(bare) != nil || len(r.Msg.Question) != 1 {
		r.Msg = &dns.Msg{Id: binary.BigEndian.Uint16(r.Packet), Opcode: int(r.Packet[2] >> 3 & 0xf)}
		return dns.RcodeFormatError
	}

	if err != nil {
		if h.Rejected != nil {
			h.Rejected(r.Client, err)
		}
		return dns.RcodeNotAuth
	}

	if session != nil {
		r.Key, r.MAC, r.Expires = session.Request()
	}
	if opt := r.Msg.IsEdns0(); opt != nil && opt.Version() != 0 {
		return dns.RcodeBadVers
	}
	if r.Name, err = dnszone.ParseName(r.Msg.Question[0].Name); err != nil {
		return dns.RcodeFormatError
	}
	return dns.RcodeSuccess
}

// handleTSIGQuery answers an ordinary query that has a TSIG signature.
func (s *Server) handleTSIGQuery(_ context.Context, r *Request) {
	w := s.getTCPWorker(tcp)
	defer s.tcp.workers.Put(w)

	w.setTransport(r.transport)
	w.refresh()
	var out []byte
	for again := true; again; {
		w.handoff.enabled = false
		slot := s.views.register()
		out = w.respond(s.views.enter(slot), w.out, r.Packet, r.Client)
		s.views.unregister(slot)
		again = w.mustWait && w.awaitRetry()
		w.mustWait = false
	}

	r.tally.panics, w.tally = w.tally.panics, tally{} // the Request counts everything else
	if len(out) > 0 {
		_ = r.SendPacked(out)
	}
}
