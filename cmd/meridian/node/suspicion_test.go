package node

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/probes"
)

// An agent learns of another vantage's first failure once, in the reply to its own report.
func TestSuspicionReachesAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestState(2)
		s.Members.Set("a1", policy.Member{ID: "a1", Node: "a1", Agent: true})
		m, _ := s.Monitors.Get("tcp")
		m.Spec.Confirm = policy.Duration(time.Second)
		s.Monitors.Set("tcp", m)
		prober, err := probes.New(probes.Config{})
		if err != nil {
			t.Fatal(err)
		}
		n := &nodeVantage{reports: newReportTable(), state: func() *policy.State { return s }, id: func() string { return "m1" }, prober: prober}
		seq := uint64(0)
		send := func(from string, against uint8) []uint64 {
			seq++
			r := reportOf(s, from, seq, up, up, up)
			r.Opinions[1].Against = against
			body, _ := r.MarshalBinary()
			reply, err := n.handleReport(t.Context(), from, body)
			if err != nil {
				t.Fatal(err)
			}
			return decodeSuspicions(reply)
		}
		send("a1", 0)
		send("m2", 0)
		send("m2", 1)
		if got := send("a1", 0); !slices.Equal(got, []uint64{s.Checks()[1].Key}) {
			t.Errorf("after the first failure the agent got %v", got)
		}
		send("m2", 2)
		if got := send("a1", 1); got != nil {
			t.Errorf("after the second failure and its own the agent got %v", got)
		}
	})
}

// A node probes the checks of a silent vantage until that reports again.
func TestNodeStandsIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestState(3)
		m, _ := s.Monitors.Get("tcp")
		m.Spec.Vantages.Nearest = 1 // m1
		s.Monitors.Set("tcp", m)
		h, list := newReportTable(), newCheckList(s)
		var w workload
		var probing []policy.Check
		seq := uint64(0)
		expect := func(want int, reporting ...string) {
			t.Helper()
			for _, id := range reporting {
				seq++
				h.add(policy.Report{Vantage: id, Seq: seq})
			}
			if w.update(list, "m2", h.present(s), func(c []policy.Check) { probing = c }); len(probing) != want {
				t.Errorf("with reports from %v it probes %d checks, want %d", reporting, len(probing), want)
			}
		}
		expect(0)
		time.Sleep(time.Duration(health.StandInAfter) + 1)
		expect(3, "m2", "m3")
		expect(0, "m1")
	})
}
