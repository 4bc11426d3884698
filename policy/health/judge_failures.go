package health

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/units"
)

const (
	// An unreliable target must stay well below the limit for firstWait. Each relapse doubles that.
	firstWait = units.Duration(time.Minute)
	maxWait   = units.Duration(30 * time.Minute)

	// probation is how long after regaining its clients, or last going down or up, a target's
	// next failure counts as a relapse.
	probation = units.Duration(5 * time.Minute)

	// neighbourWait is how long an endpoint that is down stays down once it is found unreliable. That is time enough to
	// measure its neighbours, so that it does not get its clients back in between.
	neighbourWait = units.Duration(30 * time.Second)
)

// neighbourhoodsInNeed returns the neighbourhoods in which clients avoid some endpoint.
func neighbourhoodsInNeed(s *policy.State, checks []policy.Check) map[string]bool {
	found := map[string]bool{}
	for id, v := range s.Verdicts.Refs {
		if !v.Failures.Impaired() {
			continue
		}
		at, ok := slices.BinarySearchFunc(checks, id, func(c policy.Check, id string) int { return strings.Compare(c.ID, id) })
		if ok && checks[at].Monitor.AvoidsUnreliable() {
			found[checks[at].Neighbourhood] = true
		}
	}
	return found
}

// Destinations returns the IDs of the checks whose failure rates the leader stores, because clients avoid a neighbour.
func Destinations(s *policy.State) map[string]bool {
	if len(s.PoolsInIncident()) == 0 {
		return nil
	}

	checks := s.Checks()
	inNeed, found := neighbourhoodsInNeed(s, checks), map[string]bool{}
	for i := range checks {
		if c := &checks[i]; inNeed[c.Neighbourhood] && c.Monitor.Signal == nil {
			found[c.ID] = true
		}
	}
	return found
}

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

// Tests of a vantage's opinion, for polls.
func suspects(o policy.FailureOpinion) bool        { return o.Recurring || doubts(o) }
func mayFailByChance(o policy.FailureOpinion) bool { return suspects(o) || o.Widespread }
func stillPasses(o policy.FailureOpinion) bool     { return o.Sampled && suspects(o) }
func doubts(o policy.FailureOpinion) bool          { return max(o.Endpoint, o.Pool) >= policy.Doubtful }
func doubtsEndpoint(o policy.FailureOpinion) bool  { return o.Endpoint >= policy.Doubtful }
func doubtsPool(o policy.FailureOpinion) bool      { return o.Pool >= policy.Doubtful }
func condemns(o policy.FailureOpinion) bool        { return max(o.Endpoint, o.Pool) == policy.Unreliable }
func condemnsPool(o policy.FailureOpinion) bool    { return o.Pool == policy.Unreliable }
func hasSteadyRate(o policy.FailureOpinion) bool   { return o.Sampled && !doubts(o) }
func trusts(o policy.FailureOpinion) bool          { return o.Endpoint == policy.Reliable && !doubtsPool(o) }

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

// trusted reports whether most vantages find a check reliable.
func (b *ballotBox) trusted(check int) bool {
	return b.poll(check, monitor.Quorum{}, func(o policy.FailureOpinion) bool { return !trusts(o) }) == policy.Up
}

// poolTrusted reports whether most vantages find a check's pool reliable.
func (b *ballotBox) poolTrusted(check int) bool {
	return b.poll(check, monitor.Quorum{}, func(o policy.FailureOpinion) bool { return o.Pool != policy.Reliable }) == policy.Up
}

// medianRate returns the median failure rate of a check, or of its pool, among the vantages that hold an opinion.
// settled reports whether most of them have settled.
func (b *ballotBox) medianRate(check int, ofPool bool, holds func(policy.FailureOpinion) bool) (rate int, settled bool) {
	var rates []int
	unsettled := 0
	for _, i := range b.voters(check) {
		o := b.failureOpinion(i, check)
		if !holds(o) {
			continue
		}
		if ofPool {
			o.Rate = o.PoolRate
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

// passesSometimes reports whether some vantage has seen a check pass a probe while others failed.
func (b *ballotBox) passesSometimes(check int) bool {
	return slices.ContainsFunc(b.voters(check), func(i int32) bool {
		list := b.reports[i]
		if check >= len(list) {
			return false
		}

		o := &list[check]
		passedLast := (o.Status == policy.Up && o.Against == 0) || (o.Status == policy.Down && o.Against > 0)
		return passedLast || o.Failures.Recurring
	})
}

// inDoubt reports whether a check that is down may be unreliable: a quorum suspects that, or one vantage does while
// another is still in its first run of failures.
func (b *ballotBox) inDoubt(check int) bool {
	undecided := slices.ContainsFunc(b.voters(check), func(i int32) bool {
		o := b.failureOpinion(i, check)
		return o.Sampled && !suspects(o) && b.reports[i][check].Status == policy.Down
	})
	return b.agree(check, suspects) || (undecided && b.anyHolds(check, suspects))
}

// judgeSteadily is like Judge, but keeps an endpoint that fails intermittently from going down and up by chance, if its
// monitor avoids unreliable endpoints:
//   - One that is down stays down while it is in doubt.
//   - Once it is known to be unreliable it is up, and steering decides whether there is a better place for its clients.
//   - While its neighbours fail too, it stays up until that is known.
//
// A vantage that sees it fail steadily always counts. Database servers with roles are exempt, because their status
// decides where the writers go.
func (b *ballotBox) judgeSteadily(prev policy.Verdict, check int, rule Rule, now int64) (v policy.Verdict, differs bool) {
	c, f := &b.checks[check], prev.Failures
	if !c.Monitor.AvoidsUnreliable() || c.Monitor.ObservesRoles() || !b.anyHolds(check, mayFailByChance) {
		return Judge(prev, *c, b.ballotsFor(check), rule, now)
	}

	known := f.Unreliable() && (prev.Status != policy.Down || elapsed(f.Since, now) >= neighbourWait)
	held := !known && prev.Status == policy.Down && b.inDoubt(check)
	passes := b.passesSometimes(check)
	byChance := func(o policy.FailureOpinion) bool {
		if prev.Status != policy.Up {
			return known && doubtsEndpoint(o)
		}
		return o.Sampled && ((known && suspects(o)) || (passes && o.Widespread))
	}

	ballots := b.ballotsFor(check)
	for k, i := range b.voters(check) {
		if ballots[k].Status == policy.Down && byChance(b.failureOpinion(i, check)) {
			ballots[k].Status = policy.Up
		}
	}

	v, differs = Judge(prev, *c, ballots, rule, now)
	if held && v.Status == policy.Up {
		waiting := prev
		waiting.Waits = policy.WaitsForPenalty
		waiting.Revision, waiting.Ballots = v.Revision, v.Ballots
		if verdictChanged(prev, waiting) {
			return waiting, true
		}
		return prev, false
	}
	return v, differs
}

// judgeFailures returns the next failure verdict on a check whose verdict is otherwise v. It returns v.Failures itself
// if that has not changed. needed reports whether a neighbour's clients need somewhere to go.
func (b *ballotBox) judgeFailures(v *policy.Verdict, check int, needed bool, now int64) *policy.FailureVerdict {
	prev := v.Failures
	if v.Status == policy.Unknown || (prev == nil && !needed && !b.anyHolds(check, suspects)) {
		return prev
	}

	var f policy.FailureVerdict
	if prev != nil {
		f = *prev
	}

	m := &b.checks[check].Monitor
	switch {
	case b.agree(check, condemns):
		b.condemn(&f, check, now)
	case f.State == policy.StateProbation && v.Status == policy.Down && b.inDoubt(check):
		// An overloaded target recovers as soon as it is down, before there is good evidence of its relapse.
		b.condemn(&f, check, now)
	case f.Unreliable() && v.Status == policy.Down && !m.AvoidsUnreliable() && b.poll(check, m.Quorum, doubts) == policy.Up:
		return nil // it is simply down
	case f.Unreliable():
		b.awaitCalm(&f, check, now)
	case f.State == policy.StateProbation:
		f.Ramp = max(f.Ramp, rampPercent(m.Ramp, elapsed(f.Since, now)))
	case !needed:
		return nil
	case prev == nil && !b.trusted(check):
		return nil
	case prev == nil:
		f = policy.FailureVerdict{State: policy.StateReliable, Since: now, Ramp: 100}
	}

	if f.State == policy.StateProbation && (!m.AvoidsUnreliable() || elapsed(max(f.Since, v.Since), now) >= m.Ramp+probation) {
		if !needed {
			return nil
		}
		f = policy.FailureVerdict{State: policy.StateReliable, Since: now, Rate: f.Rate, Ramp: 100}
	}

	// The rate of a vantage in doubt rests on few probes. If no other has one, the stored rate stands.
	if !f.Impaired() && b.anyHolds(check, hasSteadyRate) {
		rate, _ := b.medianRate(check, false, hasSteadyRate)
		f.Rate = steadyRate(f.Rate, rate, m.FailureLimit())
	}

	f.Flaky = f.Unreliable() && v.Status == policy.Down && m.AvoidsUnreliable() && !m.ObservesRoles() && b.agree(check, stillPasses)
	if prev != nil && f == *prev {
		return prev
	}
	return new(f)
}

// condemn updates the verdict on a check that a quorum finds unreliable.
func (b *ballotBox) condemn(f *policy.FailureVerdict, check int, now int64) {
	switch f.State {
	case policy.StateUnreliable:
	case policy.StateProbation:
		*f = policy.FailureVerdict{State: policy.StateUnreliable, Since: now, Began: f.Began, Pool: f.Pool, Wait: min(2*f.Wait, maxWait)}
	default:
		*f = policy.FailureVerdict{State: policy.StateUnreliable, Since: now, Began: now, Wait: firstWait}
	}

	f.Calm = 0
	switch {
	case b.agree(check, condemnsPool):
		f.Pool = true
	case f.Pool && b.poolTrusted(check):
		f.Pool = false // the rest of the pool has recovered
	}

	ofPool := f.Pool && b.agree(check, doubtsPool)
	rate, settled := b.medianRate(check, ofPool, doubts)
	if settled && !f.Settled {
		f.Rate, f.Settled = rate, true
	}

	// An overloaded pool looks better than it is as soon as its clients leave, so only a settled rate may fall, and never
	// below the limit.
	if !settled {
		rate = max(rate, f.Rate)
	}
	limit := b.checks[check].Monitor.FailureLimit()
	f.Rate = max(steadyRate(f.Rate, rate, limit), int(limit))
}

// awaitCalm updates the verdict on an unreliable check that no quorum finds so any more, and ends it after its wait.
func (b *ballotBox) awaitCalm(f *policy.FailureVerdict, check int, now int64) {
	m := &b.checks[check].Monitor
	switch {
	case b.agree(check, doubts):
		f.Calm = 0
	case f.Pool && !b.poolTrusted(check), !f.Pool && !b.trusted(check):
	case f.Calm == 0:
		f.Calm = now
	case elapsed(f.Calm, now) >= f.Wait:
		f.State, f.Since = policy.StateProbation, now
		f.Calm, f.Settled = 0, false
		f.Ramp = rampPercent(m.Ramp, 0)
	}
}

// steadyRate returns measured if it differs clearly from stored, and otherwise stored, to keep noise out of the log.
func steadyRate(stored, measured int, limit units.Percent) int {
	if step := max(1, int(limit)/4, stored/5); measured >= stored+step || measured <= stored-step {
		return measured
	}
	return stored
}
