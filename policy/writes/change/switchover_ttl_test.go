package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// The service's TTL is 30 s, and the window adds one.
var waitAfterLowering = map[int]time.Duration{feature.Guards: 31 * time.Second, feature.Failover: time.Second}

func TestDrillWaitsOutTTLOnce(t *testing.T) {
	for level, want := range waitAfterLowering {
		cl := databaseCluster(t, policy.DrainSwitchover).withLevel(level)
		cl.accept(PutObject{Config: policy.Config{DrillPlans: []policy.DrillPlan{{Name: "p", Evacuate: []string{"endpoint/db/a"}}}}})
		cl.accept(StartDrill{Plan: "p"})

		for now, n := cl.s.Clock, 0; cl.s.Handovers.Len() == 0; n++ {
			for id, r := range cl.s.Drills.All {
				if r.Ended() || n > 100 {
					t.Fatalf("the drill did not drain: %+v", r)
				}

				if _, due := drill.Next(cl.s, r, now); due {
					cl.acceptChange(Change{Clock: now, Body: StepDrill{ID: id, Seq: r.Seq}})
				} else if asks := drill.PendingSteps(&r); len(asks) > 0 {
					cl.acceptChange(Change{Clock: now, Body: SettleDrill{ID: id, Step: asks[0].Step}})
				} else {
					now += int64(time.Second)
				}
			}
		}

		h, _ := cl.s.Handovers.Get("db")
		mustEqual(t, "wait before the switchover", time.Duration(h.Until-h.At), want)
	}
}

func TestPlannedDrainWaitsOutTTLOnce(t *testing.T) {
	for level, want := range waitAfterLowering {
		cl := databaseCluster(t, policy.DrainSwitchover).withLevel(level)
		cl.accept(PutControl{Target: "region/us", Action: policy.Drain, StartsIn: units.Duration(time.Hour)})
		start := cl.s.Clock + int64(time.Hour)
		cl.acceptChange(Change{Clock: start - int64(30*time.Second), Body: ExpireControls{}})
		cl.acceptChange(Change{Clock: start, Body: ExpireControls{}})
		h := cl.stepPrimaries(t, 0, "one")
		mustEqual(t, "wait before the switchover", time.Duration(h.Until-h.At), want)
	}
}

// Sentinels promote a replica first, and name it a moment later.
func TestPromotionRaisesNoAlarm(t *testing.T) {
	for level, want := range map[int]bool{feature.Guards: true, feature.Failover: false} {
		cl := databaseCluster(t, "").withLevel(level)
		named := roleVerdict("a", monitor.RolePrimary, 1)
		named.Standing.Decided = true
		cl.accept(RecordVerdicts{[]policy.VerdictChange{named}})
		dead := roleVerdict("a", "", 0)
		dead.Status = policy.Down
		cl.accept(RecordVerdicts{[]policy.VerdictChange{dead, roleVerdict("b", monitor.RolePrimary, 0)}})
		is, _ := cl.s.Primaries.Get("db")
		mustEqual(t, "alarm at once", is.Alarmed, want)
		cl.stepPrimaries(t, 30*time.Second, "one")
		is, _ = cl.s.Primaries.Get("db")
		mustEqual(t, "alarm after 30 s", is.Alarmed, true)
	}
}

func TestHealthAwareDrainsNeedTheirLevel(t *testing.T) {
	cl := databaseCluster(t, "").withLevel(feature.Guards)
	rule := policy.SafetyRule{Name: "keep", AtLeast: &policy.AtLeast{Regions: 1, Healthy: true}}
	if CheckProposal(cl.s, PutObject{Config: policy.Config{SafetyRules: []policy.SafetyRule{rule}}}) == nil {
		t.Error("a rule that counts health can be proposed below its level")
	}
	cl.reject(apierr.Conflict, "feature level 12", PutControl{Target: "region/eu", Action: policy.Drain, GiveWay: true})
	cl.withLevel(feature.Failover).reject(apierr.Invalid, "only a drain can give way", PutControl{Target: "region/eu", Action: policy.ForceDown, GiveWay: true})
}
