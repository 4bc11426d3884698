// Package whatif answers one question: with some endpoints assumed up, down or drained, which clients of a service get
// which endpoints, and do those work? It asks package steer, so it cannot disagree with DNS.
//
// A [Side] is a tree with its clients. A [Model] makes one from a state alone, for the safety rules, and package snapshot
// makes one with the node's own clients. The rules' results are stored, so changing them needs a feature level.
//
// [Parse] reads the assumptions that a user writes, and a [Scenario] derives what follows from them. Explanations and
// forecasts both take their pools from it.
package whatif

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// A Side is the steering of a service's outside or inside, with its clients.
type Side struct {
	Tree    *steer.Tree
	Inside  bool
	Clients []Clients
}

// Clients are those that prefer the branches of a tree in the same order.
type Clients struct {
	steer.Class
	Fence  string      // the path of the fenced branch that they cannot leave, if a Model knows of one
	Branch *steer.Node // that branch; nil if they match none
	Prefer string      // the path of a branch that they prefer, if that matters
}

// An Answer is what some clients get for one kind of query.
type Answer struct {
	*Clients
	Inside bool
	Kind   policy.AnswerKind
	steer.Result
}

// Answers yields what all clients get, for each kind of answer that the side has. Assumptions do not change their order.
func (s Side) Answers(yield func(Answer) bool) {
	for k := range policy.AnswerKinds {
		for i := 0; i < len(s.Clients) && s.Tree.Serves[k]; i++ {
			if !yield(s.Answer(&s.Clients[i], k)) {
				return
			}
		}
	}
}

// Answer returns what some clients get for one kind of query.
func (s Side) Answer(c *Clients, k policy.AnswerKind) Answer {
	return Answer{Clients: c, Inside: s.Inside, Kind: k, Result: s.Tree.Evaluate(k, c.Class, nil)}
}

// A Match selects members of pools by their index.
type Match func(p *steer.Pool, i int) bool

// Has reports whether some of the clients get an endpoint that matches.
func (a *Answer) Has(match Match) bool {
	return slices.ContainsFunc(a.Picks, func(p steer.Pick) bool { return match(p.Pool, p.Member) })
}

// Share returns the share of the clients, from 0 to 1, that get an endpoint that matches.
func (a *Answer) Share(match Match) (share float64) {
	for _, p := range a.Picks {
		if match(p.Pool, p.Member) {
			share += p.Probability
		}
	}
	return share
}

// Drained matches the members that a control drains.
func Drained(p *steer.Pool, i int) bool { return p.Members[i].Drained != "" }

// Works matches the members that are not down, or that pass their probes all the same.
func Works(p *steer.Pool, i int) bool {
	m := &p.Members[i]
	return m.Status != policy.Down || m.Fallback != steer.NoFallback
}
