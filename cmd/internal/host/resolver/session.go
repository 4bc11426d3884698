package resolver

import (
	"fmt"
	"net"
	"strings"
	"sync"

	"github.com/miekg/dns"
)

// A Session makes the lookups of one probe. It repeats its answers, and remembers how good they were.
type Session struct {
	forwarder *Forwarder

	mu      sync.Mutex
	results map[dns.Question]result
}

// result is the outcome of a question. It is zero while the question is in flight.
type result struct {
	finished bool
	answer   *answer
	expired  bool
}

// NewSession returns a Session without answers.
func (f *Forwarder) NewSession() *Session {
	return &Session{forwarder: f, results: map[dns.Question]result{}}
}

// Resolver returns a resolver that looks names up in the session.
func (s *Session) Resolver() *net.Resolver { return newResolver(s.resolve) }

func (s *Session) resolve(network string, q dns.Question) *answer {
	s.mu.Lock()
	r := s.results[q]
	s.results[q] = r
	s.mu.Unlock()
	if r.finished {
		return r.answer
	}

	a, expired := s.forwarder.resolve(network, q, queryTimeout)
	if expired && a.broken { // clients cannot resolve the name either
		a = &answer{rcode: dns.RcodeServerFailure}
		expired = false
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.results[q] = result{finished: true, answer: a, expired: expired}
	return a
}

// Outcome returns an error that names the servers if a query for the addresses of host has no current answer. expired
// reports whether addresses were used beyond their TTL.
func (s *Session) Outcome(host string) (expired bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	name := dns.CanonicalName(host)
	var unanswered, nonexistent bool
	for q, r := range s.results {
		switch {
		case q.Qtype == dns.TypeCNAME || !strings.HasPrefix(q.Name, name): // a search domain may follow
		case r.answer == nil:
			unanswered = true
		case r.expired:
			unanswered = true
			expired = expired || r.answer.has(q.Qtype)
		case q.Name == name && r.answer.rcode == dns.RcodeNameError:
			nonexistent = dns.CountLabel(name) > 1 // a broken search domain does not excuse a full name
		}
	}
	if !expired && (!unanswered || nonexistent) {
		return false, nil
	}

	return expired, fmt.Errorf("no resolver (%s) has an answer for %s", s.forwarder.serverList(), host)
}
