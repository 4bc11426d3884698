package safety

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// monitoredState returns baseState with a monitor on every pool. The named pools are down, and the others up.
func monitoredState(down ...string) *policy.State {
	s := baseState()
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})
	for _, name := range []string{"us", "eu", "ap"} {
		o, _ := s.Pools.Get(name)
		o.Spec.Monitor = "m"
		s.Pools.Set(name, o)

		for i := range o.Spec.Endpoints {
			v := policy.Verdict{Check: policy.CheckID(&o.Spec, &o.Spec.Endpoints[i], "m"), Status: policy.Up, Ramp: 100}
			if slices.Contains(down, name) {
				v.Status = policy.Down
			}
			s.Verdicts.Set(v.Check, v)
		}
	}

	return s
}

func TestLostPrimaryIsDueAfterItsGrace(t *testing.T) {
	o := Outage{Pool: "us", Since: int64(time.Hour)}
	if o.Due(int64(time.Hour+29*time.Second)) || !o.Due(int64(time.Hour+30*time.Second)) {
		t.Errorf("%+v is not due after exactly 30 s", o)
	}
}

func TestRuleCountsHealth(t *testing.T) {
	for _, overall := range []bool{false, true} {
		s := withRule(monitoredState("eu"), policy.SafetyRule{Name: "keep", Overall: overall, AtLeast: &policy.AtLeast{Regions: 2, Healthy: true}})
		if err := Check(s, drain(s, "region/us"), Options{}); err == nil || !strings.Contains(err.Error(), "healthy, undrained endpoint in 2 of the regions") {
			t.Errorf("drain of a needed region: %v", err)
		}
		if err := Check(s, drain(s, "region/eu"), Options{}); err != nil {
			t.Errorf("drain of a dead region: %v", err)
		}

		s.Verdicts.Delete("eu/a@m")
		if Check(s, drain(s, "region/us"), Options{}) == nil {
			t.Error("a region without a verdict counts as healthy")
		}
	}

	s := withRule(monitoredState("eu"), policy.SafetyRule{Name: "keep", AtLeast: &policy.AtLeast{Regions: 2}})
	if err := Check(s, drain(s, "region/us"), Options{}); err != nil {
		t.Errorf("a rule without healthy: %v", err)
	}
}
