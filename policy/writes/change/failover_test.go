package change

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/schedule"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

var (
	stepOut     = policy.DrillStep{Name: "out", Drain: []string{"region/us"}}
	stepPromote = policy.DrillStep{Name: "promote", Webhook: &policy.DrillWebhook{URL: "https://ops.example.com/promote"}}
	stepRest    = policy.DrillStep{Name: "rest", Wait: units.Duration(5 * time.Second)}
	stepSlowly  = policy.DrillStep{Name: "out", Drain: []string{"region/us"}, Ramp: &policy.RampPlan{Steps: []int{50, 0}, Every: units.Duration(time.Hour)}}
)

func planOf(steps ...policy.DrillStep) policy.DrillPlan {
	return policy.DrillPlan{Name: "leave", Steps: steps}
}

// newFailoverCluster is like newDrillCluster, at the latest level and with the actors of clusterWithRules.
func newFailoverCluster(t *testing.T, plan policy.DrillPlan, rules ...policy.SafetyRule) *drillCluster {
	dc := &drillCluster{testCluster: clusterWithRules(t, rules...), now: noon.UnixNano(), calls: map[string]int{}}
	dc.markUp("us", "eu", "ap")
	dc.putPlan(plan)
	return dc
}

func (dc *drillCluster) putPlan(plan policy.DrillPlan) {
	dc.applyNow(PutObject{Config: policy.Config{DrillPlans: []policy.DrillPlan{plan}}})
}

// act applies a change, and lets the leader follow it up.
func (dc *drillCluster) act(b Body) policy.Outcome {
	dc.t.Helper()
	out := dc.applyNow(b)
	dc.leaderRound()
	return out
}

func (dc *drillCluster) failOver() string {
	dc.t.Helper()
	return dc.act(StartFailover{"leave"}).Made
}

// failFirstCalls makes the first attempt of every webhook fail.
func (dc *drillCluster) failFirstCalls(noEffect bool) {
	dc.stepResult = func(r policy.Drill, a drill.PendingStep) (SettleDrill, bool) {
		out := SettleDrill{ID: r.ID, Step: a.Step, Retries: a.Retries}
		if a.Kind == policy.StepWebhook && a.Retries == 0 {
			out.Problem, out.NoEffect = "it failed", noEffect
		}
		return out, true
	}
}

// wantRun checks a run's phase, and the endpoints that are out of the answers.
func (dc *drillCluster) wantRun(id, phase, out string) {
	dc.t.Helper()
	if r := dc.run(id); r.Phase != phase || dc.outNow() != out {
		dc.t.Fatalf("the run is %s with %q out, want %s with %q; %+v", r.Phase, dc.outNow(), phase, out, r.Timeline)
	}
}

func (dc *drillCluster) outNow() string {
	var list []string
	for pool, e := range dc.s.CoveredEndpoints(policy.Target{Kind: "service", Name: "www.example.com"}) {
		if len(dc.s.ActiveControls("").Removing(pool, e)) > 0 {
			list = append(list, pool.Name+"/"+e.Name)
		}
	}
	return strings.Join(list, " ")
}

const allOfUS = "us/a us/b"

func TestFailoverEndsBeforeRestore(t *testing.T) {
	back := policy.DrillStep{Name: "home", Parallel: []policy.DrillStep{stepPromote, {Name: "back", Restore: "out"}}}
	for _, plan := range []policy.DrillPlan{
		planOf(stepOut, back, policy.DrillStep{Name: "next", Drain: []string{"region/eu", "region/ap"}}),
		{Name: "leave", Evacuate: []string{"region/us"}, Hold: units.Duration(time.Hour)},
	} {
		dc := newFailoverCluster(t, plan)
		dc.applyNow(PutControl{Target: "region/us", Action: policy.Drain, ExpiresIn: units.Duration(time.Hour)})
		id := dc.failOver()
		dc.advance(35 * time.Second)
		dc.wantRun(id, policy.DrillDone, allOfUS)

		dc.now += int64(1000 * time.Hour)
		dc.act(ExpireControls{})
		mustEqual(t, "the number of controls", WithoutExpiredDrills(dc.s, dc.now).Controls.Len(), 1)
		mustEqual(t, "the number of calls", len(dc.calls), 0)
	}
}

func TestFailoverRefusals(t *testing.T) {
	dc := newFailoverCluster(t, planOf(stepOut, stepRest))
	dc.rejectChange(apierr.Invalid, "needs a reason", Change{Actor: "ann", Body: StartFailover{"leave"}})

	dc.putPlan(policy.DrillPlan{Name: "pretend", Simulate: &policy.DrillSimulation{Outage: []string{"region/us"}}})
	dc.reject(apierr.Invalid, "meridian drain region/us", StartFailover{"pretend"})

	id := dc.failOver()
	dc.reject(apierr.Conflict, "already runs", StartFailover{"leave"})
	dc.reject(apierr.Conflict, "no drill runs beside", StartDrill{Plan: "pretend"})
	dc.reject(apierr.Conflict, "is not paused", RetryStep{ID: id})

	older := startCluster(t).withLevel(feature.Failovers - 1)
	for _, b := range []Body{StartFailover{}, RetryStep{}, SkipStep{}} {
		older.reject(apierr.Conflict, "feature level 17", b)
	}
}

func TestFailoverOnlyWarns(t *testing.T) {
	plan := planOf(stepOut, stepRest, stepPromote)
	plan.Blocked = []schedule.Window{{From: "00:00", To: "24:00"}}
	plan.AbortWhen = []string{"down:pool/ap"}
	dc := newFailoverCluster(t, plan)
	id := dc.failOver()

	dc.markDown("ap")
	dc.now += int64(48 * time.Hour)
	dc.leaderRound()
	dc.wantRun(id, policy.DrillDone, allOfUS)

	var warned []string
	for _, c := range dc.run(id).Checks {
		if c.Result == policy.CheckWarn {
			warned = append(warned, c.Name)
		}
	}
	mustEqual(t, "the warnings", strings.Join(warned, " "), "blocked-window expired abort-condition")
}

func TestFailoverRetry(t *testing.T) {
	for _, noEffect := range []bool{false, true} {
		dc := newFailoverCluster(t, planOf(stepOut, stepPromote))
		dc.failFirstCalls(noEffect)
		id := dc.failOver()

		dc.now += int64(1000 * time.Hour)
		dc.act(ExpireControls{})
		dc.wantRun(id, policy.DrillPaused, allOfUS)
		dc.reject(apierr.Invalid, "only a drain", RetryStep{ID: id, Force: true})

		dc.stepResult = func(policy.Drill, drill.PendingStep) (SettleDrill, bool) { return SettleDrill{}, false }
		mustEqual(t, "whether the retry warns", len(dc.act(RetryStep{ID: id}).Warnings) > 0, !noEffect)
		dc.reject(apierr.Conflict, "no longer waiting", SettleDrill{ID: id, Step: 2}) // from the first attempt

		dc.failFirstCalls(noEffect)
		dc.leaderRound()
		dc.wantRun(id, policy.DrillDone, allOfUS)
		mustEqual(t, "the calls", fmt.Sprint(dc.calls), fmt.Sprintf("map[%s/promote:1 %[1]s/promote/2:1]", id))
	}
}

func TestFailoverPausesInParallel(t *testing.T) {
	scale, tell := stepPromote, stepPromote
	scale.Name, tell.Name, tell.OnFailure = "scale", "tell", "continue"
	dc := newFailoverCluster(t, planOf(policy.DrillStep{Name: "all-three", Parallel: []policy.DrillStep{stepPromote, scale, tell}}, stepOut, stepRest))
	dc.failFirstCalls(false)
	id := dc.failOver()

	dc.reject(apierr.Conflict, "paused at promote and scale;", SkipStep{ID: id})
	dc.act(RetryStep{ID: id, Step: "scale"})
	dc.wantRun(id, policy.DrillPaused, "")
	mustEqual(t, "the number of retries", dc.calls[id+"/scale/2"], 1)

	dc.act(SkipStep{ID: id})
	dc.act(AbortDrill{id})
	dc.wantRun(id, policy.DrillAborted, allOfUS)
}

func TestFailoverNeedsApproval(t *testing.T) {
	plan := planOf(stepOut)
	plan.Approvals = 1
	dc := newFailoverCluster(t, plan)
	dc.failFirstCalls(false)
	id := dc.failOver()

	dc.now += int64(25 * time.Hour)
	dc.leaderRound()
	dc.reject(apierr.Conflict, "cannot be skipped", SkipStep{ID: id})
	dc.act(RetryStep{ID: id})
	dc.wantRun(id, policy.DrillApproval, "")

	dc.acceptChange(changeBy("ann", noon, ApproveDrill{id}))
	dc.leaderRound()
	dc.wantRun(id, policy.DrillDone, allOfUS)
}

func TestFailoverObeysRules(t *testing.T) {
	dc := newFailoverCluster(t, planOf(stepPromote, stepOut), policy.SafetyRule{Name: "three", AtLeast: &policy.AtLeast{Regions: 3}})
	start := StartFailover{"leave"}
	dc.reject(apierr.Unsafe, `"three"`, start)
	dc.rejectChange(apierr.Forbidden, "admin", changeBy("ann", noon, start, "three"))

	id := dc.acceptChange(changeBy("root", noon, start, "three")).Made
	dc.leaderRound()
	dc.wantRun(id, policy.DrillDone, allOfUS)
}

func TestFailoverOverrideOnRetry(t *testing.T) {
	dc := newFailoverCluster(t, planOf(stepRest, stepOut), policy.SafetyRule{Name: "two", AtLeast: &policy.AtLeast{Regions: 2}})
	id := dc.failOver()
	dc.applyNow(drain("region/ap"))
	dc.advance(6 * time.Second)
	dc.wantRun(id, policy.DrillPaused, "ap/a ap/b")

	dc.acceptChange(changeBy("root", noon, RetryStep{ID: id}, "two"))
	dc.leaderRound()
	dc.wantRun(id, policy.DrillDone, "ap/a ap/b "+allOfUS)
}

func TestFailoverStartsColdStandby(t *testing.T) {
	plan := planOf(stepPromote, policy.DrillStep{Name: "up", WaitFor: "up:pool/eu"}, stepOut)
	dc := newFailoverCluster(t, plan, policy.SafetyRule{Name: "one", AtLeast: &policy.AtLeast{Regions: 1, Healthy: true}})
	dc.markDown("eu", "ap")
	id := dc.failOver()

	dc.markUp("eu")
	dc.leaderRound()
	dc.wantRun(id, policy.DrillDone, allOfUS)
}

func TestFailoverWithoutDestination(t *testing.T) {
	for name, tc := range map[string]struct {
		down       []string
		decision   func(id string) Body
		phase, out string
	}{
		"retry":        {nil, func(id string) Body { return RetryStep{ID: id} }, policy.DrillPaused, ""},
		"force":        {nil, func(id string) Body { return RetryStep{ID: id, Force: true} }, policy.DrillDone, allOfUS},
		"skip":         {nil, func(id string) Body { return SkipStep{ID: id} }, policy.DrillDone, ""},
		"all are down": {[]string{"us"}, func(id string) Body { return RetryStep{ID: id} }, policy.DrillDone, allOfUS},
	} {
		for _, midway := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " ", midway), func(t *testing.T) {
				dc := newFailoverCluster(t, planOf(stepSlowly, stepPromote))
				if !midway {
					dc.markDown("eu", "ap")
				}

				id := dc.failOver()
				dc.markDown("eu", "ap")
				dc.now += int64(time.Hour)
				dc.act(ExpireControls{})
				dc.wantRun(id, policy.DrillPaused, "")

				dc.markDown(append(tc.down, "eu")...)
				dc.act(tc.decision(id))
				dc.wantRun(id, tc.phase, tc.out)
			})
		}
	}
}

func TestFailoverHurriesIfTargetIsDown(t *testing.T) {
	dc := newFailoverCluster(t, planOf(policy.DrillStep{Name: "lower", LowerTTL: stepOut.Drain}, stepSlowly))
	dc.markDown("us")
	id := dc.failOver()
	dc.wantRun(id, policy.DrillDone, allOfUS)
	mustEqual(t, "the state of lowerTTL", dc.run(id).Steps[1].State, policy.StepSkipped)

	dc = newFailoverCluster(t, planOf(stepSlowly))
	id = dc.failOver()
	dc.wantRun(id, policy.DrillDraining, "")

	dc.markDown("us")
	dc.leaderRound()
	dc.wantRun(id, policy.DrillDone, allOfUS)
}

func TestFailoverPausesIfLifted(t *testing.T) {
	dc := newFailoverCluster(t, planOf(stepOut, stepRest, stepPromote))
	id := dc.failOver()
	dc.applyNow(DeleteControl{ID: dc.run(id).Steps[1].Controls[0]})
	dc.advance(6 * time.Second)
	dc.wantRun(id, policy.DrillPaused, "")

	dc.act(RetryStep{ID: id})
	dc.wantRun(id, policy.DrillDone, allOfUS)
}

func TestFailoverDrainsOnlyDeadPrimary(t *testing.T) {
	dc := &drillCluster{testCluster: databaseCluster(t, policy.DrainRefuse).withLevel(feature.Failovers), now: noon.UnixNano()}
	dc.markUp("us", "eu", "ap")
	dc.putPlan(planOf(stepOut))
	dc.reject(apierr.Unsafe, "onDrain: refuse", StartFailover{"leave"})

	dc.applyNow(RecordVerdicts{[]policy.VerdictChange{{Check: "db/a@db", Status: policy.Down, Standing: new(policy.ReplicationStatus)}}})
	dc.putPlan(planOf(stepSlowly))
	id := dc.failOver()

	dc.now += int64(time.Hour)
	dc.act(ExpireControls{})
	dc.wantRun(id, policy.DrillDone, allOfUS)
}

func TestFailoverNeverWaitsUnnoticed(t *testing.T) {
	held := stepOut
	held.Ramp = &policy.RampPlan{Over: units.Duration(time.Minute), PauseWhen: []string{"down:pool/ap"}}
	dc := newFailoverCluster(t, planOf(held, stepRest))
	dc.markDown("ap")
	id := dc.failOver()
	dc.wantRun(id, policy.DrillDraining, "")

	dc.now += int64(6 * time.Minute)
	dc.leaderRound()
	dc.wantRun(id, policy.DrillPaused, "")

	dc.act(RetryStep{ID: id, Force: true})
	dc.act(SkipStep{ID: id, Step: "rest"})
	dc.wantRun(id, policy.DrillDone, allOfUS)
}

func TestFailoverDisplacesDrill(t *testing.T) {
	for _, tc := range []struct{ drilled, failed, shared, final string }{
		{"region/us region/eu", "region/us", allOfUS, allOfUS},
		{"region/eu region/ap", "region/us", "", allOfUS},
		{"endpoint/us/a", "region/us", "us/a", allOfUS},
		{"region/us", "endpoint/us/b", "us/b", "us/b"},
	} {
		dc := newFailoverCluster(t, planOf(stepRest, policy.DrillStep{Name: "out", Drain: []string{tc.failed}}),
			policy.SafetyRule{Name: "calm", MinBetween: units.Duration(time.Minute)})
		dc.putPlan(policy.DrillPlan{Name: "away", Evacuate: strings.Fields(tc.drilled)})
		rehearsal := dc.act(StartDrill{Plan: "away"}).Made
		dc.now += int64(2 * time.Minute)

		id := dc.applyNow(StartFailover{"leave"}).Made
		dc.applyNow(StepDrill{ID: id})
		dc.wantRun(rehearsal, policy.DrillAborted, tc.shared)

		dc.advance(6 * time.Second)
		dc.wantRun(id, policy.DrillDone, tc.final)
		mustEqual(t, "the number of controls", dc.s.Controls.Len(), 1)
	}
}

func TestDrillBesideControls(t *testing.T) {
	const nextWeek = units.Duration(168 * time.Hour)
	for name, tc := range map[string]struct {
		control PutControl
		code    string
	}{
		"a server in repair":    {PutControl{Target: "endpoint/us/a", Action: policy.Drain}, ""},
		"next week's drain":     {PutControl{Target: "region/us", Action: policy.Drain, StartsIn: nextWeek}, ""},
		"a force-up elsewhere":  {PutControl{Target: "region/eu", Action: policy.ForceUp}, ""},
		"a server is forced up": {PutControl{Target: "endpoint/us/a", Action: policy.ForceUp}, drill.CodeControl},
		"the whole target":      {PutControl{Target: "pool/us", Action: policy.Drain}, drill.CodeControl},
	} {
		for _, order := range [][]Body{{tc.control, StartDrill{Plan: "away"}}, {StartDrill{Plan: "away"}, tc.control}} {
			dc := newFailoverCluster(t, evacuateUS)
			dc.act(order[0])
			dc.act(order[1])
			mustEqual(t, "the code with "+name, dc.run(keys(dc.s.Drills)[0]).Code, tc.code)
		}
	}
}

func TestFailoverSuggestion(t *testing.T) {
	plan := planOf(stepOut, stepPromote)
	dc := newFailoverCluster(t, plan)
	dc.putPlan(evacuateUS) // it only drains
	dc.putPlan(policy.DrillPlan{Name: "eu", Steps: []policy.DrillStep{{Name: "out", Drain: []string{"region/eu"}}, stepPromote}})
	dc.applyNow(PutReport{policy.EvacuationReport{ID: "d1", Plan: "leave", Result: policy.DrillDone, RTO: 1, Met: new(true), At: policy.EvacuationTimes{Ended: dc.now}}})

	suggested := func(target string) string {
		plan, text := drill.NewSuggester(dc.s).Advise(target, nil, "")
		if plan == "" {
			return ""
		}

		text, _, _ = strings.Cut(text, ". ") // TestAdviceFollowsTheOutage covers the rest
		return text
	}

	dc.markDown("eu", "ap")
	mustEqual(t, "the plan for a region that works", suggested("region/us"), "")
	mustEqual(t, "the plan for a region without one", suggested("region/ap"), "")

	dc.now += int64(time.Minute)
	dc.markDown("us")
	for _, target := range []string{"region/us", "pool/us", "service/www.example.com"} {
		mustEqual(t, "the plan for "+target, suggested(target), "Plan leave covers this, and last met its target on 2026-11-27")
	}

	older := dc.s.Clone()
	older.Feature = feature.Failovers - 1
	name, _ := drill.NewSuggester(older).Advise("region/us", nil, "")
	mustEqual(t, "the plan at an older level", name, "")

	dc.failOver()
	mustEqual(t, "the plan after its run", suggested("service/www.example.com"), "")
}

func TestFailoverDrainOutlastsItsServer(t *testing.T) {
	dc := &drillCluster{testCluster: withVanishedServer(t).withLevel(feature.Failovers), now: noon.UnixNano()}
	dc.putPlan(planOf(policy.DrillStep{Name: "out", Drain: []string{"endpoint/us/i-1"}}))
	id := dc.acceptChange(Change{Actor: "scaler", Reason: "outage", Body: StartFailover{"leave"}}).Made
	dc.leaderRound()
	control := dc.run(id).Steps[1].Controls[0]

	dc.putPlan(evacuateUS)
	for range policy.MaxDrillRuns { // enough to displace an ordinary run
		dc.now += int64(time.Second)
		dc.applyNow(AbortDrill{dc.applyNow(StartDrill{Plan: "away"}).Made})
	}

	dc.putPlan(planOf(stepOut)) // an endpoint stays while a plan names it
	dc.accept(expiry)
	mustEqual(t, "whether the drain has ended", dc.endDrain(control), false)
}

func TestFailoverReturnSparesScheduledDrain(t *testing.T) {
	dc := newFailoverCluster(t, planOf(stepOut))
	dc.applyNow(PutControl{Target: "region/us", Action: policy.Drain, StartsIn: units.Duration(168 * time.Hour)})
	r := dc.run(dc.failOver())

	_, command, _ := strings.Cut(drill.NextActions(dc.s, &r)[0], ": ")
	mustEqual(t, "the command", command, "meridian undrain "+r.Steps[1].Controls[0])
}

func TestFailoverApprovalErrors(t *testing.T) {
	dc := newFailoverCluster(t, planOf(policy.DrillStep{Name: "agreed", ApprovalsNeeded: 1}, stepOut, stepRest))
	id := dc.acceptChange(changeBy("ann", noon, StartFailover{"leave"})).Made
	dc.reject(apierr.Conflict, "failover "+id+" is not waiting", ApproveDrill{id})

	dc.leaderRound()
	dc.rejectChange(apierr.Conflict, "started failover", changeBy("ann", noon, ApproveDrill{id}))
	dc.reject(apierr.Conflict, "meridian failover approve", SkipStep{ID: id, Step: "agreed"})
}

func TestSuggestionTellsUnrehearsedFromMissed(t *testing.T) {
	plan := planOf(stepOut, stepPromote)
	plan.RTO = units.Duration(time.Hour)
	dc := newFailoverCluster(t, plan)
	dc.markDown("us")

	suggested := func() string {
		_, text := drill.NewSuggester(dc.s).Advise("region/us", nil, "")
		text, _, _ = strings.Cut(text, ". ")
		return text
	}
	mustEqual(t, "before a drill", suggested(), "Plan leave covers this, but has not been rehearsed in a recorded drill")

	dc.applyNow(PutReport{policy.EvacuationReport{ID: "d1", Plan: "leave", Result: policy.DrillDone, RTO: 1, Met: new(false), At: policy.EvacuationTimes{Ended: dc.now}}})
	mustEqual(t, "after a miss", suggested(), "Plan leave covers this, but none of its recorded drills met its target")
}
