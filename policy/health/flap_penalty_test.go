package health

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestWaitsForPenalty(t *testing.T) {
	const second = units.Duration(time.Second)
	for name, c := range map[string]struct {
		monitor      monitor.Monitor
		waited, vote string
		want         string
	}{
		"it passes":           {vote: "uuu", want: policy.WaitsForPenalty},
		"it fails again":      {waited: policy.WaitsForPenalty, vote: "ddd"},
		"holdDown still runs": {monitor: monitor.Monitor{HoldDown: 20 * second}, vote: "uuu"},
		"holdDown is over":    {monitor: monitor.Monitor{HoldDown: 5 * second}, vote: "uuu", want: policy.WaitsForPenalty},
		"resume is manual":    {monitor: monitor.Monitor{Resume: monitor.ResumeManual}, vote: "uuu"},
	} {
		prev := policy.Verdict{Status: policy.Down, Penalty: 40 * second, Waits: c.waited, Ramp: 100}
		v, differs := Judge(prev, policy.Check{Monitor: c.monitor}, parseBallots(c.vote), Rule{Reachable: true}, int64(10*second))
		if v.Status != policy.Down || v.Waits != c.want || differs != (c.want != c.waited) {
			t.Errorf("%s: %v, waits for %q, differs: %v", name, v.Status, v.Waits, differs)
		}
	}
}
