package change

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// StartDrill starts a run of a drill plan, for an operator or on the plan's schedule.
type StartDrill struct {
	Plan     string `json:"plan"`
	Practice bool   `json:"practice,omitempty"`
	Due      int64  `json:"due,omitempty"` // the scheduled time with jitter, on the state's clock; each starts one run
}

// StepDrill advances a drill run if its sequence number is still Seq. Apply computes the transition itself.
type StepDrill struct {
	ID  string `json:"id"`
	Seq uint64 `json:"seq"`
}

// SettleDrill records the result that a drill step was waiting for: preflight checks, the TTL window or a webhook's
// response.
type SettleDrill struct {
	ID      string              `json:"id"`
	Step    int                 `json:"step"`
	Checks  []policy.DrillCheck `json:"checks,omitempty"`
	Until   int64               `json:"until,omitempty"`
	Nodes   []string            `json:"nodes,omitempty"`
	Code    int                 `json:"code,omitempty"`
	Problem string              `json:"problem,omitempty"`

	// These are as in drill.Result, and are set only for a real failover.
	Retries  int  `json:"retries,omitempty"`
	NoEffect bool `json:"noEffect,omitempty"`
}

// JudgeDrill records what the leader has found about the clients of a running drill. A failed check ends the run.
type JudgeDrill struct {
	ID     string              `json:"id"`
	Checks []policy.DrillCheck `json:"checks"`
}

// ApproveDrill approves the steps of a drill run that wait for approval.
type ApproveDrill struct {
	ID string `json:"id"`
}

// AbortDrill ends a drill run in any phase.
type AbortDrill struct {
	ID string `json:"id"`
}

// NoteSchedules starts the schedules of drill plans at the current time, and drops the schedules of deleted plans.
type NoteSchedules struct {
	Plans []string `json:"plans,omitempty"` // plans whose schedule has not started yet
}

// PutReport stores the report of a drill or a failover.
type PutReport struct {
	Report policy.EvacuationReport `json:"report"`
}

// auditedDrill is a drill run as the audit log shows it. It omits the steps, which are in the run's report.
type auditedDrill struct {
	ID       string          `json:"id"`
	Plan     string          `json:"plan"`
	Phase    string          `json:"phase"`
	Actor    string          `json:"actor"`
	Reason   string          `json:"reason,omitempty"`
	Practice bool            `json:"practice,omitempty"`
	Code     string          `json:"code,omitempty"`
	Problem  string          `json:"problem,omitempty"`
	Why      *message.Reason `json:"why,omitempty"`
	Real     bool            `json:"real,omitempty"`
	Forced   []string        `json:"forced,omitempty"` // see forcedDrains
}

// missedAfter is how late a scheduled run may start before it counts as missed.
const missedAfter = int64(10 * time.Minute)

func (b StartDrill) apply(tx *txn) error {
	o, ok := tx.DrillPlans.Get(b.Plan)
	if !ok {
		return apierr.Errorf(apierr.NotFound, "there is no drill plan %q", b.Plan)
	}

	return b.start(tx, o.Spec)
}

// start creates a run of a plan.
func (b StartDrill) start(tx *txn, plan policy.DrillPlan) error {
	r := policy.Drill{
		ID: tx.newRunID(), Plan: plan, Actor: tx.change.Actor, Person: tx.change.Person, Reason: strings.TrimSpace(tx.change.Reason), Due: b.Due, Practice: b.Practice || plan.Practice,
		Phase: policy.DrillPreflight, CreatedAt: tx.Clock, PhaseAt: tx.Clock, ExpiresAt: tx.Clock + int64(policy.MaxDrillDuration), Steps: plan.Compile(),
	}
	if tx.Drills.Has(r.ID) {
		return apierr.Errorf(apierr.Conflict, "a change can start only one drill; start each drill in a request of its own")
	}

	if r.Practice {
		for i := range r.Steps {
			if r.Steps[i].Kind == policy.StepApproval {
				r.Steps[i].State = policy.StepPracticed
			}
		}
	}

	busy := drill.BusyText(tx.State, "")
	if b.Due == 0 && !busy.Empty() && !r.Practice {
		return apierr.Errorf(apierr.Conflict, "%s; wait for it to finish, or abort it", busy)
	}
	if b.Due == 0 && tx.unfinishedDrills() >= policy.MaxDrillPlans {
		return apierr.Errorf(apierr.Conflict, "the limit of %d waiting drills is reached; abort some", policy.MaxDrillPlans)
	}

	if b.Due != 0 {
		from, known := tx.Schedules.Get(b.Plan)
		if !known || b.Due <= from || b.Due > tx.Clock {
			return apierr.Errorf(apierr.Conflict, "this scheduled run of %s was already handled, or is not due", b.Plan)
		}

		tx.Schedules.Set(b.Plan, b.Due)
		code, problem := drill.WindowsText(&r.Plan, tx.Clock)
		switch {
		case tx.Clock-b.Due > missedAfter:
			code = drill.CodeMissed
			problem = message.Coded(drill.CodeMissed, "this scheduled drill was skipped, because the cluster had no leader to start it when it was due, %v ago", time.Duration(tx.Clock-b.Due).Round(time.Second))
		case code == "" && !busy.Empty():
			code, problem = drill.CodeBusy, busy
		}

		if code != "" {
			tx.Drills.Set(r.ID, r)
			r = drill.SkipWithMessage(tx.State, r, tx.Clock, code, problem)
		}
	}

	tx.Drills.Set(r.ID, r)
	tx.pruneDrills()
	tx.outcome.Made = r.ID
	return nil
}

// newRunID returns the ID of a run that this change creates. It passes over the IDs of the runs and reports that a restore
// has brought from another cluster's log.
func (tx *txn) newRunID() string {
	for n := tx.Index; ; n++ {
		id := fmt.Sprintf("d%d", n)
		r, ok := tx.Drills.Get(id)
		taken := (ok && r.CreatedAt != tx.Clock) || tx.Reports.Has(id) // a change that starts two runs must fail
		if !taken || tx.Feature < feature.RestoredDrains {
			return id
		}
	}
}

// unfinishedDrills returns the number of drill runs that have not ended.
func (tx *txn) unfinishedDrills() (n int) {
	for _, r := range tx.Drills.All {
		if !r.Ended() {
			n++
		}
	}
	return n
}

func (b StepDrill) apply(tx *txn) error {
	r, err := tx.activeDrill(b.ID)
	if err != nil {
		return err
	}
	if r.Seq != b.Seq {
		return apierr.Errorf(apierr.Stale, "drill %s has already advanced to step %d (expected %d), so this request to advance it is out of date", b.ID, r.Seq, b.Seq)
	}

	move, ok := drill.Next(tx.State, r, tx.Clock)
	if !ok {
		return apierr.Errorf(apierr.Conflict, "drill %s is not ready for its next step yet, so the request to advance it was refused", b.ID)
	}
	return tx.applyDrillTransition(r, move)
}

// activeDrill returns the run with the given ID, or an error if it does not exist or has ended.
func (tx *txn) activeDrill(id string) (policy.Drill, error) {
	r, ok := tx.Drills.Get(id)
	switch {
	case !ok:
		return r, apierr.Errorf(apierr.NotFound, "there is no drill %q", id)
	case r.Ended() && r.Real:
		return r, apierr.Errorf(apierr.Conflict, "failover %s has already ended; see meridian failover show %[1]s", id)
	case r.Ended():
		return r, apierr.Errorf(apierr.Conflict, "drill %s has already ended: %s", id, r.Phase)
	}
	return r, nil
}

// applyDrillTransition stores a run's transition, and creates and lifts its controls. If a control is rejected, it
// fails that step instead.
func (tx *txn) applyDrillTransition(was policy.Drill, m drill.Transition) error {
	before := tx.Clone()
	if label, ok := strings.CutPrefix(tx.change.Actor, "node/"); ok {
		m.SetLeader(label, was.Led, tx.Clock)
	}

	if was.Real {
		tx.failingOver, tx.checkPerControl = true, true
		defer tx.syncHandovers(tx.Clone())
	}

	for _, r := range m.Displaced {
		tx.Drills.Set(r.ID, r)
	}
	for _, id := range m.Lift {
		tx.Controls.Delete(id)
	}

	for n, put := range m.Put {
		c := put.Control
		c.ID = cmp.Or(c.ID, fmt.Sprintf("c%d-%d", tx.Index, n+1))
		for _, id := range m.Lift {
			if ahead, _ := before.Controls.Get(id); ahead.Phase == policy.Imminent && ahead.Target == c.Target {
				c.LoweredAt = ahead.LoweredAt
			}
		}

		if len(m.Displaced) > 0 { // it keeps out what was out already
			tx.Controls.Set(c.ID, c)
		} else if c.Phase != policy.InForce {
			tx.markTTLLowered(&c)
			tx.Controls.Set(c.ID, c)
		} else if err := tx.startControl(c); err != nil {
			*tx.State = *before
			return tx.applyDrillTransition(was, drill.RejectStep(tx.State, was, tx.Clock, put.Step, message.Of(err)))
		}

		if st := &m.Run.Steps[put.Step]; put.Control.ID == "" {
			st.Controls = append(slices.Clip(st.Controls), c.ID)
		}
	}

	tx.unpaced = was.Real && (len(m.Displaced) > 0 || len(m.Put) == 0)

	for _, back := range m.Back {
		if c, ok := tx.Controls.Get(back.Control); ok {
			if err := tx.liftGradually(c, back.Over); err != nil { // lift it at once: a drill's control must never stay behind
				tx.Controls.Delete(c.ID)
			}
		}
	}

	if len(m.Lift)+len(m.Put)+len(m.Back) > 0 {
		tx.bumpRevision()
	}

	tx.Drills.Set(m.Run.ID, m.Run)
	tx.outcome.Made = m.Run.ID
	if m.Run.Ended() {
		tx.pruneDrills()
	}
	return nil
}

// pruneDrills deletes the oldest finished runs beyond policy.MaxDrillRuns. A real run stays as long as its drains do,
// because only the run marks them as a failover's.
func (tx *txn) pruneDrills() {
	var over []policy.Drill
	for _, r := range tx.Drills.All {
		if r.Ended() && (!r.Real || len(drill.Drains(tx.State, &r)) == 0) {
			over = append(over, r)
		}
	}

	slices.SortFunc(over, func(a, b policy.Drill) int {
		return cmp.Or(cmp.Compare(a.EndedAt, b.EndedAt), strings.Compare(a.ID, b.ID))
	})
	for i := 0; i < len(over)-policy.MaxDrillRuns; i++ {
		tx.Drills.Delete(over[i].ID)
	}
}

func (b SettleDrill) apply(tx *txn) error {
	r, err := tx.activeDrill(b.ID)
	if err != nil {
		return err
	}

	m, ok := drill.RecordResult(tx.State, r, tx.Clock, b.Step, drill.Result{Checks: b.Checks, Until: b.Until, Nodes: b.Nodes, Code: b.Code, Problem: b.Problem, Retries: b.Retries, NoEffect: b.NoEffect, Forecasts: &tx.forecasts})
	if !ok {
		return apierr.Errorf(apierr.Conflict, "a check result for step %d of drill %s was ignored, because the drill is no longer waiting for that step's result", b.Step, b.ID)
	}
	return tx.applyDrillTransition(r, m)
}

func (b JudgeDrill) apply(tx *txn) error {
	r, err := tx.activeDrill(b.ID)
	if err != nil {
		return err
	}
	return tx.applyDrillTransition(r, drill.RecordFindings(tx.State, r, tx.Clock, b.Checks))
}

func (b ApproveDrill) apply(tx *txn) error {
	r, err := tx.activeDrill(b.ID)
	if err != nil {
		return err
	}

	m, err := drill.ApproveAs(tx.State, r, tx.Clock, tx.change.login())
	if err != nil {
		return err
	}
	return tx.applyDrillTransition(r, m)
}

func (b AbortDrill) apply(tx *txn) error {
	r, err := tx.activeDrill(b.ID)
	if err != nil {
		return err
	}

	problem := message.Coded(drill.CodeOperator, "aborted by %s", tx.change.Actor)
	if why := strings.TrimSpace(tx.change.Reason); why != "" {
		problem = message.Coded(drill.CodeOperator, "aborted by %s: %s", tx.change.Actor, why)
	}
	if tx.Feature >= feature.Codes { // below it, warnings are hashed
		tx.outcome.Warnings = append(tx.outcome.Warnings, drill.CallsInFlight(r.Steps...)...)
	}
	return tx.applyDrillTransition(r, drill.AbortWithMessage(tx.State, r, tx.Clock, problem))
}

func (b NoteSchedules) apply(tx *txn) error {
	for _, name := range b.Plans {
		if o, ok := tx.DrillPlans.Get(name); ok && o.Spec.Schedule != nil && !tx.Schedules.Has(name) && !tx.Cluster.SchedulesPaused {
			tx.Schedules.Set(name, tx.Clock)
		}
	}

	var gone []string
	for name := range tx.Schedules.All {
		if o, ok := tx.DrillPlans.Get(name); !ok || o.Spec.Schedule == nil {
			gone = append(gone, name)
		}
	}

	for _, name := range gone {
		tx.Schedules.Delete(name)
	}
	return nil
}

func (b PutReport) apply(tx *txn) error {
	v := b.Report
	if v.ID == "" || tx.Reports.Has(v.ID) {
		return apierr.Errorf(apierr.Conflict, "cannot store the drill or failover report: its ID is empty, or there is a report %q already", v.ID)
	}
	if text, err := json.Marshal(v); err != nil || len(text) > policy.MaxReportSize {
		return apierr.Errorf(apierr.Invalid, "the report has %d bytes; the limit is %d", len(text), policy.MaxReportSize)
	}

	if v.Drill != "" {
		r, ok := tx.Drills.Get(v.Drill)
		if !ok || !r.Ended() {
			return apierr.Errorf(apierr.Conflict, "cannot store the drill's report, because drill %s is still running or does not exist", v.Drill)
		}
		r.Reported = true
		tx.Drills.Set(r.ID, r)
	}

	tx.Reports.Set(v.ID, v)
	tx.evictReports()
	tx.outcome.Made = v.ID
	return nil
}

// evictReports drops the oldest reports that exceed the limit. From feature.Timeline, routine ones only take the room
// that the others leave, or drill.MinRoutineReports.
func (tx *txn) evictReports() {
	var routine, others []policy.EvacuationReport
	for _, v := range tx.Reports.All {
		if tx.Feature >= feature.Timeline && drill.IsRoutine(&v) {
			routine = append(routine, v)
		} else {
			others = append(others, v)
		}
	}

	keep := func(list []policy.EvacuationReport, limit int) {
		slices.SortFunc(list, func(a, b policy.EvacuationReport) int {
			return cmp.Or(cmp.Compare(a.At.Ended, b.At.Ended), strings.Compare(a.ID, b.ID))
		})
		for i := range len(list) - limit {
			tx.Reports.Delete(list[i].ID)
		}
	}
	keep(others, policy.MaxReports)
	keep(routine, max(drill.MinRoutineReports, policy.MaxReports-len(others)))
}

// WithoutExpiredDrills returns s without the drill controls that have outlived their time limit and policy.DrillGrace. A node
// serves this state if it does not learn that the drill ended.
func WithoutExpiredDrills(s *policy.State, now int64) *policy.State {
	var late []string
	for id, c := range s.Controls.All {
		if c.Source == policy.ByDrill && c.ExpiresAt+int64(policy.DrillGrace) <= now {
			late = append(late, id)
		}
	}

	if len(late) == 0 {
		return s
	}

	next := s.Clone()
	for _, id := range late {
		next.Controls.Delete(id)
	}
	return next
}

// NextDrillDeadline returns the earliest time after now at which a node abandons a running drill on its own, or 0 if there is
// none.
func NextDrillDeadline(s *policy.State, now int64) (at int64) {
	for _, r := range s.Drills.All {
		if end := r.ExpiresAt + int64(policy.DrillGrace); !r.Ended() && end > now && (at == 0 || end < at) {
			at = end
		}
	}
	return at
}
