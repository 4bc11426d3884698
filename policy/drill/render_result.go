package drill

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// leadSentences returns the sentences that open a report. Those of a run give its result, and whom that leaves out.
func leadSentences(v *policy.EvacuationReport) []string {
	if v.Drill == "" {
		return v.Summary
	}
	return slices.Concat([]string{resultSentence(v)}, BypassWarnings(v.Checks), v.Summary)
}

// resultSentence says how a run ended, and how it compares with its target.
func resultSentence(v *policy.EvacuationReport) string {
	moved := "new connections moved in " + RecoveryText(v.Reached, v.RTO)
	switch {
	case v.Result != policy.DrillDone:
		return fmt.Sprintf("Did not complete: %s.", cmp.Or(v.Problem, v.Result))
	case practiced(v):
		return "Done, as a practice: no traffic was moved."
	case v.Reached == 0:
		return "Done. The recovery time was not measured."
	case v.Met == nil:
		return fmt.Sprintf("Done: %s.", moved)
	case *v.Met:
		return fmt.Sprintf("Recovery target met: %s, and the target was %v.", moved, v.RTO)
	}
	return fmt.Sprintf("Recovery target missed: %s, and the target was %v.", moved, v.RTO)
}

// BypassWarnings returns a sentence about the hosts and zones whose clients a run could not move, if there were any.
func BypassWarnings(checks []policy.DrillCheck) (list []string) {
	for _, c := range checks {
		if c.Name == CheckBypass && c.Result != policy.CheckOK {
			list = append(list, "Warning: "+c.Text+".")
		}
	}
	return list
}

// resultRows lists the labels of the rows that lead the summary of a run.
var resultRows = []string{"Result", "Why", "Incomplete", "Recovery target (RTO)", "Recovery time", "Without a primary", "Forced", "Not checked"}

// resultFirst returns the rows of a summary with those about the result at the top.
func resultFirst(rows [][2]string) [][2]string {
	var first, rest [][2]string
	for _, row := range rows {
		if slices.Contains(resultRows, row[0]) {
			first = append(first, row)
		} else {
			rest = append(rest, row)
		}
	}
	return append(first, rest...)
}

// foldChecks divides a report's checks into those that it shows, and those of a run that passed.
func foldChecks(v *policy.EvacuationReport) (shown, passed []policy.DrillCheck) {
	for _, c := range v.Checks {
		switch {
		case c.Result != policy.CheckOK || v.Drill == "":
			shown = append(shown, c)
		case !IsUnchecked(c.Name): // those have a row in the summary
			passed = append(passed, c)
		}
	}
	return shown, passed
}

// IsUnchecked reports whether the check with a name says what a drill could not see, whatever its result.
func IsUnchecked(name string) bool {
	return slices.Contains([]string{CheckUnmonitored, CheckUnreported, CheckUnseen, CheckUnresolved, checkUnmeasured, checkLostNodes}, name)
}

// A reportClock formats the times in a report.
type reportClock struct {
	origin int64  // from which they count; 0 for UTC
	Label  string // says so in headings
}

// clockOf returns a clock that counts from the outage or evacuation of a run, if it had one.
func clockOf(v *policy.EvacuationReport) reportClock {
	switch {
	case v.Drill != "" && v.At.First != 0:
		return reportClock{v.At.First, "from the start of the outage"}
	case v.Drill != "" && v.At.Decided != 0:
		return reportClock{v.At.Decided, "from the decision"}
	}
	return reportClock{Label: "UTC"}
}

// Format formats a time on the state's clock, or returns "-" for zero.
func (c reportClock) Format(at int64) string {
	if at == 0 || c.origin == 0 {
		return formatTime(at)
	}

	d := time.Duration(at - c.origin).Round(10 * time.Millisecond)
	if d < 0 {
		return d.String()
	}
	return "+" + d.String()
}
