package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/drill"
)

const (
	drillTick      = 250 * time.Millisecond
	failureTick    = time.Second     // vantages forget when a failure began soon after it ends
	requestTimeout = 3 * time.Minute // for one preflight, window or webhook request

	maxNotedFailures = 50 // the most failure onsets, and safety rules, noted for one report
)

// drillEnv is everything outside the state that drills and their reports depend on.
type drillEnv interface {
	// checkCluster runs the checks of a plan that the state alone cannot answer.
	checkCluster(ctx context.Context, s *policy.State, plan *policy.DrillPlan) []policy.DrillCheck
	// windowEnd returns when no resolver holds an answer from before the change at index, and the nodes that cannot be
	// reached. The change removes the drill's targets from the answers or, if back is set, restores them.
	windowEnd(ctx context.Context, s *policy.State, r *policy.Drill, index uint64, back bool) (until time.Time, nodes []string, err error)
	// lastFailover returns when an endpoint last left this node's answers because it was found down or another was
	// promoted, or the zero time.
	lastFailover() time.Time
	// Departures returns the endpoints that recently left the nodes' answers.
	Departures(ctx context.Context) policy.Departures
	// residual returns the clients that were observed at the endpoints between two times.
	residual(ctx context.Context, endpoints []string, from, to int64) policy.Residuals
	// failureOnset returns when the first probe failed in the failure that led to a verdict, or 0 if that is unknown.
	failureOnset(ctx context.Context, endpoint string, decided int64) int64
	// activeRules describes the safety rules for automation that are taking effect.
	activeRules() []string
	// callStepWebhook calls the webhook of a step, and returns its HTTP status.
	callStepWebhook(ctx context.Context, r *policy.Drill, step int) (code int, err error)
}

// drillRunner advances drills, and writes the reports of drills and failovers, during one leader term.
type drillRunner struct {
	*leaderTerm
	env          drillEnv
	reportedUpTo time.Time   // failovers up to this time have been reported
	noted        drill.Noted // facts collected about failovers that are not reported yet
	began        time.Time   // start of the leader's term
	idle         bool        // the last check found no failover to report, now or later

	mu      sync.Mutex
	running map[taskKey]bool
	tasks   sync.WaitGroup
}

// taskKey identifies a background task: one step of a drill, or the writing of its report.
type taskKey struct {
	id   string
	step int
}

// reportStep takes the place of the step number in the task that writes a report.
const reportStep = -1

// missingNodeWait is how long after the end of a drill or failure its report waits for unreachable nodes.
const missingNodeWait = 15 * time.Second

// newDrillRunner returns a runner for a term that starts now.
func newDrillRunner(term *leaderTerm, env drillEnv) *drillRunner {
	return &drillRunner{leaderTerm: term, env: env, began: time.Now(), running: map[taskKey]bool{}}
}

// run advances drills and reports failovers until ctx is done.
func (d *drillRunner) run(ctx context.Context) {
	defer d.tasks.Wait()
	d.tasks.Go(func() { _ = every(ctx, failureTick, func() { d.reportFailovers(ctx) }) })
	_ = every(ctx, drillTick, func() { d.tick(ctx) })
}

// tick starts scheduled drills, advances running ones and reports those that have ended.
func (d *drillRunner) tick(ctx context.Context) {
	s := d.state()
	if s.Feature < policy.FeatureDrill {
		return
	}
	d.startScheduled(ctx, s)
	for _, r := range s.Drills.All {
		if !r.Over() {
			d.advance(ctx, r.ID)
		} else if !r.Reported && r.Phase != policy.DrillSkipped { // a skipped drill gets no report
			d.startTask(taskKey{r.ID, reportStep}, func() { d.reportDrill(ctx, r.ID) })
		}
	}
}

// reportDrill writes the report of a finished drill, unless it has one. A report is written only once, so it waits briefly
// for unreachable nodes, which may be restarting.
func (d *drillRunner) reportDrill(ctx context.Context, id string) {
	s := d.state()
	r, ok := s.Drills.Get(id)
	if !ok || r.Reported {
		return
	}
	v := drill.Report(&r)
	if v.At.Decided != 0 {
		reply := d.env.Departures(ctx)
		if len(reply.Missing) > 0 && d.clock()-r.EndedAt < int64(missingNodeWait) {
			return
		}
		v = d.addResidualTraffic(ctx, drill.Told(v, &r, reply), drill.Endpoints(s, &r.Plan))
	}
	v.WithoutPrimary = drill.WithoutPrimary(s, &r)
	d.tryCommit(ctx, change.PutReport{Report: v})
}

// reportFailovers writes the reports of failovers that have ended. It queries the nodes only while there may be an unreported
// one, which includes the start of a term: a new leader does not know what the others removed without it.
func (d *drillRunner) reportFailovers(ctx context.Context) {
	s := d.state()
	newest := d.env.lastFailover()
	if s.Feature < policy.FeatureDrill || d.idle && !newest.After(d.reportedUpTo) {
		return
	}
	all := d.env.Departures(ctx)
	d.collectFailureFacts(ctx, all.Items)
	due, pending := drill.Failovers(s, all, d.noted, d.clock())
	promoted, open := drill.Promotions(s, all, d.clock())
	for i := range promoted {
		d.noted.AddFirst(&promoted[i])
	}
	due, pending = append(due, promoted...), pending || open || len(all.Missing) > 0 && time.Since(d.began) < missingNodeWait
	for _, v := range due {
		if len(all.Missing) > 0 && v.Result == "recovered" && d.clock()-v.At.Ended < int64(missingNodeWait) {
			continue
		}
		d.tryCommit(ctx, change.PutReport{Report: d.addResidualTraffic(ctx, v, v.Targets)})
	}
	if d.idle = len(due) == 0 && !pending; d.idle {
		d.reportedUpTo, d.noted = newest, drill.Noted{}
	}
}

// collectFailureFacts records facts that are available only while a failure lasts: when it began, and which safety rules took effect.
func (d *drillRunner) collectFailureFacts(ctx context.Context, list []policy.Departure) {
	if len(list) == 0 {
		return
	}
	if d.noted.First == nil {
		d.noted.First, d.noted.Local = map[int64]int64{}, map[string]int64{}
	}
	for _, gone := range list {
		switch gone.Cause {
		case policy.LeftVerdict, policy.LeftPromotion:
			at := gone.DecidedAt.UnixNano()
			if _, known := d.noted.First[at]; !known && gone.DecidedAt.After(d.reportedUpTo) && len(d.noted.First) < maxNotedFailures {
				d.noted.First[at] = d.env.failureOnset(ctx, gone.Endpoint, at)
			}
		case policy.LeftIsland:
			key := drill.LocalKey(&gone)
			if _, known := d.noted.Local[key]; !known && gone.PublishedAt.After(d.reportedUpTo) && len(d.noted.Local) < maxNotedFailures {
				d.noted.Local[key] = d.env.failureOnset(ctx, gone.Endpoint, gone.PublishedAt.UnixNano())
			}
		}
	}
	for _, text := range d.env.activeRules() {
		if len(d.noted.Rules) < maxNotedFailures && !slices.Contains(d.noted.Rules, text) {
			d.noted.Rules = append(d.noted.Rules, text)
		}
	}
}

// addResidualTraffic adds to a report the clients that still came after its TTL window had closed.
func (d *drillRunner) addResidualTraffic(ctx context.Context, v policy.EvacuationReport, endpoints []string) policy.EvacuationReport {
	if v.At.Closed == 0 || v.At.Restored != 0 && v.At.Restored <= v.At.Closed {
		return v
	}
	found := d.env.residual(ctx, endpoints, v.At.Closed, v.At.Restored)
	if len(found.Items) == 0 && (!found.Measured || d.state().Feature < policy.FeatureFailover) {
		return v
	}
	v = drill.After(v, found.Items)
	v.Residual.Measured = len(found.Items) == 0
	return v
}

// advance takes all steps of a drill that are due, and starts the requests that the next ones wait for.
func (d *drillRunner) advance(ctx context.Context, id string) {
	for range policy.MaxDrillSteps {
		s := d.state()
		r, ok := s.Drills.Get(id)
		if !ok || r.Over() || ctx.Err() != nil {
			return
		}
		if _, due := drill.Next(s, r, d.clock()); !due {
			for _, a := range drill.Asks(&r) {
				d.startRequest(ctx, s, r, a)
			}
			return
		}
		if err := d.commit(ctx, change.StepDrill{ID: id, Seq: r.Seq}); err != nil {
			if ctx.Err() == nil {
				d.log.Debug("could not advance a drill; retrying", "drill", id, "error", err)
			}
			return
		}
	}
}

// startTask runs do in the background, unless a task with the same key is running.
func (d *drillRunner) startTask(key taskKey, do func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.running[key] {
		return
	}
	d.running[key] = true
	d.tasks.Go(func() {
		defer func() {
			d.mu.Lock()
			delete(d.running, key)
			d.mu.Unlock()
		}()
		do()
	})
}

// startRequest makes the request that a step waits for in the background, and commits its result.
func (d *drillRunner) startRequest(ctx context.Context, s *policy.State, r policy.Drill, a drill.Ask) {
	d.startTask(taskKey{r.ID, a.Step}, func() {
		inner, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		d.tasks.Go(func() { // cancel the request once the drill no longer waits for it
			_ = every(inner, drillTick, func() {
				if now, ok := d.state().Drills.Get(r.ID); !ok || !slices.Contains(drill.Asks(&now), a) {
					cancel()
				}
			})
		})
		out, ok := d.runRequest(inner, s, &r, a)
		if !ok || ctx.Err() != nil { // the next tick, or the next leader, tries again
			return
		}
		if err := d.commit(ctx, out); err != nil && ctx.Err() == nil {
			d.log.Debug("could not save the result of a drill step; retrying", "drill", r.ID, "error", err)
		}
	})
}

// runRequest runs a step's preflight, window or webhook request. ok is false if there is no result yet.
func (d *drillRunner) runRequest(ctx context.Context, s *policy.State, r *policy.Drill, a drill.Ask) (out change.SettleDrill, ok bool) {
	out = change.SettleDrill{ID: r.ID, Step: a.Step}
	switch a.Kind {
	case policy.StepPreflight:
		out.Checks = d.env.checkCluster(ctx, s, &r.Plan)
	case policy.StepWindow:
		until, nodes, err := d.env.windowEnd(ctx, s, r, lastChangeIndex(r, a.Step), !r.Acts())
		if err != nil {
			d.log.Debug("the end of a TTL window is not known yet", "drill", r.ID, "error", err)
			return out, false
		}
		out.Until, out.Nodes = until.UnixNano(), nodes
	case policy.StepWebhook:
		code, err := d.env.callStepWebhook(ctx, r, a.Step)
		if out.Code = code; err != nil {
			out.Problem = err.Error()
		}
	}
	return out, true
}

// lastChangeIndex returns the log index of the last change to the answers made by the steps before step.
func lastChangeIndex(r *policy.Drill, step int) (index uint64) {
	for i := range r.Steps {
		if st := &r.Steps[i]; st.Group < r.Steps[step].Group && st.State == policy.StepDone && st.Kind != policy.StepWindow {
			index = max(index, st.Index)
		}
	}
	return index
}

// startScheduled starts the scheduled drills that are due, once for each scheduled time.
func (d *drillRunner) startScheduled(ctx context.Context, s *policy.State) {
	now := d.clock()
	var fresh []string
	for name, o := range s.DrillPlans.All {
		plan := o.Spec
		if plan.Schedule == nil {
			continue
		}
		from, known := s.Schedules.Get(name)
		if !known {
			fresh = append(fresh, name)
			continue
		}
		for n, at := range drill.Due(&plan, from, now) {
			if n > 0 && d.state().Index == s.Index { // the previous proposal failed
				break
			}
			d.tryCommit(ctx, change.StartDrill{Plan: name, Due: at})
		}
	}
	gone := false
	for name := range s.Schedules.All {
		o, ok := s.DrillPlans.Get(name)
		gone = gone || !ok || o.Spec.Schedule == nil
	}
	if len(fresh) > 0 || gone {
		d.tryCommit(ctx, change.NoteSchedules{Plans: fresh})
	}
}
