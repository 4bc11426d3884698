package dnsserver

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"runtime/debug"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/dnsserver/limit"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
)

// worker holds the state for answering one query at a time, on any transport.
type worker struct {
	server    *Server
	responder answer.Responder
	request   answer.Request
	tally     tally
	handoff   handoffState

	now       int64 // time of the last refresh, by Server.now
	overLimit int   // responses over the rate limit so far, for slip

	checks       int // reachability checks that went uncounted in checksSecond
	checksSecond uint32

	limiter *limit.TokenCache // nil if responses are not rate-limited
	random  rand.PCG
	silent  bool // the server drops every query

	mustWait bool // the last query must wait for signing, and has no response yet
	waited   bool // the next query has already waited for the signing budget

	samples       *sampleBuffer  // nil while sampling is off
	sampleCounter uint32         // counts queries, to sample every n-th
	meter         *serviceMeter  // nil if no service is counted
	stripe        uint32         // selects the meter's counter for this worker
	tap           *Tap           // nil without dnstap
	census        *CensusSampler // nil without a census
}

// newWorker returns a worker that answers queries on one transport, with the rate limit and signing budget for it.
func (s *Server) newWorker(transport transport) *worker {
	w := &worker{server: s, random: *rand.NewPCG(rand.Uint64(), rand.Uint64())}
	if transport == udp && s.limiter != nil {
		w.limiter = s.limiter.NewTokenCache()
	}

	w.request.Budget = s.signing.tcpBudget
	if transport == udp {
		w.request.Budget = limit.NewBudget(s.config.Signing.CPUPercent)
	}

	w.responder.Options = s.responderOptions()
	w.stripe = s.workerCount.Add(1)
	w.setTransport(transport)
	return w
}

// setTransport sets the transport of the queries that follow.
func (w *worker) setTransport(t transport) {
	w.request.TCP, w.request.Encrypted = t != udp, t == dot
}

// refresh caches the clock and the server's changeable settings, such as the cookie keys. Call it once for each batch
// of queries.
func (w *worker) refresh() {
	t := time.Now()
	w.now, w.request.Now = int64(t.Sub(w.server.epoch)), uint32(t.Unix())
	w.request.Mono, w.request.SigningTime = w.now, w.server.signingTimeAt(t, w.now).Unix()
	w.request.Keys = w.server.cookies.Load()
	w.silent = w.server.silent.Load() || w.server.withheld.Load()
	w.handoff.enabled = w.server.handoff.enabled.Load()
	w.samples = w.server.samples.Load()
	w.meter = w.server.meter.Load()
	w.tap = w.server.tap.Load()
	w.census = w.server.census.Load()
}

// respond appends the response to a query to dst, after applying rate limits, and counts it. It returns dst unchanged
// if there is no response. It recovers from panics, so a query can at worst lose its own response.
func (w *worker) respond(v *answer.View, dst, packet []byte, client netip.Addr) (out []byte) {
	defer func() {
		if cause := recover(); cause != nil {
			out = dst
			w.tally.panics++
			w.server.logPanic(cause)
		}
	}()

	w.tally.queries++
	if w.silent {
		return dst
	}

	w.request.Packet = packet
	w.request.Client = client
	w.request.Rand = w.random.Uint64()
	w.request.Trusted = w.server.isExempt(client)
	w.request.Waited = w.waited
	w.waited = false
	out = w.responder.Respond(v, dst, &w.request)

	if w.handoff.enabled && w.responder.NeedsHandOff() {
		w.markForHandOff()
		return dst
	}
	if o := w.responder.Outcome.Obstacle; o != answer.NoObstacle && w.noteObstacle(o) {
		return dst
	}
	if w.overRateLimit() {
		return w.slipOrDrop(dst, out)
	}
	if w.responder.Outcome.Amplified {
		out = w.limitAmplified(dst, out)
	}
	if isReachabilityCheck(packet) && w.mayOmitCheck() {
		w.tally.queries--
		return out
	}

	w.tally.count(&w.responder)
	w.observe(v, out[len(dst):])
	if w.samples != nil {
		w.sample(packet, out[len(dst):], client)
	}
	return out
}

// isReachabilityCheck reports whether a query has the form with which nodes test each other's address: it has the AA
// bit, which resolvers never set, and ends with the type SOA and the class IN.
func isReachabilityCheck(packet []byte) bool {
	return len(packet) > wire.HeaderLen && packet[2] == byte(wire.FlagAA>>8) && string(packet[len(packet)-4:]) == "\x00\x06\x00\x01"
}

// maxOmittedChecks is how many reachability checks a worker leaves out of its counts and samples in a second. Anyone can
// send them, so without a limit a flood could hide.
const maxOmittedChecks = 32

// mayOmitCheck reports whether one more reachability check may go uncounted.
func (w *worker) mayOmitCheck() bool {
	if w.checksSecond != w.request.Now {
		w.checksSecond, w.checks = w.request.Now, 0
	}

	w.checks++
	return w.checks <= maxOmittedChecks
}

// isExempt reports whether an address is exempt from rate and size limits.
func (s *Server) isExempt(client netip.Addr) bool {
	if client.Is4() && !s.exemptFirstByte[client.As4()[0]] {
		return false
	}
	for i := range s.config.RateLimit.Exempt {
		if s.config.RateLimit.Exempt[i].Contains(client) {
			return true
		}
	}
	return false
}

// overRateLimit charges the last response to the rate limit, and reports whether it exceeds the limit. Only responses
// to addresses that may be spoofed are charged.
func (w *worker) overRateLimit() bool {
	o := &w.responder.Outcome
	if w.limiter == nil || w.request.TCP || w.request.Trusted || o.Verified || !o.Answered {
		return false
	}
	return !w.limiter.Take(limit.Key{Client: w.request.Client, Zone: o.Zone, Class: o.Class}, w.now)
}

// slipOrDrop returns the replacement for a response that exceeds the rate limit: a truncated response or small error
// for every Slip-th one, and otherwise dst, to drop it.
func (w *worker) slipOrDrop(dst, out []byte) []byte {
	w.overLimit++
	if slip := *w.server.config.RateLimit.Slip; slip == 0 || w.overLimit%slip != 0 {
		w.tally.limited++
		return dst
	}

	w.tally.slipped++
	if w.responder.Outcome.Class != limit.Error || w.responder.Outcome.Amplified {
		out = w.responder.Slip(dst)
	}

	w.tally.count(&w.responder)
	return out
}

// limitAmplified returns out, an amplified response, or a smaller one if the client's network or the node has used up its
// bytes per second.
func (w *worker) limitAmplified(dst, out []byte) []byte {
	budget := w.server.amplifiedBytes
	if w.responder.Signed() {
		budget = w.server.signedBytes
	}
	if budget.Take(w.request.Client, w.now, len(out)-len(dst)) {
		return out
	}

	out = w.responder.Shrink(dst)
	if w.responder.Outcome.Truncated {
		w.tally.slipped++
	}
	return out
}

// panicLogInterval is the minimum time between logged panics. The metric counts them all (S-08).
const panicLogInterval = time.Minute

// logPanic logs a recovered panic with its stack, at most once per panicLogInterval.
func (s *Server) logPanic(cause any) {
	last, now := s.panicLogged.Load(), s.now()
	if now-last < int64(panicLogInterval) || !s.panicLogged.CompareAndSwap(last, now) {
		return
	}
	s.log.Error("a DNS query could not be answered because of a bug; please report this",
		"panic", fmt.Sprint(cause), "stack", string(debug.Stack()))
}
