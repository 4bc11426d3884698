package resolver

import (
	"slices"
	"time"

	"github.com/miekg/dns"
)

// A turn is one server's part in answering a question.
type turn struct {
	server *server
	began  time.Time
	reply  *dns.Msg // nil while it runs, or if the server gave no answer
	rcode  int      // of a response that is no answer
	ended  bool

	headStart time.Duration // before the next server is asked
	priority  time.Duration // in which the answers of later servers wait for it
	limit     time.Duration // for which it is awaited if the others only deny the name
}

// end records the server's response to q, which may be nil.
func (t *turn) end(m *dns.Msg, q dns.Question) {
	t.ended = true
	switch {
	case m == nil:
	case isAnswer(m, q):
		t.reply = m
	default:
		t.rcode = m.Rcode
	}
}

// An inquiry puts one question to the servers, each once the one before it has failed or had a head start.
//
// A public resolver that is listed second knows nothing of the private names and addresses of the first. So an answer
// waits for the earlier servers unless the last answer confirms it, and a later server's denial counts only if that
// server supplied the known addresses.
type inquiry struct {
	question dns.Question
	last     *answer // may be nil
	supplier string  // the server that gave the name's known addresses, or ""

	first *server // in the list, whether or not it is asked
	turns []*turn
}

// askInTurn returns the turn whose answer counts, or nil.
func (f *Forwarder) askInTurn(network string, in *inquiry) *turn {
	type result struct {
		turn  *turn
		reply *dns.Msg
	}

	waiting := f.currentServers()
	results := make(chan result, len(waiting))
	if len(waiting) > 0 {
		in.first = waiting[0]
	}

	for {
		best, wait := in.best()
		if best != nil && wait <= 0 {
			return best
		}

		if best == nil && len(waiting) > 0 {
			wait = longestWait(in.turns, func(t *turn) time.Duration { return t.headStart })
			if wait <= 0 {
				if t := f.takeTurn(waiting[0], in.supplier); t != nil {
					in.turns = append(in.turns, t)
					go func() { results <- result{t, f.ask(network, t.server, in.question)} }()
				}
				waiting = waiting[1:]
				continue
			}
		}
		if wait <= 0 {
			return nil
		}

		select {
		case r := <-results:
			r.turn.end(r.reply, in.question)
		case <-time.After(wait):
		}
	}
}

// best returns the first turn with an answer that can count, or nil, and how long a better one is worth waiting for.
func (in *inquiry) best() (*turn, time.Duration) {
	for i, t := range in.turns {
		switch {
		case t.reply == nil || in.distrusts(t):
		case in.last.confirms(t.reply):
			return t, 0
		default:
			return t, longestWait(in.turns[:i], func(t *turn) time.Duration { return t.priority })
		}
	}

	// A name that exists without IPv6 has IPv4, and its lookup must not wait long for both.
	exists := slices.ContainsFunc(in.turns, func(t *turn) bool { return t.reply != nil && t.reply.Rcode == dns.RcodeSuccess })
	return nil, longestWait(in.turns, func(t *turn) time.Duration {
		switch {
		case exists && in.question.Qtype == dns.TypeAAAA && !in.last.has(dns.TypeAAAA):
			return min(t.limit, silentAfter)
		case in.denied():
			return t.limit
		}
		return queryTimeout
	})
}

// distrusts reports whether a turn has ended in a denial by a server that may not know the name.
func (in *inquiry) distrusts(t *turn) bool {
	return t.reply != nil && !hasRecords(t.reply.Answer, in.question.Qtype) && t.server != in.first && t.server.address != in.supplier
}

// denied reports whether any server has given a denial that does not count.
func (in *inquiry) denied() bool { return slices.ContainsFunc(in.turns, in.distrusts) }

// longestWait returns the most that is left of the time allowed to any of the turns that still run.
func longestWait(turns []*turn, allowed func(*turn) time.Duration) (wait time.Duration) {
	for _, t := range turns {
		if !t.ended {
			wait = max(wait, allowed(t)-time.Since(t.began))
		}
	}
	return wait
}

// takeTurn begins a server's turn, or returns nil if it is not to be asked now. While another server works, one that has
// long been silent gets only the names that it supplied, and enough other queries to notice its return.
func (f *Forwarder) takeTurn(s *server, supplier string) *turn {
	f.mu.Lock()
	defer f.mu.Unlock()

	t := &turn{server: s, began: time.Now(), limit: queryTimeout}
	if s.replies() {
		t.headStart, t.priority = nextServerAfter, silentAfter
	}

	switch {
	case s.address == supplier:
		t.priority = queryTimeout
	case s.replies() || time.Since(s.silentSince) < queryTimeout: // it may only be slow
	case !f.allSilent() && time.Since(s.asked) < silentAfter:
		return nil
	default:
		t.limit = nextServerAfter
	}

	s.asked = t.began
	return t
}

// hasRecords reports whether any of the records has a type.
func hasRecords(records []dns.RR, typ uint16) bool {
	return slices.ContainsFunc(records, func(rr dns.RR) bool { return rr.Header().Rrtype == typ })
}
