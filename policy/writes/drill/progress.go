package drill

import (
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// A step has stalled if it has made no progress for StallAfter. The leader records that, and every view reads it from the
// state. A wait that the plan asks for is progress: a fixed time, a ramp's step, a TTL, or an approval.

// StallAfter is how long a step must make no progress to have stalled.
const StallAfter = time.Minute

// Progress is the leader's news about a step that goes on.
type Progress struct {
	Retries int    // as in the PendingStep
	Awaits  string // what a stalled step waits for; empty if it makes progress

	// These describe a call of the step's webhook that has failed, and may be repeated. Awaits is then ignored.
	Problem  string
	Code     int
	NoEffect bool
}

// RecordProgress returns the transition that records news about a step, or false if that attempt of the step has ended.
func RecordProgress(s *policy.State, r policy.Drill, now int64, step int, p Progress) (Transition, bool) {
	if step < 0 || step >= len(r.Steps) || r.Steps[step].State != policy.StepRunning || r.Steps[step].Retries != p.Retries {
		return Transition{}, false
	}

	rn := newRunner(s, r, now)
	st := &rn.Run.Steps[step]
	if p.Problem == "" {
		st.Awaits = truncate(p.Awaits)
		return rn.result()
	}

	st.Code = p.Code
	st.Problem, st.Why = explain(s, message.Coded("reported", "%s", p.Problem))
	st.MayHaveActed = st.MayHaveActed || (r.Real && !p.NoEffect)
	rn.note("call-failed", "%s: a call failed: %s", st.Name, p.Problem)
	return rn.result()
}

// IdleSince returns since when a running step has made no progress, or 0 if it makes some. It returns 0 for a step that
// waits for a TTL window or for traffic, which only the leader can observe.
func IdleSince(s *policy.State, st *policy.DrillStepRun) int64 {
	switch st.Kind {
	case policy.StepWebhook, policy.StepWaitFor:
		return st.StartedAt
	case policy.StepDrain:
		if c := heldRamp(s, st); c != nil {
			return max(st.StartedAt, c.Ramp.At+int64(c.Ramp.Every))
		}
	}
	return 0
}

// heldRamp returns a gradual drain of a step that is paused, or nil.
func heldRamp(s *policy.State, st *policy.DrillStepRun) *policy.Control {
	for _, id := range st.Controls {
		if c := s.Controls.Ref(id); c != nil && c.Phase == policy.Paused && c.Ramp != nil {
			return c
		}
	}
	return nil
}

// Awaited says what a running step waits for, as far as the state shows. The result follows "waits for".
func Awaited(s *policy.State, r *policy.Drill, step int) string {
	st := &r.Steps[step]
	if st.Awaits != "" && IdleSince(s, st) == 0 {
		return st.Awaits
	}

	switch st.Kind {
	case policy.StepApproval:
		return fmt.Sprintf("approval %d of %d: meridian %s approve %s", len(st.Approvals)+1, st.ApprovalsNeeded, r.Noun(), r.ID)
	case policy.StepPreflight:
		return "the checks"
	case policy.StepLowerTTL:
		return "answers with the longer TTL to expire"
	case policy.StepOutage:
		return "the probes to find " + strings.Join(st.Outage, ", ") + " down, and for its clients to move"
	case policy.StepDrain, policy.StepRestore:
		if c := heldRamp(s, st); c != nil {
			return "its ramp, which is paused: " + c.Problem
		}
		return "the last step of its ramp"
	case policy.StepWindow:
		return AwaitedCaches
	case policy.StepUntilBelow:
		return AwaitedCaches + ", and for " + AwaitedTraffic(st)
	case policy.StepWebhook:
		if st.Problem != "" {
			return "a call of its webhook to succeed"
		}
		return "the response of its webhook"
	case policy.StepWait:
		return st.Wait.String() + " to pass"
	}

	if target, ok := strings.CutPrefix(st.WaitFor, "up:"); ok {
		up, all := countUp(s, r, target)
		return fmt.Sprintf("%s (%d of %d servers are up)", st.WaitFor, up, all)
	}
	return st.WaitFor
}

// AwaitedTraffic says what an untilBelow step waits for once its TTL window has closed.
func AwaitedTraffic(st *policy.DrillStepRun) string {
	if st.Floor > 0 {
		return fmt.Sprintf("traffic to fall below %s, or a rate of at most %v", st.UntilBelow, st.Floor)
	}
	return "traffic to fall below " + st.UntilBelow
}

// AwaitedWindow is like [policy.Window.Awaited], but knows that a drained primary keeps its writers.
func AwaitedWindow(s *policy.State, w policy.Window) string {
	for _, id := range w.StillServed {
		pool, name := policy.SplitEndpointID(id)
		switch h, _ := s.Handovers.Get(pool); {
		case h.From != name:
		case h.Phase != policy.HandoverWaiting && h.Problem == "":
			return fmt.Sprintf("the switchover of pool %s from %s", pool, name)
		default:
			return fmt.Sprintf("another server of pool %s to be promoted, because its writers stay with %s until then", pool, name)
		}
	}
	return w.Awaited()
}

// Stalls returns a sentence for each stalled step of a run, without its full stop. In a real run, it ends with the command
// that skips the step.
func Stalls(r *policy.Drill) (list []string) {
	for i := range r.Steps {
		st := &r.Steps[i]
		if st.State != policy.StepRunning || st.Awaits == "" {
			continue
		}

		text := fmt.Sprintf("Step %s of %s %s has made no progress for a minute or more, and waits for %s", st.Name, r.Noun(), r.ID, st.Awaits)
		if r.Real {
			text += fmt.Sprintf(". To go on without it: meridian failover skip %s --step %s", r.ID, st.Name)
		}
		list = append(list, text)
	}
	return list
}

// CallsInFlight returns a warning for each of some steps whose webhook is being called, for an operator who ends them.
func CallsInFlight(steps ...policy.DrillStepRun) (list []string) {
	for i := range steps {
		if st := &steps[i]; st.Kind == policy.StepWebhook && st.State == policy.StepRunning {
			list = append(list, fmt.Sprintf("The webhook of step %s was being called. Meridian hangs up, but the call may still act, so check the other system.", st.Name))
		}
	}
	return list
}
