package island

import (
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// island decides health for a node that has had no leader for a grace period, from its own probes and the reports it
// still receives. It removes endpoints, and brings one back only where nothing else is available. It is never
// persisted, and freezes while the node abstains (docs/design.md, "Island mode").
type island struct {
	grace     time.Duration
	self      string        // this node's member ID
	state     *policy.State // a copy of the state with the island's own verdicts
	base      uint64        // index that state was cloned from
	down      map[string]bool
	fallbacks map[string]steer.Fallback // as in snapshot.Local; replaced, never changed
	until     time.Time                 // after a leader returns: when its verdicts alone apply again
}

// LeaderReturnGrace is how long the island's verdicts outlast the return of a leader, so that the leader can decide on
// fresh reports first.
const LeaderReturnGrace = time.Duration(health.DefaultFreshFor) + 2*time.Second

// step updates the island's verdicts. It returns the checks that only this node considers down, and whether that set
// changed.
func (i *island) step(s *policy.State, list *vantage.CheckList, opinions []health.VantageReport, leaderless time.Duration, abstaining bool, now time.Time) (down map[string]bool, changed bool) {
	if leaderless < i.grace {
		return i.leave(s, list, opinions, now)
	}

	i.until = time.Time{}
	if abstaining {
		return i.down, false
	}
	if i.state == nil || i.base != s.Index {
		i.state, i.base = s.Clone(), s.Index // i.down stays in use until it is recomputed
	}

	rule := list.Rule(true)
	rule.Only = vantage.FreshVantages(list.Vantages, opinions)
	clock := s.Clock + int64(leaderless) // only differences matter: hold-downs and ramps go on

	edges := health.Step(i.state, list.Checks, opinions, rule, clock)
	if len(edges) > 0 {
		next := i.state.Clone()
		for _, e := range edges {
			next.Verdicts.Set(e.Check, e.Verdict)
		}
		i.state = next
	}

	down, i.fallbacks = map[string]bool{}, map[string]steer.Fallback{}
	for at := range list.Checks {
		c := &list.Checks[at]
		agreed, _ := s.Verdicts.Get(c.ID)
		local, _ := i.state.Verdicts.Get(c.ID)

		own, others := i.opinions(opinions, at)
		if own == policy.Down && others == policy.Up && !list.AssignedTo(at, i.self) {
			own = policy.Unknown // a stand-in may have no route to the endpoint
		}
		if agreed.Status != policy.Down && (local.Status == policy.Down || own == policy.Down) {
			down[c.ID] = true
		}
		if agreed.Status == policy.Down || down[c.ID] {
			i.rankFallback(c, local, own, others, clock)
		}
	}

	return i.setDown(down)
}

// leave ends island mode once a leader has been back for long enough. Until then, a removal ends as soon as the
// leader agrees with it or this node's own probes pass.
func (i *island) leave(s *policy.State, list *vantage.CheckList, opinions []health.VantageReport, now time.Time) (map[string]bool, bool) {
	if i.until.IsZero() {
		i.until = now.Add(LeaderReturnGrace)
	}
	if len(i.down)+len(i.fallbacks) == 0 || now.After(i.until) {
		i.state, i.fallbacks = nil, nil
		return i.setDown(nil)
	}

	left := map[string]bool{}
	i.fallbacks = map[string]steer.Fallback{}
	for at := range list.Checks {
		c := &list.Checks[at]
		v, _ := s.Verdicts.Get(c.ID)
		own, others := i.opinions(opinions, at)
		if v.Status != policy.Down && i.down[c.ID] && own != policy.Up {
			left[c.ID] = true
		}

		// The others may have been cut off too, or their reports may not reach this node: the verdict stands unless all
		// contradict it.
		if v.Status == policy.Up && (others == policy.Unknown || slices.ContainsFunc(opinions, func(h health.VantageReport) bool {
			return h.Age <= health.DefaultFreshFor && at < len(h.Opinions) && h.Opinions[at].Status == policy.Up
		})) {
			others = policy.Up
		}

		if v.Status == policy.Down || left[c.ID] {
			i.rankFallback(c, v, own, others, s.Clock)
		}
	}

	return i.setDown(left)
}

// opinions returns this node's opinion of a check, and the majority opinion of the other vantages with fresh reports.
func (i *island) opinions(opinions []health.VantageReport, check int) (own, others policy.Status) {
	var votes [policy.Down + 1]int
	for _, v := range opinions {
		switch {
		case v.Age > health.DefaultFreshFor || v.Abstaining || check >= len(v.Opinions):
		case v.Vantage == i.self:
			own = v.Opinions[check].Status
		default:
			votes[v.Opinions[check].Status]++
		}
	}

	switch {
	case votes[policy.Up] > votes[policy.Down]:
		others = policy.Up
	case votes[policy.Down] > 0:
		others = policy.Down
	}
	return own, others
}

// rankFallback records how good a fallback the endpoint of a down check is. Without any opinion, its replicated verdict
// decides.
func (i *island) rankFallback(c *policy.Check, v policy.Verdict, own, others policy.Status, clock int64) {
	fenced := c.Monitor.Exclusive && v.Status == policy.Down && v.Waits != policy.WaitsForPenalty
	switch {
	case own == policy.Unknown && others == policy.Unknown:
	case fenced || health.Held(v, c.Monitor, clock):
		i.fallbacks[c.ID] = steer.NoFallback
	case own == policy.Up || (own == policy.Unknown && others == policy.Up):
		i.fallbacks[c.ID] = steer.Passing
	case others == policy.Up:
		i.fallbacks[c.ID] = steer.PassingElsewhere
	default:
		i.fallbacks[c.ID] = steer.NoFallback
	}
}

// setDown replaces the set of down checks, and returns it with whether it changed.
func (i *island) setDown(down map[string]bool) (map[string]bool, bool) {
	if maps.Equal(down, i.down) {
		return i.down, false
	}
	i.down = down
	return down, true
}
