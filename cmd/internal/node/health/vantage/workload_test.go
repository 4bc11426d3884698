package vantage

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A node probes the checks of a silent vantage until that reports again.
func TestNodeStandsIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(3)
		m, _ := s.Monitors.Get("tcp")
		m.Spec.Vantages.Nearest = 1 // m1
		s.Monitors.Set("tcp", m)
		h, list := NewReportTable(), NewCheckList(s)
		var w workload
		var probing []policy.Check
		seq := uint64(0)
		expect := func(want int, reporting ...string) {
			t.Helper()
			for _, id := range reporting {
				seq++
				h.Add(policy.Report{Vantage: id, Seq: seq})
			}

			w.update(list, "m2", h.present(s), func(c []policy.Check) { probing = c })
			if len(probing) != want {
				t.Errorf("with reports from %v it probes %d checks, want %d", reporting, len(probing), want)
			}
		}

		expect(0)
		time.Sleep(time.Duration(health.StandInAfter) + 1)
		expect(3, "m2", "m3")
		expect(0, "m1")
	})
}
