package drill

import (
	"encoding/json"
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

var update = flag.Bool("update", false, "rewrite testdata/*")

// at returns second s of the test's clock, in Unix nanoseconds.
func at(s int) int64 { return time.Date(2026, 1, 6, 9, 0, s, 0, time.UTC).UnixNano() }

// successfulRun returns a finished run whose title contains markup that must be escaped.
func successfulRun() policy.Drill {
	step := func(name, kind string, group, from, to int) policy.DrillStepRun {
		return policy.DrillStepRun{Name: name, Kind: kind, Group: group, State: policy.StepDone, StartedAt: at(from), EndedAt: at(to)}
	}
	r := policy.Drill{
		ID: "d17", Plan: policy.DrillPlan{Name: "weekly", Title: `us | <script>alert("1")</script>`, Evacuate: []string{"region/us"}, RTO: units.Duration(30 * time.Second)},
		Actor: "t3", Phase: policy.DrillDone, EndedAt: at(140),
		Steps: []policy.DrillStepRun{
			step("preflight", policy.StepPreflight, 0, 0, 1), step("drain", policy.StepDrain, 1, 1, 1), step("window", policy.StepWindow, 2, 1, 32),
			step("hold", policy.StepWait, 3, 32, 92), step("restore", policy.StepRestore, 4, 92, 92), step("recover", policy.StepWindow, 5, 92, 140),
		},
		Checks:   []policy.DrillCheck{{Name: "quorum", Result: policy.CheckOK, Text: "3 of 3 voters are reachable"}, {Name: "capacity", Result: policy.CheckWarn, Text: "eu gains 40 % of all clients (load or capacity unknown)"}},
		Timeline: []policy.DrillNote{{At: at(1), Phase: policy.DrillDraining, Text: "drain: drained region/us"}, {At: at(140), Phase: policy.DrillDone, Text: "done"}},
	}

	r.Steps[1].Restored = true
	return r
}

func TestReport(t *testing.T) {
	r := successfulRun()
	v := Report(&r)
	if want := (policy.EvacuationTimes{Decided: at(1), Committed: at(1), Closed: at(32), Restored: at(92), Recovered: at(140), Ended: at(140)}); v.At != want {
		t.Errorf("the times are %+v, not %+v", v.At, want)
	}
	if v.Reached != units.Duration(31*time.Second) || v.Met == nil || *v.Met {
		t.Errorf("it achieved %v, and it is reported as met: %v", v.Reached, v.Met)
	}

	page, err := HTML(&v)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(page, "<script") || !strings.Contains(page, "&lt;script&gt;") || !strings.Contains(page, "<svg") {
		t.Error("the page does not escape what is in it, or has no picture")
	}

	for name, text := range map[string]string{"testdata/report.md": Markdown(&v), "testdata/report.html": page} {
		if *update {
			if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if want, err := os.ReadFile(name); err != nil || string(want) != text {
			t.Errorf("%s is another (%v): go test ./policy/writes/drill -update", name, err)
		}
	}
}

// A run that was aborted while draining has no closed window and no recovery time.
func TestReportOfAbortedRun(t *testing.T) {
	r := successfulRun()
	r.Phase = policy.DrillAborted
	r.Code = CodeFailure
	r.EndedAt = at(10)

	for i := 2; i < len(r.Steps); i++ {
		r.Steps[i].State = policy.StepSkipped
	}
	v := Report(&r)
	if v.At.Closed != 0 || v.Reached != 0 || v.Met != nil || v.At.Restored != at(10) {
		t.Errorf("Report() = %+v, want it restored at the abort, with no window closed, nothing reached and no verdict",
			v)
	}
}

func TestReportIsBounded(t *testing.T) {
	r := successfulRun()
	for range policy.MaxDrillNotes {
		r.Timeline = append(r.Timeline, policy.DrillNote{At: at(5), Text: strings.Repeat("x", policy.MaxDrillText)})
	}
	v := Report(&r)
	if b, _ := json.Marshal(v); len(b) > policy.MaxReportSize || !v.Cut || len(v.Timeline) == 0 {
		t.Errorf("%d bytes, cut: %v, %d entries", len(b), v.Cut, len(v.Timeline))
	}
}

func TestPracticeRunIsMarked(t *testing.T) {
	const stored = "no window is against it"
	r := successfulRun()
	r.Steps[1].State, r.Checks[0].Text = policy.StepPracticed, stored
	v := Report(&r)

	page, err := HTML(&v)
	if err != nil {
		t.Fatal(err)
	}

	for _, text := range []string{Markdown(&v), page} {
		if !strings.Contains(text, "Practice run: us") || !strings.Contains(text, stored) {
			t.Errorf("not marked, or not shown as it was stored:\n%s", text)
		}
	}

	if v.Kind != "drill" || v.Checks[0].Text != stored {
		t.Errorf("rendering changed the stored report: %+v", v)
	}
}

func TestRunWithUnsteeredClientsMeetsNoTarget(t *testing.T) {
	r := successfulRun()
	r.Plan.RTO = units.Duration(time.Minute)
	r.Checks = append(r.Checks, policy.DrillCheck{Name: CheckUnsteered, Result: policy.CheckWarn, Text: "www has AAAA records"})

	v := Report(&r)
	if got := TargetResult(&v); got != TargetNotMeasured {
		t.Errorf("TargetResult = %s, want %s", got, TargetNotMeasured)
	}
	checkMarkdown(t, &v, "Done, but not for all clients", "Warning: www has AAAA records.")
}

func TestReportLeadsWithResultAndCountsFromOutage(t *testing.T) {
	r := successfulRun()
	r.Plan.RTO = units.Duration(time.Minute)
	r.Steps[1].Kind, r.Steps[1].DetectedAt = policy.StepOutage, at(5)
	r.Checks = append(r.Checks, policy.DrillCheck{Name: CheckBypass, Result: policy.CheckWarn, Text: "www leads elsewhere"})

	v := Report(&r)
	checkMarkdown(t, &v, "(d17)\n\nRecovery target met: new connections moved in 31s, and the target was 1m0s.\n\nWarning: www leads elsewhere.",
		"| Simulated outage began | 2026-01-06 09:00:01.000 |", " 4s  █", "| +2m19s | done |")
}
