package island

import (
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// LeaderReturnGrace is how long a node that has caught up allows the leader to hear from all others and to decide.
const LeaderReturnGrace = freshFor + 2*time.Second

// island decides health for a node that has been behind for a grace period, and keeps the failures that it found until
// there is evidence against them (see "Island mode" in cmd/internal/node/DESIGN.md).
type island struct {
	grace    time.Duration
	verdicts map[string]*ownVerdict // by check ID
	unsaved  bool                   // the failures among them have changed
	peers    map[string]*peerView   // by member ID
	uptimes  uptimes

	result     snapshot.Local   // Down, DownSince, Recovered, Passing and Reach; replaced, never changed
	behindAt   time.Time        // when the node was last behind
	activeAt   time.Time        // when it was last in island mode, or had a check in result.Down
	borrowed   map[uint64]int64 // see borrow; by key, when each failure began
	reachFell  map[string]int64 // this node's Verdict.ReachFellAt, by check ID
	list       *vantage.CheckList
	quorumless []policy.Check // the checks of list, without their quorums
}

// ownVerdict is a verdict that only this node has.
type ownVerdict struct {
	policy.Verdict
	Key      uint64 `json:"key"`             // of the check, which changes with its address and monitor
	Replaces int64  `json:"replaces"`        // Since of the replicated verdict
	Alone    bool   `json:"alone,omitempty"` // no quorum has backed it
	FailedAt int64  `json:"failedAt"`        // when the latest probe was last known to have failed

	failing  bool      // the latest probe has failed
	outvoted time.Time // since when a quorum has voted up, or zero
}

func newIsland(grace time.Duration) *island {
	return &island{grace: grace, verdicts: map[string]*ownVerdict{}, peers: map[string]*peerView{}, reachFell: map[string]int64{}}
}

// step updates the node's own verdicts and the result.
func (i *island) step(in *inputs) {
	i.uptimes.update(in)
	maps.DeleteFunc(i.peers, func(id string, _ *peerView) bool { return !in.state.Members.Has(id) })

	behind := in.lag.For >= i.grace
	if in.lag.For > 0 {
		i.behindAt = in.now
	}
	if behind || len(i.result.Down) > 0 {
		i.activeAt = in.now
	}

	var tally []policy.Opinion
	if behind || len(i.verdicts) > 0 {
		tally = health.Tally(in.state, in.list.Checks, in.reports, in.list.Rule(true))
		i.review(in, tally)
	}
	if behind {
		i.judge(in, tally)
	}

	i.conclude(in, tally)
}

// active reports whether the node departs from the cluster's verdicts, or did so a moment ago.
func (i *island) active(in *inputs) bool { return in.now.Sub(i.activeAt) <= LeaderReturnGrace }

// review drops the verdicts that have ended or that the cluster has overtaken.
func (i *island) review(in *inputs, tally []policy.Opinion) {
	for id, v := range i.verdicts {
		at := in.list.PositionOf(id)
		if at < 0 || in.list.Checks[at].Key != v.Key || !i.stands(in, v, at, tally[at].Status) {
			delete(i.verdicts, id)
		}
	}
}

// stands brings a verdict up to date with the votes, and reports whether it still applies.
func (i *island) stands(in *inputs, v *ownVerdict, at int, quorum policy.Status) bool {
	c, votes := &in.list.Checks[at], in.votesOn(at)
	best := votes.best()
	if failing := best.Status == policy.Down && best.Against == 0; failing != v.failing {
		v.failing, i.unsaved = failing, true
	}
	if v.failing {
		v.FailedAt = in.clock
	}

	v.Alone = v.Alone && quorum != v.Status
	if quorum != policy.Up || !votes.passing {
		v.outvoted = time.Time{}
	} else if v.outvoted.IsZero() {
		v.outvoted = in.now
	}

	agreed, _ := in.state.Verdicts.Get(c.ID)
	if agreed.Since != v.Replaces {
		if agreed.Status == policy.Down || !v.failing {
			return false
		}
		v.Replaces, i.unsaved = agreed.Since, true // that recovery may be older than this failure
	}

	behind := in.lag.For >= i.grace
	switch {
	case v.Status != policy.Down:
		return i.active(in)
	case agreed.Status == policy.Down:
		v.Resumed = agreed.Resumed
		return behind
	case i.decide(in, at, policy.Opinion{Status: quorum}).Status != policy.Up:
		return true
	case behind:
		return !v.Alone || !i.disputed(in, v, at) // otherwise judge ends it, after its holds
	}

	mayBeAdopted := in.lag.For > 0 || adopts(in.state)
	if in.edge { // only the same failure from a voter
		mayBeAdopted = in.now.Sub(i.behindAt) <= LeaderReturnGrace
	}
	return health.Held(v.Verdict, c.Monitor, in.clock) && mayBeAdopted && !i.disputed(in, v, at)
}

// decide returns the opinion that counts for a check: that of the quorum if there is one, and otherwise the node's own.
func (i *island) decide(in *inputs, at int, quorum policy.Opinion) policy.Opinion {
	c, votes := &in.list.Checks[at], in.votesOn(at)
	v := i.verdicts[c.ID]
	failed := v != nil && v.Status == policy.Down

	switch {
	case quorum.Status == policy.Up && failed && v.Alone && v.failing:
		// Vantages that were paused come back with old opinions, so they must have had the time to probe again.
		if v.outvoted.IsZero() || in.now.Sub(v.outvoted) < probeCycle(c) {
			return policy.Opinion{}
		}
		return quorum
	case quorum.Status != policy.Unknown:
		return quorum
	case in.abstaining:
		return policy.Opinion{}
	case failed && in.list.AssignedTo(at, in.self):
		return votes.own
	}
	return votes.best()
}

// judge advances the node's own verdicts. It runs the leader's code on one decided opinion for each check, so that holds,
// penalties, ramps and exclusive monitors work as they do there.
func (i *island) judge(in *inputs, tally []policy.Opinion) {
	state := *in.state
	state.Verdicts = in.state.Verdicts.Copy()
	for id, v := range i.verdicts {
		state.Verdicts.Set(id, v.Verdict)
	}

	decided := make([]policy.Opinion, len(tally))
	for at := range decided {
		o := i.decide(in, at, tally[at])
		decided[at] = policy.Opinion{Status: o.Status, Standing: o.Standing}
	}

	if i.list != in.list {
		i.list, i.quorumless = in.list, slices.Clone(in.list.Checks)
		for at := range i.quorumless {
			i.quorumless[at].Monitor.Quorum = monitor.Quorum{}
		}
	}

	rule := health.Rule{Assigned: []health.Vantage{{ID: in.self}}, Only: []bool{true}, Reachable: true}
	for _, e := range health.Step(&state, i.quorumless, []health.VantageReport{{Vantage: in.self, Opinions: decided}}, rule, in.clock) {
		e.Ballots = nil
		if v := i.verdicts[e.Check]; v != nil && v.Status == e.Status {
			v.Verdict = e.Verdict
			continue
		}

		at := in.list.PositionOf(e.Check)
		agreed, _ := in.state.Verdicts.Get(e.Check)
		i.verdicts[e.Check] = &ownVerdict{
			Verdict: e.Verdict, Key: in.list.Checks[at].Key, Replaces: agreed.Since, FailedAt: in.clock,
			Alone: tally[at].Status == policy.Unknown,
		}
	}
}

// conclude derives the result from this node's verdicts and the failures that other nodes hold.
func (i *island) conclude(in *inputs, tally []policy.Opinion) {
	next := snapshot.Local{
		Down: map[string]bool{}, DownSince: i.borrow(in), Recovered: map[string]policy.Verdict{}, Passing: map[string]steer.Fallback{},
		Reach: map[string]policy.Reach{},
	}

	for id, v := range i.verdicts {
		switch agreed, _ := in.state.Verdicts.Get(id); {
		case v.Status == policy.Down && agreed.Status != policy.Down:
			next.DownSince[id] = v.Since
		case v.Status == policy.Up && !v.Alone && in.lag.For > 0 && (agreed.Status != policy.Up || agreed.Ramp != v.Ramp):
			next.Recovered[id] = v.Verdict
		}
	}

	if i.active(in) {
		i.addFlaky(in, next.DownSince)
	}
	for id := range next.DownSince {
		next.Down[id] = true
	}
	if len(next.Down) > 0 || i.active(in) {
		i.rankFallbacks(in, tally, &next)
	} else {
		clear(i.reachFell)
	}

	i.unsaved = i.unsaved || !maps.Equal(next.DownSince, i.result.DownSince)
	i.result = next
}

// addFlaky adds the failing checks that the leader last found to be down only by chance. Steering may serve those, and
// the node would not hear that one has died.
func (i *island) addFlaky(in *inputs, downSince map[string]int64) {
	for id, v := range in.state.Verdicts.Refs {
		if v.Status != policy.Down || v.Failures == nil || !v.Failures.Flaky || (in.lag.For < i.grace && !i.result.Down[id]) {
			continue
		}

		if at := in.list.PositionOf(id); at >= 0 {
			if votes := in.votesOn(at); !votes.up && votes.best().Status == policy.Down {
				downSince[id] = v.Since
			}
		}
	}
}

// judgeReach returns how far this node finds that the probes of a down check get, given the replicated verdict.
func (i *island) judgeReach(in *inputs, at int, v policy.Verdict) policy.Reach {
	id := in.list.Checks[at].ID
	if reach, ok := i.result.Reach[id]; ok {
		v.Reach = reach
	}
	v.ReachFellAt = max(v.ReachFellAt, i.reachFell[id])

	health.JudgeReach(&v, in.list.Checks, at, in.reports, in.clock)
	if v.ReachFellAt != 0 {
		i.reachFell[id] = v.ReachFellAt
	}
	return v.Reach
}

// rankFallbacks records how good a fallback the endpoint of each down check is. Without any opinion, it keeps its rank.
// tally may be nil.
func (i *island) rankFallbacks(in *inputs, tally []policy.Opinion, next *snapshot.Local) {
	others := find.Voters(in.state, in.self)
	for at := range in.list.Checks {
		c := &in.list.Checks[at]
		agreed, _ := in.state.Verdicts.Get(c.ID)
		if _, recovered := next.Recovered[c.ID]; !next.Down[c.ID] && (recovered || agreed.Status != policy.Down) {
			continue
		}

		if reach := i.judgeReach(in, at, agreed); reach != agreed.Reach {
			next.Reach[c.ID] = reach
		}

		v, own := agreed, i.verdicts[c.ID]
		votes := in.votesOn(at)
		alone := own != nil && own.Status == policy.Down && own.Alone
		disputed := alone && i.disputed(in, own, at)

		// Until the others have answered, a hold may rest only on the link that was broken.
		undecided := alone && votes.up && in.lag.Leaderless == 0 && !i.answered(in, others, c.Key)
		if own != nil && !disputed && !undecided {
			v = own.Verdict
		}

		best := votes.best().Status
		fenced := c.Monitor.Exclusive && v.Status == policy.Down && v.Waits != policy.WaitsForPenalty

		switch {
		case best == policy.Unknown && !disputed:
			if rank, ok := i.result.Passing[c.ID]; ok && in.abstaining {
				next.Passing[c.ID] = rank
			}
		case fenced || health.Held(v, c.Monitor, in.clock):
			next.Passing[c.ID] = steer.NoFallback
		case best == policy.Up || (tally != nil && tally[at].Status == policy.Up && votes.passing):
			next.Passing[c.ID] = steer.Passing
		case votes.others.Status == policy.Up || disputed || (votes.up && agreed.Status == policy.Up):
			next.Passing[c.ID] = steer.PassingElsewhere
		default:
			next.Passing[c.ID] = steer.NoFallback
		}
	}
}
