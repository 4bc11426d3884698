package drill

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// A Finding is a sentence of a report's conclusion.
type Finding struct {
	Grade string // policy.CheckOK, CheckWarn or CheckFail; empty if it proves nothing either way
	Text  string
}

// A Conclusion is what a report says before its evidence, in every form that people read.
type Conclusion struct {
	Result    Finding
	Traffic   Finding  // at the targets after cached answers had expired; without text if no clients were to move
	Warnings  []string // what the result does not cover
	Unchecked []string // what the run could not see
}

// Conclude returns the conclusion of a report.
func Conclude(v *policy.EvacuationReport) Conclusion {
	c := Conclusion{Result: runResult(v), Traffic: lateTraffic(v), Warnings: resultWarnings(v)}
	if v.Kind == "failover" {
		c.Result = failoverResult(v)
	}

	for _, check := range v.Checks {
		if IsUnchecked(check.Name) {
			c.Unchecked = append(c.Unchecked, check.Text)
		}
	}
	return c
}

// runResult says how a run ended, and how it compares with its recovery target.
func runResult(v *policy.EvacuationReport) Finding {
	moved := "new connections moved in " + RecoveryText(v.Reached, v.RTO)
	compared := fmt.Sprintf("%s, and the target was %v.", moved, v.RTO)
	broken := slices.IndexFunc(v.Checks, failed)

	switch target := TargetResult(v); {
	case endedEarly(v):
		f := Finding{policy.CheckFail, "Did not complete: " + cmp.Or(v.Problem, v.Result) + "."}
		if v.Result == policy.DrillAborted && broken < 0 {
			f.Grade = policy.CheckWarn
		}
		if target == TargetMissed {
			f.Text += " It had missed its recovery target: " + compared
		}
		return f
	case practiced(v):
		return Finding{"", "Done, as a practice: no traffic was moved."}
	case target == TargetMissed:
		return Finding{policy.CheckWarn, "Recovery target missed: " + compared}
	case broken >= 0:
		return Finding{policy.CheckFail, "Done, but a check failed: " + v.Checks[broken].Text + "."}
	case v.Reached == 0:
		return Finding{"", "Done. The recovery time was not measured, because " + whyUnmeasured(v) + "."}
	case leftUnsteered(v):
		return Finding{policy.CheckWarn, "Done, but not for all clients: " + moved + ", except those that use ordinary address records."}
	}

	f := Finding{policy.CheckOK, "Done: " + moved + "."}
	if TargetResult(v) == TargetMet {
		f.Text = "Recovery target met: " + compared
	}
	if v.Real { // nothing stops a real failover whose clients have nowhere to go
		f.Grade = ""
	}
	return f
}

// whyUnmeasured says why a run that completed has no recovery time.
func whyUnmeasured(v *policy.EvacuationReport) string {
	switch {
	case len(v.Missing) > 0:
		return strings.Join(v.Missing, ", ") + " did not confirm that the answers had changed"
	case !movedClients(v):
		return "it took no servers out of the answers"
	case leftBefore(v):
		return "the clients had left before it began"
	}
	return "no cached answers were seen to expire while its targets were out"
}

// movedClients reports whether servers were to leave the answers. A drill that only ignores or silences a node has none.
func movedClients(v *policy.EvacuationReport) bool {
	hasServers := func(target string) bool {
		return !strings.HasPrefix(target, "vantage/") && !strings.HasPrefix(target, "nameserver/")
	}
	return v.At.Decided != 0 && !practiced(v) && (v.Kind == "failover" || slices.ContainsFunc(v.Targets, hasServers))
}

// leftBefore reports whether a real failover found its targets out of the answers. Its times are then those of its steps,
// and not of its clients.
func leftBefore(v *policy.EvacuationReport) bool { return v.Real && len(v.Nodes) == 0 }

// failoverResult says what an automatic failover or a promotion did for clients.
func failoverResult(v *policy.EvacuationReport) Finding {
	lead := "Automatic failover: "
	if v.Result == resultPromoted {
		lead = "New primary: "
	}

	o, split := OutageOf(v), SplitOf(v)
	switch {
	case hadOutage(v):
		return Finding{policy.CheckFail, "Outage: some clients had nowhere to go."}
	case v.Code == CodeOneView:
		return Finding{"", "Only a minority of the nodes saw a failure."}
	case split != nil:
		return Finding{policy.CheckWarn, lead + "only some nodes changed their answers in time."}
	case o.Total == nil:
		return Finding{"", lead + "the time that clients took to move was not measured."}
	}

	f, took := Finding{Grade: policy.CheckOK}, RecoveryText(units.Duration(o.Total.Round(time.Millisecond)), 0)
	if o.AtLeast {
		f.Grade, took = "", "at least "+took
	}
	if v.Problem != "" {
		f.Grade = policy.CheckWarn
	}

	f.Text = lead + "new connections moved in " + took + "."
	if o.Recovered {
		f.Text = lead + "the servers recovered after " + took + ", before cached answers had expired."
	}
	return f
}

// limitingChecks names the checks whose warnings limit what a result is worth.
var limitingChecks = []string{CheckStopped, CheckDestinations, CheckFailureRate}

// resultWarnings returns a sentence for each thing that a report's result does not cover.
func resultWarnings(v *policy.EvacuationReport) []string {
	list := BypassWarnings(v.Checks)
	add := func(text string) { list = append(list, "Warning: "+text+".") }

	for _, c := range v.Checks {
		switch {
		case c.Result == policy.CheckOK:
		case v.Real && failed(c) && !endedEarly(v): // the result says it
		case c.Name == CheckShared:
			add("the recovery time does not cover everybody, because " + c.Text)
		case slices.Contains(limitingChecks, c.Name):
			add(c.Text)
		}
	}

	for i := range v.Steps {
		if st := &v.Steps[i]; st.State == policy.StepFailed && !endedEarly(v) {
			add("step " + st.Name + " failed: " + st.Problem)
		}
	}

	if v.Kind == "failover" && v.Problem != "" && (v.Code != CodeOutage || v.Result == "ended" || len(v.Summary) == 0) {
		add(v.Problem)
	}
	if len(v.Missing) > 0 {
		add(strings.Join(v.Missing, ", ") + " may have gone on serving the old answers")
	}
	return list
}
