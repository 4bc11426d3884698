package health

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// TimeToChange returns the minimum time until each check's verdict can change, given the samples that already contradict it.
// Each missing sample takes one interval, or the confirm spacing (gdnsd's rule, applied to a quorum). Checks without
// contradicting samples are omitted, since the monitor's fall and rise give their time. Only the checks whose index is
// set in only are considered.
func TimeToChange(s *policy.State, checks []policy.Check, only []bool, reports []VantageReport, rule Rule) map[string]units.Duration {
	if !rule.Reachable {
		return nil // verdicts are frozen
	}

	var near map[string]units.Duration
	box := newBallotBox(rule, checks, reports)
	for i := range checks {
		if !only[i] {
			continue
		}

		v, _ := s.Verdicts.Get(checks[i].ID)
		if samples, ok := box.samplesUntilChange(i, v.Status, checks[i].Monitor); ok {
			if near == nil {
				near = map[string]units.Duration{}
			}
			spacing := checks[i].Monitor.Interval
			if v.Status == policy.Up {
				spacing = checks[i].Monitor.FailureSpacing()
			}
			near[checks[i].ID] = spacing * units.Duration(samples)
		}
	}

	return near
}

// samplesUntilChange returns how many more samples a verdict needs to change. ok is false if that is still the
// monitor's full fall or rise.
func (b *ballotBox) samplesUntilChange(check int, verdict policy.Status, m monitor.Monitor) (n int, ok bool) {
	full := m.Fall
	switch verdict {
	case policy.Unknown:
		return 0, false
	case policy.Down:
		full = m.Rise
	}

	var left []int // samples that each voter needs before it contradicts the verdict
	for _, i := range b.voters(check) {
		if list := b.reports[i]; check < len(list) && list[check].Status != policy.Unknown {
			o := &list[check]
			switch {
			case o.Status != verdict:
				left = append(left, 0)
			default:
				left = append(left, max(0, full-int(o.Against)))
			}
		}
	}

	votes := len(left)
	if votes == 0 {
		return 0, false
	}

	need := min(max(1, m.Quorum.Need(votes)), votes)
	if verdict == policy.Down && !m.Quorum.Majority() {
		need = votes - need + 1 // it goes up once too few vote down
	}

	slices.Sort(left)
	n = max(1, left[need-1]) // a quorum that already agrees is about to be recorded
	return n, n < full
}
