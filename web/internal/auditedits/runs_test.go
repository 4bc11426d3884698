package auditedits

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

func TestStartOfADetectedOutage(t *testing.T) {
	s := policy.NewState()
	run := policy.Drill{ID: "d1", Actor: "anna", Steps: []policy.DrillStepRun{{Kind: policy.StepOutage, Controls: []string{"c2-1"}}}}
	run.Plan.Name = "weekly"
	s.Drills.Set(run.ID, run)

	// The control's new value is unknown, as it is after the detection.
	entry := auditlog.Entry{Kind: "drill.step", Object: "drill/d1", Edits: []auditlog.Edit{{Object: "control/c2-1", After: "sum"}}}
	got, _ := SummarizeRun(s, entry, nil, func(actor string) string { return actor })
	if want := "drill d1 (weekly) began a simulated outage; started by anna"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
