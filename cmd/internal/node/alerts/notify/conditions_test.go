package notify

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

func TestNoticesNameTokens(t *testing.T) {
	old := policy.NewState()
	old.Tokens.Set("3fa9c1", policy.Token{ID: "3fa9c1", Name: "deploy"})
	next := old.Clone()
	next.Controls.Set("c1", policy.Control{Target: "region/eu", Action: policy.Drain, Actor: "3fa9c1", Reason: "work goes on"})
	next.Drills.Set("d2", policy.Drill{Plan: policy.DrillPlan{Name: "weekly"}, Phase: policy.DrillAborted, Code: "operator", Problem: "aborted by 3fa9c1: enough"})

	got := diffNotices(old, next, nil, nil)
	if len(got) != 2 || got[0].Text != "deploy drained region/eu: work goes on" ||
		got[1].Text != "drill d2 (weekly) was aborted (operator): aborted by deploy: enough" {
		t.Errorf("got the notices %+v, want one for the drain and one for the drill, both naming deploy", got)
	}
}

func TestMissedRecoveryTargetWarns(t *testing.T) {
	old := policy.NewState()
	old.Drills.Set("d2", policy.Drill{Phase: policy.DrillDone})
	reported := func(took time.Duration) []notification.Notice {
		next, met := old.Clone(), took <= 30*time.Second
		next.Reports.Set("d2", policy.EvacuationReport{Drill: "d2", Plan: "weekly", RTO: units.Duration(30 * time.Second), Reached: units.Duration(took), Met: &met})
		return diffNotices(old, next, nil, nil)
	}
	if got := reported(29 * time.Second); len(got) != 0 {
		t.Errorf("a target that was met: %+v", got)
	}

	got := reported(31 * time.Second)
	if len(got) != 1 || got[0].Severity != notification.Warning || got[0].Text != "drill d2 (weekly) missed its recovery target of 30s: new connections moved in 31s" {
		t.Errorf("a drill that took 31s: got the notices %+v, want one warning that it missed its 30s", got)
	}
}
