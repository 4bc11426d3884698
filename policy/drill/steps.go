package drill

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// startStep starts step i. A step that takes effect at once also finishes here.
func (m *mover) begin(i int) {
	st := &m.Run.Steps[i]
	m.enter(st.Phase)
	if m.Run.StartedAt == 0 && st.Kind != policy.StepApproval {
		m.Run.StartedAt, m.Run.ExpiresAt = m.now, m.now+int64(m.Run.Plan.Lasts())
	}
	st.State, st.StartedAt, st.Index = policy.StepRunning, m.now, m.s.Index
	if d := timeout(st); d > 0 {
		st.Until = m.now + int64(d)
	}
	switch st.Kind {
	case policy.StepApproval:
		m.note("awaiting-approval", "%s waits for %s", st.Name, approvals(st.ApprovalsNeeded))
	case policy.StepLowerTTL:
		ahead := ahead(m.s, &m.Run.Plan)
		if ahead == 0 {
			m.finish(i, message.Coded("no-ttl-range", "no affected service has a TTL range, so there is no TTL to lower"))
			return
		}
		st.Until = m.now + int64(ahead)
		m.put(i, st.LowerTTL, policy.Drain, policy.Near)
		m.note("ttl-lowered", "services now use their minimum TTL; answers with a longer TTL expire within %v", time.Duration(ahead))
	case policy.StepDrain:
		m.put(i, st.Drain, policy.Drain, policy.InForce)
		if st.Ramp != nil {
			m.note("draining", "%s: draining %s gradually over %v", st.Name, strings.Join(st.Drain, ", "), st.Takes())
			return
		}
		m.finish(i, message.Coded("drained", "drained %s", strings.Join(st.Drain, ", ")))
	case policy.StepForceDown:
		m.put(i, st.ForceDown, policy.ForceDown, policy.InForce)
		m.finish(i, message.Coded("forced-down", "simulating an outage of %s", strings.Join(st.ForceDown, ", ")))
	case policy.StepVantage:
		m.Run.Vantages = append(slices.Clone(m.Run.Vantages), st.IgnoreVantage)
		m.finish(i, message.Coded("vantage-ignored", "ignoring reports from %s", st.IgnoreVantage))
	case policy.StepSilence:
		m.Run.Silent = append(slices.Clone(m.Run.Silent), st.SilenceNode)
		m.finish(i, message.Coded("node-silenced", "%s stopped answering queries", st.SilenceNode))
	case policy.StepRestore:
		if m.restore(st); st.Over != 0 {
			m.note("restoring", "%s: restoring %s gradually over %v", st.Name, st.Restore, st.Over)
			return
		}
		m.finish(i, message.Coded("restored", "restored %s", st.Restore))
	case policy.StepWait:
		st.Until = m.now + int64(st.Wait)
		m.note("waiting", "%s for %v", st.Name, st.Wait)
	case policy.StepWaitFor:
		m.note("awaiting-condition", "%s waits for %s", st.Name, st.WaitFor)
	case policy.StepPreflight, policy.StepWindow, policy.StepWebhook:
		m.note("step-started", "%s", st.Name)
	}
}

// approvalsText returns "an approval" or "n approvals".
func approvals(n int) message.Text {
	if n == 1 {
		return message.Coded("approvals", "an approval")
	}
	return message.Coded("approvals", "%d approvals", n)
}

// stepTimeout returns how long a step may take, or 0 if it has no timeout.
func timeout(st *policy.DrillStepRun) policy.Duration {
	switch {
	case st.Kind == policy.StepWait || st.Kind == policy.StepLowerTTL:
		return 0
	case st.Timeout > 0:
		return st.Timeout
	case st.Kind == policy.StepPreflight:
		return policy.Duration(2 * time.Minute)
	case st.Kind == policy.StepWindow:
		return 0 // the leader's result sets the deadline
	case st.Kind == policy.StepWebhook, st.Kind == policy.StepWaitFor:
		return policy.Duration(15 * time.Minute)
	}
	return 0
}

// pollStep finishes or fails running step i if it is due, and reports whether the step changed.
func (m *mover) look(i int) bool {
	st := &m.Run.Steps[i]
	due := st.Until != 0 && m.now >= st.Until
	switch st.Kind {
	case policy.StepLowerTTL, policy.StepWait:
		if due {
			m.finish(i, message.Text{})
		}
		return due
	case policy.StepWindow:
		if problem := stuck(m.s, &m.Run.Plan); !problem.Empty() {
			m.fail(i, CodeStep, problem)
			return true
		}
		if due {
			text := message.Coded("window-closed", "old answers have expired for all clients that respect TTLs")
			if len(st.Nodes) > 0 {
				text = message.Coded("window-incomplete", "incomplete: could not reach %s, which may still serve old answers", strings.Join(st.Nodes, ", "))
			}
			m.finish(i, text)
		}
		return due
	case policy.StepDrain:
		return m.drained(i)
	case policy.StepRestore:
		return m.returned(i)
	case policy.StepApproval:
		if len(st.Approvals) >= st.ApprovalsNeeded {
			m.finish(i, message.Coded("approved", "approved"))
			return true
		}
	case policy.StepWaitFor:
		if reached(m.s, st.WaitFor, m.now) {
			m.finish(i, message.Coded("condition-met", "%s", st.WaitFor))
			return true
		}
	}
	if due {
		m.fail(i, CodeTimeout, message.Coded(CodeTimeout, "timed out after %v", time.Duration(st.Until-st.StartedAt)))
	}
	return due
}

// conditionMet reports whether a waitFor condition holds. "up:TARGET" holds if more than half of the target's endpoints
// are up.
func reached(s *policy.State, text string, now int64) bool {
	if id, ok := strings.CutPrefix(text, "up:"); ok {
		up, all := 0, 0
		if t, err := policy.ParseTarget(id); err == nil {
			for v := range endpoints(s, t) {
				all++
				if v.up(s) {
					up++
				}
			}
		}
		return all > 0 && 2*up > all
	}
	problem, err := s.Condition(text, now)
	return err == nil && problem == ""
}

// finishStep marks step i as done, and adds text to the timeline unless it is empty.
func (m *mover) finish(i int, text message.Text) {
	st := &m.Run.Steps[i]
	st.State, st.EndedAt = policy.StepDone, m.now
	if !text.Empty() {
		m.note("step-done", "%s: %s", st.Name, text)
	}
}

// failStep marks step i as failed, and ends the run unless the step has onFailure: continue.
func (m *mover) fail(i int, code string, problem message.Text) {
	st := &m.Run.Steps[i]
	st.State, st.EndedAt = policy.StepFailed, m.now
	st.Problem, st.Why = explain(m.s, problem)
	m.note(CodeStep, "%s failed: %s", st.Name, problem)
	if st.OnFailure != "continue" {
		m.end(code, message.Coded(CodeStep, "%s: %s", st.Name, problem))
	}
}

// addControls creates a control on each target for step i.
func (m *mover) put(i int, targets []string, action policy.Action, phase policy.Phase) {
	r := &m.Run
	for _, t := range targets {
		if phase == policy.InForce { // replaces the control that lowered the TTL
			m.lift(func(c *policy.Control) bool { return c.Phase == policy.Near && c.Target == t })
		}
		c := policy.Control{
			Target: t, Action: action, Reason: cut(strings.TrimSpace("drill " + r.ID + " (" + r.Plan.Name + ") " + r.Reason)), Actor: r.Actor, CreatedAt: m.now,
			ExpiresAt: r.ExpiresAt, Phase: phase, Source: policy.ByDrill, Drill: r.ID,
		}
		if phase == policy.Near {
			c.StartsAt = r.ExpiresAt // so that it never starts by itself
		}
		if ramp := r.Steps[i].Ramp; ramp != nil {
			c.Ramp, _ = ramp.Ramp(0) // the plan has been validated
		}
		m.Put = append(m.Put, Put{i, c})
	}
}

// pollDrain checks the progress of gradual drain step i, and reports whether the step changed. A pause is noted only
// once.
func (m *mover) drained(i int) bool {
	st := &m.Run.Steps[i]
	problem, going := message.Text{}, false
	for _, id := range st.Controls {
		c, _ := m.s.Controls.Get(id) // a lifted control would already have ended the run
		going = going || c.Phase != policy.InForce
		if problem.Empty() && c.Phase == policy.Paused {
			problem = message.Coded("ramp-paused", "%s is paused at %d %%: %s", c.Target, c.Kept(), message.Raw(c.Problem).WithReason(c.Why))
		}
	}
	switch {
	case !going:
		st.Problem, st.Why, st.Index = "", nil, m.s.Index
		m.finish(i, message.Coded("drained", "drained %s", strings.Join(st.Drain, ", ")))
		return true
	case problem.Empty() == (st.Problem == ""):
		return false
	case !problem.Empty():
		m.note("step-paused", "%s: %s", st.Name, problem)
	default:
		m.note("step-resumed", "%s resumed", st.Name)
	}
	st.Problem, st.Why = explain(m.s, problem)
	return true
}

// restore undoes the step that the restore step names, or all steps. Drains are undone gradually if the restore step
// has a duration.
func (m *mover) restore(by *policy.DrillStepRun) {
	r := &m.Run
	for i := range r.Steps {
		st := &r.Steps[i]
		if by.Restore != policy.RestoreAll && st.Name != by.Restore || st.State == "" {
			continue
		}
		r.Vantages = without(r.Vantages, st.IgnoreVantage)
		r.Silent = without(r.Silent, st.SilenceNode)
		if by.Over != 0 && st.Kind == policy.StepDrain && len(st.Controls) > 0 && !st.Restored {
			for _, id := range st.Controls {
				m.Back = append(m.Back, Back{id, by.Over})
			}
			st.Returning = true
			continue
		}
		st.Restored = true
		m.lift(func(c *policy.Control) bool { return slices.Contains(st.Controls, c.ID) })
	}
}

// pollRestore finishes a gradual restore step once all its controls are gone, and reports whether it did.
func (m *mover) returned(by int) bool {
	r := &m.Run
	back := func(st *policy.DrillStepRun) bool {
		return !slices.ContainsFunc(st.Controls, m.s.Controls.Has)
	}
	restored := func(st *policy.DrillStepRun) bool {
		return st.Returning && (r.Steps[by].Restore == policy.RestoreAll || st.Name == r.Steps[by].Restore)
	}
	for i := range r.Steps {
		if st := &r.Steps[i]; restored(st) && !back(st) {
			return false
		}
	}
	for i := range r.Steps {
		if st := &r.Steps[i]; restored(st) {
			st.Returning, st.Restored = false, true
		}
	}
	r.Steps[by].Index = m.s.Index
	m.finish(by, message.Coded("restored", "restored %s", r.Steps[by].Restore))
	return true
}
