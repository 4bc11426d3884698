package drill

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// BypassWarnings returns a sentence about the hosts, zones and records whose clients a run could not move, if there were any.
func BypassWarnings(checks []policy.DrillCheck) (list []string) {
	for _, c := range checks {
		if IsBypass(c.Name) && c.Result != policy.CheckOK {
			list = append(list, "Warning: "+c.Text+".")
		}
	}
	return list
}

// IsBypass reports whether the check with a name warns of clients that no run can move.
func IsBypass(name string) bool { return name == CheckBypass || name == CheckUnsteered }

// foldChecks divides a report's checks into those that it shows, and those of a run that passed.
func foldChecks(v *policy.EvacuationReport) (shown, passed []policy.DrillCheck) {
	for _, c := range v.Checks {
		switch {
		case c.Result != policy.CheckOK || v.Drill == "":
			shown = append(shown, c)
		case !IsUnchecked(c.Name): // those stand beside the result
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
	case v.Drill != "" && (v.At.First != 0 || (v.At.Decided != 0 && isSimulated(v.Steps))):
		return reportClock{cmp.Or(v.At.First, v.At.Decided), "from the start of the outage"}
	case v.Drill != "" && v.At.Decided != 0:
		return reportClock{v.At.Decided, "from the start of the drain"}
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
