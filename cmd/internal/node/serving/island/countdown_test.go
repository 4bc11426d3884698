package island

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Samples that contradict a verdict start a countdown within a second, but only for services with a TTL range, and only
// with a leader.
func TestCountdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(1)
		s.ConfigRevision++
		s.Monitors.Set("m", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 1}, Interval: units.Duration(10 * time.Second), Fall: 3}})
		s.Pools.Set("web", policy.Object[policy.Pool]{Rev: 1, Spec: policy.Pool{Name: "web", Monitor: "m", Endpoints: []policy.Endpoint{{Name: "a"}}}})
		service := policy.Service{Name: dnszone.MustName("www.example.com"), Steer: policy.Steering{Pool: "web"}, TTL: &policy.TTL{Min: 30, Max: 30}}
		s.Services.Set("www.example.com", policy.Object[policy.Service]{Rev: 1, Spec: service})
		check := s.Checks()[0]
		s.Verdicts.Set(check.ID, policy.Verdict{Check: check.ID, Status: policy.Up})
		h := vantage.NewReportTable()
		seq := uint64(0)
		hear := func(against uint8) {
			seq++
			h.Add(policy.Report{Vantage: "m1", Boot: 1, Seq: seq, Opinions: []policy.Opinion{{Key: check.Key, Status: policy.Up, Against: against}}})
		}
		var c countdown
		step := func(hasLeader, changed bool, want time.Duration) {
			t.Helper()
			time.Sleep(countdownInterval)
			if got := c.step(s, vantage.NewCheckList(s), h, hasLeader, time.Now()); got != changed || c.remaining[check.ID] != units.Duration(want) {
				t.Errorf("changed: %v, %v to go; want %v and %v", got, c.remaining[check.ID], changed, want)
			}
		}

		hear(2)
		step(true, false, 0) // a fixed TTL has no countdown
		service.TTL = &policy.TTL{Max: 300, Min: 5}
		s = s.Clone()
		s.Services.Set("www.example.com", policy.Object[policy.Service]{Rev: 2, Spec: service})
		step(true, true, 10*time.Second)
		step(true, false, 10*time.Second)

		if c.step(s, vantage.NewCheckList(s), vantage.NewReportTable(), true, time.Now()) {
			t.Error("evaluated twice within a second")
		}

		step(false, true, 0) // no leader
		step(true, true, 10*time.Second)
		hear(1)
		step(true, true, 20*time.Second)
		hear(0)
		step(true, true, 0)
	})
}
