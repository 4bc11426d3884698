package drill

import (
	"iter"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Transition].
type Move = Transition

// Deprecated: Use [Transition.SetLeader].
func (m *Move) Led(label, before string, now int64) { m.SetLeader(label, before, now) }

// Deprecated: Use [DueTimes].
func Due(plan *policy.DrillPlan, from, now int64) (list []int64) { return DueTimes(plan, from, now) }

// Deprecated: Use [FailureNotes].
type Noted = FailureNotes

// Deprecated: Use [AffectedServices].
func Concerned(s *policy.State, p *policy.DrillPlan) (ids []string) { return AffectedServices(s, p) }

// Deprecated: Use [EvacuatedPrimaryPools].
func Evacuates(s *policy.State, p *policy.DrillPlan) iter.Seq[*policy.Pool] {
	return EvacuatedPrimaryPools(s, p)
}

// Deprecated: Use [EvacuatedFunc].
func Out(s *policy.State, p *policy.DrillPlan, pool *policy.Pool) func(*policy.Endpoint) bool {
	return EvacuatedFunc(s, p, pool)
}

// Deprecated: Use [PendingStep].
type Ask = PendingStep

// Deprecated: Use [PendingSteps].
func Asks(r *policy.Drill) (list []Ask) { return PendingSteps(r) }

// Deprecated: Use [RecordResult].
func Settle(s *policy.State, r policy.Drill, now int64, step int, res Result) (Move, bool) {
	return RecordResult(s, r, now, step, res)
}

// Deprecated: Use [AddNodeReports].
func Told(v policy.EvacuationReport, r *policy.Drill, d policy.Departures) policy.EvacuationReport {
	return AddNodeReports(v, r, d)
}

// Deprecated: Use [AddResidualTraffic].
func After(v policy.EvacuationReport, list []policy.Residual) policy.EvacuationReport {
	return AddResidualTraffic(v, list)
}

// Approve is like [ApproveAs] for an actor who is known only by name.
//
// Deprecated: Use [ApproveAs], which recognizes one person under two names.
func Approve(s *policy.State, r policy.Drill, now int64, actor string) (Transition, error) {
	return ApproveAs(s, r, now, policy.Login{Actor: actor})
}

// Deprecated: Use [FailureText], whose message keeps its code.
func Failure(s *policy.State, p *policy.DrillPlan) string { return FailureText(s, p).String() }

// Deprecated: Use [BusyText], whose message keeps its code.
func Busy(s *policy.State, id string) string { return BusyText(s, id).String() }

// Deprecated: Use [WindowsText], whose message keeps its code.
func Windows(p *policy.DrillPlan, now int64) (code, problem string) {
	code, t := WindowsText(p, now)
	return code, t.String()
}

// Deprecated: Use [AbortWithMessage], whose message keeps its code.
func Abort(s *policy.State, r policy.Drill, now int64, problem string) Transition {
	return AbortWithMessage(s, r, now, message.Raw(problem))
}

// Deprecated: Use [RejectStep], whose message keeps its code.
func Refused(s *policy.State, r policy.Drill, now int64, step int, problem string) Transition {
	return RejectStep(s, r, now, step, message.Raw(problem))
}

// Deprecated: Use [SkipWithMessage], whose message keeps its code.
func Skip(s *policy.State, r policy.Drill, now int64, code, problem string) policy.Drill {
	return SkipWithMessage(s, r, now, code, message.Raw(problem))
}

// StepEffect says what a step of a real run would do if it started now.
//
// Deprecated: Use change.PreviewFailover, which also follows the earlier steps.
func StepEffect(s *policy.State, st *policy.DrillStepRun) string {
	switch st.Kind {
	case policy.StepApproval:
		return "waits for " + approvalsText(st.ApprovalsNeeded).String()
	case policy.StepPreflight:
		return "repeats the checks"
	case policy.StepLowerTTL:
		if len(targetsOut(s, st.LowerTTL)) > 0 {
			return "is skipped, because its target is down or drained"
		}
		return "lowers TTLs, and waits for longer ones to expire"
	case policy.StepDrain:
		return drainEffect(s, st)
	case policy.StepWindow:
		return "waits for cached answers to expire"
	case policy.StepWebhook:
		return "calls it; Meridian cannot undo that"
	}
	return "waits"
}

// drainEffect is StepEffect for a drain.
func drainEffect(s *policy.State, st *policy.DrillStepRun) string {
	if service := strandedService(withoutDrills(s), st.Drain); service != "" {
		return "pauses, unless clients of " + service + " have another working server by then"
	}
	if st.Ramp != nil && len(targetsOut(s, st.Drain)) < len(st.Drain) {
		return "moves its clients gradually, and keeps them away"
	}
	return "moves its clients at once, and keeps them away"
}

// For returns the plan to run for a failure, and a sentence about it. Both are empty if there is none.
//
// Deprecated: Use [Suggester.Advise].
func (g *Suggester) For(target string, services []string) (plan, text string) {
	plan, _ = g.Advise(target, services, "")
	for _, c := range g.plans {
		if c.name == plan {
			text = c.describe()
		}
	}
	return plan, text
}
