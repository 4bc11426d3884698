package change

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// newDatabaseFailover is like newFailoverCluster, with the database of databaseCluster.
func newDatabaseFailover(t *testing.T, onDrain string, plan policy.DrillPlan) *drillCluster {
	dc := &drillCluster{testCluster: databaseCluster(t, onDrain).withLevel(feature.Latest), now: noon.UnixNano(), calls: map[string]int{}}
	dc.markUp("us", "eu", "ap")
	dc.putPlan(plan)
	return dc
}

// loseUS has the web servers and the database of region us fail.
func (dc *drillCluster) loseUS() {
	dc.markDown("us")
	dc.applyNow(RecordVerdicts{[]policy.VerdictChange{lostVerdict("a")}})
}

// leaveCallsOpen makes every webhook go unanswered.
func (dc *drillCluster) leaveCallsOpen() {
	dc.stepResult = func(r policy.Drill, a drill.PendingStep) (SettleDrill, bool) {
		return SettleDrill{ID: r.ID, Step: a.Step}, a.Kind != policy.StepWebhook
	}
}

func (dc *drillCluster) preview() FailoverPreview {
	dc.t.Helper()
	r, err := drill.RealRun(dc.s, "leave")
	if err != nil {
		dc.t.Fatalf("%v", err)
	}

	before := dc.s.Controls.Sum() + dc.s.Verdicts.Sum() + dc.s.Drills.Sum()
	p, err := PreviewFailover(dc.s, r)
	if changed := before != dc.s.Controls.Sum()+dc.s.Verdicts.Sum()+dc.s.Drills.Sum(); err != nil || changed {
		dc.t.Fatalf("the preview failed (%v), or changed the state (%v)", err, changed)
	}
	return p
}

// isAudited reports whether the audit log has an entry of a kind.
func (dc *drillCluster) isAudited(kind string) (found bool) {
	err := Audit(dc.s, func(_ auditlog.Record, e auditlog.Entry, _ map[string]json.RawMessage) bool {
		found = e.Kind == kind
		return !found
	})
	return found && err == nil
}

func wantWords(t *testing.T, what, got string, words ...string) {
	t.Helper()
	for _, want := range words {
		if !strings.Contains(got, want) {
			t.Errorf("%s: %q is not in:\n%s", what, want, got)
		}
	}
}

func TestRunsJudgeServersAsTheAnswersDo(t *testing.T) {
	for level, want := range map[int]string{feature.RealRuns: policy.DrillDraining, feature.RealRuns - 1: policy.DrillRunning} {
		dc := &drillCluster{testCluster: startCluster(t).withLevel(level), now: noon.UnixNano()}
		c := config("us", "eu", "ap")
		second := c.Monitors[0]
		second.Name = "second"
		c.Monitors = append(c.Monitors, second)
		for i := range c.Pools {
			c.Pools[i].Monitor, c.Pools[i].Monitors = "", &monitor.Set{Any: []string{"web", "second"}}
		}
		dc.applyNow(PutConfig{Config: c})

		dc.markUp("us", "eu", "ap")
		for _, e := range []string{"us/a", "us/b", "eu/a", "eu/b"} {
			dc.applyNow(RecordVerdicts{[]policy.VerdictChange{{Check: e + "@second", Status: policy.Down}}})
		}

		dc.putPlan(planOf(policy.DrillStep{Name: "ready", WaitFor: "up:pool/eu"}, stepSlowly))
		dc.wantRun(dc.failOver(), want, "")
	}
}

func TestUpLeavesOutOnlyTheRunsDeadServers(t *testing.T) {
	for name, c := range map[string]struct{ condition, alsoDown, want string }{
		"others remain":     {"up:pool/db", "", policy.DrillDone},
		"another is down":   {"up:pool/db", "b", policy.DrillRunning},
		"no others remain":  {"up:pool/us", "", policy.DrillRunning},
		"the server itself": {"up:endpoint/db/a", "", policy.DrillRunning},
	} {
		dc := newDatabaseFailover(t, "", planOf(stepOut, policy.DrillStep{Name: "ready", WaitFor: c.condition}))
		dc.applyNow(DeleteEndpoint{Pool: "db", Name: "c"})
		dc.loseUS()
		if c.alsoDown != "" {
			dc.applyNow(RecordVerdicts{[]policy.VerdictChange{lostVerdict(c.alsoDown)}})
		}
		mustEqual(t, name, dc.run(dc.failOver()).Phase, c.want)
	}
}

func TestCallInFlight(t *testing.T) {
	for name, end := range map[string]func(id string) Body{
		"skip":  func(id string) Body { return SkipStep{ID: id, Step: "promote"} },
		"abort": func(id string) Body { return AbortDrill{ID: id} },
	} {
		dc := newFailoverCluster(t, planOf(stepOut, stepPromote))
		dc.leaveCallsOpen()
		id := dc.failOver()

		dc.act(NoteProgress{ID: id, Step: 2, Problem: "the receiver returned 503", Code: 503})
		st := dc.run(id).Steps[2]
		mustEqual(t, "the step after a failed call", st.State+": "+st.Problem, "running: the receiver returned 503")
		mustEqual(t, "it may have acted", st.MayHaveActed, true)

		dc.act(NoteProgress{ID: id, Step: 2, Awaits: "its webhook"})
		wantWords(t, "the next actions", strings.Join(drill.NextActions(dc.s, new(dc.run(id))), " "), "its webhook", "skip "+id+" --step promote")

		wantWords(t, name, strings.Join(dc.act(end(id)).Warnings, " "), "may still act")
		mustEqual(t, "the audit log has it", dc.isAudited(KindOf(end(id))), true)
		mustEqual(t, "the run has ended", new(dc.run(id)).Ended(), true)
		mustEqual(t, "the stalls after the end", len(drill.Stalls(new(dc.run(id)))), 0)
	}
}

func TestProgressWaitsForItsLevel(t *testing.T) {
	dc := &drillCluster{testCluster: startCluster(t).withLevel(feature.RealRuns - 1), now: noon.UnixNano()}
	dc.markUp("us", "eu", "ap")
	dc.putPlan(planOf(stepOut, stepPromote))
	dc.leaveCallsOpen()
	id := dc.failOver()

	dc.reject(apierr.Conflict, "feature level 19", NoteProgress{ID: id, Step: 2})
	dc.reject(apierr.Conflict, "feature level 19", SkipStep{ID: id, Step: "promote"})

	dc.withLevel(feature.RealRuns)
	dc.act(SkipStep{ID: id, Step: "promote"})
	dc.wantRun(id, policy.DrillDone, allOfUS)
}

func TestRecordSaysWhoForcedADrain(t *testing.T) {
	dc := newFailoverCluster(t, planOf(stepOut))
	dc.markDown("eu", "ap")
	id := dc.failOver()
	dc.acceptChange(Change{Actor: "bob", Clock: dc.now, Body: RetryStep{ID: id, Force: true}})

	err := Audit(dc.s, func(_ auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) bool {
		wantWords(t, "the audit log", e.Actor+" "+string(after["drill/"+id]), "bob ", `"forced":["region/us (attempt 2)"]`)
		return false
	})
	mustEqual(t, "the error", err, nil)

	dc.leaderRound()
	r := dc.run(id)
	wantWords(t, "the report", drill.Markdown(new(drill.RealReport(dc.s, &r, drill.Report(&r)))), "bob forced the drain of region/us")
}

func TestRefusalsOfAPrimarysDrain(t *testing.T) {
	dc := newDatabaseFailover(t, policy.DrainRefuse, planOf(stepOut, stepPromote))
	dc.loseUS()
	dc.reject(apierr.Unsafe, "meridian failover start, or promote another server first. You can drain these now: pool/us", PutControl{Target: "region/us", Action: policy.Drain})

	dc.leaveCallsOpen()
	dc.act(AbortDrill{ID: dc.failOver()})
	dc.applyNow(RecordVerdicts{[]policy.VerdictChange{roleVerdict("a", monitor.RolePrimary, 1)}})
	dc.reject(apierr.Unsafe, "still works as the primary", StartFailover{"leave"})
}

func TestPlanWithWebhookIsNotToldToAddOne(t *testing.T) {
	window := policy.DrillStep{Name: "settled", Window: true}
	var got []string
	for _, plan := range []policy.DrillPlan{planOf(stepOut, stepPromote, window), planOf(stepOut, window, stepPromote), planOf(stepOut)} {
		dc := newDatabaseFailover(t, "", plan)
		for _, c := range drill.PreflightRun(dc.s, &policy.Drill{Plan: plan}, dc.now) {
			if c.Name == drill.CheckPrimary {
				got = append(got, c.Result)
			}
		}
	}
	mustEqual(t, "the checks of the primary", strings.Join(got, " "), "ok warn warn")
}

func TestPreviewNamesSwitchovers(t *testing.T) {
	window := policy.DrillStep{Name: "settled", Window: true}
	for _, out := range []policy.DrillStep{stepOut, stepSlowly} {
		p := newDatabaseFailover(t, policy.DrainSwitchover, planOf(out, window, stepPromote)).preview()
		wantWords(t, "the drain", p.Effects[1], "switchover of pool db from a, most likely to b")
		wantWords(t, "the webhook", p.Effects[3], "cannot foresee")
		wantWords(t, "the warning", p.Warnings[0].Text, "only cut off", "second primary")
		mustEqual(t, "the primary afterwards", p.After.Primaries.Ref("db").Endpoint, "b")
	}

	dc := newDatabaseFailover(t, policy.DrainSwitchover, planOf(stepOut, window))
	dc.loseUS()
	dc.applyNow(RecordVerdicts{[]policy.VerdictChange{lostVerdict("b"), lostVerdict("c")}})
	p := dc.preview()
	wantWords(t, "the drain without a successor", p.Effects[1], "switchover of pool db", "b is down")
	wantWords(t, "the window without a successor", p.Effects[2], "pauses")

	p = newDatabaseFailover(t, "", planOf(stepOut, stepPromote)).preview()
	mustEqual(t, "the warnings with only a webhook", len(p.Warnings), 0)
	mustEqual(t, "the primary with only a webhook", p.After.Primaries.Ref("db").Endpoint, "a")
}

func TestRunReportsOnItsSwitchover(t *testing.T) {
	dc := newDatabaseFailover(t, policy.DrainSwitchover, policy.DrillPlan{Name: "leave", Evacuate: []string{"region/us"}})
	dc.loseUS()
	plan, _ := drill.NewSuggester(dc.s).Advise("pool/db", nil, "")
	mustEqual(t, "the plan for the lost primary", plan, "leave")

	id := dc.failOver()
	dc.now += int64(time.Second)
	dc.stepPrimaries(t, 31*time.Second, "one")
	dc.applyNow(FailSwitchover{Pool: "db", Call: "one", Problem: "status 503"})
	wantWords(t, "the next actions", strings.Join(drill.NextActions(dc.s, new(dc.run(id))), " "), "status 503", "promote a replica yourself")

	dc.act(RecordVerdicts{[]policy.VerdictChange{roleVerdict("b", monitor.RolePrimary, 2)}})
	dc.leaderRound()
	mustEqual(t, "the notes of the promotion", strings.Count(fmt.Sprint(dc.run(id).Timeline), "the writers of pool db moved from a to b"), 1)
}

func TestFailoverToDeadServersIsNoRecovery(t *testing.T) {
	dc := newFailoverCluster(t, planOf(stepOut))
	run := dc.run(dc.failOver())
	conclusion := func() drill.Finding {
		moved := policy.EvacuationReport{Kind: "drill", Result: policy.DrillDone, Reached: 6e9, Nodes: make([]policy.EvacuationNode, 1)}
		return drill.Conclude(new(drill.RealReport(dc.s, &run, moved))).Result
	}

	dc.markDown("ap")
	wantWords(t, "the result with one region left", conclusion().Text, "moved in 6s")

	dc.markDown("eu")
	wantWords(t, "the result with none left", conclusion().Text, "www.example.com had no server in service")
	mustEqual(t, "its grade", conclusion().Grade, policy.CheckFail)
}

func TestPreviewFollowsEarlierSteps(t *testing.T) {
	dc := newFailoverCluster(t, planOf(stepOut, policy.DrillStep{Name: "next", Drain: []string{"region/eu"}}))
	dc.markDown("ap")

	p := dc.preview()
	wantWords(t, "the first drain", p.Effects[1], "at once")
	wantWords(t, "the second drain", p.Effects[2], "pauses, unless clients of www.example.com")
}

func TestAdviceFollowsTheOutage(t *testing.T) {
	newOutage := func() (*drillCluster, func(plan string, words ...string) string) {
		dc := newDatabaseFailover(t, "", planOf(stepOut, stepPromote))
		dc.loseUS()
		dc.now += int64(time.Minute)

		return dc, func(want string, words ...string) string {
			t.Helper()
			plan, text := drill.NewSuggester(dc.s).Advise("region/us", nil, "")
			mustEqual(t, "the plan", plan, want)
			wantWords(t, "the advice", text, words...)
			return text
		}
	}

	dc, wantAdvice := newOutage()
	wantAdvice("leave", "may only be cut off")

	erring := policy.VerdictChange{Check: "db/a@db", Status: policy.Down, Reach: policy.Erring, Standing: new(policy.ReplicationStatus)}
	local := policy.Verdict{Check: "us/a@web", Status: policy.Down, Ballots: []policy.Ballot{{Vantage: "local", Status: policy.Down}}}
	dc.applyNow(PutMember{ID: "local", Node: "local", Region: "us", Feature: feature.Latest})
	dc.applyNow(RecordVerdicts{[]policy.VerdictChange{erring, {Verdict: local}}})
	mustEqual(t, "the caveat for a site that is known to be down", strings.Contains(wantAdvice("leave"), "cut off"), false)

	dc.applyNow(RecordVerdicts{[]policy.VerdictChange{roleVerdict("b", monitor.RolePrimary, 2)}})
	wantAdvice("", "writers have moved already: pool db to b")

	dc.now += int64(24 * time.Hour)
	dc.applyNow(RecordVerdicts{[]policy.VerdictChange{{Check: "us/a@web", Status: policy.Down, Since: dc.now}}})
	wantAdvice("leave", "writers have moved already") // but not in this outage

	dc, wantAdvice = newOutage()
	dc.leaveCallsOpen()
	dc.putPlan(policy.DrillPlan{Name: "also", Steps: []policy.DrillStep{stepOut, stepPromote}})
	id := dc.failOver()
	wantAdvice("", "is running as failover "+id)

	dc.act(AbortDrill{ID: id})
	dc.act(DeleteControl{ID: dc.run(id).Steps[1].Controls[0]})
	wantAdvice("", "has run for this outage as failover "+id+", which was aborted")

	dc.now += int64(time.Hour)
	dc.markUp("us")
	dc.applyNow(RecordVerdicts{[]policy.VerdictChange{roleVerdict("a", monitor.RolePrimary, 1)}})
	dc.loseUS()
	wantAdvice("also")
}

func TestLiftWarnings(t *testing.T) {
	dc := newDatabaseFailover(t, "", planOf(stepOut))
	own := dc.applyNow(PutControl{Target: "region/ap", Action: policy.Drain}).Made
	mustEqual(t, "the warnings for an ordinary drain", len(drill.LiftWarnings(dc.s, dc.s.Controls.Ref(own))), 0)

	dc.loseUS()
	drain := dc.run(dc.failOver()).Steps[1].Controls[0]
	dc.applyNow(RecordVerdicts{[]policy.VerdictChange{roleVerdict("b", monitor.RolePrimary, 2)}})

	lagging := roleVerdict("a", monitor.RoleReplica, 2)
	lagging.Verdict.Standing.Lagging = true
	for _, c := range []struct {
		verdict policy.VerdictChange
		want    string
	}{
		{lostVerdict("a"), "database a of pool db is down"},
		{roleVerdict("a", monitor.RolePrimary, 1), "database a of pool db claims to be a primary"},
		{lagging, "database a of pool db lags"},
		{roleVerdict("a", monitor.RoleReplica, 2), ""},
	} {
		dc.applyNow(RecordVerdicts{[]policy.VerdictChange{c.verdict}})
		got := drill.LiftWarnings(dc.s, dc.s.Controls.Ref(drain))
		wantWords(t, "the warnings", strings.Join(got, "\n"), "stale", c.want)
		mustEqual(t, "a database is named", len(got) > 1, c.want != "")
	}
}
