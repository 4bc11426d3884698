package drill

import (
	"iter"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Transition].
type Move = Transition

// Deprecated: Use [Move.SetLeader].
func (m *Move) Led(label, before string, now int64) { m.SetLeader(label, before, now) }

// Deprecated: Use [AbortWithMessage].
func AbortFor(s *policy.State, r policy.Drill, now int64, problem message.Text) Move {
	return AbortWithMessage(s, r, now, problem)
}

// Deprecated: Use [RejectStep].
func RefusedFor(s *policy.State, r policy.Drill, now int64, step int, problem message.Text) Move {
	return RejectStep(s, r, now, step, problem)
}

// Deprecated: Use [SkipWithMessage].
func SkipFor(s *policy.State, r policy.Drill, now int64, code string, problem message.Text) policy.Drill {
	return SkipWithMessage(s, r, now, code, problem)
}

// Deprecated: Use [DueTimes].
func Due(plan *policy.DrillPlan, from, now int64) (list []int64) { return DueTimes(plan, from, now) }

// Deprecated: Use [FailureNotes].
type Noted = FailureNotes

// Deprecated: Use [Noted.AddFirstFailure].
func (n *Noted) AddFirst(v *policy.EvacuationReport) { n.AddFirstFailure(v) }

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
