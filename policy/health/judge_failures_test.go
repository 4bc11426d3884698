package health

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// setFailureOpinions gives all vantages the same opinion of the failure rate of the first check.
func setFailureOpinions(reports []VantageReport, reliability policy.Reliability, rate uint8) {
	for _, r := range reports {
		r.Opinions[0].Failures = policy.FailureOpinion{Endpoint: reliability, Sampled: true, Rate: rate}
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

func TestFailureRatesNeverKeepAnEndpointUp(t *testing.T) {
	s, checks, reports, rule := uniformCluster(1, policy.Down)
	s.Feature = feature.Latest
	checks[0].Monitor.MaxFailureRate = new(units.Percent(20))
	setFailureOpinions(reports, policy.Unreliable, 50)

	unreliable := &policy.FailureVerdict{State: policy.StateUnreliable, Rate: 50}
	s.Verdicts.Set(checks[0].ID, policy.Verdict{Check: checks[0].ID, Status: policy.Up, Revision: 1, Ramp: 100, Failures: unreliable})
	if edges := Step(s, checks, reports, rule, 1); len(edges) != 1 || edges[0].Status != policy.Down {
		t.Errorf("all vantages vote down, and the changes are %+v", edges)
	}
}

func TestFlakyOrDead(t *testing.T) {
	passes := policy.FailureVote{Sampled: true, Recurring: true}
	failedFour := policy.FailureVote{Sampled: true}
	var failedTen policy.FailureVote

	for name, c := range map[string]struct {
		votes [3]policy.FailureVote
		flaky bool
	}{
		"one vantage saw it pass":        {[3]policy.FailureVote{passes, failedFour, failedFour}, true},
		"all saw it fail four times":     {[3]policy.FailureVote{failedFour, failedFour, failedFour}, false},
		"a quorum saw it fail ten times": {[3]policy.FailureVote{passes, failedTen, failedTen}, false},
	} {
		_, checks, reports, rule := uniformCluster(1, policy.Down)
		checks[0].Monitor.MaxFailureRate = new(units.Percent(20))
		for i, vote := range c.votes {
			reports[i].Opinions[0].Failures.FailureVote = vote
		}

		v := policy.Verdict{Status: policy.Down, Failures: &policy.FailureVerdict{State: policy.StateUnreliable, Rate: 50}}
		if f := newBallotBox(rule, checks, reports).judgeFailures(&v, 0, true, 1); f.Flaky != c.flaky {
			t.Errorf("%s: flaky is %v, want %v", name, f.Flaky, c.flaky)
		}
	}
}

func TestFlakyEndpointsCountForDownWhen(t *testing.T) {
	for level, want := range map[int]bool{feature.FailureRates: false, feature.ServerRates: true} {
		s := domainState(1)
		s.Feature = level
		flaky := &policy.FailureVerdict{State: policy.StateUnreliable, Flaky: true}
		s.Verdicts.Set("p0/e@m", policy.Verdict{Check: "p0/e@m", Status: policy.Down, Failures: flaky})

		if down := DownDomains(s, nil); (len(down) > 0) != want {
			t.Errorf("at level %d, these domains are down: %v", level, down)
		}
	}
}

func TestAdviceForTimeoutsFromAfar(t *testing.T) {
	for name, c := range map[string]struct {
		cause   monitor.Cause
		latency uint32 // at the vantage that sees no failures
		want    string
	}{
		"timeouts from afar":  {monitor.CauseTimeout, 2, "lengthen the timeout"},
		"errors from afar":    {monitor.CauseStatus, 2, "set maxFailureRate"},
		"all are equally far": {monitor.CauseTimeout, 400, "set maxFailureRate"},
	} {
		s, checks, reports, rule := uniformCluster(1, policy.Up)
		s.Feature = feature.Latest

		setFailureOpinions(reports[:1], policy.Reliable, 0)
		reports[0].Opinions[0].Cause = monitor.CauseNone
		reports[0].Opinions[0].Latency = c.latency

		setFailureOpinions(reports[1:], policy.Unreliable, 30)
		for _, r := range reports[1:] {
			r.Opinions[0].Cause = c.cause
			r.Opinions[0].Latency = 500
		}

		incident := policy.Incident{FailureVerdict: Step(s, checks, reports, rule, 1)[0].Failures}
		if got := incident.Effect(); !strings.Contains(got, c.want) {
			t.Errorf("%s: got the advice %q, want %q", name, got, c.want)
		}
	}
}
