package change

import (
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// rampCluster returns a cluster at the feature level that supports ramps.
func rampCluster(t testingT) *testCluster {
	m := startCluster(t)
	m.withLevel(feature.Drill)
	return m
}

func seconds(n int64) int64 { return n * int64(time.Second) }

// acceptAt is like accept, at the given second of the state's clock.
func (cl *testCluster) acceptAt(second int64, b Body) policy.Outcome {
	cl.t.Helper()
	return cl.acceptChange(Change{Actor: "test", Reason: "because", Clock: seconds(second), Body: b})
}

// controlStatus returns a control's phase and the percentage that it keeps, or "gone".
func (cl *testCluster) controlStatus(id string) string {
	c, ok := cl.s.Controls.Get(id)
	if !ok {
		return "gone"
	}
	return fmt.Sprintf("%s %d", c.Phase, c.KeptPercent())
}

// A ramp takes each step once, however often it is proposed, and is in force after the last.
func TestRampSteps(t *testing.T) {
	cl := rampCluster(t)
	id := cl.acceptAt(1000, PutControl{Target: "region/us", Action: policy.Drain, Ramp: &policy.RampPlan{Steps: []int{50, 20, 0}, Every: units.Duration(time.Minute)}}).Made
	for _, step := range []struct {
		second int64
		due    bool
		is     string
	}{{1000, false, "ramping 50"}, {1059, false, "ramping 50"}, {1060, true, "ramping 20"}, {1061, false, "ramping 20"}, {1500, true, " 0"}, {9999, false, " 0"}} {
		mustEqual(t, fmt.Sprint("a step is due at ", step.second), RampStepsDue(cl.s, seconds(step.second)), step.due)
		for range 3 { // as two leaders might
			cl.acceptAt(step.second, ExpireControls{})
			mustEqual(t, fmt.Sprint("at ", step.second), cl.controlStatus(id), step.is)
		}
	}

	if c, _ := cl.s.Controls.Get(id); c.Moved == 0 || c.Moved >= cl.index {
		t.Errorf("the last step is of index %d", c.Moved)
	}

	roundTrip(t, cl.s)
	cl.acceptAt(10000, DeleteControl{ID: id, Over: units.Duration(90 * time.Second)})
	mustEqual(t, "on its way back", cl.controlStatus(id), "returning 10")
	for range 8 {
		cl.acceptAt(cl.s.Clock/int64(time.Second)+10, ExpireControls{})
	}

	mustEqual(t, "before it is back", cl.controlStatus(id), "returning 90")
	cl.acceptAt(cl.s.Clock/int64(time.Second)+10, ExpireControls{})
	mustEqual(t, "back", cl.controlStatus(id), "gone")
}

// A ramp pauses with a reason before an unsafe step, and continues once the step is safe.
func TestRampWaitsForSafety(t *testing.T) {
	cl := rampCluster(t)
	c := config("us", "eu")
	cl.accept(PutConfig{Config: c})
	id := cl.acceptAt(1000, PutControl{Target: "region/us", Action: policy.Drain, Ramp: &policy.RampPlan{Steps: []int{50, 0}, Every: units.Duration(time.Minute)}}).Made
	other := cl.acceptAt(1010, PutControl{Target: "region/eu", Action: policy.Drain}).Made
	cl.acceptAt(1060, ExpireControls{})
	mustEqual(t, "refused", cl.controlStatus(id), "paused 50")

	if c, _ := cl.s.Controls.Get(id); c.Problem == "" {
		t.Error("no reason is given")
	}

	mustEqual(t, "it is tried all the time", RampStepsDue(cl.s, seconds(1061)), false)
	cl.acceptAt(1100, DeleteControl{ID: other})
	cl.acceptAt(1120, ExpireControls{})
	mustEqual(t, "allowed", cl.controlStatus(id), " 0")

	// A ramp whose final step would be unsafe does not start.
	cl.reject(apierr.Unsafe, "would have no undrained", PutControl{Target: "region/eu", Action: policy.Drain, Ramp: &policy.RampPlan{Over: units.Duration(time.Hour)}})
	cl.reject(apierr.Unsafe, "would have no undrained", PutControl{Target: "region/eu", Action: policy.Share, Share: new(0)})
	cl.reject(apierr.Unsafe, "would have no undrained", PutControl{Target: "region/eu", Action: policy.ForceDown})
}

// A force-up that overrides a drain is neither lifted nor expired while that drain would be unsafe.
func TestUnsafeLiftIsRejected(t *testing.T) {
	cl := rampCluster(t)
	cl.accept(PutConfig{Config: config("us", "eu")})
	cl.acceptAt(1000, PutControl{Target: "region/us", Action: policy.Drain})
	up := cl.acceptAt(1001, PutControl{Target: "region/us", Action: policy.ForceUp, ExpiresIn: units.Duration(time.Minute)})
	mustEqual(t, "warnings", len(up.Warnings), 1)
	eu := cl.acceptAt(1002, PutControl{Target: "region/eu", Action: policy.Drain}).Made
	cl.reject(apierr.Unsafe, "the lift is refused", DeleteControl{ID: up.Made})
	cl.acceptAt(1061, ExpireControls{})

	c, ok := cl.s.Controls.Get(up.Made)
	if !ok || c.Problem == "" || c.ExpiresAt != seconds(1061)+int64(time.Minute) {
		t.Fatalf("after its time it is %+v", c)
	}

	cl.acceptAt(1062, DeleteControl{ID: eu})
	cl.acceptAt(1121, ExpireControls{})
	mustEqual(t, "when it may end", cl.controlStatus(up.Made), "gone")
}

func TestControlsRefused(t *testing.T) {
	cl := rampCluster(t)
	ramp := func(steps ...int) *policy.RampPlan {
		return &policy.RampPlan{Steps: steps, Every: units.Duration(time.Minute)}
	}
	for _, c := range []struct {
		fragment string
		b        PutControl
	}{
		{`set the percentage of its usual clients that the target keeps (0 to 100), such as "share": 20`, PutControl{Target: "region/us", Action: policy.Share}},
		{"share must be between 0 and 100 percent, not 101", PutControl{Target: "region/us", Action: policy.Share, Share: new(101)}},
		{"the key \"share\" applies only to the share action", PutControl{Target: "region/us", Action: policy.Drain, Share: new(1)}},
		{"a share on a whole service, because", PutControl{Target: "service/www.example.com", Action: policy.Share, Share: new(1)}},
		{"a force-up takes effect immediately; only", PutControl{Target: "region/us", Action: policy.ForceUp, Ramp: ramp(50, 0)}},
		{"must start", PutControl{Target: "region/us", Action: policy.Drain, Ramp: ramp(50, 50, 0)}},
		{"end at 20; add the final value, 0", PutControl{Target: "region/us", Action: policy.Drain, Ramp: ramp(50, 20)}},
		{"the time between steps (\"every\") must be between 1s and 24h0m0s, not 0s", PutControl{Target: "region/us", Action: policy.Drain, Ramp: &policy.RampPlan{Steps: []int{0}}}},
		{"the \"over\" setting (how long the gradual traffic move takes) is too short: 1s cannot fit 10 steps at least 1s apart; use 9s or more", PutControl{Target: "region/us", Action: policy.Drain, Ramp: &policy.RampPlan{Over: units.Duration(time.Second)}}},
		{`is either {"over"`, PutControl{Target: "region/us", Action: policy.Drain, Ramp: &policy.RampPlan{}}},
		{"changes nothing; remove", PutControl{Target: "region/us", Action: policy.Share, Share: new(100), Ramp: ramp(50)}},
		{"the ramp is not valid", PutControl{Target: "region/us", Action: policy.Drain, Ramp: &policy.RampPlan{Over: units.Duration(time.Minute), PauseWhen: []string{"load:pool/us>90"}}}},
	} {
		cl.reject(apierr.Invalid, c.fragment, c.b)
	}
	cl.reject(apierr.NotFound, "there are service/www.example.com", PutControl{Target: "service/mars.example.com", Action: policy.ForceDown})
}

// The newer control features need feature.Drill, and plain drains do not.
func TestControlLevels(t *testing.T) {
	for level, list := range map[int][]Body{
		0: {PutControl{Target: "region/us", Action: policy.Drain}, DeleteControl{ID: "c1"}},
		feature.Drill: {PutControl{Target: "label/a=b", Action: policy.Drain}, PutControl{Target: "service/x", Action: policy.Drain}, PutControl{Target: "region/us", Action: policy.ForceUp},
			PutControl{Target: "region/us", Action: policy.Drain, Ramp: &policy.RampPlan{}}, DeleteControl{ID: "c1", Over: 1}, StartCanary{AbortWhen: []string{"load:pool/us>90"}}},
	} {
		for _, b := range list {
			mustEqual(t, fmt.Sprintf("the level of %+v", b), requiredLevel(b), level)
		}
	}
}

// A scoped caller can control a label only if all its endpoints are in scope, and a service only with that service's
// scope.
func TestControlScopes(t *testing.T) {
	cl := rampCluster(t)
	c := config("us", "eu")
	c.Pools[0].Endpoints[0].Labels = map[string]string{"tier": "gold"}
	cl.accept(PutConfig{Config: c})

	try := func(target string, scopes ...string) policy.Outcome {
		return cl.apply(Change{Actor: "ci", Reason: "x", Scopes: scopes, Body: PutControl{Target: target, Action: policy.ForceUp}})
	}
	if o := try("label/tier=gold", "pool/us"); o.Refused != nil {
		t.Errorf("all of the label is theirs: %v", o.Refused)
	}

	c.Pools[1].Endpoints[0].Labels = map[string]string{"tier": "gold"}
	cl.accept(PutConfig{Config: c})
	if o := try("label/tier=gold", "pool/us"); o.Refused == nil || o.Refused.Kind != apierr.Forbidden {
		t.Errorf("not all of the label is theirs: %v", o.Refused)
	}
	if o := try("service/www.example.com", "service/www.example.com"); o.Refused != nil {
		t.Errorf("the service is theirs: %v", o.Refused)
	}
	if o := try("service/www.example.com", "pool/us", "pool/eu"); o.Refused == nil {
		t.Error("the service is not theirs")
	}
}
