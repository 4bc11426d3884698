package drill

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// stagedRun returns a run that restores the pool us at a given second, before it drains the pool eu.
func stagedRun(restored int) policy.Drill {
	r := policy.Drill{ID: "d17", Plan: policy.DrillPlan{Name: "stages", RTO: units.Duration(2 * time.Minute)}, Phase: policy.DrillDone, EndedAt: at(100)}
	add := func(step policy.DrillStep, kind string, from, to int, controls ...string) {
		r.Steps = append(r.Steps, policy.DrillStepRun{
			DrillStep: step, Kind: kind, Group: len(r.Steps), State: policy.StepDone, StartedAt: at(from), EndedAt: at(to),
			Controls: controls, Restored: controls != nil,
		})
		r.Plan.Steps = append(r.Plan.Steps, step)
	}

	add(policy.DrillStep{Name: "us", Drain: []string{"pool/us"}}, policy.StepDrain, 1, 1, "c1")
	add(policy.DrillStep{Window: true}, policy.StepWindow, 1, restored)
	add(policy.DrillStep{Restore: "us"}, policy.StepRestore, restored, restored)
	add(policy.DrillStep{Name: "eu", Drain: []string{"pool/eu"}}, policy.StepDrain, 40, 40, "c2")
	add(policy.DrillStep{Window: true}, policy.StepWindow, 40, 72)
	add(policy.DrillStep{Restore: "eu"}, policy.StepRestore, 90, 90)
	return r
}

func TestReportOfStagesWithRestores(t *testing.T) {
	d := policy.Departures{Items: []policy.Departure{
		departure("endpoint/eu/a", "drain", "control/c2", 50, 40), departure("endpoint/us/a", "drain", "control/c1", 40, 1),
	}}

	r := stagedRun(35)
	v := AddNodeReports(Report(&r), &r, d)
	if v.At.Closed != at(72) || v.At.Restored != at(90) || v.At.Recovered != 0 || TargetResult(&v) != TargetMet {
		t.Errorf("the target is %s, with the times %+v", TargetResult(&v), v.At)
	}

	r = stagedRun(20)
	if v := AddNodeReports(Report(&r), &r, d); TargetResult(&v) != TargetNotMeasured {
		t.Errorf("the target is %s, although the first pool returned before its window closed", TargetResult(&v))
	}
}

// The clients of a restored target have not stayed behind.
func TestRestoredStageIsNotOut(t *testing.T) {
	s, r := policy.NewState(), stagedRun(35)
	for _, name := range []string{"eu", "us"} {
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Endpoints: []policy.Endpoint{{Name: "a"}}}})
	}

	if got := EndpointsOutAt(s, &r, at(72)); !slices.Equal(got, []string{"endpoint/eu/a"}) {
		t.Errorf("got %q, want only endpoint/eu/a", got)
	}
}
