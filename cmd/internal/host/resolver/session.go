package resolver

import (
	"context"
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

// maxLinks is the most CNAME records that Aliases asks for one by one.
const maxLinks = 8

// Aliases returns the targets of the CNAME records that the session's lookup of host has met, in order, in lower case and
// without the final dot. Resolvers fail at a loop without showing it, so if they work but fail at host, Aliases asks
// them for each record.
func (s *Session) Aliases(ctx context.Context, host string) (targets []string) {
	name := dns.CanonicalName(host)

	s.mu.Lock()
	a := s.results[dns.Question{Name: name, Qtype: dns.TypeA, Qclass: dns.ClassINET}].answer
	s.mu.Unlock()

	if a == nil {
		return nil
	}

	records, failed := a.records, a.rcode == dns.RcodeServerFailure
	for seen := map[string]bool{}; !seen[name]; {
		seen[name] = true
		if failed && len(targets) < maxLinks {
			if m, err := s.forwarder.Query(ctx, name, dns.TypeCNAME); err == nil {
				records = m.Answer
			}
		}

		if name = aliasOf(records, name); name == "" {
			break
		}
		targets = append(targets, strings.TrimSuffix(name, "."))
	}
	return targets
}

// aliasOf returns the canonical target of a name's CNAME record among some records, or "".
func aliasOf(records []dns.RR, name string) string {
	for _, rr := range records {
		if alias, ok := rr.(*dns.CNAME); ok && dns.CanonicalName(alias.Hdr.Name) == name {
			return dns.CanonicalName(alias.Target)
		}
	}
	return ""
}
