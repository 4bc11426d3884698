package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/drill"
)

// The service's TTL is 30 s, and the window adds one.
var waitAfterLowering = map[int]time.Duration{policy.FeatureGuards: 31 * time.Second, policy.FeatureFailover: time.Second}

func TestDrillWaitsOutTTLOnce(t *testing.T) {
	for level, want := range waitAfterLowering {
		m := databaseCluster(t, policy.DrainSwitchover).withLevel(level)
		m.accept(PutObject{Config: policy.Config{DrillPlans: []policy.DrillPlan{{Name: "p", Evacuate: []string{"endpoint/db/a"}}}}})
		m.accept(StartDrill{Plan: "p"})
		for now, n := m.s.Clock, 0; m.s.Handovers.Len() == 0; n++ {
			for id, r := range m.s.Drills.All {
				if r.Over() || n > 100 {
					t.Fatalf("the drill did not drain: %+v", r)
				}
				if _, due := drill.Next(m.s, r, now); due {
					m.acceptChange(Change{Clock: now, Body: StepDrill{ID: id, Seq: r.Seq}})
				} else if asks := drill.Asks(&r); len(asks) > 0 {
					m.acceptChange(Change{Clock: now, Body: SettleDrill{ID: id, Step: asks[0].Step}})
				} else {
					now += int64(time.Second)
				}
			}
		}
		h, _ := m.s.Handovers.Get("db")
		mustEqual(t, "wait before the switchover", time.Duration(h.Until-h.At), want)
	}
}

func TestPlannedDrainWaitsOutTTLOnce(t *testing.T) {
	for level, want := range waitAfterLowering {
		m := databaseCluster(t, policy.DrainSwitchover).withLevel(level)
		m.accept(PutControl{Target: "region/us", Action: policy.Drain, StartsIn: policy.Duration(time.Hour)})
		start := m.s.Clock + int64(time.Hour)
		m.acceptChange(Change{Clock: start - int64(30*time.Second), Body: ExpireControls{}})
		m.acceptChange(Change{Clock: start, Body: ExpireControls{}})
		h := m.stepPrimaries(t, 0, "one")
		mustEqual(t, "wait before the switchover", time.Duration(h.Until-h.At), want)
	}
}

// Sentinels promote a replica first, and name it a moment later.
func TestPromotionRaisesNoAlarm(t *testing.T) {
	for level, want := range map[int]bool{policy.FeatureGuards: true, policy.FeatureFailover: false} {
		m := databaseCluster(t, "").withLevel(level)
		named := roleVerdict("a", policy.RolePrimary, 1)
		named.Standing.Decided = true
		m.accept(RecordVerdicts{[]policy.Edge{named}})
		dead := roleVerdict("a", "", 0)
		dead.Status = policy.Down
		m.accept(RecordVerdicts{[]policy.Edge{dead, roleVerdict("b", policy.RolePrimary, 0)}})
		is, _ := m.s.Primaries.Get("db")
		mustEqual(t, "alarm at once", is.Alarmed, want)
		m.stepPrimaries(t, 30*time.Second, "one")
		is, _ = m.s.Primaries.Get("db")
		mustEqual(t, "alarm after 30 s", is.Alarmed, true)
	}
}

func TestHealthAwareDrainsNeedTheirLevel(t *testing.T) {
	m := databaseCluster(t, "").withLevel(policy.FeatureGuards)
	rule := policy.SafetyRule{Name: "keep", AtLeast: &policy.AtLeast{Regions: 1, Healthy: true}}
	if Proposable(m.s, PutObject{Config: policy.Config{SafetyRules: []policy.SafetyRule{rule}}}) == nil {
		t.Error("a rule that counts health can be proposed below its level")
	}
	m.reject(policy.Conflict, "feature level 12", PutControl{Target: "region/eu", Action: policy.Drain, GiveWay: true})
	m.withLevel(policy.FeatureFailover).reject(policy.Invalid, "only a drain can give way", PutControl{Target: "region/eu", Action: policy.ForceDown, GiveWay: true})
}
