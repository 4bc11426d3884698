package drill

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

func TestWithoutPrimary(t *testing.T) {
	const gap = units.Duration(4 * time.Second)
	run := &policy.Drill{StartedAt: at(10), Plan: policy.DrillPlan{Evacuate: []string{"region/us"}}}
	pool := policy.Pool{Name: "db", Endpoints: []policy.Endpoint{
		{Name: "a", Region: "us"},
		{Name: "b", Region: "eu"},
		{Name: "c", Region: "ap"},
	}}

	for _, tc := range []struct {
		name    string
		primary policy.Primary
		want    units.Duration
	}{
		{"the primary left the region", policy.Primary{Before: "a", Endpoint: "b", Since: at(20), Gap: gap}, gap},
		{"the primary returned to the region", policy.Primary{Before: "b", Endpoint: "a", Since: at(20), Gap: gap}, gap},
		{"the primary changed before the drill", policy.Primary{Before: "a", Endpoint: "b", Since: at(5), Gap: gap}, 0},
		{"the primary changed between other regions", policy.Primary{Before: "c", Endpoint: "b", Since: at(20), Gap: gap}, 0},
	} {
		s := policy.NewState()
		s.Regions.Set("us", policy.Object[policy.Region]{Spec: policy.Region{Name: "us"}})
		s.Pools.Set(pool.Name, policy.Object[policy.Pool]{Spec: pool})
		s.Primaries.Set(pool.Name, tc.primary)

		if got := WithoutPrimary(s, run); got != tc.want {
			t.Errorf("%s: WithoutPrimary = %v, want %v", tc.name, got, tc.want)
		}
	}
}
