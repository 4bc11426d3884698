package drills

import (
	"context"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

const (
	drillTick   = 250 * time.Millisecond
	failureTick = time.Second // vantages forget when a failure began soon after it ends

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
	// callStepWebhook calls the webhook of a step, and returns its HTTP status. It passes each attempt that it may
	// repeat to failed.
	callStepWebhook(ctx context.Context, r *policy.Drill, step int, failed func(code int, err error)) (code int, err error)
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
	waits   map[taskKey]wait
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
	return &Runner{Term: term, env: env, began: time.Now(), onsets: map[promotion]int64{}, running: map[taskKey]bool{}, waits: map[taskKey]wait{}}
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
	d.forgetWaits(s)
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
			d.noteStalls(ctx, s, &r)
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
