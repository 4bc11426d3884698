package change

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// databaseCluster returns a cluster with a pool of three database servers in three regions. The first is the primary.
func databaseCluster(t *testing.T, onDrain string) *testCluster {
	cl := startCluster(t).withLevel(feature.Roles)
	pool := policy.Pool{Name: "db", Monitor: "db", OnDrain: onDrain, Endpoints: []policy.Endpoint{
		{Name: "a", Address: address(1), Region: "us"}, {Name: "b", Address: address(2), Region: "eu"}, {Name: "c", Address: address(3), Region: "ap"},
	}}
	if onDrain == policy.DrainSwitchover {
		pool.Switchover = &policy.Switchover{Webhook: &policy.DrillWebhook{URL: "https://ops.example.com/promote"}}
	}

	cl.accept(PutObject{Config: policy.Config{Monitors: []monitor.Monitor{{Name: "db", Postgres: &monitor.DatabaseCheck{User: "u", Role: monitor.RoleObserve}}}}})
	cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{pool}}})
	cl.accept(PutObject{Config: policy.Config{Services: []policy.Service{{Name: name("db.example.com"), TTL: &policy.TTL{Max: 30, Min: 5}, Steer: policy.Steering{Pool: "db", Role: monitor.RolePrimary}}}}})
	cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("a", monitor.RolePrimary, 1), roleVerdict("b", monitor.RoleReplica, 1), roleVerdict("c", monitor.RoleReplica, 1)}})
	return cl
}

// stepPrimaries does the leader's due work on primaries, at the given time after the last change, and returns the
// handover of pool db.
func (cl *testCluster) stepPrimaries(t *testing.T, after time.Duration, call string) (h policy.Handover) {
	t.Helper()
	now := cl.s.Clock + int64(after)
	for range 5 {
		pools := cl.s.PoolsDueForUpdate(now)
		if len(pools) == 0 {
			h, _ = cl.s.Handovers.Get("db")
			return h
		}
		cl.acceptChange(Change{Clock: now, Body: StepPrimaries{pools, call}})
	}

	t.Fatalf("the leader never comes to an end: %v", cl.s.PoolsDueForUpdate(now))
	return h
}

func TestSwitchover(t *testing.T) {
	cl := databaseCluster(t, policy.DrainSwitchover)
	cl.accept(PutControl{Target: "region/us", Action: policy.Drain})
	h, _ := cl.s.Handovers.Get("db")
	mustEqual(t, "the phase at once", h.Phase, policy.HandoverLowering)
	h = cl.stepPrimaries(t, 30*time.Second, "two")
	mustEqual(t, "within the TTL", h.Phase, policy.HandoverLowering)
	h = cl.stepPrimaries(t, 31*time.Second, "three")
	mustEqual(t, "then", h.Phase+" to "+h.To+" by "+h.Call, policy.HandoverSwitching+" to b by three")
	h = cl.stepPrimaries(t, 10*time.Second, "four")
	mustEqual(t, "who calls, when another leads", h.Call, "three")
	cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("a", monitor.RoleReplica, 1), roleVerdict("b", monitor.RolePrimary, 2)}})
	cl.stepPrimaries(t, 0, "five")
	mustEqual(t, "handovers when another one is the primary", cl.s.Handovers.Len(), 0)

	cl.reject(apierr.Unsafe, "b is the primary of pool db, and no replica can take over: a is drained, c is on another timeline", PutControl{Target: "region/eu", Action: policy.Drain})
}

// Renaming a server or its pool does not send writers to a replica.
func TestRenamedPrimary(t *testing.T) {
	cl := databaseCluster(t, "")
	o, _ := cl.s.Pools.Get("db")
	pool := o.Spec
	pool.Endpoints = []policy.Endpoint{{Name: "pg3", Address: address(3), Region: "ap"}, {Name: "pg2", Address: address(2), Region: "eu"}, {Name: "pg1", Address: address(1), Region: "us"}}
	cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{pool}}})
	is, _ := cl.s.Primaries.Get("db")
	mustEqual(t, "the primary under another name", is.Endpoint, "pg1")

	doc := cl.s.Config()
	for i := range doc.Pools {
		if doc.Pools[i].Name == "db" {
			doc.Pools[i].Name = "orders"
		}
	}
	for i := range doc.Services {
		if doc.Services[i].Steer.Pool == "db" {
			doc.Services[i].Steer.Pool = "orders"
		}
	}
	cl.accept(PutConfig{Config: *doc})
	is, _ = cl.s.Primaries.Get("orders")
	mustEqual(t, "the primary of a pool with another name", is.Endpoint, "pg1")
	mustEqual(t, "the primaries that are left", cl.s.Primaries.Len(), 1)
}

// The copy inherits the verdicts, so no probe will report a new role.
func TestCopiedPoolHasAPrimary(t *testing.T) {
	cl := databaseCluster(t, "").withLevel(feature.Renames)
	doc := cl.s.Config()
	pool := cl.s.Pools.Ref("db").Spec
	pool.Name = "orders"
	doc.Pools = append(doc.Pools, pool)
	for i := range doc.Services {
		if doc.Services[i].Steer.Pool == "db" {
			doc.Services[i].Steer.Pool = "orders"
		}
	}

	cl.accept(PutConfig{Config: *doc})
	is, _ := cl.s.Primaries.Get("orders")
	mustEqual(t, "the primary of the copy", is.Endpoint, "a")
}

func TestSwitchoverThatFails(t *testing.T) {
	cl := databaseCluster(t, policy.DrainSwitchover)
	cl.accept(PutControl{Target: "region/us", Action: policy.Drain})
	cl.stepPrimaries(t, 0, "one")
	cl.stepPrimaries(t, 31*time.Second, "one")
	cl.accept(FailSwitchover{"db", "another", "no matter"})
	cl.accept(FailSwitchover{"db", "one", "status 503"})
	h := cl.stepPrimaries(t, time.Minute, "two")
	mustEqual(t, "what becomes of it", h.Phase+": "+h.Problem, "waiting: status 503")

	h = cl.stepPrimaries(t, 5*time.Minute, "two")
	if !h.Told {
		t.Error("no alarm is raised for the wait")
	}

	cl.accept(DeleteControl{ID: h.Control})
	mustEqual(t, "handovers after the drain", cl.s.Handovers.Len(), 0)
}

func TestDrainOfAPrimary(t *testing.T) {
	cl := databaseCluster(t, policy.DrainRefuse)
	cl.reject(apierr.Unsafe, "a is the primary of pool db, which has onDrain: refuse", PutControl{Target: "region/us", Action: policy.Drain})
	cl.accept(PutControl{Target: "region/eu", Action: policy.Drain}) // a replica

	cl = databaseCluster(t, "")
	cl.accept(PutControl{Target: "region/us", Action: policy.Drain})
	h := cl.stepPrimaries(t, 0, "one")
	mustEqual(t, "what becomes of it", h.Phase, policy.HandoverWaiting)
	mustEqual(t, "the warnings", strings.Join(cl.s.WriterWarnings(h.Control), ", "), "writes to pool db keep going to its primary a until you promote another server")
	mustEqual(t, "the warnings of another control", len(cl.s.WriterWarnings("c0")), 0)
}

// Two primaries raise an alarm at once if nothing shows which is right, and otherwise only if the conflict lasts.
func TestAlarmOfTwoPrimaries(t *testing.T) {
	for term, want := range map[uint64]string{1: "at once", 2: "after 30 s"} {
		cl := databaseCluster(t, "")
		cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("b", monitor.RolePrimary, term)}})
		is, _ := cl.s.Primaries.Get("db")
		got := "at once"
		if !is.Alarmed {
			cl.stepPrimaries(t, 29*time.Second, "one")
			is, _ = cl.s.Primaries.Get("db")
			if is.Alarmed {
				t.Error("the alarm is raised too early")
			}
			cl.stepPrimaries(t, 30*time.Second, "one")
			is, _ = cl.s.Primaries.Get("db")
			if is.Alarmed {
				got = "after 30 s"
			}
		}

		if got != want || !strings.Contains("ab", is.Endpoint) {
			t.Errorf("a rival of term %d gives %s, want %s", term, got, want)
		}
	}
}

// A drill whose switchover never happens fails, and lifts its drains.
func TestDrillWithoutSwitchover(t *testing.T) {
	dc := &drillCluster{testCluster: databaseCluster(t, policy.DrainSwitchover), calls: map[string]int{}}
	dc.now = dc.s.Clock
	dc.markUp("us", "eu", "ap")
	dc.applyNow(PutObject{Config: policy.Config{DrillPlans: []policy.DrillPlan{evacuateUS}}})
	dc.stepResult = func(r policy.Drill, a drill.PendingStep) (SettleDrill, bool) { // writers stay on the old primary, so no window closes
		return SettleDrill{ID: r.ID, Step: a.Step}, a.Kind == policy.StepPreflight
	}
	id := dc.start("away")

	for range 200 {
		if pools := dc.s.PoolsDueForUpdate(dc.now); len(pools) > 0 {
			dc.applyNow(StepPrimaries{pools, "one"})
		}
		dc.leaderRound()
		dc.now += int64(time.Second)
	}

	r := dc.wantEnded(id, policy.DrillFailed, drill.CodeStep)
	if !strings.Contains(r.Problem, "no other primary was seen within 1m0s") {
		t.Errorf("it failed because of %q", r.Problem)
	}
}
