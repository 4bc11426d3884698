package drill

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// RecordFindings returns the transition that stores checks which the leader made during a run, in place of those with the
// same names. The first that failed ends the run.
func RecordFindings(s *policy.State, r policy.Drill, now int64, checks []policy.DrillCheck) Transition {
	rn := newRunner(s, r, now)
	for _, c := range checks {
		c.Text = truncate(c.Text)
		others := slices.DeleteFunc(slices.Clone(rn.Run.Checks), func(old policy.DrillCheck) bool { return old.Name == c.Name })
		rn.Run.Checks = append(others, c)

		if failed(c) && !rn.Run.Ended() {
			rn.end(c.Name, message.Coded(c.Name, "%s", c.Text))
		}
	}

	m, _ := rn.result()
	return m
}

func failed(c policy.DrillCheck) bool { return c.Result == policy.CheckFail }

// uncheckedRows returns the row of a report's summary that says what the drill did not check, if it has one.
func uncheckedRows(v *policy.EvacuationReport) [][2]string {
	var texts []string
	for _, c := range v.Checks {
		if c.Name == CheckUnmonitored || c.Name == CheckUnreported || c.Name == CheckUnseen {
			texts = append(texts, c.Text)
		}
	}

	if texts == nil {
		return nil
	}
	return [][2]string{{"Not checked", strings.Join(texts, "; ")}}
}

// Abridge lists the first few names, and counts the rest. Its results are hashed, so they must not change.
func Abridge(names []string) string {
	const most = 3
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}
