// Package xfrout makes Meridian a primary for other name servers: it serves AXFR and IXFR (RFC 5936, 1995), sends
// NOTIFY (RFC 1996) and watches the serials of secondaries.
//
// Every node does all of this by itself, so it works without a leader, and the package must not know about Raft. A
// transfer streams from one immutable state and holds no lock that a query or a write needs. Package [edition] decides
// the content. Start reading at [Server.Serve] for transfers, and [Server.Run] for NOTIFY.
package xfrout

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const (
	maxTransfers = 64               // at once
	maxQueueWait = 10 * time.Second // how long a further transfer waits for a slot
)

// Config connects a Server to its node.
type Config struct {
	Node    string
	State   func(context.Context) *policy.State // returns the newest state, once queries are answered from it
	Changed func() <-chan struct{}              // the channel is closed when there is a newer state
	Unseal  sign.Unseal
	Key     func(name dnszone.Name) *tsig.Key
	Guard   func(to netip.AddrPort) error // refuses addresses that the node must not contact
	Sources []netip.Addr                  // addresses that DNS is served on; secondaries expect NOTIFY from these
	Log     *slog.Logger

	AwaitZone func(context.Context, *policy.State, dnszone.Name) // waits until queries see the zone; a large one may lag State

	// OnSerial is called when all of a zone's secondaries have been seen to have at least a serial. It may be nil.
	OnSerial func(zone dnszone.Name, serial uint32)

	// NoNotify makes the server only check the secondaries' serials, for a node from which they cannot transfer.
	NoNotify bool
}

// Server serves outgoing zone transfers and notifies secondaries, for one node.
type Server struct {
	cfg       Config
	history   history
	slots     chan struct{} // one for each running transfer
	cpu       cpuSlots
	requests  *prometheus.CounterVec
	failures  *prometheus.CounterVec
	refusedAt atomic.Int64 // Unix time of the last refusal that was logged

	mu      sync.Mutex
	peers   map[netip.AddrPort]*peerQueue
	watches map[dnszone.Name][]*zoneWatch
	sent    map[dnszone.Name]map[netip.Addr]policy.SentTransfer
	running sync.WaitGroup
}

// New returns a server. It sends no NOTIFY until Run is called.
func New(cfg Config) *Server {
	return &Server{
		cfg: cfg, slots: make(chan struct{}, maxTransfers), cpu: make(cpuSlots, max(1, runtime.GOMAXPROCS(0)/2)), requests: newRequestCounter(), failures: newFailureCounter(),
		peers: map[netip.AddrPort]*peerQueue{}, watches: map[dnszone.Name][]*zoneWatch{}, sent: map[dnszone.Name]map[netip.Addr]policy.SentTransfer{},
	}
}

// cpuSlots is a semaphore that limits how many transfers compute at once, so that the other processors stay free for
// queries.
type cpuSlots chan struct{}

// acquire blocks until a slot is free, and takes it.
func (c cpuSlots) acquire() { c <- struct{}{} }

// release frees one slot.
func (c cpuSlots) release() { <-c }

// RecordState adds a state to the history that IXFR starts from. It is fast, and should be called for every commit.
func (s *Server) RecordState(state *policy.State) { s.history.add(state) }

// Serve answers an AXFR or IXFR request.
func (s *Server) Serve(ctx context.Context, r *dnsserver.Request) {
	state, result := s.cfg.State(ctx), "ok"
	s.RecordState(state)
	if rcode, why := authorize(state, r); rcode != dns.RcodeSuccess {
		result = "refused"
		s.refuse(r, rcode, why)
	} else if err := s.transfer(ctx, state, r); err != nil {
		result = "failed"
		s.cfg.Log.Warn("an outgoing zone transfer failed", "zone", r.Name.String(), "client", r.Client, "error", err)
	} else {
		s.recordRefusal(r, "")
	}
	s.requests.WithLabelValues(strings.ToLower(dns.TypeToString[r.Msg.Question[0].Qtype]), result).Inc()
}

// refuse rejects a request and logs the reason, at most once a second. Only a client with a valid key is sent the
// reason.
func (s *Server) refuse(r *dnsserver.Request, rcode int, why string) {
	if now := time.Now().Unix(); s.refusedAt.Swap(now) != now {
		s.cfg.Log.Info("refused a zone transfer", "zone", r.Name.String(), "client", r.Client, "reason", why)
	}
	s.recordRefusal(r, why)
	if r.Key == "" {
		why = ""
	}
	_ = r.Fail(rcode, why) // the DNS server counts failed writes
}

// authorize returns the RCODE and reason with which to reject a transfer request, or RcodeSuccess.
func authorize(state *policy.State, r *dnsserver.Request) (rcode int, why string) {
	q, settings := r.Msg.Question[0], state.TransfersOf(r.Name)
	switch {
	case q.Qclass != dns.ClassINET:
		return dns.RcodeRefused, "only class IN is served"
	case q.Qtype == dns.TypeAXFR && !r.TCP:
		return dns.RcodeRefused, "AXFR needs TCP"
	case len(settings) == 0 && r.Key != "" && !state.Zones.Has(r.Name.Key()):
		return dns.RcodeNotAuth, "there is no such zone"
	}

	why = "transfers of the zone are not enabled"
	if len(settings) > 0 {
		why = fmt.Sprintf("%s is not among the zone's secondaries or allowed networks", r.Client)
	}

	for _, t := range settings {
		switch _, hasSerial := clientSerial(r); {
		case !t.Admits(r.Client):
		case t.Key != "" && t.Key != r.Key:
			why = fmt.Sprintf("the request is not signed with the key of zone-transfer/%s", t.Name)
		case t.RequireTLS && r.TLS == nil, r.TLS != nil && r.TLS.Version < tls.VersionTLS13:
			why = "the transfer needs TLS 1.3 (RFC 9103)"
		case q.Qtype == dns.TypeIXFR && !hasSerial:
			return dns.RcodeFormatError, "an IXFR request needs the client's SOA record"
		default:
			return dns.RcodeSuccess, ""
		}
	}

	return dns.RcodeRefused, why
}

// clientSerial returns the serial that an IXFR request starts from. ok is false for any other request, or if the SOA
// record is missing.
func clientSerial(r *dnsserver.Request) (serial uint32, ok bool) {
	if q := r.Msg.Question[0]; q.Qtype == dns.TypeIXFR && len(r.Msg.Ns) == 1 {
		if soa, ok := r.Msg.Ns[0].(*dns.SOA); ok && strings.EqualFold(soa.Hdr.Name, q.Name) {
			return soa.Serial, true
		}
	}
	return 0, false
}

// transfer answers an authorized request, waiting for a free slot if it has records to send. After an error it sends
// SERVFAIL and closes the connection.
func (s *Server) transfer(ctx context.Context, state *policy.State, r *dnsserver.Request) (err error) {
	w, err := newMessageWriter(r)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil && !w.broken {
			_ = r.Fail(dns.RcodeServerFailure, err.Error())
			r.Abort() // some clients read the response code of the first message only
		}
	}()

	// Without a leader, only the view knows of the expiry.
	if expired(state, r.Name) || (r.View != nil && expired(r.View.Snapshot().State, r.Name)) {
		return errors.New("the zone has expired, because its primaries are unreachable")
	}

	s.cfg.AwaitZone(ctx, state, r.Name)
	version, _ := edition.VersionOf(state, r.Name)
	serial, incremental := clientSerial(r)
	if !r.TCP || (incremental && (serial == version.Serial || dnszone.SerialAfter(serial, version.Serial))) {
		w.add(r.Name, version.SOA()) // the client is current, or retries over TCP (RFC 1995 section 2)
		return w.flush()
	}

	select {
	case s.slots <- struct{}{}:
		defer func() { <-s.slots }()
	case <-time.After(maxQueueWait):
		return fmt.Errorf("this node is already sending %d transfers", maxTransfers)
	case <-ctx.Done():
		return ctx.Err()
	}

	var from *edition.Version
	if incremental {
		from = s.history.find(r.Name, serial)
	}

	kind, err := s.stream(w, from, version)
	if err == nil {
		s.recordTransfer(r, policy.SentTransfer{At: time.Now().UTC(), Node: s.cfg.Node, Type: kind, Serial: version.Serial, Records: w.total})
	}
	return err
}

// expired reports whether a secondary zone has expired in state.
func expired(state *policy.State, zone dnszone.Name) bool {
	f := state.Fetched.Ref(zone.Key())
	return f != nil && f.Expired
}
