// Package resolver looks up host names for probes, flattening, peers and notifications, and keeps doing so when resolvers fail.
//
// Go's resolver still reads /etc/hosts, applies search domains and sorts addresses, and dialers still check every address.
// Only its queries go through a [Forwarder], which soon moves on from a silent server, and repeats the last answer when
// no server gives one (RFC 8767).
package resolver

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"
)

const (
	// A caller that can make do with the last answer waits this long for a new one.
	refreshWait = 500 * time.Millisecond
	silentWait  = 50 * time.Millisecond // instead, while every server is silent

	maxAnswers     = 1 << 16
	maxAnswerBytes = 2048 // larger answers are used, but not kept
)

// System forwards to the servers in /etc/resolv.conf. Nodes and agents use it for everything but probes.
var System = New(nil)

// Install makes every dialer of the process use System, unless it has its own resolver. Call it before the first lookup.
// It does nothing outside Linux, where /etc/resolv.conf may not describe the system's resolvers.
func Install() {
	if runtime.GOOS == "linux" {
		net.DefaultResolver = System.Resolver()
	}
}

// A Forwarder passes queries to recursive resolvers, and keeps their last answers.
type Forwarder struct {
	configured []string
	exchange   func(ctx context.Context, network, server string, q dns.Question) (*dns.Msg, error)

	mu       sync.Mutex
	servers  []*server
	listedAt time.Time
	answers  map[dns.Question]*answer
	running  map[dns.Question]*query
}

// An answer says which records a name has, or that it does not exist. It is immutable.
type answer struct {
	rcode   int
	records []dns.RR
	expires time.Time
	broken  bool // the servers have since failed at this question, although they resolve other names

	supplier string // the server that last gave records for this question, or ""
}

// has reports whether the answer has records of a type. a may be nil.
func (a *answer) has(typ uint16) bool { return a != nil && hasRecords(a.records, typ) }

// confirms reports whether a response has an address that the answer has too. a may be nil.
func (a *answer) confirms(m *dns.Msg) bool {
	return a != nil && slices.ContainsFunc(m.Answer, func(rr dns.RR) bool {
		return rr.Header().Rrtype != dns.TypeCNAME && slices.ContainsFunc(a.records, func(known dns.RR) bool { return dns.IsDuplicate(rr, known) })
	})
}

// A query is a question in flight, which concurrent lookups share.
type query struct {
	done   chan struct{}
	answer *answer // nil if no server gave one
}

// New returns a Forwarder to servers, given as IP:PORT, or to the system's if there are none.
func New(servers []string) *Forwarder {
	return &Forwarder{configured: servers, exchange: exchange, answers: map[dns.Question]*answer{}, running: map[dns.Question]*query{}}
}

// Resolver returns a resolver for connections that would rather try an expired address than wait.
func (f *Forwarder) Resolver() *net.Resolver {
	return newResolver(func(network string, q dns.Question) *answer {
		a, _ := f.resolve(network, q, refreshWait)
		return a
	})
}

// Query returns a message with the response code and records of a new answer. If no server gives one, it returns the
// first error response, or else an error. It never repeats the last answer.
func (f *Forwarder) Query(ctx context.Context, name string, typ uint16) (*dns.Msg, error) {
	q := dns.Question{Name: dns.CanonicalName(name), Qtype: typ, Qclass: dns.ClassINET}
	f.mu.Lock()
	in := &inquiry{question: q, last: f.answers[q], supplier: f.supplierOf(q)}
	f.mu.Unlock()

	renewed := make(chan *answer, 1)
	go func() { renewed <- f.renew("udp", in) }()

	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case a := <-renewed:
		if a != nil {
			return &dns.Msg{Rcode: a.rcode, Answer: a.records}, nil
		}
	}

	for _, t := range in.turns {
		if t.rcode != dns.RcodeSuccess {
			return &dns.Msg{Rcode: t.rcode}, nil
		}
	}
	return nil, errors.New("tried " + f.serverList())
}

// resolve returns a new answer to q, or else the last one, or nil. If the last one has expired, it waits up to patience
// for a new one. The query continues after that, for the benefit of the next caller.
func (f *Forwarder) resolve(network string, q dns.Question, patience time.Duration) (a *answer, expired bool) {
	f.mu.Lock()
	last := f.answers[q]
	running := f.running[q]
	if running == nil {
		running = &query{done: make(chan struct{})}
		f.running[q] = running
		go f.run(running, network, &inquiry{question: q, last: last, supplier: f.supplierOf(q)})
	}
	allSilent := f.allSilent()
	f.mu.Unlock()

	var giveUp <-chan time.Time
	switch {
	case last == nil:
	case allSilent:
		giveUp = time.After(silentWait)
	case time.Until(last.expires) > refreshWait:
		giveUp = time.After(refreshWait)
	default:
		giveUp = time.After(patience)
	}

	select {
	case <-running.done:
		if running.answer != nil {
			return running.answer, false
		}
	case <-giveUp:
	}
	return last, last != nil && time.Now().After(last.expires)
}

// supplierOf returns the server that gave the known records for a question, or else the name's other addresses. The lock
// must be held.
func (f *Forwarder) supplierOf(q dns.Question) string {
	for _, q.Qtype = range []uint16{q.Qtype, dns.TypeA, dns.TypeAAAA} {
		if a := f.answers[q]; a != nil && a.supplier != "" {
			return a.supplier
		}
	}
	return ""
}

// renew returns a new answer and keeps it in place of the last, or returns nil.
func (f *Forwarder) renew(network string, in *inquiry) *answer {
	t := f.askInTurn(network, in)
	if t == nil {
		return nil
	}

	a := &answer{rcode: t.reply.Rcode, records: t.reply.Answer, expires: time.Now().Add(lifetime(t.reply))}
	if a.has(in.question.Qtype) {
		a.supplier = t.server.address
	} else if in.last != nil {
		a.supplier = in.last.supplier
	}

	f.mu.Lock()
	defer f.mu.Unlock()

	f.keep(in.question, a)
	return a
}

// run completes a query.
func (f *Forwarder) run(running *query, network string, in *inquiry) {
	running.answer = f.renew(network, in)

	f.mu.Lock()
	delete(f.running, in.question)
	f.mu.Unlock()
	close(running.done)

	if running.answer == nil && !in.denied() {
		f.diagnose(network, in)
	}
}

// diagnose records whether a question failed because of the name's own nameservers. It asks for a random name in the same
// top-level domain, which a resolver that has lost its uplink cannot answer from its cache.
func (f *Forwarder) diagnose(network string, failed *inquiry) {
	q, last := failed.question, failed.last
	top, _ := dns.PrevLabel(q.Name, 1)
	control := dns.Question{Name: strings.ToLower(rand.Text()) + "." + q.Name[top:], Qtype: dns.TypeA, Qclass: dns.ClassINET}
	next := *cmp.Or(last, &answer{rcode: dns.RcodeServerFailure})
	next.broken = f.askInTurn(network, &inquiry{question: control, supplier: failed.supplier}) != nil

	f.mu.Lock()
	defer f.mu.Unlock()

	if f.answers[q] == last && next.broken != (last != nil && last.broken) {
		f.keep(q, &next)
	}
}

// keep stores the last answer to q. The lock must be held.
func (f *Forwarder) keep(q dns.Question, a *answer) {
	delete(f.answers, q)
	if (&dns.Msg{Answer: a.records, Compress: true}).Len() > maxAnswerBytes {
		return
	}

	for other := range f.answers { // in random order
		if len(f.answers) < maxAnswers {
			break
		}
		delete(f.answers, other)
	}
	f.answers[q] = a
}

// lifetime returns the lowest TTL of a response's answers, or 0 if it has none.
func lifetime(m *dns.Msg) time.Duration {
	var ttl uint32
	for i, rr := range m.Answer {
		if i == 0 || rr.Header().Ttl < ttl {
			ttl = rr.Header().Ttl
		}
	}
	return time.Duration(ttl) * time.Second
}

// newResolver returns Go's resolver, connected to resolve instead of the network. A nil answer becomes SERVFAIL.
func newResolver(resolve func(network string, q dns.Question) *answer) *net.Resolver {
	serve := func(network string, conn *dns.Conn) {
		defer conn.Close()

		request, err := conn.ReadMsg()
		if err != nil || len(request.Question) != 1 {
			return
		}

		q := request.Question[0]
		q.Name = strings.ToLower(q.Name)
		reply := new(dns.Msg).SetRcode(request, dns.RcodeServerFailure)
		reply.RecursionAvailable = true
		reply.Compress = true
		if a := resolve(network, q); a != nil {
			reply.Rcode = a.rcode
			reply.Answer = a.records
		}
		_ = conn.WriteMsg(reply) // the caller may have given up
	}

	return &net.Resolver{PreferGo: true, Dial: func(_ context.Context, network, _ string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go serve(network, &dns.Conn{Conn: ours})
		return theirs, nil
	}}
}
