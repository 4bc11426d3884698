package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

var sampleShutdown = policy.Shutdown{
	Controls:  map[string]policy.ShutdownWindow{"c17": {Published: -time.Second, Closes: 5 * time.Second, MaxTTL: 5, TrafficLeft: true}},
	InService: []byte{1, 2, 3, 4},
}

func TestStopsAndWitnessesNeedTheirLevel(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Witnesses - 1)
	for _, b := range []Body{ConfirmStopped{[]StoppedNode{{ID: "m1"}}}, ReportShutdown{ID: "m1"}, EndStop{ID: "m1"}} {
		cl.reject(apierr.Conflict, "needs feature level 17", b)
	}

	if CheckProposal(cl.s, PutMember{ID: "w", Node: "w", Witness: true}) == nil {
		t.Error("a witness may be proposed at level 16, want an error")
	}
}

func TestLifeOfAStop(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Witnesses)
	confirm := ConfirmStopped{[]StoppedNode{{ID: "m1"}}}
	cl.reject(apierr.NotFound, "no node", ConfirmStopped{[]StoppedNode{{ID: "m1"}, {ID: "m9"}}})
	mustEqual(t, "stops after a refusal", cl.s.Stops.Len(), 0)

	reported := cl.accept(ReportShutdown{"m1", sampleShutdown}).Index
	cl.accept(confirm)
	first, _ := cl.s.Stops.Get("m1")
	mustEqual(t, "has both statements", first.Shutdown != nil && first.Confirmed != nil, true)

	cl.accept(confirm)
	cl.accept(EndStop{"m1", reported})
	got, _ := cl.s.Stops.Get("m1")
	mustEqual(t, "the stop after a repetition and a late end", got, first)

	reported = cl.accept(ReportShutdown{"m1", sampleShutdown}).Index
	mustEqual(t, "the confirmation of a node that has run since", cl.s.Stops.Ref("m1").Confirmed, nil)

	cl.accept(EndStop{"m1", reported})
	mustEqual(t, "stops after the end", cl.s.Stops.Len(), 0)

	cl.accept(confirm)
	cl.accept(DeleteMember{"m1"})
	mustEqual(t, "stops after the removal", cl.s.Stops.Len(), 0)
}

func TestConfirmedEdgeHoldsBackNoUpgrade(t *testing.T) {
	for _, edge := range []bool{true, false} {
		cl := startCluster(t).withLevel(feature.Latest - 1)
		self, _ := cl.s.Members.Get("m1")
		self.Feature = feature.Latest
		cl.s.Members.Set("m1", self)
		cl.s.Members.Set("old", policy.Member{ID: "old", Node: "old", Edge: edge, Feature: feature.Latest - 1})
		cl.reject(apierr.Conflict, "upgrade it", RaiseFeature{Level: feature.Latest})

		cl.s.Stops.Set("old", policy.Stop{Node: "old", Confirmed: new(policy.StopConfirmation)})
		level, _ := cl.s.SupportedFeatureLevel()
		mustEqual(t, "the cluster supports the level", level == feature.Latest, edge)

		if edge {
			cl.accept(RaiseFeature{Level: feature.Latest})
		} else {
			cl.reject(apierr.Conflict, "upgrade it", RaiseFeature{Level: feature.Latest})
		}
	}
}
