package drill

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestLargeDrillIsTimedByItsWindowStep(t *testing.T) {
	r := successfulRun()
	r.Steps[1].Kind, r.Steps[1].DetectedAt = policy.StepOutage, at(1)
	r.Steps[1].Controls, r.Steps[1].Index = []string{"c9"}, 40
	r.Steps[2].EndedAt = at(62) // a service that the nodes have forgotten has a TTL of a minute

	for _, items := range [][]policy.Departure{nil, {departure("endpoint/us/a", "force-down", "control/c9", 40, 1)}} {
		d := policy.Departures{Items: items, Forgotten: 40}

		r.Steps[2].Nodes = nil
		if v := AddNodeReports(Report(&r), &r, d); v.At.Closed != at(62) || v.Met == nil {
			t.Errorf("with %d departures, the window closed at %s", len(items), formatTime(v.At.Closed))
		}

		r.Steps[2].Nodes = []string{"ns3"}
		if v := AddNodeReports(Report(&r), &r, d); v.Met != nil {
			t.Errorf("with %d departures, the drill was judged without ns3", len(items))
		}
	}
}

// Each node remembers another part of a large failover, and a slow one recorded its part at a later index.
func TestLargeFailoverIsReportedFromSamples(t *testing.T) {
	prompt := departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 64)
	slow := departure("endpoint/us/b", policy.DepartureVerdict, "check/us/b@web", 42, 63)
	prompt.Nodes, slow.Nodes = prompt.Nodes[:1], slow.Nodes[1:]

	d := policy.Departures{Items: []policy.Departure{prompt, slow}, Asked: []string{"ns1", "ns2"}, Forgotten: 42}
	due, _ := Failovers(upSince(200), d, FailureNotes{First: map[int64]int64{at(64): at(60)}}, at(300))
	if len(due) != 1 || len(due[0].Missing) > 0 || !OutageOf(&due[0]).AtLeast {
		t.Errorf("got %+v, want one confirmed report with a lower bound", due)
	}
}

func TestDroppedReportIsNotWrittenAgain(t *testing.T) {
	s := upSince(200)
	for i := range policy.MaxReports {
		s.Reports.Set(fmt.Sprint("d", i), policy.EvacuationReport{At: policy.EvacuationTimes{Ended: at(100 + i)}})
	}

	for second, want := range map[int]int{10: 0, 150: 1} {
		d := policy.Departures{Items: []policy.Departure{
			departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, second),
			departure("endpoint/db/a", policy.DeparturePromotion, "pool/db", 41, second),
		}}

		failovers, _ := Failovers(s, d, FailureNotes{}, at(1000))
		promotions, _ := Promotions(s, d, at(1000))
		if len(failovers) != want || len(promotions) != want {
			t.Errorf("decided at %d s: %d failovers and %d promotions are due, want %d of each", second, len(failovers), len(promotions), want)
		}
	}
}
