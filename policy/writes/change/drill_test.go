package change

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/schedule"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// drillCluster is a test cluster that also plays the leader's part in drills. It keeps no memory between rounds, so
// each round could be another leader's.
type drillCluster struct {
	*testCluster
	now        int64
	stepResult func(r policy.Drill, a drill.PendingStep) (SettleDrill, bool) // supplies step results; if nil, all succeed at once
	calls      map[string]int                                                // number of webhook calls by key
}

// newDrillCluster returns a drillCluster with the plans, in which all endpoints are up.
func newDrillCluster(t testingT, plans ...policy.DrillPlan) *drillCluster {
	t.Helper()
	dc := &drillCluster{testCluster: startCluster(t).withLevel(feature.Drill), now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano(), calls: map[string]int{}}
	dc.markUp("us", "eu", "ap")
	for _, p := range plans {
		dc.applyNow(PutObject{Config: policy.Config{DrillPlans: []policy.DrillPlan{p}}})
	}
	return dc
}

// applyNow applies a change at the cluster's current time, and requires it to be accepted.
func (dc *drillCluster) applyNow(b Body) policy.Outcome {
	dc.t.Helper()
	return dc.acceptChange(Change{Actor: "op", Reason: "because", Clock: dc.now, Body: b})
}

// setVerdicts sets the status of all endpoints of the pools.
func (dc *drillCluster) setVerdicts(status policy.Status, pools ...string) {
	dc.t.Helper()
	var edges []policy.VerdictChange
	for _, p := range pools {
		for _, e := range []string{"a", "b"} {
			edges = append(edges, policy.VerdictChange{Check: p + "/" + e + "@web", Status: status, Ramp: 100})
		}
	}
	dc.applyNow(RecordVerdicts{edges})
}

func (dc *drillCluster) markUp(pools ...string)   { dc.setVerdicts(policy.Up, pools...) }
func (dc *drillCluster) markDown(pools ...string) { dc.setVerdicts(policy.Down, pools...) }

// leaderRound does one round of the leader's drill duties.
func (dc *drillCluster) leaderRound() {
	dc.t.Helper()
	var fresh []string
	for name, o := range dc.s.DrillPlans.All {
		if o.Spec.Schedule == nil {
			continue
		}

		from, known := dc.s.Schedules.Get(name)
		if !known {
			fresh = append(fresh, name)
			continue
		}

		for _, at := range drill.DueTimes(&o.Spec, from, dc.now) {
			dc.acceptChange(Change{Actor: "node/ns1", Clock: dc.now, Body: StartDrill{Plan: name, Due: at}})
		}
	}

	if len(fresh) > 0 {
		dc.applyNow(NoteSchedules{fresh})
	}

	for _, id := range keys(dc.s.Drills) {
		for range 100 {
			r, ok := dc.s.Drills.Get(id)
			if !ok || r.Ended() {
				break
			}
			if _, due := drill.Next(dc.s, r, dc.now); due {
				dc.acceptChange(Change{Actor: "node/ns1", Clock: dc.now, Body: StepDrill{ID: id, Seq: r.Seq}})
				continue
			}

			asks := drill.PendingSteps(&r)
			if len(asks) == 0 || !dc.answerStep(r, asks[0]) {
				break
			}
		}
	}
	dc.checkInvariants()
}

// answerStep commits the result of a waiting step, and reports whether there was one.
func (dc *drillCluster) answerStep(r policy.Drill, a drill.PendingStep) bool {
	dc.t.Helper()
	out := SettleDrill{ID: r.ID, Step: a.Step, Until: dc.now + int64(31*time.Second), Code: 200}
	if dc.stepResult != nil {
		var ok bool
		if out, ok = dc.stepResult(r, a); !ok {
			return false
		}
	}

	if a.Kind == policy.StepWebhook {
		dc.calls[drill.Webhook(&r, a.Step).Key]++
	}

	dc.acceptChange(Change{Actor: "node/ns1", Clock: dc.now, Body: out})
	return true
}

// checkInvariants fails the test if a finished drill has left any effect, or two drills act at once.
func (dc *drillCluster) checkInvariants() {
	dc.t.Helper()
	for id, c := range dc.s.Controls.All {
		if r, ok := dc.s.Drills.Get(c.Drill); c.Source == policy.ByDrill && (!ok || r.Ended()) {
			dc.t.Fatalf("the control %s is left of the drill %s, which is %s", id, c.Drill, r.Phase)
		}
	}

	var acting []string
	for id, r := range dc.s.Drills.All {
		if r.Active() && !r.Real {
			acting = append(acting, id)
		}
		if r.Ended() && (len(r.Vantages) > 0 || len(r.Silent) > 0) {
			dc.t.Fatalf("the drill %s is over and silences %v and %v", id, r.Vantages, r.Silent)
		}
	}

	if len(acting) > 1 {
		dc.t.Fatalf("%v do something at once", acting)
	}
}

// advance advances the clock by d, with one leader round per second.
func (dc *drillCluster) advance(d time.Duration) {
	dc.t.Helper()
	for end := dc.now + int64(d); dc.now < end; dc.now += int64(time.Second) {
		dc.leaderRound()
	}
}

func (dc *drillCluster) start(plan string) string {
	dc.t.Helper()
	return dc.applyNow(StartDrill{Plan: plan}).Made
}

// run returns the drill run with the given ID.
func (dc *drillCluster) run(id string) policy.Drill {
	dc.t.Helper()
	r, ok := dc.s.Drills.Get(id)
	if !ok {
		dc.t.Fatalf("there is no drill %s", id)
	}
	return r
}

// wantEnded returns a run after checking that it ended with the given phase and code.
func (dc *drillCluster) wantEnded(id, phase, code string) policy.Drill {
	dc.t.Helper()
	r := dc.run(id)
	if r.Phase != phase || r.Code != code {
		dc.t.Fatalf("the drill is %s (%s: %s), not %s (%s); %+v", r.Phase, r.Code, r.Problem, phase, code, r.Timeline)
	}
	return r
}

var evacuateUS = policy.DrillPlan{Name: "away", Evacuate: []string{"region/us"}, Hold: units.Duration(time.Minute)}

// A drill drains, waits for the window, holds, restores and ends, each phase once and in order.
func TestDrillRuns(t *testing.T) {
	dc := newDrillCluster(t, evacuateUS)
	id := dc.start("away")
	var phases []string
	drained := 0
	for range 300 {
		dc.leaderRound()
		if r := dc.run(id); len(phases) == 0 || phases[len(phases)-1] != r.Phase {
			phases = append(phases, r.Phase)
		}
		us, _ := dc.s.Pools.Get("us")
		if dc.s.ActiveControls("").EffectOn(&us.Spec, &us.Spec.Endpoints[0]).Drained != "" {
			drained++
		}
		dc.now += int64(time.Second)
	}

	if want := []string{"window", "holding", "recovering", "done"}; !slices.Equal(phases, want) {
		t.Errorf("the phases are %v, not %v", phases, want)
	}
	if drained != 91 { // 31 s of the window and a minute
		t.Errorf("it was drained for %d s", drained)
	}

	r := dc.wantEnded(id, policy.DrillDone, "")
	for i := range r.Steps {
		if st := &r.Steps[i]; st.State != policy.StepDone || st.StartedAt == 0 || st.EndedAt < st.StartedAt {
			t.Errorf("step = %+v, want it done, with a start and an end in order", st)
		}
	}
}

func TestPreflightStopsUnsafeDrill(t *testing.T) {
	for name, tc := range map[string]struct {
		plan   policy.DrillPlan
		before func(dc *drillCluster)
		code   string
	}{
		"a region is down":         {evacuateUS, func(dc *drillCluster) { dc.markDown("ap") }, drill.CodeFailure},
		"an operator's drain":      {evacuateUS, func(dc *drillCluster) { dc.applyNow(drain("endpoint/us/a")) }, drill.CodeControl},
		"the last that are up":     {policy.DrillPlan{Name: "away", Evacuate: []string{"region/us", "region/eu", "region/ap"}}, func(*drillCluster) {}, drill.CheckSafety},
		"a blocked window":         {policy.DrillPlan{Name: "away", Evacuate: []string{"region/us"}, Blocked: []schedule.Window{{From: "00:00", To: "01:00"}}}, func(*drillCluster) {}, drill.CodeBlocked},
		"outside of its windows":   {policy.DrillPlan{Name: "away", Evacuate: []string{"region/us"}, Allowed: []schedule.Window{{From: "09:00", To: "17:00"}}}, func(*drillCluster) {}, drill.CodeOutside},
		"a node that is not there": {policy.DrillPlan{Name: "away", Simulate: &policy.DrillSimulation{Nameserver: "ns9"}}, func(*drillCluster) {}, drill.CheckTargets},
	} {
		t.Run(name, func(t *testing.T) {
			dc := newDrillCluster(t, tc.plan)
			tc.before(dc)
			id := dc.start("away")
			dc.advance(10 * time.Second)
			r := dc.wantEnded(id, policy.DrillFailed, tc.code)
			if r.Acted() {
				t.Errorf("it did something: %+v", r.Steps)
			}
		})
	}
}

// The change that ends a run also undoes all its effects.
func TestDrillAborts(t *testing.T) {
	withAbort := evacuateUS
	withAbort.AbortWhen = []string{"down:pool/us"}
	for name, tc := range map[string]struct {
		plan  policy.DrillPlan
		event func(dc *drillCluster, id string)
		phase string
		code  string
	}{
		"another region fails":  {evacuateUS, func(dc *drillCluster, _ string) { dc.markDown("eu") }, policy.DrillAborted, drill.CodeFailure},
		"its own target fails":  {evacuateUS, func(dc *drillCluster, _ string) { dc.markDown("us") }, policy.DrillDone, ""},
		"a condition":           {withAbort, func(dc *drillCluster, _ string) { dc.markDown("us") }, policy.DrillAborted, drill.CodeCondition},
		"an operator's control": {evacuateUS, func(dc *drillCluster, _ string) { dc.applyNow(drain("pool/us")) }, policy.DrillAborted, drill.CodeControl},
		"its drain is lifted": {evacuateUS, func(dc *drillCluster, id string) {
			for i := range dc.run(id).Steps {
				for _, c := range dc.run(id).Steps[i].Controls {
					dc.applyNow(DeleteControl{ID: c})
				}
			}
		}, policy.DrillAborted, drill.CodeLifted},
		"an operator aborts": {evacuateUS, func(dc *drillCluster, id string) { dc.applyNow(AbortDrill{id}) }, policy.DrillAborted, drill.CodeOperator},
		"its hard end":       {evacuateUS, func(dc *drillCluster, id string) { dc.now = dc.run(id).ExpiresAt }, policy.DrillExpired, drill.CodeExpired},
	} {
		t.Run(name, func(t *testing.T) {
			dc := newDrillCluster(t, tc.plan)
			id := dc.start("away")
			dc.advance(45 * time.Second)
			if r := dc.run(id); r.Phase != policy.DrillHolding || dc.s.Controls.Len() != 1 {
				t.Fatalf("it is %s with %d controls", r.Phase, dc.s.Controls.Len())
			}
			tc.event(dc, id)
			dc.advance(3 * time.Minute)
			dc.wantEnded(id, tc.phase, tc.code)
		})
	}
}

var gradualDrill = policy.DrillPlan{
	Name: "slowly", Evacuate: []string{"region/us"}, Hold: units.Duration(time.Minute), BackOver: units.Duration(18 * time.Second),
	Ramp: &policy.RampPlan{Steps: []int{60, 20, 0}, Every: units.Duration(10 * time.Second), PauseWhen: []string{"signal:slo"}},
}

// advanceRamps advances the ramps that are due, as the leader does alongside drills.
func (dc *drillCluster) advanceRamps() {
	dc.t.Helper()
	for _, c := range dc.s.Controls.All {
		if next, gone := dc.s.StepRamp(c, dc.now); gone || !next.SameStep(c) {
			dc.applyNow(ExpireControls{})
			return
		}
	}
}

// A gradual drill has drained after its last ramp step, and ends when all traffic is back.
func TestGradualDrill(t *testing.T) {
	dc := newDrillCluster(t, gradualDrill)
	dc.applyNow(PutSignal{Name: "slo", Status: policy.Up, MaxAge: units.Duration(time.Hour)})
	id := dc.start("slowly")
	var phases []string
	var kept []int
	us, _ := dc.s.Pools.Get("us")
	for n := range 300 {
		dc.advanceRamps()
		dc.leaderRound()
		r := dc.run(id)
		if len(phases) == 0 || phases[len(phases)-1] != r.Phase {
			phases = append(phases, r.Phase)
		}

		f := dc.s.ActiveControls("").EffectOn(&us.Spec, &us.Spec.Endpoints[0])
		k := f.Share
		if f.Drained != "" {
			k = 0
		}
		if len(kept) == 0 || kept[len(kept)-1] != k {
			kept = append(kept, k)
		}

		switch n {
		case 12:
			dc.applyNow(PutSignal{Name: "slo", Status: policy.Down, MaxAge: units.Duration(time.Hour)})
		case 40:
			dc.applyNow(PutSignal{Name: "slo", Status: policy.Up, MaxAge: units.Duration(time.Hour)})
		}
		dc.now += int64(time.Second)
	}

	r := dc.wantEnded(id, policy.DrillDone, "")
	if want := []string{"draining", "window", "holding", "restoring", "recovering", "done"}; !slices.Equal(phases, want) {
		t.Errorf("the phases are %v, not %v", phases, want)
	}
	if want := []int{60, 20, 0, 10, 20, 30, 40, 50, 60, 70, 80, 90, 100}; !slices.Equal(kept, want) {
		t.Errorf("it kept %v, not %v", kept, want)
	}

	text := fmt.Sprint(r.Timeline)
	for _, want := range []string{"go in steps", "is held at 20 %: the signal slo is down", "drain goes on", "drained region/us", "goes back in steps", "restored all"} {
		if strings.Count(text, want) != 1 {
			t.Errorf("%q is not once in %s", want, text)
		}
	}

	v := drill.Report(&r)
	if v.At.Restored <= v.At.Closed || v.At.Recovered <= v.At.Restored || v.At.Closed-v.At.Decided < int64(20*time.Second) {
		t.Errorf("it was %+v", v.At)
	}
}

// A drill that is aborted during a ramp restores traffic at once.
func TestGradualDrillAborts(t *testing.T) {
	for name, tc := range map[string]struct {
		after int // seconds
		phase string
	}{"while it drains": {5, policy.DrillDraining}, "while it returns": {121, policy.DrillRestoring}} {
		t.Run(name, func(t *testing.T) {
			dc := newDrillCluster(t, gradualDrill)
			dc.applyNow(PutSignal{Name: "slo", Status: policy.Up, MaxAge: units.Duration(time.Hour)})
			id := dc.start("slowly")

			for range tc.after {
				dc.advanceRamps()
				dc.advance(time.Second)
			}

			if r := dc.run(id); r.Phase != tc.phase || dc.s.Controls.Len() != 1 {
				t.Fatalf("it is %s with %d controls", r.Phase, dc.s.Controls.Len())
			}

			dc.markDown("eu")
			dc.leaderRound()
			r := dc.wantEnded(id, policy.DrillAborted, drill.CodeFailure)
			if v := drill.Report(&r); v.At.Decided == 0 || v.At.Restored != r.EndedAt {
				t.Errorf("its report has %+v", v.At)
			}
		})
	}
}

// A step that two leaders propose is applied once.
func TestDrillStepOnce(t *testing.T) {
	dc := newDrillCluster(t, evacuateUS)
	id := dc.start("away")
	r := dc.run(id)
	dc.applyNow(StepDrill{ID: id, Seq: r.Seq})
	dc.rejectChange(apierr.Stale, "already", Change{Clock: dc.now, Body: StepDrill{ID: id, Seq: r.Seq}})
	dc.applyNow(SettleDrill{ID: id, Step: 0})
	dc.rejectChange(apierr.Conflict, "is no longer waiting", Change{Clock: dc.now, Body: SettleDrill{ID: id, Step: 0}})
	dc.rejectChange(apierr.Conflict, "one can run at a time", Change{Clock: dc.now, Body: StartDrill{Plan: "away"}})
	dc.advance(5 * time.Minute)
	dc.rejectChange(apierr.Conflict, "has already ended", Change{Clock: dc.now, Body: AbortDrill{id}})
	dc.wantEnded(id, policy.DrillDone, "")
}

func TestDrillApproval(t *testing.T) {
	p := evacuateUS
	p.Approvals = 2
	dc := newDrillCluster(t, p)
	id := dc.start("away")
	dc.rejectChange(apierr.Conflict, "is not waiting for approval", Change{Actor: "anna", Clock: dc.now, Body: ApproveDrill{id}})
	dc.leaderRound()
	dc.rejectChange(apierr.Conflict, "someone else", Change{Actor: "op", Clock: dc.now, Body: ApproveDrill{id}})
	dc.acceptChange(Change{Actor: "anna", Clock: dc.now, Body: ApproveDrill{id}})
	dc.rejectChange(apierr.Conflict, "already", Change{Actor: "anna", Clock: dc.now, Body: ApproveDrill{id}})
	dc.advance(10 * time.Minute)

	if r := dc.run(id); r.Phase != policy.DrillApproval || r.StartedAt != 0 {
		t.Fatalf("it is %s with one approval of two", r.Phase)
	}

	dc.acceptChange(Change{Actor: "ben", Clock: dc.now, Body: ApproveDrill{id}})
	dc.advance(5 * time.Minute)
	dc.wantEnded(id, policy.DrillDone, "")
}

func TestDrillPractice(t *testing.T) {
	p := evacuateUS
	p.Approvals = 1
	dc := newDrillCluster(t, p)
	controls, revision := dc.s.Controls.Sum(), dc.s.Revision
	id := dc.applyNow(StartDrill{Plan: "away", Practice: true}).Made
	dc.advance(3 * time.Second)

	r := dc.wantEnded(id, policy.DrillDone, "")
	if dc.s.Controls.Sum() != controls || dc.s.Revision != revision || r.Acted() {
		t.Error("a practice has changed something")
	}

	last := r.Steps[len(r.Steps)-1]
	if took := time.Duration(last.EndedAt - r.StartedAt); last.State != policy.StepPracticed || took < 2*time.Minute || took > 3*time.Minute {
		t.Errorf("it says that the last step would end after %v: %+v", took, last)
	}
}

// Clients can cache an answer for 30 s, or for the minimum of a TTL range once the plan has lowered it.
func TestPreflightWarnsOfShortRTO(t *testing.T) {
	never := false
	for rto, warns := range map[time.Duration][2]bool{ // with a fixed TTL, and with one that is not lowered
		10 * time.Second: {true, true}, 45 * time.Second: {false, true}, 90 * time.Second: {false, false},
	} {
		for i, p := range []policy.DrillPlan{evacuateUS, evacuateUS} {
			p.RTO = units.Duration(rto)
			dc := newDrillCluster(t, p)
			dc.withLevel(feature.Restore)

			if i == 1 {
				p.LowerTTL = &never
				o, _ := dc.s.Services.Get("www.example.com")
				o.Spec.TTL = &policy.TTL{Max: 60, Min: 5}
				dc.applyNow(PutObject{Config: policy.Config{Services: []policy.Service{o.Spec}}})
			}

			warned := slices.ContainsFunc(drill.PreflightRun(dc.s, &policy.Drill{Plan: p}, dc.now), func(c policy.DrillCheck) bool { return c.Name == drill.CheckRTO })
			if warned != warns[i] {
				t.Errorf("an expected recovery in %v, plan %d: warned %v, want %v", rto, i, warned, warns[i])
			}
		}
	}
}

// Preflight results are stored in the state, so at an older feature level they must match those of the older version.
func TestPreflightOmitsRTOAtOlderLevel(t *testing.T) {
	p := evacuateUS
	p.RTO = units.Duration(10 * time.Second)
	dc := newDrillCluster(t, p)
	id := dc.start(p.Name)
	dc.advance(time.Second)
	if r := dc.run(id); len(r.Checks) == 0 || slices.ContainsFunc(r.Checks, func(c policy.DrillCheck) bool { return c.Name == drill.CheckRTO }) {
		t.Errorf("preflight has kept %+v", r.Checks)
	}
}

// A runbook runs its steps in order and in parallel, calls each webhook once, and restores a step by name.
func TestDrillRunbook(t *testing.T) {
	p := policy.DrillPlan{Name: "failover", Steps: []policy.DrillStep{
		{Name: "ask", Webhook: &policy.DrillWebhook{URL: "https://ops.example.com/ready"}},
		{Name: "out", Drain: []string{"region/us"}},
		{Name: "wait", Window: true},
		{Name: "both", Parallel: []policy.DrillStep{
			{Name: "promote", Webhook: &policy.DrillWebhook{URL: "https://ops.example.com/promote"}},
			{Name: "ok", ApprovalsNeeded: 1},
		}},
		{Name: "healthy", WaitFor: "up:pool/eu"},
		{Name: "maybe", Webhook: &policy.DrillWebhook{URL: "https://ops.example.com/maybe"}, OnFailure: "continue"},
		{Name: "back", Restore: "out"},
	}}

	dc := newDrillCluster(t, p)
	dc.stepResult = func(r policy.Drill, a drill.PendingStep) (SettleDrill, bool) {
		out := SettleDrill{ID: r.ID, Step: a.Step, Until: dc.now + int64(31*time.Second), Code: 200}
		if r.Steps[a.Step].Name == "maybe" {
			out.Code, out.Problem = 500, "it answers 500"
		}
		return out, true
	}

	id := dc.start("failover")
	dc.advance(time.Minute)
	if r := dc.run(id); r.Steps[4].State != policy.StepDone || r.Steps[5].State != policy.StepRunning || r.Steps[6].State != "" {
		t.Fatalf("steps before the approval = %+v, want step 4 done, 5 running and 6 not begun", r.Steps)
	}

	dc.acceptChange(Change{Actor: "anna", Clock: dc.now, Body: ApproveDrill{id}})
	dc.advance(time.Minute)
	r := dc.wantEnded(id, policy.DrillDone, "")
	if r.Steps[7].State != policy.StepFailed || !r.Steps[2].Restored || dc.s.Controls.Len() != 0 {
		t.Errorf("steps = %+v, want step 7 failed, step 2 restored and no control left", r.Steps)
	}
	if dc.calls[id+"/promote"] != 1 || dc.calls[id+"/ask"] != 1 {
		t.Errorf("the calls are %v", dc.calls)
	}
}

// A step that a safety rule rejects fails the run, and leaves no effect.
func TestDrillRefusedStep(t *testing.T) {
	p := policy.DrillPlan{Name: "two", Steps: []policy.DrillStep{{Name: "one", Drain: []string{"region/us"}}, {Name: "hold", Wait: units.Duration(time.Minute)}, {Name: "more", Drain: []string{"region/eu"}}}}
	dc := newDrillCluster(t, p)
	id := dc.start("two")
	dc.advance(10 * time.Second)
	c := config("us", "eu", "ap")
	c.SafetyRules = []policy.SafetyRule{{Name: "two", AtLeast: &policy.AtLeast{Regions: 2}}}
	c.DrillPlans = []policy.DrillPlan{p}
	dc.applyNow(PutConfig{Config: c})
	dc.advance(2 * time.Minute)

	r := dc.wantEnded(id, policy.DrillFailed, drill.CodeNotAllowed)
	if !strings.Contains(r.Problem, `safety rule "two"`) {
		t.Errorf("problem = %q, want it to name the safety rule two", r.Problem)
	}
}

// A weekly drill runs for a year, with a new leader in each round, blocked windows, failures before and during runs,
// and hours without a leader. Each week it completes, is skipped with a reason or is aborted, and it never runs twice.
func TestDrillYear(t *testing.T) {
	p := policy.DrillPlan{
		Name: "weekly", Evacuate: []string{"region/us"}, Hold: units.Duration(15 * time.Minute),
		Schedule: &schedule.Drill{Cron: "0 9 * * 2", Jitter: units.Duration(30 * time.Minute)},
		Blocked:  []schedule.Window{{From: "2026-03-30T00:00:00Z", To: "2026-04-08T00:00:00Z"}, {From: "2026-12-14T00:00:00Z", To: "2027-01-05T00:00:00Z"}},
	}

	dc := newDrillCluster(t, p)
	end := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	want := map[string]string{} // by due date
	failed := false
	for dc.now < end {
		at := time.Unix(0, dc.now).UTC()
		_, week := at.ISOWeek()
		day := at.Format(time.DateOnly)
		busy := at.Weekday() == time.Tuesday && at.Hour() >= 8 && at.Hour() < 13
		leaderless := false
		if at.Weekday() == time.Tuesday {
			blocked, _ := drill.WindowsText(&p, time.Date(at.Year(), at.Month(), at.Day(), 9, 15, 0, 0, time.UTC).UnixNano())
			switch {
			case week%13 == 6: // no leader all morning
				want[day] = policy.DrillSkipped + " " + drill.CodeMissed
				leaderless = at.Hour() >= 8 && at.Hour() < 12
			case blocked != "":
				want[day] = policy.DrillSkipped + " " + drill.CodeBlocked
			case week%9 == 4: // eu is down before it begins
				want[day] = policy.DrillSkipped + " " + drill.CodeFailure
				if at.Hour() == 8 && !failed {
					dc.markDown("eu")
					failed = true
				}
			case week%7 == 3: // ap fails during the hold
				want[day] = policy.DrillAborted + " " + drill.CodeFailure
				for _, r := range dc.s.Drills.All {
					if r.Phase == policy.DrillHolding && !failed {
						dc.markDown("ap")
						failed = true
					}
				}
			default:
				want[day] = policy.DrillDone + " "
			}
		}

		if at.Hour() == 14 && failed {
			dc.markUp("eu", "ap")
			failed = false
		}
		if !leaderless {
			dc.leaderRound()
		}

		if busy {
			dc.now += int64(time.Minute)
		} else {
			dc.now += int64(time.Hour)
		}
	}

	got := map[string]string{}
	for _, r := range dc.s.Drills.All {
		day := time.Unix(0, r.Due).UTC().Format(time.DateOnly)
		if got[day] != "" {
			t.Errorf("%s has two runs", day)
		}
		got[day] = r.Phase + " " + r.Code
	}

	if len(want) != 52 {
		t.Fatalf("the year has %d Tuesdays", len(want))
	}

	count := map[string]int{}
	for day, w := range want {
		count[w]++
		if got[day] != w {
			t.Errorf("on %s it is %q, not %q", day, got[day], w)
		}
	}

	if len(got) != len(want) || len(count) != 5 || dc.s.Controls.Len() != 0 {
		t.Errorf("%d runs of %d; %v; %d controls are left", len(got), len(want), count, dc.s.Controls.Len())
	}
}

// After any sequence of events, a drill ends by its time limit and leaves no effect.
func TestDrillAlwaysEnds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		steps := policy.DrillPlan{Name: "steps", Expires: units.Duration(10 * time.Minute), Steps: []policy.DrillStep{
			{Name: "low", LowerTTL: []string{"region/us"}}, {Name: "out", Drain: []string{"region/us"}}, {Name: "call", Webhook: &policy.DrillWebhook{URL: "https://x.example"}},
			{Name: "two", Parallel: []policy.DrillStep{{Name: "deaf", IgnoreVantage: "ns1"}, {Name: "mute", SilenceNode: "ns1"}, {Name: "more", Drain: []string{"pool/eu"}}}},
			{Name: "ok", ApprovalsNeeded: 1}, {Name: "eu", WaitFor: "up:pool/ap"}, {Name: "back", Restore: "deaf"}, {Name: "rest", Wait: units.Duration(time.Minute)},
		}}

		dc := newDrillCluster(t, evacuateUS, steps, gradualDrill)
		dc.applyNow(PutSignal{Name: "slo", Status: policy.Up, MaxAge: units.Duration(time.Hour)})
		answers := rapid.SampledFrom([]string{"well", "well", "badly", "never"})
		dc.stepResult = func(r policy.Drill, a drill.PendingStep) (SettleDrill, bool) {
			how := answers.Draw(t, "answer")
			out := SettleDrill{ID: r.ID, Step: a.Step, Until: dc.now + int64(31*time.Second), Code: 200}
			if how == "badly" {
				out.Problem = "no"
			}
			return out, how != "never"
		}

		try := func(b Body) {
			dc.apply(Change{Actor: rapid.SampledFrom([]string{"op", "anna"}).Draw(t, "actor"), Reason: "x", Clock: dc.now, Body: b})
		}

		some := func() string {
			if ids := keys(dc.s.Drills); len(ids) > 0 {
				return rapid.SampledFrom(ids).Draw(t, "drill")
			}
			return "d0"
		}

		act := map[string]func(){
			"start": func() {
				try(StartDrill{Plan: rapid.SampledFrom([]string{"away", "steps", "slowly"}).Draw(t, "plan"), Practice: rapid.IntRange(0, 4).Draw(t, "practice") == 0})
			},
			"abort":   func() { try(AbortDrill{some()}) },
			"approve": func() { try(ApproveDrill{some()}) },
			"lead":    func() { dc.leaderRound() },
			"stale":   func() { try(StepDrill{ID: some(), Seq: uint64(rapid.IntRange(0, 10).Draw(t, "seq"))}) },
			"later":   func() { dc.now += int64(time.Duration(rapid.IntRange(1, 100).Draw(t, "s")) * time.Second) },
			"drain":   func() { try(drain(rapid.SampledFrom([]string{"pool/us", "pool/ap"}).Draw(t, "target"))) },
			"lift": func() {
				if ids := keys(dc.s.Controls); len(ids) > 0 {
					try(DeleteControl{ID: rapid.SampledFrom(ids).Draw(t, "control")})
				}
			},
			"expire": func() { try(ExpireControls{}) },
			"down":   func() { dc.markDown(rapid.SampledFrom([]string{"us", "eu", "ap"}).Draw(t, "pool")) },
			"up":     func() { dc.markUp("us", "eu", "ap") },
		}

		var names []string
		for n := range act {
			names = append(names, n)
		}

		slices.Sort(names)
		for range rapid.IntRange(1, 40).Draw(t, "acts") {
			act[rapid.SampledFrom(names).Draw(t, "act")]()
			dc.checkInvariants()
			for id, c := range dc.s.Controls.All { // an isolated node stops at that time
				if r, ok := dc.s.Drills.Get(c.Drill); ok && c.Source == policy.ByDrill && c.ExpiresAt != r.ExpiresAt {
					t.Fatalf("the control %s ends at another time than its drill", id)
				}
			}
		}

		dc.now += int64(policy.MaxDrillDuration) + int64(time.Second)
		alone := WithoutExpiredDrills(dc.s, dc.now+int64(policy.DrillGrace))
		for id, c := range alone.Controls.All {
			if c.Source == policy.ByDrill {
				t.Fatalf("a node that hears nothing goes on with the control %s", id)
			}
		}

		if s := dc.s; s.Silenced("ns1", dc.now+int64(policy.DrillGrace)) || len(s.IgnoredVantages(dc.now+int64(policy.DrillGrace))) > 0 {
			t.Fatalf("a node that hears nothing goes on with a drill")
		}

		dc.leaderRound()
		for id, r := range dc.s.Drills.All {
			if !r.Ended() {
				t.Fatalf("the drill %s is still %s", id, r.Phase)
			}
		}
		dc.checkInvariants()
	})
}

// The number of stored runs is bounded.
func TestOldDrillsArePruned(t *testing.T) {
	dc := newDrillCluster(t, evacuateUS)
	first := ""
	for i := range policy.MaxDrillRuns + 5 {
		id := dc.applyNow(StartDrill{Plan: "away", Practice: true}).Made
		if i == 0 {
			first = id
		}
		dc.leaderRound()
		dc.now += int64(time.Second)
	}

	if n := dc.s.Drills.Len(); n > policy.MaxDrillRuns+1 || dc.s.Drills.Has(first) {
		t.Errorf("%d runs are kept", n)
	}
	roundTrip(t, dc.s)
}

func TestReportsAreKept(t *testing.T) {
	dc := newDrillCluster(t, evacuateUS)
	id := dc.start("away")
	dc.rejectChange(apierr.Conflict, "is still running or does not exist", Change{Clock: dc.now, Body: PutReport{policy.EvacuationReport{ID: id, Drill: id}}})
	dc.applyNow(AbortDrill{id})
	dc.applyNow(PutReport{policy.EvacuationReport{ID: id, Drill: id}})

	if !dc.run(id).Reported {
		t.Error("the run does not know of its report")
	}

	dc.rejectChange(apierr.Conflict, "already", Change{Clock: dc.now, Body: PutReport{policy.EvacuationReport{ID: id}}})
	dc.rejectChange(apierr.Invalid, "bytes; the limit is", Change{Clock: dc.now, Body: PutReport{policy.EvacuationReport{ID: "f1", Title: strings.Repeat("x", policy.MaxReportSize)}}})
	for i := range policy.MaxReports + 3 {
		dc.applyNow(PutReport{policy.EvacuationReport{ID: fmt.Sprintf("f%d", i), At: policy.EvacuationTimes{Ended: int64(i)}}})
	}

	if dc.s.Reports.Len() != policy.MaxReports || dc.s.Reports.Has("f0") {
		t.Errorf("%d reports are kept", dc.s.Reports.Len())
	}
}

func TestPreflightRefusalIsOneLine(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Codes)
	cl.accept(PutConfig{Merge: true, Config: policy.Config{SafetyRules: []policy.SafetyRule{{Name: "apart", NeverTogether: []string{"region/us", "region/eu"}}}}})
	for _, c := range drill.PreflightRun(cl.s, &policy.Drill{Plan: policy.DrillPlan{Name: "out", Evacuate: []string{"region/us", "region/eu"}}}, cl.s.Clock) {
		if c.Name == drill.CheckSafety && (!strings.Contains(c.Text, " is refused: ") || strings.Contains(c.Text, "\n")) {
			t.Errorf("the safety check says %q", c.Text)
		}
	}
}

func TestRoutineReportsEvictNoOthers(t *testing.T) {
	for level, kept := range map[int]bool{feature.Timeline - 1: false, feature.Timeline: true} {
		tx := &txn{State: policy.NewState()}
		tx.Feature = level
		tx.Reports.Set("d1", policy.EvacuationReport{ID: "d1", Kind: "drill"})
		for i := range policy.MaxReports + 1 {
			v := policy.EvacuationReport{ID: fmt.Sprint("f", i), Kind: "failover", Targets: []string{"endpoint/web/a"}}
			v.At.Ended = int64(i)
			if i == 0 {
				v.Code = drill.CodeOutage
			}
			tx.Reports.Set(v.ID, v)
		}

		tx.evictReports()
		if all := tx.Reports; all.Len() != policy.MaxReports || all.Has("d1") != kept || all.Has("f0") != kept {
			t.Errorf("level %d keeps %d reports, the drill's: %v, the outage's: %v", level, all.Len(), all.Has("d1"), all.Has("f0"))
		}
	}
}
