package health

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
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

func TestPrimaryFlagsNeedTheirLevel(t *testing.T) {
	seen := policy.ReplicationStatus{Role: monitor.RolePrimary, MultiPrimary: true, Assumed: true, Donor: true, Cluster: 7}
	sent := policy.Report{Roles: true, Opinions: []policy.Opinion{{Roles: true, Standing: seen}}}

	var received policy.Report
	data, err := sent.MarshalBinary()
	if err == nil {
		err = received.UnmarshalBinary(data)
	}
	if err != nil {
		t.Fatal(err)
	}

	synced := seen
	synced.Donor = false

	for level, want := range map[int]policy.ReplicationStatus{feature.MultiPrimary - 1: {Role: monitor.RolePrimary}, feature.Donors - 1: synced, feature.Donors: seen} {
		s, checks, reports, rule := uniformCluster(1, policy.Up)
		s.Feature = level
		checks[0].Monitor.MySQL = &monitor.DatabaseCheck{Role: monitor.RolePrimary}
		for _, r := range reports {
			r.Opinions[0].Standing = received.Opinions[0].Standing
		}

		if got := *Step(s, checks, reports, rule, 1)[0].Standing; got != want {
			t.Errorf("level %d stores %+v, want %+v", level, got, want)
		}
	}
}

func TestRoleSurvivesOneTimeout(t *testing.T) {
	rule := monitor.Monitor{Fall: 3, Rise: 1}
	samples := map[rune]policy.Sample{
		'P': {OK: true, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary}},
		'T': {Cause: monitor.CauseTimeout, Detail: TimeoutConnected},
		'D': {Cause: monitor.CauseTimeout}, // a dead host
	}

	for series, want := range map[string]string{"PT": monitor.RolePrimary, "PTPT": monitor.RolePrimary, "PTT": "", "PD": ""} {
		var track Track
		for _, s := range series {
			track = track.Next(samples[s], rule)
		}
		if got := track.replication.Role; got != want {
			t.Errorf("after %s, the role is %q, want %q", series, got, want)
		}
	}
}
