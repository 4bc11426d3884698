package drill

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

func TestUntilBelowWaitsForTheLeader(t *testing.T) {
	plan := policy.DrillPlan{Name: "leave", Steps: []policy.DrillStep{{Name: "quiet", UntilBelow: "1%"}}}
	if level := (&policy.Config{DrillPlans: []policy.DrillPlan{plan}}).Feature(); level != feature.Tail {
		t.Errorf("the plan needs level %d", level)
	}

	s := policy.NewState()
	s.Feature = feature.Tail
	r := policy.Drill{ID: "d1", Plan: plan, Steps: plan.Compile(), StartedAt: 1, ExpiresAt: int64(time.Hour)}
	r.Steps[0].State = policy.StepDone // preflight

	started, _ := Next(s, r, 1)
	if _, due := Next(s, started.Run, int64(14*time.Minute)); due || len(PendingSteps(&started.Run)) != 1 {
		t.Errorf("the step does not wait: %+v", started.Run.Steps[1])
	}
	if late, _ := Next(s, started.Run, int64(16*time.Minute)); late.Run.Code != CodeTimeout {
		t.Errorf("without a result, the run ends with %q", late.Run.Code)
	}
	if done, _ := RecordResult(s, started.Run, 2, 1, Result{}); done.Run.Steps[1].State != policy.StepDone {
		t.Errorf("after the result: %+v", done.Run.Steps[1])
	}
}

func TestReportsDrawTheTail(t *testing.T) {
	v := AddTail(policy.EvacuationReport{ID: "d1", Kind: "drill", Result: "done"}, &tail.Curve{
		Source: tail.Requests, Before: new(200.0), Rate: new(10.0), Gone50: new(int64(1)),
		Points: []tail.Point{{Share: 1}, {To: 1, Share: 1}, {From: 1, To: 2, Share: 0.5}, {From: 3, To: 4, Share: 0.05}},
	})

	page, err := HTML(&v)
	if err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{"`0s █▄?▁ 4s`", "50% gone: after 1s |", `d="M50.0 10.0L235.0 10.0L420.0 75.0M790.0 133.5"`} {
		if text := Markdown(&v) + page; !strings.Contains(text, want) {
			t.Errorf("%s is missing from:\n%s", want, text)
		}
	}
}

func TestReportsJudgeAsTheirStep(t *testing.T) {
	row := func(before, rate float64) tail.Row {
		return tail.Row{Endpoint: "endpoint/web/a", Kind: tail.Requests, Before: &before, Rate: &rate, Complete: true}
	}
	scanned := slices.Repeat([]tail.Row{row(1, 0.4)}, maxReportRows)

	for name, c := range map[string]struct {
		rows  []tail.Row
		floor float64
		twins []string
		want  string
	}{
		"scanners":             {scanned, 0, nil, tail.Unsafe},
		"a floor":              {scanned, 0.5, nil, tail.Quiet},
		"a row beyond the cut": {append(slices.Clone(scanned), row(100, 5)), 0.5, nil, tail.Unsafe},
		"a shared address":     {scanned, 0.5, []string{"endpoint/copy/a"}, tail.Unsafe},
	} {
		steps := []policy.DrillStepRun{{UntilBelow: "1%", Floor: c.floor}}
		v := AddTail(policy.EvacuationReport{Steps: steps, ServedThrough: c.twins}, &tail.Curve{Rows: c.rows})
		if got, _ := TrafficVerdict(&v); got.Result != c.want {
			t.Errorf("%s: TrafficVerdict() = %s (%s), want %s", name, got.Result, got.Text, c.want)
		}
	}
}
