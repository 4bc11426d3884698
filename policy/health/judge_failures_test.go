package health

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/units"
)

// setFailureOpinions gives all vantages the same opinion of the failure rate of the first check.
func setFailureOpinions(reports []VantageReport, reliability policy.Reliability, rate uint8) {
	for _, r := range reports {
		r.Opinions[0].Failures = policy.FailureOpinion{FailureVote: policy.FailureVote{Endpoint: reliability, Sampled: true}, Rate: rate}
	}
}

func TestDoubtDoesNotImproveADestination(t *testing.T) {
	for _, c := range []struct {
		reliability policy.Reliability
		rate        uint8
		want        int
	}{
		{policy.Doubtful, 40, 15},
		{policy.Reliable, 2, 2},
	} {
		_, checks, reports, rule := uniformCluster(1, policy.Up)
		setFailureOpinions(reports, c.reliability, c.rate)

		v := policy.Verdict{Status: policy.Up, Failures: &policy.FailureVerdict{State: policy.StateReliable, Rate: 15, Ramp: 100}}
		got := newBallotBox(rule, checks, reports).judgeFailures(&v, 0, true, 1)
		if got == nil || got.Rate != c.want {
			t.Errorf("measured %d%%: the verdict is %+v, want a rate of %d%%", c.rate, got, c.want)
		}
	}
}

func TestFailureRateDoesNotDelayDatabaseFailover(t *testing.T) {
	for role, want := range map[string]policy.Status{"": policy.Up, monitor.RoleObserve: policy.Down} {
		_, checks, reports, rule := uniformCluster(1, policy.Down)
		checks[0].Monitor = monitor.Monitor{Postgres: &monitor.DatabaseCheck{Role: role}, MaxFailureRate: new(units.Percent(20))}
		setFailureOpinions(reports, policy.Unreliable, 50)

		prev := policy.Verdict{Check: checks[0].ID, Status: policy.Up, Revision: 1, Ramp: 100}
		prev.Failures = &policy.FailureVerdict{State: policy.StateUnreliable, Rate: 50}
		if v, _ := newBallotBox(rule, checks, reports).judgeSteadily(prev, 0, rule, 1); v.Status != want {
			t.Errorf("role %q: the server is %v, want %v", role, v.Status, want)
		}
	}
}

func TestDownByChance(t *testing.T) {
	recurring := policy.FailureVote{Sampled: true, Recurring: true}
	widespread := policy.FailureVote{Sampled: true, Recurring: true, Widespread: true}
	unreliable := &policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Rate: 50}
	for name, c := range map[string]struct {
		known *policy.FailureVerdict
		vote  policy.FailureVote
		want  policy.Status
	}{
		"the neighbours are well":        {nil, recurring, policy.Down},
		"the neighbours fail too":        {nil, widespread, policy.Up},
		"a clean outage among them":      {nil, policy.FailureVote{Sampled: true, Widespread: true}, policy.Down},
		"a server of an unreliable pool": {unreliable, policy.FailureVote{Sampled: true, Pool: policy.Unreliable}, policy.Up},
		"that server fails steadily":     {unreliable, policy.FailureVote{Pool: policy.Unreliable}, policy.Down},
	} {
		_, checks, reports, rule := uniformCluster(1, policy.Down)
		checks[0].Monitor.MaxFailureRate = new(units.Percent(20))
		for _, r := range reports {
			r.Opinions[0].Failures.FailureVote = c.vote
		}

		prev := policy.Verdict{Check: checks[0].ID, Status: policy.Up, Revision: 1, Ramp: 100, Failures: c.known}
		if v, _ := newBallotBox(rule, checks, reports).judgeSteadily(prev, 0, rule, 1); v.Status != c.want {
			t.Errorf("%s: the server is %v, want %v", name, v.Status, c.want)
		}
	}
}

func TestOnlyDeadEndpointsCountForDownWhen(t *testing.T) {
	for _, passes := range []bool{true, false} {
		_, checks, reports, rule := uniformCluster(1, policy.Down)
		checks[0].Monitor.MaxFailureRate = new(units.Percent(20))
		for _, r := range reports {
			r.Opinions[0].Failures.FailureVote = policy.FailureVote{Sampled: passes, Pool: policy.Unreliable}
		}

		v := policy.Verdict{Check: "p0/e@m", Status: policy.Down}
		v.Failures = newBallotBox(rule, checks, reports).judgeFailures(&v, 0, true, 1)
		s := domainState(1)
		s.Verdicts.Set(v.Check, v)
		if down := DownDomains(s, nil); (len(down) == 0) != passes {
			t.Errorf("passes some probes: %v; the domains that are down: %v", passes, down)
		}
	}
}
