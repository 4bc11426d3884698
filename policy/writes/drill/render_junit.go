package drill

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// The elements of a JUnit XML file.
type (
	junitSuites struct {
		XMLName xml.Name   `xml:"testsuites"`
		Suite   junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name      string      `xml:"name,attr"`
		Tests     int         `xml:"tests,attr"`
		Failures  int         `xml:"failures,attr"`
		Errors    int         `xml:"errors,attr"`
		Skipped   int         `xml:"skipped,attr"`
		Time      string      `xml:"time,attr"`
		Timestamp string      `xml:"timestamp,attr"`
		Cases     []junitCase `xml:"testcase"`
		Output    string      `xml:"system-out"`
	}
	junitCase struct {
		Name    string        `xml:"name,attr"`
		Class   string        `xml:"classname,attr"`
		Time    string        `xml:"time,attr"`
		Failure *junitMessage `xml:"failure"`
		Skipped *junitMessage `xml:"skipped"`
		Output  string        `xml:"system-out,omitempty"`
	}
	junitMessage struct {
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"` // some CI systems show only this
	}
)

// JUnit renders a report as JUnit XML, which CI systems show as test results. The run, its recovery target, and each
// check and step are one test case each. Their names leave out the run's ID, so that a CI system can compare runs.
func JUnit(v *policy.EvacuationReport) (string, error) {
	cases := []junitCase{runCase(v), targetCase(v)}
	for _, k := range v.Checks {
		c := junitCase{Name: "check " + k.Name, Time: junitSeconds(0), Output: k.Result + ": " + k.Text}
		if k.Result == policy.CheckFail {
			c.Failure = newJUnitMessage(k.Text)
		}
		cases = append(cases, c)
	}

	began := cmp.Or(v.At.First, v.At.Decided, v.At.Ended)
	for i := range v.Steps {
		cases = append(cases, stepCase(&v.Steps[i]))
		began = min(began, cmp.Or(v.Steps[i].StartedAt, began))
	}

	suite := junitSuite{
		Name: displayCopy(v).Title, Tests: len(cases), Cases: cases, Output: Markdown(v),
		Time: junitSeconds(v.At.Ended - began), Timestamp: time.Unix(0, began).UTC().Format("2006-01-02T15:04:05"),
	}
	for i := range cases {
		cases[i].Class = "meridian." + cmp.Or(v.Plan, v.Kind)
		if cases[i].Failure != nil {
			suite.Failures++
		} else if cases[i].Skipped != nil {
			suite.Skipped++
		}
	}

	text, err := xml.MarshalIndent(junitSuites{Suite: suite}, "", "  ")
	return xml.Header + string(text) + "\n", err
}

// runCase returns the test case that fails if a drill ended early, if the targets of a failover stayed down, or if its
// clients had nowhere to go.
func runCase(v *policy.EvacuationReport) junitCase {
	c := junitCase{Name: "run", Time: junitSeconds(0), Output: v.ID + ": " + v.Result}
	if endedEarly(v) || v.Result == "ended" || (v.Kind == "failover" && hadOutage(v)) {
		c.Failure = newJUnitMessage(strings.TrimSuffix(c.Output+": "+v.Problem, ": "))
	}
	return c
}

// targetCase returns the test case of the recovery target. It fails unless the target was met, or there is none to meet.
func targetCase(v *policy.EvacuationReport) junitCase {
	c := junitCase{Name: "recovery target", Time: junitSeconds(0)}
	measured := fmt.Sprintf("new connections moved in %s, and the target was %v", RecoveryText(v.Reached, v.RTO), v.RTO)
	switch result := TargetResult(v); {
	case result == TargetNone:
		c.Skipped = newJUnitMessage("there is no recovery target (rto)")
	case practiced(v):
		c.Skipped = newJUnitMessage("a practice run moves no traffic")
	case result == TargetMet:
		c.Output = measured
	case result == TargetMissed:
		c.Failure = newJUnitMessage(measured)
	case result == TargetNotCompleted:
		c.Failure = newJUnitMessage("the drill did not complete")
	case leftUnsteered(v):
		c.Failure = newJUnitMessage("the clients of ordinary address records did not move")
	default:
		c.Failure = newJUnitMessage(strings.TrimSuffix("the recovery time was not measured: "+unconfirmedText(v), ": "))
	}

	return c
}

// stepCase returns the test case of a step.
func stepCase(st *policy.DrillStepRun) junitCase {
	c := junitCase{Name: "step " + st.Name, Time: junitSeconds(0)}
	switch st.State {
	case policy.StepDone:
		c.Time = junitSeconds(st.EndedAt - st.StartedAt)
	case policy.StepFailed:
		c.Time, c.Failure = junitSeconds(st.EndedAt-st.StartedAt), newJUnitMessage(st.Problem)
	default:
		c.Skipped = newJUnitMessage(cmp.Or(st.Problem, "the step did not run to its end"))
	}
	return c
}

func newJUnitMessage(text string) *junitMessage { return &junitMessage{Message: text, Text: text} }

// junitSeconds formats nanoseconds as seconds.
func junitSeconds(ns int64) string { return fmt.Sprintf("%.3f", time.Duration(max(ns, 0)).Seconds()) }
