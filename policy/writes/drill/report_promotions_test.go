package drill

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestPromotionIsDatedWhenTheWritersMoved(t *testing.T) {
	moved, reunion := time.Unix(1047, 0), time.Unix(1300, 0)
	part := func(node string) policy.NodeDeparture {
		return policy.NodeDeparture{Node: node, Index: 9, PublishedAt: reunion, MaxTTL: 5, ClosesAt: reunion.Add(time.Second)}
	}
	west := part("west")
	west.MovedAt = moved

	d := policy.Departures{Asked: []string{"east", "west"}, Items: []policy.Departure{{
		Endpoint: "endpoint/db/a", Cause: policy.DeparturePromotion, By: "pool/db", Index: 9, DecidedAt: reunion, Nodes: []policy.NodeDeparture{part("east"), west},
	}}}
	reports, _ := Promotions(policy.NewState(), d, reunion.Add(time.Minute).UnixNano())
	v := &reports[0]
	AddFirstFailure(v, time.Unix(1000, 0).UnixNano())

	got := Markdown(v)
	for _, want := range []string{"53s after the first failure, for the clients of west", "east missed the decision", "the leader adopted the promotion"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in:\n%s", want, got)
		}
	}
}

// A node that is cut off may give the old primary to readers too, and learns of the promotion with a later change.
func TestPromotionHasOneReport(t *testing.T) {
	decided, reunion := time.Unix(1000, 0), time.Unix(1060, 0)
	part := func(node string, index uint64, at time.Time) policy.NodeDeparture {
		return policy.NodeDeparture{Node: node, Index: index, PublishedAt: at, MaxTTL: 5, ClosesAt: at.Add(6 * time.Second)}
	}
	departure := func(service string, nodes ...policy.NodeDeparture) policy.Departure {
		return policy.Departure{
			Service: service, Endpoint: "endpoint/db/a", Cause: policy.DeparturePromotion, By: "pool/db",
			Index: nodes[0].Index, DecidedAt: decided, Nodes: nodes,
		}
	}

	late := part("west", 14, reunion)
	d := policy.Departures{Asked: []string{"east", "west"}, Items: []policy.Departure{
		departure("ro.example.com", late),
		departure("rw.example.com", part("east", 13, decided), late),
	}}

	reports, _ := Promotions(policy.NewState(), d, reunion.Add(time.Minute).UnixNano())
	if len(reports) != 1 {
		t.Fatalf("got %d reports, want 1: %+v", len(reports), reports)
	}

	if v := reports[0]; v.ID != "p13" || v.At.Published != reunion.UnixNano() || len(v.Missing) > 0 {
		t.Errorf("got %s, published at %d, without %v; want p13, published by all at %d", v.ID, v.At.Published, v.Missing, reunion.UnixNano())
	}
}

func TestRepeatedPromotionHasItsOwnReport(t *testing.T) {
	departure := func(endpoint string, index uint64, seconds int64) policy.Departure {
		at := time.Unix(seconds, 0)
		return policy.Departure{
			Endpoint: endpoint, Cause: policy.DeparturePromotion, By: "pool/db", Index: index, DecidedAt: at,
			Nodes: []policy.NodeDeparture{{Node: "east", Index: index, PublishedAt: at, MaxTTL: 5, ClosesAt: at.Add(6 * time.Second)}},
		}
	}

	d := policy.Departures{Asked: []string{"east"}, Items: []policy.Departure{
		departure("endpoint/db/a", 13, 1000),
		departure("endpoint/db/b", 14, 1100),
		departure("endpoint/db/a", 15, 1200),
	}}
	reports, _ := Promotions(policy.NewState(), d, time.Unix(1300, 0).UnixNano())

	var got []string
	for _, v := range reports {
		got = append(got, v.ID)
	}

	if want := []string{"p13", "p14", "p15"}; !slices.Equal(got, want) {
		t.Errorf("got the reports %q, want %q", got, want)
	}
}

func TestRecoveryTimeLeavesOutOnlyTheLostSite(t *testing.T) {
	s := policy.NewState()
	s.Feature = feature.RealRuns
	s.Pools.Set("web", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "web", Region: "us", Monitor: "m", Endpoints: []policy.Endpoint{{Name: "a"}}}})
	s.Verdicts.Set("web/a@m", policy.Verdict{Status: policy.Down})
	s.Members.Set("east", policy.Member{Node: "east", Region: "us"})

	for missing, want := range map[string]time.Duration{"east": 8 * time.Second, "north": 0} {
		began := time.Unix(1000, 0)
		closed := began.Add(8 * time.Second)
		r := policy.Drill{ID: "d1", Real: true, Phase: policy.DrillDone, Plan: policy.DrillPlan{Evacuate: []string{"pool/web"}}, EndedAt: closed.UnixNano(), Steps: []policy.DrillStepRun{
			{Kind: policy.StepDrain, State: policy.StepDone, StartedAt: began.UnixNano(), Controls: []string{"c1"}},
			{Kind: policy.StepWindow, State: policy.StepDone, EndedAt: closed.UnixNano(), Nodes: []string{missing}},
		}}
		d := policy.Departures{Asked: []string{"west"}, Missing: []string{missing}, Items: []policy.Departure{{
			By: "control/c1", DecidedAt: began, Nodes: []policy.NodeDeparture{{Node: "west", PublishedAt: began, ClosesAt: closed}},
		}}}

		r, d = WithoutLostNodes(s, r, d)
		v := RealReport(s, &r, AddNodeReports(Report(&r), &r, d))
		if text := Markdown(&v); time.Duration(v.Reached) != want || !strings.Contains(text, missing) {
			t.Errorf("without %s, the recovery time is %v, want %v and the node's name:\n%s", missing, v.Reached, want, text)
		}
	}
}
