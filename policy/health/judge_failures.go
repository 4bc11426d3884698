package health

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

const (
	// An unreliable target must pass its probes for firstWait. Each relapse doubles that.
	firstWait = units.Duration(time.Minute)
	maxWait   = units.Duration(30 * time.Minute)

	// probation is how long after regaining its clients, or last going down or up, a target's
	// next failure counts as a relapse.
	probation = units.Duration(5 * time.Minute)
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

// judgeFailures returns the next failure verdict on a check whose verdict is otherwise v, by the table in DESIGN.md. It
// returns v.Failures itself if that has not changed. needed reports whether a neighbour's clients need somewhere to go.
func (b *ballotBox) judgeFailures(v *policy.Verdict, check int, needed bool, now int64) *policy.FailureVerdict {
	prev := v.Failures
	if v.Status == policy.Unknown || (prev == nil && !needed && !b.anyHolds(check, isUnreliable)) {
		return prev
	}

	f := policy.FailureVerdict{State: policy.StateReliable, Since: now, Ramp: 100}
	if prev != nil {
		f = *prev
	}

	m, down := &b.checks[check].Monitor, v.Status == policy.Down
	switch {
	case b.agree(check, isUnreliable):
		b.markUnreliable(&f, check, now)
	case down && (f.State == policy.StateProbation || b.anyHolds(check, isUnreliable)) && b.agree(check, isDoubtful):
		// Going down is evidence too. An overloaded target recovers as soon as it is down, and gives no more.
		b.markUnreliable(&f, check, now)
	case f.Unreliable() && down && !m.AvoidsUnreliable() && b.poll(check, m.Quorum, eitherIsDoubtful) == policy.Up:
		return nil // it is simply down
	case f.Unreliable():
		b.awaitRecovery(&f, check, now)
	case f.State == policy.StateProbation && m.AvoidsUnreliable() && elapsed(max(f.Since, v.Since), now) < m.Ramp+probation:
		f.Ramp = max(f.Ramp, rampPercent(m.Ramp, elapsed(f.Since, now)))
	case !needed || down || (prev == nil && !b.mostHold(check, isReliable)):
		return nil
	case f.State == policy.StateProbation:
		f = policy.FailureVerdict{State: policy.StateReliable, Since: now, Rate: f.Rate, Ramp: 100}
	}

	if f.Recovering() && !down && b.rule.RecoveredUnderLoad[v.Check] {
		f.Ramp = 100
	}

	// The rate of a vantage in doubt rests on few probes. If no other has one, the stored rate stands.
	if !f.Unreliable() && !f.Impaired() && b.anyHolds(check, hasLowRate) {
		rate, _ := b.medianRate(check, hasLowRate)
		f.Rate = dampedRate(f.Rate, rate, m.FailureLimit())
	}

	// Below feature.ServerRates, flaky endpoints would keep downWhen and panicThreshold from acting.
	mayBeFlaky := m.AvoidsUnreliable() && !m.ObservesRoles() && !b.rule.legacyRates
	f.Flaky = f.Unreliable() && down && mayBeFlaky && b.passesSomeProbes(check)
	if prev != nil && f == *prev {
		return prev
	}
	return new(f)
}

// markUnreliable updates the verdict on a check that a quorum finds unreliable.
func (b *ballotBox) markUnreliable(f *policy.FailureVerdict, check int, now int64) {
	switch f.State {
	case policy.StateUnreliable:
		f.Calm, f.Ramp = 0, 0
	case policy.StateProbation:
		*f = policy.FailureVerdict{State: policy.StateUnreliable, Since: now, Began: f.Began, Pool: f.Pool, Wait: min(2*f.Wait, maxWait)}
	default:
		*f = policy.FailureVerdict{State: policy.StateUnreliable, Since: now, Began: now, Wait: firstWait}
	}

	switch {
	case b.agree(check, poolIsUnreliable):
		f.Pool = true
	case f.Pool && b.mostHold(check, poolIsReliable):
		f.Pool = false // the rest of the pool has recovered
	}

	rate, settled := b.medianRate(check, isDoubtful)
	f.Rate = dampedRate(f.Rate, rate, b.checks[check].Monitor.FailureLimit())
	f.Settled = f.Settled || settled

	if f.Distant { // latencies and causes vary from probe to probe, and would fill the log
		f.Distant = b.anyHolds(check, hasLowRate)
	} else {
		f.Distant = b.failsOnlyAfar(check) && b.failsByTimeouts(check)
	}
}

// awaitRecovery updates the verdict on an unreliable check that no quorum finds so any more, and ends it after its wait.
func (b *ballotBox) awaitRecovery(f *policy.FailureVerdict, check int, now int64) {
	switch {
	case b.agree(check, isUnsampled):
		f.Calm = 0 // it is dead, or its probes have only just begun
	case f.Calm == 0 && b.anyHolds(check, isUnreliable) && b.agree(check, isDoubtful):
	case f.Calm == 0 && b.anyHolds(check, isSampled):
		f.Calm, f.Settled = now, false
	case f.Calm != 0 && elapsed(f.Calm, now) >= f.Wait && b.mostHold(check, isReliable):
		f.State, f.Since, f.Calm = policy.StateProbation, now, 0
		f.Ramp = max(f.Ramp, rampPercent(b.checks[check].Monitor.Ramp, 0))
	}
}

// dampedRate returns measured if it differs clearly from stored, and otherwise stored, to keep noise out of the log.
func dampedRate(stored, measured int, limit units.Percent) int {
	if step := max(1, int(limit)/4, stored/10); measured >= stored+step || measured <= stored-step {
		return measured
	}
	return stored
}
