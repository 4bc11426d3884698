package change

import (
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// galeraVerdicts makes some servers of the pool db members of a Galera cluster.
func galeraVerdicts(cluster uint64, names ...string) RecordVerdicts {
	var list []policy.VerdictChange
	for _, name := range names {
		v := roleVerdict(name, monitor.RolePrimary, 0)
		v.Standing = &policy.ReplicationStatus{Role: monitor.RolePrimary, MultiPrimary: true, Cluster: cluster}
		list = append(list, v)
	}
	return RecordVerdicts{list}
}

func TestGaleraMembersAreNotRivals(t *testing.T) {
	cl := databaseCluster(t, "")
	want := func(when, text string) {
		t.Helper()
		p, _ := cl.s.Primaries.Get("db")
		got := fmt.Sprintf("%s peers %v rivals %v alarm %v handovers %d", p.Endpoint, p.Peers, p.Rivals, p.Alarmed, cl.s.Handovers.Len())
		mustEqual(t, "the primary "+when, got, text)
	}

	cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("b", monitor.RolePrimary, 1), roleVerdict("c", monitor.RolePrimary, 1)}})
	want("before the upgrade", "a peers [] rivals [b c] alarm true handovers 0")

	cl.withLevel(feature.MultiPrimary)
	cl.accept(galeraVerdicts(7, "a", "b", "c"))
	want("of a healthy cluster", "a peers [b c] rivals [] alarm false handovers 0")

	cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("a", "", 0)}})
	want("after a failure", "b peers [c] rivals [] alarm false handovers 0")

	cl.accept(galeraVerdicts(7, "a"))
	want("after a recovery", "b peers [a c] rivals [] alarm false handovers 0")

	assumed := cl.s.WithControls([]policy.Control{{ID: "c0", Target: "endpoint/db/b", Action: policy.Drain}})
	mustEqual(t, "the primary under an assumed drain", assumed.Primaries.Ref("db").Endpoint, "a")
	want("beside an assumed drain", "b peers [a c] rivals [] alarm false handovers 0")

	cl.accept(PutControl{Target: "endpoint/db/b", Action: policy.Drain})
	want("after a drain", "a peers [b c] rivals [] alarm false handovers 0")

	cl.accept(galeraVerdicts(0, "c"))
	want("just after a member was bootstrapped alone", "a peers [b] rivals [c] alarm false handovers 0")

	cl.stepPrimaries(t, 2*time.Minute, "one")
	want("once that has lasted", "a peers [b] rivals [c] alarm true handovers 0")

	cl.accept(RecordVerdicts{[]policy.VerdictChange{lostVerdict("a"), lostVerdict("b")}})
	want("while the cluster cannot be reached", "a peers [] rivals [c] alarm true handovers 0")
}

// lostVerdict marks a server of the pool db down.
func lostVerdict(name string) policy.VerdictChange {
	v := roleVerdict(name, "", 0)
	v.Status = policy.Down
	return v
}

// These servers have no terms, like MySQL and Redis.
func TestWritersDoNotReturnToReplacedPrimary(t *testing.T) {
	for name, c := range map[string]struct {
		level    int
		rebuilt  bool
		together time.Duration
		want     string
	}{
		"it came back writable":   {feature.DivergedRivals, false, time.Minute, "b"},
		"it was a replica since":  {feature.DivergedRivals, true, time.Minute, "a"},
		"a shared disk went back": {feature.DivergedRivals, false, 5 * time.Second, "a"},
		"an older level":          {feature.DivergedRivals - 1, false, time.Minute, "a"},
	} {
		cl := databaseCluster(t, "").withLevel(c.level)
		cl.accept(RecordVerdicts{[]policy.VerdictChange{lostVerdict("a"), roleVerdict("b", monitor.RolePrimary, 0)}})
		if c.rebuilt {
			cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("a", monitor.RoleReplica, 0)}})
		}

		cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("a", monitor.RolePrimary, 0)}})
		cl.acceptChange(Change{Clock: cl.s.Clock + int64(c.together), Body: RecordVerdicts{[]policy.VerdictChange{lostVerdict("b")}}})
		mustEqual(t, name+": the primary", cl.s.Primaries.Ref("db").Endpoint, c.want)
	}
}

func TestLastGaleraMemberTakesOver(t *testing.T) {
	cl := databaseCluster(t, "").withLevel(feature.MultiPrimary)
	cl.accept(galeraVerdicts(7, "a", "b"))
	cl.accept(galeraVerdicts(0, "b"))

	failing := roleVerdict("a", "", 0)
	failing.Status = policy.Up
	cl.accept(RecordVerdicts{[]policy.VerdictChange{failing}})
	mustEqual(t, "the primary", cl.s.Primaries.Ref("db").Endpoint, "b")
}

// donorVerdicts makes some servers of the pool db donors in a Galera cluster.
func donorVerdicts(cluster uint64, names ...string) RecordVerdicts {
	b := galeraVerdicts(cluster, names...)
	for _, v := range b.Edges {
		v.Standing.Donor = true
	}
	return b
}

func TestWritersLeaveADonor(t *testing.T) {
	for _, onDrain := range []string{policy.DrainWait, policy.DrainRefuse} {
		cl := databaseCluster(t, onDrain).withLevel(feature.Donors)
		cl.accept(galeraVerdicts(7, "a", "b", "c"))
		cl.accept(PutControl{Target: "endpoint/db/b", Action: policy.Drain})

		for _, step := range []struct {
			when     string
			verdicts RecordVerdicts
			want     string
		}{
			{"once it is a donor", donorVerdicts(7, "a"), "c"},
			{"once only a drained member is synced", donorVerdicts(7, "c"), "c"},
			{"once another is synced again", galeraVerdicts(7, "a"), "a"},
			{"once all are", galeraVerdicts(7, "c"), "a"},
			{"once it is a donor again", donorVerdicts(7, "a"), "c"},
			{"once that is over", galeraVerdicts(7, "a"), "c"},
		} {
			cl.accept(step.verdicts)
			mustEqual(t, "with onDrain: "+onDrain+", the primary "+step.when, cl.s.Primaries.Ref("db").Endpoint, step.want)
		}
	}
}

func TestDrainedPeerTakesOverBelowLevel17(t *testing.T) {
	for level, want := range map[int]string{feature.Donors - 1: "b", feature.Donors: "c"} {
		cl := databaseCluster(t, policy.DrainRefuse).withLevel(level)
		cl.accept(galeraVerdicts(7, "a", "b", "c"))
		cl.accept(PutControl{Target: "endpoint/db/b", Action: policy.Drain})
		cl.accept(RecordVerdicts{[]policy.VerdictChange{lostVerdict("a")}})
		mustEqual(t, fmt.Sprint("the primary at level ", level), cl.s.Primaries.Ref("db").Endpoint, want)
	}
}
