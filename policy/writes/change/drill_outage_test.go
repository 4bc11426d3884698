package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

var outageOfUS = StartOutage{Targets: []string{"region/us"}}

func TestOutagesWaitForTheirLevel(t *testing.T) {
	put := func(p policy.DrillPlan) Body {
		return PutObject{Config: policy.Config{DrillPlans: []policy.DrillPlan{p}}}
	}
	bodies := []Body{
		outageOfUS, DetectOutage{}, JudgeDrill{},
		put(policy.DrillPlan{Simulate: &policy.DrillSimulation{Outage: outageOfUS.Targets}}),
		put(policy.DrillPlan{Steps: []policy.DrillStep{{Parallel: []policy.DrillStep{{Outage: outageOfUS.Targets}}}}}),
	}

	for _, level := range []int{feature.Outages - 1, feature.Outages} {
		cl := startCluster(t).withLevel(level)
		for _, b := range bodies {
			if err := CheckProposal(cl.s, b); (err == nil) != (level == feature.Outages) {
				t.Errorf("proposing %+v at level %d: %v", b, level, err)
			}
		}
	}
}

func TestOnlyOlderLevelsJudgeDrillsByVerdicts(t *testing.T) {
	for level, code := range map[int]string{feature.Outages - 1: drill.CodeFailure, feature.Outages: ""} {
		dc := newDrillCluster(t, evacuateUS)
		dc.withLevel(level)
		id := dc.start(evacuateUS.Name)
		dc.advance(5 * time.Second)

		dc.markDown("ap")
		dc.advance(5 * time.Second)
		if r := dc.run(id); r.Code != code {
			t.Errorf("at level %d, the run has the code %q, want %q", level, r.Code, code)
		}
	}
}

func TestOutageWithoutPlanObeysReviewRules(t *testing.T) {
	cl := startCluster(t).withEditors().withLevel(feature.Outages)
	id := cl.accept(outageOfUS).Made
	if hold := time.Duration(cl.s.Drills.Ref(id).Plan.Hold); hold != time.Minute {
		t.Errorf("the drill holds for %v, want a minute", hold)
	}

	cl.accept(PutObject{Config: policy.Config{ReviewRules: []policy.ReviewRule{{Name: "plans", Kinds: []string{"drill-plan"}}}}})
	cl.reject(apierr.Unsafe, "needs a stored one", outageOfUS)
}

func TestNewServerInAnOutageIsDown(t *testing.T) {
	for level, down := range map[int]bool{feature.Bypasses - 1: false, feature.Bypasses: true} {
		dc := newDrillCluster(t)
		dc.withLevel(level)
		id := dc.applyNow(outageOfUS).Made
		dc.advance(2 * time.Second)

		isDown := func(name string) bool {
			outage := roundTrip(t, dc.s).SimulatedOutages()[0].Outage
			return !outage.Awaits(&dc.s.Pools.Ref("us").Spec, &policy.Endpoint{Name: name})
		}
		mustEqual(t, "a new server is down before any vote", isDown("new"), down)

		dc.applyNow(DetectOutage{id, []string{"endpoint/us/a"}})
		mustEqual(t, "a, b and a new server are down", [3]bool{isDown("a"), isDown("b"), isDown("new")}, [3]bool{true, false, down})
	}
}
