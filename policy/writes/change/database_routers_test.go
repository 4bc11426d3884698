package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Before feature.Failover, routers were stored as competing primaries.
func TestRoutersHaveNoPrimary(t *testing.T) {
	cl := databaseCluster(t, "")
	var edges []policy.VerdictChange
	for _, name := range []string{"a", "b", "c"} {
		edge := roleVerdict(name, "", 0)
		edge.Verdict.Standing = &policy.ReplicationStatus{Router: true}
		edges = append(edges, edge)
	}

	mustEqual(t, "primaries before", cl.s.Primaries.Len(), 1)
	cl.withLevel(feature.Failover).accept(RecordVerdicts{edges})
	mustEqual(t, "primaries", cl.s.Primaries.Len(), 0)
}
