package change

import (
	"net/netip"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// withDatabases adds a pool of two database servers that both claim to be the primary.
func (cl *testCluster) withDatabases() *testCluster {
	cl.t.Helper()
	cl.accept(PutObject{Config: policy.Config{Monitors: []monitor.Monitor{{Name: "db", Postgres: &monitor.DatabaseCheck{User: "u", Role: monitor.RolePrimary}}}}})
	cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{{Name: "db", Monitor: "db", Endpoints: []policy.Endpoint{
		{Name: "a", Address: address(1)}, {Name: "b", Address: address(2)},
	}}}}})
	cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("a", monitor.RolePrimary, 1), roleVerdict("b", monitor.RolePrimary, 2)}})
	cl.acceptChange(Change{Clock: cl.s.Clock + int64(time.Second), Reason: "because", Body: PutControl{Target: "endpoint/db/b", Action: policy.Drain}})

	if cl.s.Feature >= feature.Roles {
		cl.accept(StepPrimaries{[]string{"db"}, "node/ns1/17"})
	}
	return cl
}

func address(n byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, 80 + n}) }

// roleVerdict returns a verdict that an endpoint of pool db is up with a replication role and term.
func roleVerdict(endpoint, role string, term uint64) policy.VerdictChange {
	return policy.VerdictChange{Check: "db/" + endpoint + "@db", Status: policy.Up, Ramp: 100, Standing: &policy.ReplicationStatus{Role: role, Term: term, Cluster: 1}}
}

func TestPrimaryFollowsVerdicts(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Roles).withDatabases()
	primary := func() policy.Primary {
		p, _ := cl.s.Primaries.Get("db")
		return p
	}
	mustEqual(t, "the primary of two", primary().Endpoint, "b")
	cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("b", "", 0)}})
	mustEqual(t, "the primary while an obsolete one alone claims to be it", primary().Endpoint, "b")
	if primary().Lost == 0 {
		t.Error("no warning that there is none")
	}
	cl.accept(DeleteObject{Object: "pool/db"})
	mustEqual(t, "primaries of pools that are gone", cl.s.Primaries.Len(), 0)

	cl = startCluster(t).withLevel(feature.Restore).withDatabases()
	mustEqual(t, "primaries below the level", cl.s.Primaries.Len(), 0)
}
