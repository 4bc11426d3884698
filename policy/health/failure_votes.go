package health

import (
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// failureOpinion returns a vantage's opinion of the failure rate of a check.
func (b *ballotBox) failureOpinion(vantage int32, check int) (o policy.FailureOpinion) {
	if list := b.reports[vantage]; check < len(list) {
		return list[check].Failures
	}
	return o
}

// anyHolds reports whether some vantage holds an opinion of a check.
func (b *ballotBox) anyHolds(check int, holds func(policy.FailureOpinion) bool) bool {
	return slices.ContainsFunc(b.voters(check), func(i int32) bool { return holds(b.failureOpinion(i, check)) })
}

// These functions test one vantage's opinion of an endpoint. Doubtful includes unreliable.

func isSampled(o policy.FailureOpinion) bool    { return o.Sampled }
func isUnsampled(o policy.FailureOpinion) bool  { return !o.Sampled }
func isReliable(o policy.FailureOpinion) bool   { return o.Endpoint == policy.Reliable }
func isDoubtful(o policy.FailureOpinion) bool   { return o.Endpoint >= policy.Doubtful }
func isUnreliable(o policy.FailureOpinion) bool { return o.Endpoint == policy.Unreliable }
func hasLowRate(o policy.FailureOpinion) bool   { return o.Sampled && !isDoubtful(o) }

// These functions test its opinion of the endpoint's pool.

func poolIsReliable(o policy.FailureOpinion) bool   { return o.Pool == policy.Reliable }
func poolIsUnreliable(o policy.FailureOpinion) bool { return o.Pool == policy.Unreliable }
func eitherIsDoubtful(o policy.FailureOpinion) bool {
	return max(o.Endpoint, o.Pool) >= policy.Doubtful
}

// poll counts the vantages for which against is true as voting down, and the others as voting up, and returns the
// result under a quorum.
func (b *ballotBox) poll(check int, q monitor.Quorum, against func(policy.FailureOpinion) bool) policy.Status {
	e := b.electorate(check)
	ballots := b.ballots[:0]
	for _, i := range e.voters {
		ballot := b.blank[i]
		if list := b.reports[i]; check < len(list) && (list[check].Status != policy.Unknown || list[check].Failures.Sampled) {
			ballot.Status, ballot.Absent = policy.Up, ""
			if against(list[check].Failures) {
				ballot.Status = policy.Down
			}
		}
		ballots = append(ballots, ballot)
	}

	b.ballots = ballots
	e.deferToAssigned(ballots)
	rule := Rule{reduced: e.reduced}
	return countVotes(ballots, rule.quorum(q, ballots))
}

// agree reports whether the monitor's quorum holds an opinion against a check.
func (b *ballotBox) agree(check int, against func(policy.FailureOpinion) bool) bool {
	return b.poll(check, b.checks[check].Monitor.Quorum, against) == policy.Down
}

// mostHold reports whether most vantages hold an opinion in favor of a check.
func (b *ballotBox) mostHold(check int, holds func(policy.FailureOpinion) bool) bool {
	return b.poll(check, monitor.Quorum{}, func(o policy.FailureOpinion) bool { return !holds(o) }) == policy.Up
}

// medianRate returns the median failure rate of a check among the vantages that hold an opinion.
// settled reports whether most of them have settled.
func (b *ballotBox) medianRate(check int, holds func(policy.FailureOpinion) bool) (rate int, settled bool) {
	var rates []int
	unsettled := 0
	for _, i := range b.voters(check) {
		o := b.failureOpinion(i, check)
		if !holds(o) {
			continue
		}
		if !o.Settled {
			unsettled++
		}
		rates = append(rates, int(o.Rate))
	}

	if len(rates) == 0 {
		return 0, false
	}
	slices.Sort(rates)
	return rates[(len(rates)-1)/2], 2*unsettled < len(rates)
}

// failsOnlyAfar reports whether a check works for a vantage whose probes take under half as long as those of every
// vantage that doubts it.
func (b *ballotBox) failsOnlyAfar(check int) bool {
	var working, failing uint32 = math.MaxUint32, math.MaxUint32 // the lowest latencies
	for _, i := range b.voters(check) {
		list := b.reports[i]
		if check >= len(list) || list[check].Latency == 0 {
			continue
		}

		switch o := &list[check]; {
		case isDoubtful(o.Failures):
			failing = min(failing, o.Latency)
		case o.Status == policy.Up && o.Failures.Sampled && (o.Failures.Rate == 0 || isReliable(o.Failures)):
			working = min(working, o.Latency)
		}
	}
	return working < failing/2
}

// failsByTimeouts reports whether some vantage's last probe of a check timed out, and none failed in another way.
func (b *ballotBox) failsByTimeouts(check int) (found bool) {
	for _, list := range b.reports {
		if check >= len(list) || list[check].Cause == monitor.CauseNone {
			continue
		}
		if list[check].Cause != monitor.CauseTimeout {
			return false
		}
		found = true
	}
	return found
}

// passesSomeProbes reports whether a check that is down is still alive. It is dead after steadyRun failures in a row,
// which a quorum may have seen each by itself, or all vantages together.
func (b *ballotBox) passesSomeProbes(check int) bool {
	if b.poll(check, b.checks[check].Monitor.Quorum, isUnsampled) != policy.Up {
		return false
	}

	failures := 0
	for _, i := range b.voters(check) {
		list := b.reports[i]
		if check >= len(list) || list[check].Status == policy.Unknown {
			continue
		}

		if o := &list[check]; o.Status == policy.Up || o.Against > 0 || o.Failures.Recurring {
			return true
		}
		failures += countedRun
	}
	return failures < steadyRun
}
