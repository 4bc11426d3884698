package drill

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// startStep starts step i. A step that takes effect at once also finishes here.
func (rn *runner) startStep(i int) {
	st := &rn.Run.Steps[i]
	rn.enterPhase(st.Phase)
	if rn.Run.StartedAt == 0 && st.Kind != policy.StepApproval {
		rn.Run.StartedAt, rn.Run.ExpiresAt = rn.now, rn.now+int64(rn.Run.Plan.MaxDuration())
	}

	st.State = policy.StepRunning
	st.StartedAt = rn.now
	st.Index = rn.s.Index

	if d := stepTimeout(st); d > 0 && !rn.awaitsWindow(st) {
		st.Until = rn.now + int64(d)
	}

	if rn.Run.Real && rn.startRealStep(i) {
		return
	}

	switch st.Kind {
	case policy.StepApproval:
		rn.note("awaiting-approval", "%s waits for %s", st.Name, approvalsText(st.ApprovalsNeeded))
	case policy.StepLowerTTL:
		lead := ttlLeadTime(rn.s, &rn.Run.Plan)
		if lead == 0 {
			rn.finishStep(i, coded(rn.Run.Noun(), "no-ttl-range", "no affected service has a TTL range (a minimum and a maximum TTL), so there is no TTL to lower before the drill"))
			return
		}
		st.Until = rn.now + int64(lead)
		rn.addControls(i, st.LowerTTL, policy.Drain, policy.Imminent)
		rn.note("ttl-lowered", "services now use their minimum TTL; answers with a longer TTL expire within %v", time.Duration(lead))
	case policy.StepDrain:
		rn.addControls(i, st.Drain, policy.Drain, policy.InForce)
		if st.Ramp != nil {
			rn.note("draining", "%s: draining %s gradually over %v", st.Name, strings.Join(st.Drain, ", "), st.MinDuration())
			return
		}
		rn.finishStep(i, message.Coded("drained", "drained %s", strings.Join(st.Drain, ", ")))
	case policy.StepForceDown:
		rn.addControls(i, st.ForceDown, policy.ForceDown, policy.InForce)
		rn.finishStep(i, message.Coded("forced-down", "simulating an outage of %s", strings.Join(st.ForceDown, ", ")))
	case policy.StepOutage:
		rn.startOutage(i)
	case policy.StepVantage:
		rn.Run.Vantages = append(slices.Clone(rn.Run.Vantages), st.IgnoreVantage)
		rn.finishStep(i, message.Coded("vantage-ignored", "ignoring reports from %s", st.IgnoreVantage))
	case policy.StepSilence:
		rn.Run.Silent = append(slices.Clone(rn.Run.Silent), st.SilenceNode)
		rn.finishStep(i, message.Coded("node-silenced", "%s stopped answering queries", st.SilenceNode))
	case policy.StepRestore:
		rn.restore(st)
		if st.Over != 0 {
			rn.note("restoring", "%s: restoring %s gradually over %v", st.Name, st.Restore, st.Over)
			return
		}
		rn.finishStep(i, message.Coded("restored", "restored %s", st.Restore))
	case policy.StepWait:
		st.Until = rn.now + int64(st.Wait)
		rn.note("waiting", "%s for %v", st.Name, st.Wait)
	case policy.StepWaitFor:
		rn.note("awaiting-condition", "%s waits for %s", st.Name, st.WaitFor)
	case policy.StepUntilBelow:
		rn.note("awaiting-traffic", "%s waits for traffic to fall below %s", st.Name, st.UntilBelow)
	case policy.StepPreflight, policy.StepWindow, policy.StepWebhook:
		rn.note("step-started", "%s", st.Name)
	}
}

// approvalsText returns "an approval" or "n approvals".
func approvalsText(n int) message.Text {
	if n == 1 {
		return message.Coded("approvals", "an approval")
	}
	return message.Coded("approvals", "%d approvals", n)
}

// stepTimeout returns how long a step may take, or 0 if it has no timeout.
func stepTimeout(st *policy.DrillStepRun) units.Duration {
	switch {
	case st.Kind == policy.StepWait || st.Kind == policy.StepLowerTTL:
		return 0
	case st.Timeout > 0:
		return st.Timeout
	case st.Kind == policy.StepPreflight:
		return units.Duration(2 * time.Minute)
	case st.Kind == policy.StepWindow:
		return 0 // the leader's result sets the deadline
	case st.Kind == policy.StepWebhook, st.Kind == policy.StepWaitFor, st.Kind == policy.StepUntilBelow:
		return units.Duration(15 * time.Minute)
	}

	return 0
}

// awaitsWindow reports whether a step's Until is the end of a TTL window, which the leader has to find out.
func (rn *runner) awaitsWindow(st *policy.DrillStepRun) bool {
	return st.Kind == policy.StepWindow && rn.s.Feature >= feature.WindowTimeouts
}

// pollStep finishes or fails running step i if it is due, and reports whether the step changed.
func (rn *runner) pollStep(i int) bool {
	if rn.Run.Real && rn.pollRealStep(i) {
		return true
	}

	st := &rn.Run.Steps[i]
	if st.Kind == policy.StepWindow || (st.Kind == policy.StepUntilBelow && rn.s.Feature >= feature.RealRuns) {
		if problem := stuckSwitchover(rn.s, &rn.Run.Plan); !problem.Empty() { // the writers stay, so the window cannot close
			rn.failStep(i, CodeStep, problem)
			return true
		}
	}

	due := st.Until != 0 && rn.now >= st.Until
	switch st.Kind {
	case policy.StepLowerTTL, policy.StepWait:
		if due {
			rn.finishStep(i, message.Text{})
		}
		return due
	case policy.StepWindow:
		if !due && st.Timeout > 0 && rn.now >= st.StartedAt+int64(st.Timeout) && rn.awaitsWindow(st) {
			rn.timeOut(i, time.Duration(st.Timeout))
			return true
		}

		if due {
			text := message.Coded("window-closed", "old answers have expired for all clients that respect TTLs")
			if len(st.Nodes) > 0 {
				text = message.Coded("window-incomplete", "incomplete: could not reach %s, which may still serve old answers", strings.Join(st.Nodes, ", "))
			}
			rn.finishStep(i, text)
		}
		return due
	case policy.StepDrain:
		return rn.pollDrain(i)
	case policy.StepRestore:
		return rn.pollRestore(i)
	case policy.StepApproval:
		if len(st.Approvals) >= st.ApprovalsNeeded {
			rn.finishStep(i, message.Coded("approved", "approved"))
			return true
		}
	case policy.StepWaitFor:
		if conditionMet(rn.s, &rn.Run, st.WaitFor, rn.now) {
			rn.finishStep(i, message.Coded("condition-met", "%s", st.WaitFor))
			return true
		}
	}

	if due {
		st.MayHaveActed = rn.Run.Real && st.Kind == policy.StepWebhook
		rn.timeOut(i, time.Duration(st.Until-st.StartedAt))
	}
	return due
}

// timeOut fails step i, which has run for as long as it may.
func (rn *runner) timeOut(i int, after time.Duration) {
	problem := message.Coded(CodeTimeout, "timed out after %v", after)
	if rn.s.Feature >= feature.RealRuns { // the words are not hashed
		problem = message.Sprintf("timed out after %v, waiting for %s", after, Awaited(rn.s, &rn.Run, i)).WithReason(problem.Reason())
	}
	rn.failStep(i, CodeTimeout, problem)
}

// finishStep marks step i as done, and adds text to the timeline unless it is empty.
func (rn *runner) finishStep(i int, text message.Text) {
	st := &rn.Run.Steps[i]
	st.State, st.EndedAt = policy.StepDone, rn.now
	if !text.Empty() {
		rn.note("step-done", "%s: %s", st.Name, text)
	}
}

// failStep marks step i as failed, and ends a drill or pauses a real run, unless the step has onFailure: continue.
func (rn *runner) failStep(i int, code string, problem message.Text) {
	st := &rn.Run.Steps[i]
	st.State, st.EndedAt = policy.StepFailed, rn.now
	st.Problem, st.Why = explain(rn.s, problem)
	rn.note(CodeStep, "%s failed: %s", st.Name, problem)

	switch {
	case st.OnFailure == "continue":
	case rn.Run.Real:
		rn.pause(i)
	default:
		rn.end(code, message.Coded(CodeStep, "%s: %s", st.Name, problem))
	}
}

// addControls creates a control on each target for step i.
func (rn *runner) addControls(i int, targets []string, action policy.Action, phase policy.Phase) {
	r := &rn.Run
	for _, t := range targets {
		if phase == policy.InForce { // replaces the control that lowered the TTL
			rn.lift(func(c *policy.Control) bool { return c.Phase == policy.Imminent && c.Target == t })
		}

		c := policy.Control{
			Target: t, Action: action, Reason: truncate(strings.TrimSpace(r.Noun() + " " + r.ID + " (" + r.Plan.Name + ") " + r.Reason)), Actor: r.Actor, Person: r.Person,
			CreatedAt: rn.now, ExpiresAt: r.ExpiresAt, Phase: phase, Source: policy.ByDrill, Drill: r.ID,
		}
		if r.Real {
			rn.makeReal(&c)
		}
		if phase == policy.Imminent {
			c.StartsAt = c.ExpiresAt // so that it never starts by itself
		}
		if r.Steps[i].Kind == policy.StepOutage {
			c.Outage = newOutage(rn.s, t)
		}
		if ramp := r.Steps[i].Ramp; ramp != nil {
			c.Ramp, _ = ramp.Ramp(0) // the plan has been validated
		}
		rn.Put = append(rn.Put, Put{i, c})
	}
}

// pollDrain checks the progress of gradual drain step i, and reports whether the step changed. A pause is noted only
// once.
func (rn *runner) pollDrain(i int) bool {
	st := &rn.Run.Steps[i]
	problem, ramping := message.Text{}, false
	for _, id := range st.Controls {
		c, _ := rn.s.Controls.Get(id) // a lifted control would already have stopped the run
		ramping = ramping || c.Phase != policy.InForce
		if problem.Empty() && c.Phase == policy.Paused {
			problem = message.Coded("ramp-paused", "the gradual traffic move for %[1]s is paused, and %[1]s now gets %[2]d %% of its usual traffic: %[3]s", c.Target, c.KeptPercent(), message.Raw(c.Problem).WithReason(c.Why))
		}
	}

	switch {
	case !ramping:
		st.Problem = ""
		st.Why = nil
		st.Index = rn.s.Index
		rn.finishStep(i, message.Coded("drained", "drained %s", strings.Join(st.Drain, ", ")))
		return true
	case problem.Empty() == (st.Problem == ""):
		return false
	case !problem.Empty():
		rn.note("step-paused", "%s: %s", st.Name, problem)
	default:
		rn.note("step-resumed", "%s resumed", st.Name)
	}

	st.Problem, st.Why = explain(rn.s, problem)
	return true
}

// restore undoes the step that the restore step names, or all steps. Drains are undone gradually if the restore step
// has a duration.
func (rn *runner) restore(by *policy.DrillStepRun) {
	r := &rn.Run
	for i := range r.Steps {
		st := &r.Steps[i]
		if (by.Restore != policy.RestoreAll && st.Name != by.Restore) || st.State == "" {
			continue
		}

		r.Vantages = without(r.Vantages, st.IgnoreVantage)
		r.Silent = without(r.Silent, st.SilenceNode)
		if by.Over != 0 && st.Kind == policy.StepDrain && len(st.Controls) > 0 && !st.Restored {
			for _, id := range st.Controls {
				rn.Back = append(rn.Back, Back{id, by.Over})
			}
			st.Returning = true
			continue
		}

		st.Restored = true
		rn.lift(func(c *policy.Control) bool { return slices.Contains(st.Controls, c.ID) })
	}
}

// pollRestore finishes a gradual restore step once all its controls are gone, and reports whether it did.
func (rn *runner) pollRestore(by int) bool {
	r := &rn.Run
	back := func(st *policy.DrillStepRun) bool {
		return !slices.ContainsFunc(st.Controls, rn.s.Controls.Has)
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

	r.Steps[by].Index = rn.s.Index
	rn.finishStep(by, message.Coded("restored", "restored %s", r.Steps[by].Restore))
	return true
}
