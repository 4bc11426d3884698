package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// Fallback ranks members that are marked down although there is evidence that they work.
// They are served after everything available, and before anything that fails its probes.
type Fallback uint8

// The ranks, best first after NoFallback.
const (
	NoFallback       Fallback = iota
	Passing                   // it waits only for a flap penalty, or passes the probes of this node in island mode
	PassingElsewhere          // it fails the probes of this node in island mode, but passes those of most others
)

// fallbackRank returns the Fallback of an endpoint that is down. need is the number of checks that must pass for it to
// be up.
func fallbackRank(s *policy.State, h *policy.Health, need int, inputs PoolInputs) Fallback {
	var count [PassingElsewhere + 1]int
	for _, id := range h.Down {
		rank, local := inputs.Passing[id]
		if v, _ := s.Verdicts.Get(id); !local && v.Waits == policy.WaitsForPenalty {
			rank = Passing
		}
		count[rank]++
	}

	good := len(h.Checks) - len(h.Down)
	for rank := Passing; rank <= PassingElsewhere; rank++ {
		good += count[rank]
		if good >= need {
			return rank
		}
	}
	return NoFallback
}

// AwaitsPenalty reports whether an endpoint that is down according to h waits only for flap penalties.
func AwaitsPenalty(s *policy.State, pool *policy.Pool, e *policy.Endpoint, h *policy.Health) bool {
	_, need := pool.MonitorsOf(e).Names()
	return fallbackRank(s, h, need, PoolInputs{}) == Passing
}

// A pass is one attempt at a result: a tier and the exceptions allowed in it.
type pass struct {
	tier          Tier
	admits        Fallback // members of this rank or a better one do not count as down
	drainsGiveWay bool     // drains that give way are ignored
}

var (
	allPasses = []pass{
		{tier: Available}, {tier: Unjudged}, {tier: BelowMin}, {tier: BelowMin, admits: Passing}, {tier: BelowMin, admits: PassingElsewhere},
		{tier: BelowMin, drainsGiveWay: true}, {tier: BelowMin, admits: PassingElsewhere, drainsGiveWay: true},
		{tier: LastResort}, {tier: Drained}, {tier: Drained, admits: PassingElsewhere}, {tier: DrainedDown},
	}
	plainPasses = slices.DeleteFunc(slices.Clone(allPasses), func(p pass) bool { return p.admits != NoFallback || p.drainsGiveWay })
)

// passes returns the passes that can succeed for the tree, in order.
func (t *Tree) passes() []pass {
	if t.fallbacks {
		return allPasses
	}
	return plainPasses
}

// drained reports whether a drain keeps a member out in the pass.
func (p pass) drained(m *Member) bool {
	return m.Drained != "" && !p.tier.servesDrained() && !(p.drainsGiveWay && m.GivesWay)
}

// down reports whether a member counts as down in the pass.
func (p pass) down(m *Member) bool {
	return m.Status == policy.Down && (m.Fallback == NoFallback || m.Fallback > p.admits)
}
