package drill

import (
	"encoding/xml"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

func TestTargetResultAndJUnit(t *testing.T) {
	for _, c := range []struct {
		result string
		edit   func(*policy.Drill)
		failed []string
	}{
		{TargetMet, func(*policy.Drill) {}, nil},
		{TargetNone, func(r *policy.Drill) { r.Plan.RTO = 0 }, nil},
		{TargetMissed, func(r *policy.Drill) { r.Plan.RTO /= 2 }, []string{"recovery target"}},
		{TargetNotMeasured, func(r *policy.Drill) { r.Steps[2].Nodes = []string{"ns3"} }, []string{"recovery target"}},
		{TargetNotCompleted, func(r *policy.Drill) { // after its window had closed in time
			r.Phase = policy.DrillFailed
			r.Steps[3].State = policy.StepFailed
			r.Steps[3].Problem = "]]></failure>\x00\x1b"
		}, []string{"run", "recovery target", "step hold"}},
	} {
		r := successfulRun()
		r.Plan.RTO = units.Duration(time.Minute)
		c.edit(&r)

		v := Report(&r)
		if got := TargetResult(&v); got != c.result {
			t.Errorf("the result is %s, want %s", got, c.result)
		}

		text, err := JUnit(&v)
		var file junitSuites
		if err != nil || xml.Unmarshal([]byte(text), &file) != nil {
			t.Fatalf("%s: JUnit() gave error %v, want well-formed XML:\n%s", c.result, err, text)
		}

		var failed []string
		for _, one := range file.Suite.Cases {
			if one.Failure != nil {
				failed = append(failed, one.Name)
			}
		}

		if s := file.Suite; !slices.Equal(failed, c.failed) || s.Failures != len(failed) || s.Tests != 10 || s.Name != r.Plan.Title || s.Time != "140.000" {
			t.Errorf("%s: want the failures %q in\n%s", c.result, c.failed, text)
		}
	}
}

func TestRecoveryText(t *testing.T) {
	for _, c := range []struct {
		reached, target time.Duration
		want            string
	}{
		{31_234_567_890, 0, "31.2s"}, {29_990_000_000, 30 * time.Second, "30s"}, {12_345_678, time.Second, "12ms"},
		{30_012_345_678, 30 * time.Second, "30.012s"}, {30_000_000_001, 30 * time.Second, "30.000000001s"}, // a miss never reads as the target
	} {
		if got := RecoveryText(units.Duration(c.reached), units.Duration(c.target)); got != c.want {
			t.Errorf("%v against %v reads %s, want %s", c.reached, c.target, got, c.want)
		}
	}
}
