package notify

import (
	"context"
	"net"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

func TestNoticeNamesPlan(t *testing.T) {
	s := newScenario(t)
	s.step(setVerdict("eu", policy.Up))
	s.step(func(next *policy.State) {
		next.Feature = feature.Failovers
		steps := []policy.DrillStep{{Drain: []string{"region/us"}}, {Webhook: new(policy.DrillWebhook)}}
		next.DrillPlans.Set("leave", policy.Object[policy.DrillPlan]{Spec: policy.DrillPlan{Name: "leave", Steps: steps}})
	})

	const want = "meridian failover start leave"
	if text := s.step(setVerdict("us", policy.Down), "pool/us down", "region/us down"); strings.Count(text, want) != 2 {
		t.Errorf("want %q for the pool and the region, got:\n%s", want, text)
	}
}

func TestOnlyRefusedCallsHadNoEffect(t *testing.T) {
	for _, tc := range []struct {
		attempt attempt
		want    bool
	}{
		{attempt{code: 400}, true},
		{attempt{code: 409}, false},
		{attempt{code: 504}, false},
		{attempt{err: &net.OpError{Op: "dial"}}, true},
		{attempt{err: &net.OpError{Op: "read"}}, false},
		{attempt{err: context.DeadlineExceeded}, false},
	} {
		if got := tc.attempt.turnedAway(); got != tc.want {
			t.Errorf("turnedAway of %#v = %v, want %v", tc.attempt, got, tc.want)
		}
	}
}

func TestPagesNameAStalledFailover(t *testing.T) {
	s := newScenario(t)
	s.step(setVerdict("eu", policy.Up))
	s.step(func(next *policy.State) {
		stalled := policy.DrillStepRun{Name: "quiet", State: policy.StepRunning, Awaits: "a log"}
		next.Drills.Set("d7", policy.Drill{ID: "d7", Real: true, Practice: true, Steps: []policy.DrillStepRun{stalled}})
	})

	const want = "waits for a log. To go on without it: meridian failover skip d7 --step quiet"
	if text := s.step(setVerdict("us", policy.Down), "pool/us down", "region/us down"); strings.Count(text, want) != 2 {
		t.Errorf("want %q for the pool and the region, got:\n%s", want, text)
	}
}

func TestAwaitedApprovalUpdatesTheOpenPage(t *testing.T) {
	s := newShift(t, 1, notification.Route{})
	setRun := func(id, state string) {
		s.change(func(next *policy.State) {
			step := policy.DrillStepRun{Kind: policy.StepApproval, State: state}
			plan := policy.DrillPlan{Name: "leave", Evacuate: []string{"region/us"}}
			next.Drills.Set(id, policy.Drill{ID: id, Real: true, Practice: true, Actor: "user/anna", Plan: plan, Steps: []policy.DrillStepRun{step}})
		})
	}

	setRun("d6", policy.StepRunning)
	s.wait(60)
	setRun("d6", policy.StepDone)

	s.set(policy.Down, "us", 0, 1)
	opened := s.pass(60)

	setRun("d7", policy.StepRunning)
	if got := s.pass(600); len(got) != 1 || len(opened) != 1 || len(s.open) != 1 {
		t.Fatalf("after %q, the receiver got %q, want one update of one page", opened, got)
	}
	s.says("region/us", "somebody other than user/anna runs: meridian failover approve d7")

	setRun("d7", policy.StepDone)
	s.wait(60)
}
