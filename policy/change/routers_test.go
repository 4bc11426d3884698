package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// Before FeatureFailover, routers were stored as competing primaries.
func TestRoutersHaveNoPrimary(t *testing.T) {
	m := cluster(t, "")
	var edges []policy.Edge
	for _, name := range []string{"a", "b", "c"} {
		edge := seen(name, "", 0)
		edge.Verdict.Standing = &policy.Standing{Router: true}
		edges = append(edges, edge)
	}
	mustEqual(t, "primaries before", m.s.Primaries.Len(), 1)
	m.level(policy.FeatureFailover).ok(RecordVerdicts{edges})
	mustEqual(t, "primaries", m.s.Primaries.Len(), 0)
}
