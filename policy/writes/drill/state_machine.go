// Package drill runs outage and evacuation drills, and builds the reports of drills and real failovers. Its functions
// are pure: they must not use a clock, the network or Raft, so that every leader computes the same result.
//
// Start with [Next]. A plan is compiled into groups of steps (policy.DrillPlan.Compile), and Next computes a run's next
// transition. The change that commits the transition computes it again on the current state, and compares the run's
// sequence number (compare-and-set). Some steps need information from outside the state: preflight, webhooks and the
// TTL window. The leader finds those with [PendingSteps], and commits each result as a change.
// It also assesses where the clients are, and commits what it finds through [RecordFindings].
//
// A real failover is a run of the same engine. What differs is in the files named real*.go; start with [RealRun].
package drill

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Codes for why a run failed or did not start. A failed preflight check uses its own name as the code.
const (
	CodeOperator   = "operator"         // an operator aborted the run
	CodeCondition  = "abort-condition"  // one of the plan's abort conditions was met
	CodeFailure    = "real-failure"     // something outside the drill failed
	CodeControl    = "operator-control" // an operator's control contradicts the drill, or takes its target over
	CodeLifted     = "control-lifted"   // an operator lifted one of the drill's controls
	CodeExpired    = "expired"          // the run reached its time limit
	CodeStep       = "step-failed"      // a step failed
	CodeTimeout    = "timeout"          // a step timed out
	CodeBusy       = "another-drill"    // another drill is running
	CodeBlocked    = "blocked-window"
	CodeOutside    = "outside-window" // the start is outside all allowed windows
	CodeMissed     = "missed"         // the cluster had no leader when the run was due
	CodeNotAllowed = "refused"        // a step's action was rejected, for example by a safety rule
)

// Transition is one transition of a drill run: the updated run, and the changes to controls that go with it.
type Transition struct {
	Run  policy.Drill
	Put  []Put    // controls to create
	Lift []string // IDs of controls to lift at once
	Back []Back   // controls to lift gradually

	// Displaced holds the drills that a real run ends. Put then only replaces their controls.
	Displaced []policy.Drill

	s *policy.State // the state that the transition was computed from
}

// Back asks for a control to be lifted gradually. The control is deleted when the time Over has passed.
type Back struct {
	Control string
	Over    units.Duration
}

// SetLeader records label as the node that leads the run. If the previous leader, before, was another node, it also adds a
// note to the timeline.
func (m *Transition) SetLeader(label, before string, now int64) {
	r := &m.Run
	r.Led = label
	if before == "" || before == label || len(r.Timeline) >= policy.MaxDrillNotes {
		return
	}

	at := len(r.Timeline) // insert before the notes of this transition
	for at > 0 && r.Timeline[at-1].At == now {
		at--
	}

	note := policy.DrillNote{At: now, Phase: r.Phase}
	note.Text, note.Why = cmp.Or(m.s, &policy.State{}).Explain(coded(r.Noun(), "new-leader", "%s took over from %s as leader and continues the drill", label, before))
	r.Timeline = slices.Insert(slices.Clone(r.Timeline), at, note)
}

// Put is a control that a step creates. The caller assigns its ID. If it has one, it replaces that control.
type Put struct {
	Step    int
	Control policy.Control
}

// runner computes one transition of a drill run.
type runner struct {
	now int64
	Transition
}

// Next returns the run's next transition at the time now on the state's clock, or false if nothing is due.
func Next(s *policy.State, r policy.Drill, now int64) (Transition, bool) {
	if r.Ended() {
		return Transition{}, false
	}

	m := newRunner(s, r, now)
	if r.Real {
		if m.watchReal() {
			return m.result()
		}
	} else if code, problem := m.stopReason(); code != "" {
		m.end(code, problem)
		return m.result()
	}

	group, unfinished := m.currentGroup()
	if !unfinished {
		m.end("", message.Text{})
		return m.result()
	}

	moved := false
	for i := range m.Run.Steps {
		if m.Run.Steps[i].Group != group || m.Run.Ended() {
			continue
		}

		switch m.Run.Steps[i].State {
		case "":
			if m.Run.Phase != policy.DrillPaused || m.Run.Steps[i].Retries > 0 {
				m.startStep(i)
				moved = true
			}
		case policy.StepRunning:
			moved = m.pollStep(i) || moved
		}
	}

	if !moved {
		return Transition{}, false
	}
	return m.result()
}

func newRunner(s *policy.State, r policy.Drill, now int64) *runner {
	r.Steps = slices.Clone(r.Steps)
	r.Timeline = slices.Clip(r.Timeline)
	return &runner{now: now, Run: r, s: s}
}

// result increments the run's sequence number and returns the transition.
func (rn *runner) result() (Transition, bool) {
	rn.Run.Seq++
	return rn.Transition, true
}

// currentGroup returns the first group that has an unfinished step, or false if all steps have finished.
func (rn *runner) currentGroup() (int, bool) {
	for i := range rn.Run.Steps {
		if st := &rn.Run.Steps[i]; st.State == "" || st.State == policy.StepRunning || st.Paused {
			return st.Group, true
		}
	}
	return 0, false
}

// note appends an entry to the timeline. Beyond policy.MaxDrillNotes entries, it drops those in the middle.
func (rn *runner) note(code, format string, args ...any) {
	text, why := explain(rn.s, message.Coded(code, format, args...))
	rn.Run.Timeline = append(rn.Run.Timeline, policy.DrillNote{At: rn.now, Phase: rn.Run.Phase, Text: text, Why: why})
	if n := len(rn.Run.Timeline); n > policy.MaxDrillNotes {
		rn.Run.Timeline = slices.Delete(slices.Clone(rn.Run.Timeline), policy.MaxDrillNotes/2, n-policy.MaxDrillNotes/2)
	}
}

// explain is like State.Explain, but limits the length.
func explain(s *policy.State, t message.Text) (string, *message.Reason) {
	text, why := s.Explain(t)
	return truncate(text), why
}

// truncate shortens text to policy.MaxDrillText bytes and an ellipsis.
func truncate(text string) string { return message.Truncate(text, policy.MaxDrillText) }

// enterPhase sets the run's phase, and records the time if the phase changed. A run stays paused while any step is.
func (rn *runner) enterPhase(phase string) {
	if slices.ContainsFunc(rn.Run.Steps, func(st policy.DrillStepRun) bool { return st.Paused }) {
		phase = policy.DrillPaused
	}
	if rn.Run.Phase != phase {
		rn.Run.Phase, rn.Run.PhaseAt = phase, rn.now
	}
}

// stopReason returns why the run must stop, or an empty code if it may continue.
func (rn *runner) stopReason() (code string, problem message.Text) {
	r := &rn.Run
	if rn.now >= r.ExpiresAt {
		return CodeExpired, message.Coded(CodeExpired, "the drill run reached its time limit of %v", time.Duration(r.ExpiresAt-max(r.StartedAt, r.CreatedAt)).Round(time.Second))
	}
	if r.StartedAt == 0 || r.Practice { // the run has changed nothing yet, and preflight checks the rest
		return "", problem
	}

	for _, text := range r.Plan.AbortWhen {
		if problem := rn.s.Violation(text, rn.now); !problem.Empty() {
			return CodeCondition, problem
		}
	}

	if !r.Active() {
		return "", problem
	}
	if rn.s.Feature < feature.Outages {
		if problem := FailureText(rn.s, &r.Plan); !problem.Empty() {
			return CodeFailure, problem
		}
	}
	if problem := operatorConflict(rn.s, &r.Plan); !problem.Empty() {
		return CodeControl, problem
	}

	for i := range r.Steps {
		for _, id := range r.Steps[i].Controls {
			if r.Steps[i].Restored || r.Steps[i].Returning {
				continue
			}
			if c, ok := rn.s.Controls.Get(id); !ok || c.Phase == policy.Returning {
				return CodeLifted, message.Coded(CodeLifted, "the traffic override %s, set by drill step %s, was lifted before the drill itself was due to remove it", id, r.Steps[i].Name)
			}
		}
	}

	return "", problem
}

// lift lifts the run's controls that match. A restored step keeps their IDs, which the report needs to find the
// departures that they caused.
func (rn *runner) lift(match func(*policy.Control) bool) {
	for id, c := range rn.s.Controls.All {
		if c.Drill == rn.Run.ID && match(&c) && !slices.Contains(rn.Lift, id) {
			rn.Lift = append(rn.Lift, id)
		}
	}

	for i := range rn.Run.Steps {
		st := &rn.Run.Steps[i]
		if !st.Restored && slices.ContainsFunc(st.Controls, func(id string) bool { return slices.Contains(rn.Lift, id) }) {
			st.Controls = slices.DeleteFunc(slices.Clone(st.Controls), func(id string) bool { return slices.Contains(rn.Lift, id) })
		}
	}
}

// without returns a copy of list with all occurrences of one string removed.
func without(list []string, one string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(v string) bool { return v == one })
}

// end finishes the run and undoes all its effects, except the drains of a real run. An empty code means success.
func (rn *runner) end(code string, problem message.Text) {
	r := &rn.Run
	phase := policy.DrillDone
	switch {
	case code == CodeExpired:
		phase = policy.DrillExpired
	case code == "":
	case r.Due != 0 && !r.Acted():
		phase = policy.DrillSkipped
	case !r.Acted() && code != CodeOperator:
		phase = policy.DrillFailed
	case slices.Contains([]string{CodeOperator, CodeCondition, CodeFailure, CodeControl, CodeLifted, CheckOverload, CheckLast}, code):
		phase = policy.DrillAborted
	default:
		phase = policy.DrillFailed
	}

	for i := range r.Steps {
		r.Steps[i].Restored = r.Steps[i].Restored || (len(r.Steps[i].Controls) > 0 && !r.Real)
	}

	rn.lift(func(*policy.Control) bool { return true })
	rn.Put = nil
	rn.Back = nil
	r.Vantages = nil
	r.Silent = nil

	for i := range r.Steps {
		st := &r.Steps[i]
		st.Returning, st.Paused = false, false
		switch st.State {
		case "":
			st.State = policy.StepSkipped
		case policy.StepRunning:
			st.State, st.EndedAt = policy.StepSkipped, rn.now
			if st.Kind == policy.StepWebhook {
				st.State = policy.StepFailed
				st.Problem, st.Why = explain(rn.s, coded(r.Noun(), "webhook-interrupted", "the drill run ended during the webhook call, so it is unknown whether the call took effect"))
			}
		}
	}

	r.Code = code
	r.Problem, r.Why = explain(rn.s, problem)
	rn.enterPhase(phase)
	r.EndedAt = rn.now

	if !problem.Empty() {
		rn.note("ended", "%s: %s", phase, problem)
	} else {
		rn.note("ended", "%s", phase)
	}
}

// AbortWithMessage returns the transition that ends a run at an operator's request, in any phase.
func AbortWithMessage(s *policy.State, r policy.Drill, now int64, problem message.Text) Transition {
	m := newRunner(s, r, now)
	m.end(CodeOperator, problem)
	v, _ := m.result()
	return v
}

// RejectStep returns the transition that fails a step whose action was rejected.
func RejectStep(s *policy.State, r policy.Drill, now int64, step int, problem message.Text) Transition {
	m := newRunner(s, r, now)
	st := &m.Run.Steps[step]
	if st.State == "" {
		m.enterPhase(st.Phase)
		st.StartedAt = m.now
	}
	m.failStep(step, CodeNotAllowed, problem)
	v, _ := m.result()
	return v
}

// RecordFindings returns the transition that stores checks which the leader made during a run, in place of those with the
// same names. The first that failed ends the run.
func RecordFindings(s *policy.State, r policy.Drill, now int64, checks []policy.DrillCheck) Transition {
	rn := newRunner(s, r, now)
	for _, c := range checks {
		c.Text = truncate(c.Text)
		others := slices.DeleteFunc(slices.Clone(rn.Run.Checks), func(old policy.DrillCheck) bool { return old.Name == c.Name })
		rn.Run.Checks = append(others, c)

		if failed(c) && !rn.Run.Ended() {
			rn.end(c.Name, message.Coded(c.Name, "%s", c.Text))
		}
	}

	m, _ := rn.result()
	return m
}

func failed(c policy.DrillCheck) bool { return c.Result == policy.CheckFail }

// SkipWithMessage returns a scheduled run, ended with the reason why it does not start.
func SkipWithMessage(s *policy.State, r policy.Drill, now int64, code string, problem message.Text) policy.Drill {
	m := newRunner(s, r, now)
	m.end(code, problem)
	return m.Run
}
