package health

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/monitor"
)

// Older nodes would drop the flags from a verdict, so their states would diverge.
func TestRoleFlagsNeedFeatureFailover(t *testing.T) {
	lagging := policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true}
	hidden := lagging
	hidden.Hidden = true

	for seen, legacy := range map[policy.ReplicationStatus]policy.ReplicationStatus{hidden: lagging, {Router: true}: {Role: monitor.RolePrimary}} {
		for level, want := range map[int]policy.ReplicationStatus{feature.Guards: legacy, feature.Failover: seen} {
			s, checks, reports, rule := uniformCluster(1, policy.Up)
			s.Feature, checks[0].Monitor.MongoDB = level, &monitor.MongoDBCheck{}
			for _, h := range reports {
				h.Opinions[0].Roles, h.Opinions[0].Standing = true, seen
			}
			edges := Step(s, checks, reports, rule, 1)
			if len(edges) != 1 || *edges[0].Verdict.Standing != want {
				t.Errorf("level %d: %+v, want %+v", level, edges, want)
			}
		}
	}
}
