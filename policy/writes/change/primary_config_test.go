package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A drained primary's pool can drop its switchover settings in any phase. Meridian then abandons the switchover and
// waits.
func TestPoolEditedInSwitchover(t *testing.T) {
	for phase, after := range map[string]time.Duration{policy.HandoverLowering: 0, policy.HandoverSwitching: 31 * time.Second} {
		cl := databaseCluster(t, policy.DrainSwitchover)
		cl.accept(PutControl{Target: "region/us", Action: policy.Drain})
		mustEqual(t, "the phase before", cl.stepPrimaries(t, after, "one").Phase, phase)
		o, _ := cl.s.Pools.Get("db")
		pool := o.Spec
		pool.OnDrain, pool.Switchover = "", nil
		cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{pool}}})
		h := cl.stepPrimaries(t, 2*time.Minute, "two")
		mustEqual(t, "what becomes of "+phase, h.Phase+h.To+h.Call+h.Problem, policy.HandoverWaiting)
	}
}

// Turning role checks off and on clears the old roles, even without a verdict in between, so that an identical verdict
// counts as a change.
func TestPrimaryAfterRolesAreBack(t *testing.T) {
	cl := databaseCluster(t, "")
	cl.accept(DeleteObject{Object: "service/db.example.com"})
	o, _ := cl.s.Monitors.Get("db")
	plain := o.Spec
	plain.Postgres = &monitor.DatabaseCheck{User: "u"}
	cl.accept(PutObject{Config: policy.Config{Monitors: []monitor.Monitor{plain}}})
	mustEqual(t, "primaries without roles", cl.s.Primaries.Len(), 0)
	cl.accept(PutObject{Config: policy.Config{Monitors: []monitor.Monitor{o.Spec}}})

	if v, _ := cl.s.Verdicts.Get("db/a@db"); v.Standing != nil {
		t.Error("no evaluation changes the verdict, and the primary stays unknown")
	}
}

// After the monitor is replaced, the primary stays although the new monitor sees a rival first.
func TestPrimaryUnderAnotherMonitor(t *testing.T) {
	cl := databaseCluster(t, "")
	cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("b", monitor.RolePrimary, 1)}})
	o, _ := cl.s.Monitors.Get("db")
	o.Spec.Name = "other"
	cl.accept(PutObject{Config: policy.Config{Monitors: []monitor.Monitor{o.Spec}}})
	p, _ := cl.s.Pools.Get("db")
	p.Spec.Monitor = "other"
	cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{p.Spec}}})

	for _, endpoint := range []string{"b", "a"} {
		is, _ := cl.s.Primaries.Get("db")
		if is.Endpoint != "a" || is.Lost != 0 {
			t.Fatalf("before %s is seen the primary is %q, lost at %d", endpoint, is.Endpoint, is.Lost)
		}
		e := roleVerdict(endpoint, monitor.RolePrimary, 1)
		e.Check = "db/" + endpoint + "@other"
		cl.accept(RecordVerdicts{[]policy.VerdictChange{e}})
	}

	is, _ := cl.s.Primaries.Get("db")
	mustEqual(t, "the primary in the end", is.Endpoint, "a")
}
