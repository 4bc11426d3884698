// Package update answers dynamic updates (RFC 2136). It turns each into a change.UpdateZone, which applies the rules.
// It knows nothing of sockets, TSIG verification or Raft. Start reading at [Server.Handle].
package update

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	// answerTimeout leaves time to send the answer within two seconds, after which many clients give up.
	answerTimeout = 1900 * time.Millisecond
	// logsPerMinute bounds the log lines about updates that fail. The logger's handler must bound the refusals.
	logsPerMinute = 10
)

// Cluster is the part of a node that a Server uses.
type Cluster interface {
	State() *policy.State
	Propose(context.Context, change.Change) (policy.Outcome, error)
	Settle(ctx context.Context, index uint64) []policy.Publication
}

// Server answers updates on one node.
type Server struct {
	cluster            Cluster
	log                *slog.Logger
	requests, rejected *prometheus.CounterVec
	limited            prometheus.Counter

	mu         sync.Mutex
	refilledAt map[dnszone.Name]time.Time // when each key's token bucket is full again; "" limits logging
}

// New returns a server, and registers its metrics.
func New(cluster Cluster, log *slog.Logger, reg prometheus.Registerer) *Server {
	s := &Server{
		cluster: cluster, log: log, refilledAt: map[dnszone.Name]time.Time{},
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "meridian_update_requests_total", Help: "Dynamic updates by response code.",
		}, []string{"rcode"}),
		limited: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "meridian_update_rate_limited_total", Help: "Dynamic updates refused by their key's rate limit.",
		}),
		rejected: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "meridian_tsig_failures_total", Help: "Requests of any kind whose TSIG signature was not accepted.",
		}, []string{"error"}),
	}

	for rcode := range dns.RcodeNotZone + 1 {
		s.requests.WithLabelValues(dns.RcodeToString[rcode])
	}

	for _, code := range []tsig.Error{tsig.BadSig, tsig.BadKey, tsig.BadTime, tsig.BadTrunc} {
		s.rejected.WithLabelValues(dns.RcodeToString[int(code)])
	}

	reg.MustRegister(s.requests, s.limited, s.rejected)
	return s
}

// RecordBadSignature counts and logs a bad TSIG signature.
func (s *Server) RecordBadSignature(client netip.Addr, err error) {
	code, _ := errors.AsType[tsig.Error](err)
	s.rejected.WithLabelValues(dns.RcodeToString[int(code)]).Inc()
	s.log.Warn("rejected a signed DNS request", "event", "refusal", "from", client, "kind", "unauthenticated", "detail", err.Error())
}

// Handle is the dnsserver.Handler for updates.
func (s *Server) Handle(ctx context.Context, r *dnsserver.Request) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()

	answer := s.process(ctx, r)
	s.requests.WithLabelValues(dns.RcodeToString[answer.Rcode]).Inc()
	if answer.Rcode == dns.RcodeSuccess {
		s.cluster.Settle(ctx, answer.Index)
		_ = r.Reply(answer.Rcode) // the DNS server counts what it cannot send
		return
	}

	switch {
	case answer.Index != 0, r.Key == "": // it is in the audit log, or anybody could have sent it
	case answer.Rcode == dns.RcodeRefused:
		s.log.Warn("a dynamic update was refused", "event", "refusal", "actor", "tsig/"+r.Key.String(), "from", r.Client,
			"kind", "forbidden", "detail", answer.Reason)
	case s.allow("", logsPerMinute, time.Now()):
		s.log.Warn("a dynamic update failed", "client", r.Client, "key", r.Key, "zone", r.Name, "error", answer.Reason)
	}
	_ = r.Fail(answer.Rcode, answer.Reason)
}

// errorAnswer returns the answer to a failed update, with a response code and a formatted reason.
func errorAnswer(rcode int, format string, args ...any) policy.UpdateAnswer {
	return policy.UpdateAnswer{Rcode: rcode, Reason: fmt.Sprintf(format, args...)}
}

// process validates and rate-limits an update, proposes it, and returns the answer. Unsigned updates never reach the
// Raft log.
func (s *Server) process(ctx context.Context, r *dnsserver.Request) policy.UpdateAnswer {
	state := s.cluster.State()
	now := time.Now()
	zone := r.Msg.Question[0]
	key := state.TSIGKeys.Ref(r.Key.Key())
	switch {
	case zone.Qtype != dns.TypeSOA:
		return errorAnswer(dns.RcodeFormatError, "the zone section of a dynamic update must have the type SOA")
	case zone.Qclass != dns.ClassINET, key == nil && !state.Zones.Has(r.Name.Key()):
		return errorAnswer(dns.RcodeNotAuth, "%s is not a zone here", r.Name)
	case key == nil:
		return errorAnswer(dns.RcodeRefused, "updates must be signed with a TSIG key")
	}

	body := change.UpdateZone{ID: change.UpdateID(r.Key, r.MAC, r.Expires.Unix()), Received: now.Unix(), Key: r.Key, Zone: r.Name}
	if first, replayed := state.Updates.Get(body.ID); replayed {
		return first
	}
	if err := readSections(r, &body); err != nil {
		return errorAnswer(dns.RcodeFormatError, "%v", err)
	}
	if refusal, ok := errors.AsType[*apierr.Error](body.CheckGrant(state)); ok && len(key.Grants) == 0 {
		return change.AnswerTo(policy.Outcome{Refused: refusal}) // or a transfer partner could flush the audit log
	}
	if !s.allow(r.Key, key.UpdateRate(), now) {
		s.limited.Inc()
		return errorAnswer(dns.RcodeRefused, "key %s is over its limit of %d updates a minute", r.Key, key.UpdateRate())
	}

	outcome, err := s.cluster.Propose(ctx, change.Change{
		Request: "update/" + body.ID, Actor: "tsig/" + r.Key.String(), From: r.Client.String(), Body: body,
	})
	if err != nil && outcome.Refused == nil {
		return errorAnswer(dns.RcodeServerFailure, "%v", err)
	}
	return change.AnswerTo(outcome)
}

// allow reports whether key is within its rate limit, and if so takes a token. The bucket holds a minute's worth.
func (s *Server) allow(key dnszone.Name, perMinute int, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	used := max(s.refilledAt[key].Sub(now), 0) + time.Minute/time.Duration(perMinute)
	if used > time.Minute {
		return false
	}
	s.refilledAt[key] = now.Add(used)
	return true
}
