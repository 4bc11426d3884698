package drills

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/leader"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/tail"
)

const (
	drillTick      = 250 * time.Millisecond
	failureTick    = time.Second     // vantages forget when a failure began soon after it ends
	requestTimeout = 3 * time.Minute // for one preflight, window or webhook request

	maxNoted = 50 // the most onsets of promotions, and safety rules, that are noted for reports
)

// Env is everything outside the state that drills and their reports depend on.
type Env interface {
	// CheckCluster runs the checks of a plan that the state alone cannot answer.
	CheckCluster(ctx context.Context, s *policy.State, r *policy.Drill) []policy.DrillCheck
	// checkDestinations assesses the clients that the drill controls in a state move, for a run that began at since.
	checkDestinations(s *policy.State, r *policy.Drill, since int64) []policy.DrillCheck
	// undetectable returns the endpoints of the outages in s that no votes could find down, each with the reason.
	undetectable(s *policy.State) map[string]string
	// served returns the snapshot that this node serves, or nil.
	served() *snapshot.Snapshot
	// logs returns what the access logs currently show.
	logs() assess.Logs
	// windowEnd returns when no resolver holds an answer from before the change at index, and the nodes that cannot be
	// reached. The change removes the drill's targets from the answers or, if back is set, restores them.
	windowEnd(ctx context.Context, s *policy.State, r *policy.Drill, index uint64, back bool) (until time.Time, nodes []string, err error)
	// LastPromotion returns when an endpoint last left this node's answers because another was promoted, or the zero time.
	LastPromotion() time.Time
	// Departures returns the endpoints that recently left the nodes' answers.
	Departures(ctx context.Context) policy.Departures
	// residual returns the clients that were observed at the endpoints between two times.
	residual(ctx context.Context, endpoints []string, from, to int64) policy.Residuals
	// tail returns the traffic that a query selects, or nil if there is no data.
	tail(ctx context.Context, q tail.Query) *tail.Curve
	// FailureOnset returns when the first probe failed in the failure that led to a verdict, or 0 if that is unknown,
	// and the probes' error.
	FailureOnset(ctx context.Context, endpoint string, decided int64) (first int64, why string)
	// activeRules describes the safety rules for automation that are taking effect.
	activeRules() []string
	// callStepWebhook calls the webhook of a step, and returns its HTTP status.
	callStepWebhook(ctx context.Context, r *policy.Drill, step int) (code int, err error)
}

// Runner advances drills, and writes the reports of drills and failovers, during one leader term.
type Runner struct {
	*leader.Term
	Incidents Incidents // may be nil

	env          Env
	reportedUpTo time.Time           // promotions up to this time have been reported
	onsets       map[promotion]int64 // the first failed probes before later ones
	rules        []policy.DrillCheck // the safety rules that took effect in failovers that are not reported yet
	began        time.Time           // start of the leader's term
	idle         bool                // the last check found no promotion to report, now or later

	// Tick owns these.
	assessed   assessment
	assessAt   time.Time
	firstIndex uint64 // of the state at the first tick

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

// NewRunner returns a runner for a term that starts now.
func NewRunner(term *leader.Term, env Env) *Runner {
	return &Runner{Term: term, env: env, began: time.Now(), onsets: map[promotion]int64{}, running: map[taskKey]bool{}}
}

// Run advances drills and reports failovers until ctx is done.
func (d *Runner) Run(ctx context.Context) {
	defer d.tasks.Wait()
	timing.RunSteps(ctx, d.Steps())
}

// Steps returns the periodic tasks of Run.
func (d *Runner) Steps() []timing.Step {
	return []timing.Step{{Interval: drillTick, Do: d.Tick}, {Interval: failureTick, Do: d.ReportFailovers}}
}

// Tick starts scheduled drills, advances running ones and reports those that have ended.
func (d *Runner) Tick(ctx context.Context) {
	s := d.State()
	if s.Feature < feature.Drill {
		return
	}

	if d.firstIndex == 0 {
		d.firstIndex = s.Index
	}

	d.startScheduled(ctx, s)
	for _, r := range s.Drills.All {
		if !r.Ended() {
			d.advance(ctx, r.ID)
		} else if !r.Reported && r.Phase != policy.DrillSkipped { // a skipped drill gets no report
			d.startTask(taskKey{r.ID, reportStep}, func() { d.reportDrill(ctx, r.ID) })
		}
	}
}

// advance takes all steps of a drill that are due, and starts the requests that the next ones wait for.
func (d *Runner) advance(ctx context.Context, id string) {
	for range policy.MaxDrillSteps {
		s := d.State()
		r, ok := s.Drills.Get(id)
		if !ok || r.Ended() || ctx.Err() != nil {
			return
		}

		next, due := drill.Next(s, r, d.Clock())
		if !due {
			for _, a := range drill.PendingSteps(&r) {
				d.startRequest(ctx, s, r, a)
			}
			d.watchClients(ctx, s, &r)
			return
		}
		if !d.clearStep(ctx, s, &r, next) {
			return
		}

		if err := d.Commit(ctx, change.StepDrill{ID: id, Seq: r.Seq}); err != nil {
			if ctx.Err() == nil {
				d.Log.Debug("could not advance a drill; retrying", "drill", id, "error", err)
			}
			return
		}
	}
}

// startTask runs do in the background, unless a task with the same key is running.
func (d *Runner) startTask(key taskKey, do func()) {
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
func (d *Runner) startRequest(ctx context.Context, s *policy.State, r policy.Drill, a drill.PendingStep) {
	d.startTask(taskKey{r.ID, a.Step}, func() {
		inner, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()

		d.tasks.Go(func() { // cancel the request once the drill no longer waits for it
			_ = timing.Every(inner, drillTick, func() {
				if now, ok := d.State().Drills.Get(r.ID); !ok || !slices.Contains(drill.PendingSteps(&now), a) {
					cancel()
				}
			})
		})

		out, ok := d.runRequest(inner, s, &r, a)
		if !ok || ctx.Err() != nil { // the next tick, or the next leader, tries again
			return
		}
		if err := d.Commit(ctx, out); err != nil && ctx.Err() == nil {
			d.Log.Debug("could not save the result of a drill step; retrying", "drill", r.ID, "error", err)
		}
	})
}

// runRequest runs a step's preflight, outage, window, traffic or webhook request. ok is false if there is no result yet.
func (d *Runner) runRequest(ctx context.Context, s *policy.State, r *policy.Drill, a drill.PendingStep) (out change.SettleDrill, ok bool) {
	out = change.SettleDrill{ID: r.ID, Step: a.Step, Retries: a.Retries}
	switch a.Kind {
	case policy.StepPreflight:
		out.Checks = d.env.CheckCluster(ctx, s, r)
	case policy.StepWindow:
		until, nodes, err := d.env.windowEnd(ctx, s, r, drill.LastChange(r, a.Step), !r.Active())
		if err != nil {
			d.Log.Debug("the end of a TTL window is not known yet", "drill", r.ID, "error", err)
			return out, false
		}
		out.Until, out.Nodes = until.UnixNano(), nodes
	case policy.StepOutage:
		out.Problem, ok = d.awaitMove(ctx, r, a.Step)
		return out, ok
	case policy.StepUntilBelow:
		out.Problem, ok = d.awaitTraffic(ctx, r, a.Step)
		return out, ok
	case policy.StepWebhook:
		code, err := d.env.callStepWebhook(ctx, r, a.Step)
		out.Code = code
		if err != nil {
			out.Problem = err.Error()
			out.NoEffect = r.Real && d.hadNoEffect(&r.Steps[a.Step], err)
		}
	}

	return out, true
}

// hadNoEffect reports whether a step's webhook, whose call failed with err, is known not to have acted. An earlier leader
// may have called it too.
func (d *Runner) hadNoEffect(st *policy.DrillStepRun, err error) bool {
	var call interface{ NoEffect() bool }
	return st.Index > d.firstIndex && errors.As(err, &call) && call.NoEffect()
}

// startScheduled starts the scheduled drills that are due, once for each scheduled time.
func (d *Runner) startScheduled(ctx context.Context, s *policy.State) {
	if s.Cluster.SchedulesPaused {
		return
	}

	now := d.Clock()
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

		for n, at := range drill.DueTimes(&plan, from, now) {
			if n > 0 && d.State().Index == s.Index { // the previous proposal failed
				break
			}
			d.TryCommit(ctx, change.StartDrill{Plan: name, Due: at})
		}
	}

	gone := false
	for name := range s.Schedules.All {
		o, ok := s.DrillPlans.Get(name)
		gone = gone || !ok || o.Spec.Schedule == nil
	}

	if len(fresh) > 0 || gone {
		d.TryCommit(ctx, change.NoteSchedules{Plans: fresh})
	}
}
