package drill

import (
	"fmt"
	"slices"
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

func TestDroppedReportIsNotWrittenAgain(t *testing.T) {
	s := upSince(200)
	for i := range policy.MaxReports {
		s.Reports.Set(fmt.Sprint("d", i), policy.EvacuationReport{At: policy.EvacuationTimes{Ended: at(100 + i)}})
	}

	for second, want := range map[int]int{10: 0, 150: 1} {
		d := policy.Departures{Items: []policy.Departure{departure("endpoint/db/a", policy.DeparturePromotion, "pool/db", 41, second)}}
		if promotions, _ := Promotions(s, d, at(1000)); len(promotions) != want {
			t.Errorf("decided at %d s: %d promotions are due, want %d", second, len(promotions), want)
		}
	}
}

func TestLargeDrillNeedsAWindowAfterItsLastStage(t *testing.T) {
	r := successfulRun()
	r.Steps[1].Controls, r.Steps[1].Index = []string{"c9"}, 40

	drain := policy.DrillStepRun{Kind: policy.StepDrain, Group: 3, State: policy.StepDone, Controls: []string{"c10"}, Index: 50}
	r.Steps[3] = drain
	r.Steps[4].Group, r.Steps[5].Group = 5, 6
	d := policy.Departures{Forgotten: 50}
	if v := AddNodeReports(Report(&r), &r, d); v.Met != nil {
		t.Errorf("without a second window, the drill took %v", v.Reached)
	}

	r.Steps = slices.Insert(r.Steps, 4, policy.DrillStepRun{Kind: policy.StepWindow, Group: 4, State: policy.StepDone, EndedAt: at(80)})
	if v := AddNodeReports(Report(&r), &r, d); v.At.Closed != at(80) {
		t.Errorf("the window closed at %s, want the end of the second", formatTime(v.At.Closed))
	}

	r.Steps[4].Nodes = []string{"ns3"}
	if v := AddNodeReports(Report(&r), &r, d); v.Met != nil || len(v.Missing) != 1 {
		t.Errorf("ns3 missed the second stage, but the drill took %v and lacks %v", v.Reached, v.Missing)
	}
}

func TestTruncatedReportsClaimNoClosedWindow(t *testing.T) {
	d := policy.Departures{Forgotten: 41, Items: []policy.Departure{
		departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 64),
		departure("endpoint/db/a", policy.DeparturePromotion, "pool/db", 41, 64),
	}}

	promotions, _ := Promotions(upSince(200), d, at(300))
	AddFirstFailure(&promotions[0], at(60))

	if v := promotions[0]; v.At.Closed != 0 || v.Reached != 0 || v.Cut || v.Problem == "" || !OutageOf(&v).AtLeast {
		t.Errorf("got %+v, want a lower bound and its reason", v)
	}
}
