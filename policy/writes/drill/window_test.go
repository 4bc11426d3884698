package drill

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

func TestWindowOfLeavesOutLaterAndRestoredSteps(t *testing.T) {
	s := policy.NewState()
	r := policy.Drill{}
	for _, name := range []string{"restored", "out", "later"} {
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Endpoints: []policy.Endpoint{{Name: "a"}}}})
		r.Steps = append(r.Steps, policy.DrillStepRun{Drain: []string{"pool/" + name}})
	}
	r.Steps[0].Controls, r.Steps[0].Restored = []string{"c1"}, true
	r.Steps[1].Controls = []string{"c2"}

	if q := WindowOf(s, &r, 7); !slices.Equal(q.Endpoints, []string{"endpoint/out/a"}) || !slices.Equal(q.By, []string{"control/c2"}) {
		t.Errorf("it asks about %q and %q, want only endpoint/out/a and control/c2", q.Endpoints, q.By)
	}
}

func TestTimeoutOfWindowStep(t *testing.T) {
	const start, timeout = int64(time.Hour), units.Duration(time.Minute)

	for level, want := range map[int]string{feature.WindowTimeouts - 1: policy.StepDone, feature.WindowTimeouts: policy.StepFailed} {
		s := policy.NewState()
		s.Feature = level
		step := policy.DrillStepRun{Name: "gone", Window: true, Timeout: timeout, Kind: policy.StepWindow}

		started, _ := Next(s, policy.Drill{Steps: []policy.DrillStepRun{step}, ExpiresAt: 2 * start}, start)
		if asks := len(PendingSteps(&started.Run)) > 0; asks != (want == policy.StepFailed) {
			t.Errorf("at level %d, the leader is asked for the window: %v", level, asks)
		}

		ended, _ := Next(s, started.Run, start+int64(timeout))
		if got := ended.Run.Steps[0].State; got != want {
			t.Errorf("at level %d, a window that has not closed in time is %q, want %q", level, got, want)
		}
	}
}

// Below feature.WindowTimeouts, a step with a timeout waits for all of it, and never learns when the window closes.
func TestWindowStepExtendsTheReport(t *testing.T) {
	for name, c := range map[string]struct {
		timeout     time.Duration
		until, want int
	}{
		"a window that closed later": {0, 50, 50},
		"the same with a timeout":    {time.Minute, 50, 50},
		"only the timeout":           {time.Minute, 61, 33},
	} {
		r := successfulRun()
		r.Steps[1].Controls = []string{"c9"}
		r.Steps[2].Timeout, r.Steps[2].Until, r.Steps[2].EndedAt = units.Duration(c.timeout), at(c.until), at(c.until)

		d := policy.Departures{Items: []policy.Departure{departure("endpoint/us/a", "drain", "control/c9", 40, 1)}}
		if v := AddNodeReports(Report(&r), &r, d); v.At.Closed != at(c.want) {
			t.Errorf("%s: it closed at %s, want %s", name, formatTime(v.At.Closed), formatTime(at(c.want)))
		}
	}
}
