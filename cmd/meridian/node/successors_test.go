package node

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// The reasons against ineligible endpoints do not mention the eligible ones.
func TestSuccessors(t *testing.T) {
	s := policy.NewState()
	s.Monitors.Set("db", policy.Object[policy.Monitor]{Rev: 1, Spec: policy.Monitor{Name: "db", HTTP: &policy.HTTPCheck{Roles: &policy.HTTPRoles{Primary: "/primary", Replica: "/replica"}}}})
	pool := policy.Pool{Name: "db", Monitor: "db", Endpoints: []policy.Endpoint{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}}}
	s.Pools.Set("db", policy.Object[policy.Pool]{Rev: 1, Spec: pool})
	s.Primaries.Set("db", policy.Primary{Endpoint: "a"})
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		s.Verdicts.Set(policy.CheckID(&pool, e, "db"), policy.Verdict{Status: policy.Up, Standing: &policy.Standing{Role: policy.RoleReplica, Lagging: e.Name == "d"}})
	}
	names, why := successors(s, &pool, nil)
	if got := strings.Join(names, ",") + ": " + strings.Join(why, ","); got != "b,c: d lags behind" {
		t.Error(got)
	}
}
