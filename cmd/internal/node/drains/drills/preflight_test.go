package drills

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestUnknownLoadsWarnOnlyIfACapacityIsSet(t *testing.T) {
	for _, c := range []struct {
		capacity     *policy.Capacity
		result, want string
	}{
		{nil, capacity.Unknown, "unreported-load ok"},
		{nil, capacity.Stranded, "capacity warn"},
		{&policy.Capacity{Limit: 100}, capacity.Unknown, "capacity warn"},
	} {
		s := policy.NewState()
		s.Feature = feature.Forecasts
		s.Regions.Set("us", policy.Object[policy.Region]{Spec: policy.Region{Name: "us", Capacity: c.capacity}})

		f := &capacity.Forecast{Result: c.result, Targets: []capacity.TargetLoad{{Target: "region/eu", Affected: true}}}
		check := checkCapacity(s, f)
		if got := check.Name + " " + check.Result; got != c.want || check.Forecast == nil {
			t.Errorf("with the capacity %v and the forecast %s, the check is %+v, want %s with the loads",
				c.capacity, c.result, check, c.want)
		}
	}
}
