package drill

import (
	"fmt"
	"slices"
	"testing"
	"time"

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
func TestLargeFailoverIsReportedFromParts(t *testing.T) {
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
	notes := FailureNotes{First: map[int64]int64{at(64): at(60)}}

	failovers, _ := Failovers(upSince(200), d, notes, at(300))
	promotions, _ := Promotions(upSince(200), d, at(300))
	notes.AddFirstFailure(&promotions[0])

	for _, v := range []policy.EvacuationReport{failovers[0], promotions[0]} {
		if v.At.Closed != 0 || v.Reached != 0 || v.Cut || v.Problem == "" || !OutageOf(&v).AtLeast {
			t.Errorf("got %+v, want a lower bound and its reason", v)
		}
	}
}

func TestTruncatedFailoverWaitsForForgottenEndpoints(t *testing.T) {
	d := policy.Departures{Forgotten: 40, Items: []policy.Departure{departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 64)}}

	for since, want := range map[int]bool{63: true, 1: false, 250: false} {
		s := upSince(200)
		s.Verdicts.Set("us/b@web", policy.Verdict{Check: "us/b@web", Status: policy.Down, Since: at(since)})

		if _, pending := Failovers(s, d, FailureNotes{}, at(300)); pending != want {
			t.Errorf("another endpoint is down since %d s: pending is %v", since, pending)
		}
	}
}

func TestForgottenRemovalIsNoDissent(t *testing.T) {
	d := policy.Departures{
		Asked: threeNodes, Forgotten: 30, Running: map[string]time.Time{"ns1": {}, "ns2": {}, "ns3": {}},
		Leaderless: []policy.Period{{From: time.Unix(0, at(1)), To: time.Unix(0, at(60))}},
	}

	for i, want := range []string{CodeOneView, CodeNoLeader} {
		dep := islandRemoval(threeNodes[i], 20)
		dep.Endpoint = fmt.Sprint("endpoint/us/", i)
		d.Items = append(d.Items, dep)

		if due, _ := Failovers(upSince(-100), d, FailureNotes{}, at(100)); due[0].Code != want {
			t.Errorf("%d nodes each remember another endpoint: got %s, want %s", i+1, due[0].Code, want)
		}
	}
}
