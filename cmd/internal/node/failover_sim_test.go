package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// TestSimulationOfFailovers draws a plan from each seed, and rehearses it. If that passes, it runs the plan for real with
// the target dead, cut off and healthy. It takes the same environment variables as TestSimulation.
func TestSimulationOfFailovers(t *testing.T) {
	tier.LongWithRace(t, "a simulation, which mostly computes; make test runs it without the detector")

	first := simSetting("MERIDIAN_SIM_SEED", 1)
	for seed := first; seed < first+min(simSeeds(), 200); seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()

			plan := drawPlan(rand.New(rand.NewPCG(uint64(seed), 2)))
			rehearsed := false
			plan.inCluster(t, seed, func(d *simDay) { rehearsed = d.rehearse() })
			if !rehearsed {
				return
			}

			plan.inCluster(t, seed, func(d *simDay) { d.failOver(true, func() { d.vanish(0) }) })
			plan.inCluster(t, seed, func(d *simDay) { d.failOver(true, func() { d.isolate(0) }) })
			plan.inCluster(t, seed, func(d *simDay) { d.failOver(false, func() {}) })
		})
	}
}

// A simDay is one run of a plan, with the people and systems that take part in it.
type simDay struct {
	*simJudge
	plan      *drawnPlan
	handovers *simVantage // the leader that runs them

	callsMu     sync.Mutex
	calls       map[string]int  // by step
	inFlight    map[string]bool // likewise
	switchovers []policy.Handover
	promoted    bool
}

// inCluster calls do with a new cluster that has the plan.
func (p *drawnPlan) inCluster(t *testing.T, seed int, do func(*simDay)) {
	synctest.Test(t, func(t *testing.T) {
		withJudge(t, uint64(seed), p.config, func(j *simJudge) {
			d := &simDay{simJudge: j, plan: p, calls: map[string]int{}, inFlight: map[string]bool{}}
			for _, v := range j.servers {
				v.drillEnv.CallWebhook = d.callWebhook
			}

			j.eachTick = d.play
			j.ticks(12)
			do(d)
		})
	})
}

// play does for one tick what the servers, the approvers and the database's administrator do.
func (d *simDay) play() {
	d.callsMu.Lock()
	promoted := d.promoted
	d.callsMu.Unlock()

	if old, next := d.database.endpoints[0], d.database.endpoints[1]; promoted {
		d.alter(func(t *simTruth) { t.primary, t.deposed[old.index] = next, !t.connects(1, 0) }, "%s is promoted", next)
	}
	if d.leader == nil {
		return
	}

	if d.handovers != d.leader {
		d.runHandovers(d.leader)
	}
	d.reportLoads()

	for _, r := range d.state().Drills.Refs {
		if slices.ContainsFunc(r.Steps, func(st policy.DrillStepRun) bool {
			return st.Kind == policy.StepApproval && st.State == policy.StepRunning
		}) {
			_, _ = d.propose(d.leader, change.Change{Actor: "second", Body: change.ApproveDrill{ID: r.ID}}) // a later tick tries again
		}
	}
}

// runHandovers has a new leader make the switchovers.
func (d *simDay) runHandovers(v *simVantage) {
	d.handovers = v
	ctx, term := d.leading, &leader.Term{
		Actor: v.actor(), State: v.State, Clock: func() int64 { return time.Now().UnixNano() }, Log: v.log,
		Propose: func(_ context.Context, c change.Change) (policy.Outcome, error) { return d.propose(v, c) },
	}

	d.running.Go(func() {
		leader.RunHandovers(ctx, term, func(_ context.Context, _ *policy.State, _ *policy.Pool, h policy.Handover) error {
			d.callsMu.Lock()
			defer d.callsMu.Unlock()

			d.switchovers, d.promoted = append(d.switchovers, h), true
			return nil
		})
	})
}

// reportLoads has each server of r0 that reaches the leader report whether it still has clients.
func (d *simDay) reportLoads() {
	var loads []change.TargetLoad
	for _, e := range d.endpoints {
		load := 0.0
		if time.Now().Before(d.held[e.index]) {
			load = 100
		}

		if e.region == 0 && d.truth.Load().passes(d.leader.region, e) {
			loads = append(loads, change.TargetLoad{Target: e.String(), Value: &load, MaxAge: units.Duration(10 * time.Second)})
		}
	}

	if len(loads) > 0 {
		_, _ = d.propose(d.leader, change.Change{Actor: "server", Body: change.PutLoad{Loads: loads}}) // a later tick reports again
	}
}

// callWebhook is the receiver of every step, together with the notifier's repetition of calls that fail.
func (d *simDay) callWebhook(ctx context.Context, call notification.WebhookCall, failed func(int, error)) (int, error) {
	step := strings.Split(call.Key, "/")[1]

	d.callsMu.Lock()
	if d.inFlight[step] {
		d.t.Errorf("two calls of step %s overlap", step)
	}
	d.inFlight[step] = true
	d.calls[step]++
	d.callsMu.Unlock()

	for range d.plan.failures[step] {
		failed(503, errors.New("the receiver returned 503"))
		timing.Sleep(ctx, time.Second)
	}
	time.Sleep(d.plan.takes[step]) // it goes on even if the caller hangs up

	d.callsMu.Lock()
	defer d.callsMu.Unlock()

	d.inFlight[step] = false
	d.promoted = d.promoted || strings.HasPrefix(step, "promote")
	return 200, ctx.Err()
}

// follow lets time pass until a run has ended or paused, and checks what it says of its progress.
func (d *simDay) follow(id string) *policy.Drill {
	for range 3600 {
		d.tick()
		r := d.state().Drills.Ref(id)
		if r.Ended() || r.Phase == policy.DrillPaused {
			return r
		}

		for _, st := range r.Steps {
			waited := time.Since(time.Unix(0, st.StartedAt))
			switch {
			case st.State != policy.StepRunning:
			case st.Awaits != "" && (waited < drill.StallAfter || st.Kind == policy.StepWait):
				d.fault("stall", "step %s has stalled after %v, on %s", st.Name, waited, st.Awaits)
			case st.Awaits == "" && waited > drill.StallAfter+20*simTick && st.Kind != policy.StepWait:
				d.fault("silent stall", "step %s has run for %v, and does not say what it waits for", st.Name, waited)
			}
		}
	}

	d.t.Fatalf("the run has neither ended nor paused: %+v", d.state().Drills.Ref(id).Timeline)
	return nil
}

// rehearse runs the plan as a drill, and reports whether that passed. It must, unless it waits for writers that nothing moves.
func (d *simDay) rehearse() bool {
	out, ok := d.operate(change.StartDrill{Plan: "test"})
	if !ok {
		d.t.Fatal("the drill was refused")
	}

	r := d.follow(out.Made)
	awaitsPromotion := func(st policy.DrillStepRun) bool { return strings.Contains(st.Awaits+st.Problem, "to be promoted") }
	if r.Phase != policy.DrillDone && !slices.ContainsFunc(r.Steps, awaitsPromotion) {
		d.t.Errorf("the drill ended as %s: %s", r.Phase, r.Problem)
	}
	return r.Phase == policy.DrillDone
}

// failOver runs the plan for real after an event. lost says whether that takes r0 from the other regions.
func (d *simDay) failOver(lost bool, event func()) {
	event()
	d.ticks(20)

	planned, err := drill.RealRun(d.state(), "test")
	if (err != nil) != d.plan.simulates {
		d.t.Fatalf("a plan that simulates (%v) gets the error %v", d.plan.simulates, err)
	}
	if err != nil {
		return
	}

	preview, err := change.PreviewFailover(d.state(), planned)
	out, ok := d.operate(change.StartFailover{Plan: "test"})
	if err != nil || !ok {
		d.t.Fatalf("the failover was refused, or has no preview: %v", err)
	}

	r := d.follow(out.Made)
	for r.Phase == policy.DrillPaused {
		// A dead server that the plan does not drain has not been given up, so only an operator can go on without it.
		st := r.Steps[slices.IndexFunc(r.Steps, func(st policy.DrillStepRun) bool { return st.Paused })]
		if !lost || slices.Contains(r.Plan.Targets(), "region/r0") || !strings.Contains(st.Problem, "up:pool/db (1 of 2 servers are up)") {
			d.t.Fatalf("with r0 lost (%v), the run is paused at %s: %s", lost, st.Name, st.Problem)
		}

		d.operate(change.SkipStep{ID: r.ID, Step: st.Name})
		r = d.follow(r.ID)
	}
	if r.Phase != policy.DrillDone {
		d.t.Fatalf("with r0 lost (%v), the run is %s: %s", lost, r.Phase, r.Problem)
	}

	d.ticks(15) // for a switchover that no step has waited for
	d.checkAgainstPreview(r, preview)
	d.checkRecord(r, lost)
}

// checkAgainstPreview checks that a run has done what its preview named, and nothing else.
func (d *simDay) checkAgainstPreview(r *policy.Drill, preview change.FailoverPreview) {
	d.callsMu.Lock()
	defer d.callsMu.Unlock()

	drains := 0
	for i, st := range r.Steps {
		effect := preview.Effects[i]
		for phrase, happened := range map[string]bool{
			"calls the":  d.calls[st.Name] > 0,
			"is skipped": st.State == policy.StepSkipped && st.Problem == "",
			"at once":    st.Kind == policy.StepDrain && st.EndedAt == st.StartedAt,
			"gradually":  st.Kind == policy.StepDrain && st.EndedAt > st.StartedAt,
		} {
			if strings.Contains(effect, phrase) != happened {
				d.t.Errorf("the preview says that step %s %s, but %q is %v", st.Name, effect, phrase, happened)
			}
		}

		if d.calls[st.Name] > 1 {
			d.t.Errorf("step %s was called %d times, want once", st.Name, d.calls[st.Name])
		}
		drains += len(st.Drain)
	}

	if got := d.state().Controls.Len(); got != drains || preview.After.Controls.Len() != drains {
		d.t.Errorf("the run left %d controls and its preview %d, want %d", got, preview.After.Controls.Len(), drains)
	}

	effects := strings.Join(preview.Effects, "\n")
	if len(d.switchovers) > len(preview.Warnings) {
		d.t.Errorf("the run asked for %d switchovers, but the preview warned of %d:\n%s", len(d.switchovers), len(preview.Warnings), effects)
	}
	for _, h := range d.switchovers {
		if !strings.Contains(effects, "switchover of pool db from "+h.From+", most likely to "+h.To) {
			d.t.Errorf("the preview does not name the switchover from %s to %s:\n%s", h.From, h.To, effects)
		}
	}
}

// checkRecord checks that a run has recorded each failed call, and claims no measurement of a lost site.
func (d *simDay) checkRecord(r *policy.Drill, lost bool) {
	for _, st := range r.Steps {
		count := func(words string) (n int) {
			for _, note := range r.Timeline {
				if strings.HasPrefix(note.Text, st.Name+": ") && strings.Contains(note.Text, words) {
					n++
				}
			}
			return n
		}

		if got, want := count("a call failed"), d.plan.failures[st.Name]; got != want {
			d.t.Errorf("the timeline has %d failed calls of step %s, want %d", got, st.Name, want)
		}
		if unmeasured := count("not measured") > 0; st.Kind == policy.StepUntilBelow && unmeasured != lost {
			d.t.Errorf("with r0 lost (%v), step %s says that traffic was not measured: %v", lost, st.Name, unmeasured)
		}
	}
}
