package drill

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

func TestReportHasOneVerdict(t *testing.T) {
	r := successfulRun()
	r.Plan.RTO = units.Duration(time.Minute)
	r.Steps[1].Kind, r.Steps[1].DetectedAt = policy.StepOutage, at(5)
	r.Checks = append(r.Checks, policy.DrillCheck{Name: CheckUnseen, Result: policy.CheckOK, Text: "some errors"})
	r.Timeline[0].Text = "drain: the vantages voted endpoint/web/a down after 4s"

	v := AddTail(Report(&r), &tail.Curve{
		Source: tail.Requests, Start: at(5) / 1e9, Before: new(275.0), Rate: new(14.5), Gone50: new(int64(1)),
		Points: []tail.Point{{Share: 1}, {To: 1, Share: 0.4}, {From: 86, To: 87}},
		Rows:   []tail.Row{{Endpoint: "endpoint/web/a", Kind: tail.Requests, Before: new(275.0), Rate: new(14.5), Complete: true}},
	})
	v.Residual = &policy.EvacuationResidual{Measured: true}

	page, err := HTML(&v)
	if err != nil {
		t.Fatal(err)
	}

	for _, text := range []string{Markdown(&v), page} {
		if word := regexp.MustCompile(`unsafe[^-]|flowing|not reached|draining|vantage|endpoint/|Decided|Committed`).FindString(text); word != "" {
			t.Errorf("%q is in:\n%s", word, text)
		}

		lead, evidence, _ := strings.Cut(text, "<details>")
		for _, want := range []string{"Recovery target met", "show no request", "Cached answers expired", "some errors"} {
			if !strings.Contains(lead, want) {
				t.Errorf("%q is not before the evidence in:\n%s", want, text)
			}
		}
		if !strings.Contains(evidence, "found server web/a down") {
			t.Errorf("the timeline is not folded in:\n%s", text)
		}
	}
}

func TestResultOfAutomaticFailover(t *testing.T) {
	for _, c := range []struct {
		edit func(*policy.EvacuationReport)
		want Finding
	}{
		{func(*policy.EvacuationReport) {}, Finding{policy.CheckOK, "moved in 9s"}},
		{func(v *policy.EvacuationReport) { v.At.First = 0 }, Finding{"", "at least 6s"}},
		{func(v *policy.EvacuationReport) { v.Code = CodeOutage }, Finding{policy.CheckFail, "nowhere to go"}},
		{func(v *policy.EvacuationReport) { v.At.Closed = 0 }, Finding{"", "not measured"}},
		{func(v *policy.EvacuationReport) { v.At.Restored = at(5) }, Finding{policy.CheckOK, "recovered after 5s"}},
		{func(v *policy.EvacuationReport) { v.Problem = "still down" }, Finding{policy.CheckWarn, "moved in 9s"}},
	} {
		v := policy.EvacuationReport{Kind: "failover", At: policy.EvacuationTimes{First: at(0), Decided: at(3), Published: at(3), Closed: at(9)}}
		c.edit(&v)
		if got := Conclude(&v).Result; got.Grade != c.want.Grade || !strings.Contains(got.Text, c.want.Text) {
			t.Errorf("the result is %q, want %q", got, c.want)
		}
	}
}

func TestLogsOfFailedServersProveNothing(t *testing.T) {
	v := policy.EvacuationReport{Kind: "failover", At: policy.EvacuationTimes{Decided: at(3), Closed: at(9)}, Residual: &policy.EvacuationResidual{Measured: true}}
	if got := Conclude(&v).Traffic; got.Grade != "" || !strings.Contains(got.Text, "not measured") {
		t.Errorf("the traffic is %q, want it not measured", got)
	}
}

func TestLongHoldDoesNotShrinkTheRecovery(t *testing.T) {
	r := successfulRun()
	r.Steps[4].EndedAt = at(3600)
	v := Report(&r)

	stages := courseOf(&v).Stages
	if cached, out := stages[3], stages[4]; cached.Width < 50 || !out.Cut || out.Left+out.Width > 100.001 {
		t.Errorf("want most of the picture for the recovery, and the hold cut off: %+v", stages)
	}
}

func TestNoteText(t *testing.T) {
	for stored, want := range map[string]string{
		"out: every vantage now treats its probes of endpoint/web/a as timed out":        "out: the health checks of server web/a now count as timed out",
		"out: endpoint/web/a, region/us left the answers":                                "out: server web/a, region/us left the answers",
		"out: down, as if measured: region/us":                                           "out: down (simulated outage): region/us",
		"the TTL window closes in 6s, when the old answers in resolvers' caches expire":  "cached answers expire in 6s",
		"the TTL window closes in 6s, when cached old answers expire; ns3 is not there":  "cached answers expire in 6s; ns3 is not there",
		"aborted: bob wrote that the vantages voted endpoint/web/a down after breakfast": "aborted: bob wrote that the vantages voted endpoint/web/a down after breakfast",
	} {
		if got := NoteText(stored); got != want || NoteText(got) != want {
			t.Errorf("NoteText(%q) = %q and then %q, want %q", stored, got, NoteText(got), want)
		}
	}
}
