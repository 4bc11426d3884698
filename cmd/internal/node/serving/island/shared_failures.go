package island

import (
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Call is the call in which two nodes exchange a Message.
var Call = peer.Call[Message, Message]{Name: "island"}

// A Message tells another node of the failures and promotions that the sender found in island mode, and answers those
// of that node.
type Message struct {
	Failures []Failure `json:"failures,omitempty"`
	// SawUp holds, for the key of each of the recipient's failures, whether a vantage saw the endpoint up meanwhile.
	// The sender leaves out a check that it has yet to probe, which may show that only the recipient cannot reach it.
	SawUp map[uint64]bool `json:"sawUp,omitempty"`

	Moves []Move `json:"moves,omitempty"`
	// SawWritable holds, for the pool of each of the recipient's moves, whether the old primary took the sender's writers
	// meanwhile.
	SawWritable map[string]bool `json:"sawWritable,omitempty"`

	Leaderless bool `json:"leaderless,omitempty"` // the sender has no leader
}

// A Failure is a node's own verdict that a check is down. Its times are ages, so clocks need not agree.
type Failure struct {
	Key        uint64        `json:"key"`
	Replaces   int64         `json:"replaces"` // Since of the sender's replicated verdict
	Began      time.Duration `json:"began"`
	LastFailed time.Duration `json:"lastFailed,omitempty"`
	Failing    bool          `json:"failing,omitempty"`   // the latest probe has failed
	Held       bool          `json:"held,omitempty"`      // by holdDown or resume: manual
	Disputed   bool          `json:"disputed,omitempty"`  // a vantage saw the endpoint up meanwhile
	Confirmed  bool          `json:"confirmed,omitempty"` // the other nodes have answered that none did
}

// peerView is another node's latest message.
type peerView struct {
	Message
	at    time.Time
	clock int64 // this node's, at that time
}

// fresh reports whether the message still counts. p may be nil.
func (p *peerView) fresh(in *inputs) bool { return p != nil && in.now.Sub(p.at) <= freshFor }

// adopts reports whether the leader adopts failures, for which every node must be able to dispute them.
func adopts(s *policy.State) bool { return s.Feature >= feature.Islands }

// receive stores a node's message.
func (i *island) receive(in *inputs, from string, m Message) {
	i.peers[from] = &peerView{Message: m, at: in.now, clock: in.clock}
}

// messageFor returns the message for a node.
func (i *island) messageFor(in *inputs, id string) Message {
	m := Message{Failures: i.failures(in), SawUp: map[uint64]bool{}}
	if p := i.peers[id]; p.fresh(in) {
		for _, f := range p.Failures {
			at, ok := in.list.PositionOfKey(f.Key)
			if sawUp := ok && i.sawUp(p, f, at); sawUp || !ok || !in.awaitsFirstProbe(at) {
				m.SawUp[f.Key] = sawUp
			}
		}
	}
	return m
}

// failures returns the failures of this node, except those that its leader finds by the same votes.
func (i *island) failures(in *inputs) (list []Failure) {
	others := find.Voters(in.state, in.self)
	for id, v := range i.verdicts {
		at, ok := in.list.PositionOfKey(v.Key)
		if !ok || v.Status != policy.Down || !i.result.Down[id] {
			continue
		}

		f := Failure{
			Key: v.Key, Replaces: v.Replaces, Failing: v.failing,
			Began: time.Duration(in.clock - v.Since), LastFailed: time.Duration(in.clock - v.FailedAt),
			Held: health.Held(v.Verdict, in.list.Checks[at].Monitor, in.clock), Disputed: i.disputed(in, v, at),
		}
		f.Confirmed = !f.Disputed && i.answered(in, others, v.Key)
		if v.Alone || f.Held || in.lag.Leaderless > 0 {
			list = append(list, f)
		}
	}
	return list
}

// answered reports whether the other nodes have answered a failure, except for those that have had their time.
func (i *island) answered(in *inputs, others []policy.Member, key uint64) bool {
	return i.allReplied(in, others, func(reply *Message) bool {
		_, ok := reply.SawUp[key]
		return ok
	})
}

// allReplied reports whether the message of each other node has an answer, except for silent nodes that have had their time.
func (i *island) allReplied(in *inputs, others []policy.Member, hasAnswer func(*Message) bool) bool {
	for _, m := range others {
		answered := in.now.Sub(i.behindAt) > LeaderReturnGrace
		if p := i.peers[m.ID]; p.fresh(in) {
			answered = hasAnswer(&p.Message)
		}
		if !answered {
			return false
		}
	}
	return true
}

// disputed reports whether another vantage saw an endpoint up while this node had it down.
func (i *island) disputed(in *inputs, v *ownVerdict, at int) bool {
	for _, p := range i.peers {
		if p.fresh(in) && p.SawUp[v.Key] {
			return true
		}
	}
	return i.uptimes.sawUp(at, v.Since, v.FailedAt)
}

// sawUp reports whether this node has evidence against another's failure.
func (i *island) sawUp(p *peerView, f Failure, at int) bool {
	return i.uptimes.sawUp(at, p.clock-int64(f.Began), p.clock-int64(f.LastFailed))
}

// unrecorded returns the position of a failure's check, and whether the failure is news to this node's state.
func (in *inputs) unrecorded(f Failure) (at int, ok bool) {
	if at, ok = in.list.PositionOfKey(f.Key); !ok {
		return 0, false
	}
	agreed, _ := in.state.Verdicts.Get(in.list.Checks[at].ID)
	return at, agreed.Status != policy.Down && agreed.Since <= f.Replaces
}

// borrow returns the checks that this node takes as down on the evidence of others, each with the time of its failure.
// A returning node needs several probes to form an opinion, and would serve the verdict from before its absence meanwhile.
func (i *island) borrow(in *inputs) map[string]int64 {
	byKey, byID := map[uint64]int64{}, map[string]int64{}
	add := func(at int, since int64) {
		c := &in.list.Checks[at]
		if first, ok := i.borrowed[c.Key]; ok {
			since = first
		}
		if agreed, _ := in.state.Verdicts.Get(c.ID); agreed.Status != policy.Down {
			byKey[c.Key], byID[c.ID] = since, since
		}
	}

	for _, p := range i.peers {
		if !p.fresh(in) {
			continue
		}
		for _, f := range p.Failures {
			at, ok := in.unrecorded(f)
			if ok && !f.Disputed && !i.sawUp(p, f, at) && (f.Held || !in.votesOn(at).passing) {
				add(at, p.clock-int64(f.Began))
			}
		}
	}

	addIfFailing := func(at int) {
		if v := in.votesOn(at); !v.passing && v.best().Status == policy.Down {
			add(at, in.clock)
		}
	}
	for key := range i.borrowed {
		if at, ok := in.list.PositionOfKey(key); ok {
			addIfFailing(at)
		}
	}
	if in.lag.Starting {
		for at := range in.list.Checks {
			if in.votesOn(at).own.Status == policy.Unknown {
				addIfFailing(at)
			}
		}
	}

	i.borrowed = byKey
	return byID
}

// adoptable returns, by check ID, the verdicts with which a leader adopts the confirmed failures of all nodes.
func (i *island) adoptable(in *inputs) map[string]policy.VerdictChange {
	if !adopts(in.state) {
		return nil
	}

	edges := map[string]policy.VerdictChange{}
	adopt := func(node string, failures []Failure) {
		for _, f := range failures {
			at, ok := in.unrecorded(f)
			if !ok || !f.Confirmed {
				continue
			}

			// While one vantage fails and another passes, the next probes will show whether it was a recovery.
			if (f.Failing && !in.votesOn(at).up) || (!f.Failing && f.Held && in.votesOn(at).up) {
				edges[in.list.Checks[at].ID] = in.failureSeenBy(node, in.list.Checks[at])
			}
		}
	}

	adopt(in.self, i.failures(in))
	for id, p := range i.peers {
		if p.fresh(in) {
			adopt(id, p.Failures)
		}
	}
	return edges
}

// failureSeenBy returns the change that marks a check down on the vote of one node.
func (in *inputs) failureSeenBy(node string, c policy.Check) policy.VerdictChange {
	member, _ := in.state.Members.Get(node)
	ballots := []policy.Ballot{{Vantage: member.Node, Status: policy.Down, Error: "failed while this node was in island mode"}}
	c.Monitor.Quorum = monitor.Quorum{}

	prev, _ := in.state.Verdicts.Get(c.ID)
	edge := policy.VerdictChange{Was: prev.Status}
	edge.Verdict, _ = health.Judge(prev, c, ballots, health.Rule{Reachable: true, Roles: true}, in.clock)
	if prev.NewHost != "" {
		edge.Host = c.Host
	}
	return edge
}
