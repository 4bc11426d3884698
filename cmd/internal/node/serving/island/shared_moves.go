package island

import (
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// meetingTime is how long nodes may take to exchange a message once they can reach each other: one call that times out,
// and another.
const meetingTime = 3 * freshFor

// A Move tells another node of a promotion that the sender follows, and that no cluster manager confirms.
type Move struct {
	policy.Promotion
	Began    time.Duration `json:"began"`              // an age, so clocks need not agree
	Disputed bool          `json:"disputed,omitempty"` // a node saw the old primary take writes meanwhile
}

// writableSpan records when a server was seen to take writes, on the state's clock.
type writableSpan struct {
	from, to int64 // the latest period without a break
	open     bool  // that period goes on
	lasting  int64 // the end of the latest period that was longer than meetingTime
}

func (s *writableSpan) update(writable bool, now int64) {
	if writable && (!s.open || now-s.to > int64(2*freshFor)) { // the process may have been paused
		s.from = now
	}

	s.open = writable
	if writable {
		s.to = now
	}
	if s.to-s.from > int64(meetingTime) {
		s.lasting = s.to
	}
}

// after reports whether the server took writes after a time. An opinion may be out of date by delay. A server that has
// only just come back does not count, because a site's servers return together with its nodes.
func (s *writableSpan) after(t int64, delay time.Duration) bool {
	certain := t + int64(delay)
	return s.lasting > certain || (s.from <= t && (s.to > certain || (s.open && s.to >= t)))
}

// isNews reports whether the state's primary is still the one that a promotion replaced, and the leader can adopt it.
func isNews(s *policy.State, p policy.Promotion) bool {
	agreed, known := s.Primaries.Get(p.Pool)
	return known && s.Feature >= feature.Promotions && !p.Standing.Decided && agreed.Since == p.Replaces && agreed.Endpoint != p.Endpoint
}

// awaitsAdoption reports whether the leader is going to adopt a move, unless a node disputes it.
func awaitsAdoption(s *policy.State, m move) bool { return isNews(s, m.Promotion) && !m.Disputed }

// addTo adds this node's moves to the message for a node, and its answers to those of that node.
func (g *writerGuard) addTo(m *Message, in *inputs, id string) {
	m.Moves = g.moves(in)
	if peer := g.island.peers[id]; peer.fresh(in) {
		m.SawWritable = map[string]bool{}
		for _, theirs := range peer.Moves {
			m.SawWritable[theirs.Pool] = g.sawWritable(in, theirs.Pool, peer.clock-int64(theirs.Began))
		}
	}
}

// moves returns the moves of this node that the leader could adopt.
func (g *writerGuard) moves(in *inputs) (list []Move) {
	for pool, p := range g.pools {
		if m := p.move; isNews(in.state, m.Promotion) {
			list = append(list, Move{Promotion: m.Promotion, Began: time.Duration(in.clock - m.Since), Disputed: m.Disputed || g.disputed(in, pool)})
		}
	}
	return list
}

// sawWritable reports whether this node sent a pool's writers to the replicated primary after a time, and saw it take writes.
func (g *writerGuard) sawWritable(in *inputs, pool string, since int64) bool {
	p := g.pools[pool]
	if p == nil || p.move.Endpoint != "" {
		return false
	}

	var delay time.Duration
	agreed, _ := in.state.Primaries.Get(pool)
	for _, at := range in.list.ByEndpoint[policy.EndpointID(pool, agreed.Endpoint)] {
		delay = max(delay, 2*probeCycle(&in.list.Checks[at])) // one timeout keeps the role
	}

	return p.writable.after(since, delay) || g.storedWritable[pool] > since+int64(delay)
}

// disputed reports whether another node has answered this node's move in a pool with evidence against it.
func (g *writerGuard) disputed(in *inputs, pool string) bool {
	for _, peer := range g.island.peers {
		if peer.fresh(in) && peer.SawWritable[pool] {
			return true
		}
	}
	return false
}

// offers returns, by pool, the newest undisputed move of the other nodes. A node that returns follows it at once, and so
// sends no writers to the old primary while a leader is elected.
func (g *writerGuard) offers(in *inputs) map[string]move {
	offers := map[string]move{}
	var disputed []string
	for _, peer := range g.island.peers {
		if !peer.fresh(in) {
			continue
		}

		for _, m := range peer.Moves {
			since := peer.clock - int64(m.Began)
			switch {
			case !isNews(in.state, m.Promotion):
			case m.Disputed || g.sawWritable(in, m.Pool, since):
				disputed = append(disputed, m.Pool)
			case since > offers[m.Pool].Since:
				offers[m.Pool] = move{Promotion: m.Promotion, Since: since}
			}
		}
	}

	for _, pool := range disputed {
		delete(offers, pool)
	}
	return offers
}

// adoptable returns the promotions that a leader adopts: its own moves, which include those that it took from others,
// once every node has had its chance to dispute them.
func (g *writerGuard) adoptable(in *inputs) (list []policy.Promotion) {
	for _, m := range g.moves(in) {
		hasAnswer := func(reply *Message) bool {
			_, ok := reply.SawWritable[m.Pool]
			return ok
		}
		if !m.Disputed && g.island.allReplied(in, find.Voters(in.state, in.self), hasAnswer) {
			list = append(list, m.Promotion)
		}
	}
	return list
}
