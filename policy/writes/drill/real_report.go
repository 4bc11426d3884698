package drill

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// RealReport turns a report that was built as a drill's into that of a real run.
func RealReport(s *policy.State, r *policy.Drill, v policy.EvacuationReport) policy.EvacuationReport {
	v.Real = true
	v.Title = "Real failover: " + v.Title
	v.Summary = []string{truncate(strings.Join(NextActions(s, r), " "))}
	v.At.Restored = 0

	if len(v.Nodes) == 0 { // the clients had left before the run, so it did not measure their move
		v.Reached = 0
	}

	if dead := deadServices(s, &r.Plan); len(dead) > 0 {
		text := "when the run ended, " + Abridge(dead) + " had no server in service that was known to work"
		v.Checks = append(slices.Clip(v.Checks), policy.DrillCheck{Name: CheckDestinations, Result: policy.CheckFail, Text: text})
		v.Reached, v.Met = 0, nil // leaving for dead servers is no recovery
	}
	return shrinkReport(v)
}

// deadServices returns those of a plan's services whose servers are all down or drained.
func deadServices(s *policy.State, p *policy.DrillPlan) []string {
	out := outFunc(s)
	return slices.DeleteFunc(AffectedServices(s, p), func(id string) bool { return !out(policy.Target{Kind: policy.TargetService, Name: id}) })
}

// WithoutLostNodes returns a finished run and the nodes' departures as if the unreachable nodes that it has given up were
// no members, so that its report has the recovery time for the clients of the others. A warning says so.
func WithoutLostNodes(s *policy.State, r policy.Drill, d policy.Departures) (policy.Drill, policy.Departures) {
	loss := LossOf(s, &r)
	lost, others := loss.Split(d.Missing)
	if len(lost) == 0 {
		return r, d
	}

	d.Missing = others
	r.Steps = slices.Clone(r.Steps)
	for i := range r.Steps {
		r.Steps[i].Nodes = slices.DeleteFunc(slices.Clone(r.Steps[i].Nodes), func(node string) bool { return slices.Contains(lost, node) })
	}

	text := "the times leave out the clients of " + Abridge(lost) + ", which could not be reached. If the lost site is only cut off, they may still get old answers"
	r.Checks = append(slices.Clip(r.Checks), policy.DrillCheck{Name: checkLostNodes, Result: policy.CheckWarn, Text: text})
	return r, d
}

// forcedRows returns a row of a report's summary for each drain that was forced.
func forcedRows(v *policy.EvacuationReport) (list [][2]string) {
	for i := range v.Steps {
		if st := &v.Steps[i]; st.ForcedBy != "" {
			list = append(list, [2]string{"Forced", st.ForcedBy + " forced the drain of " + strings.Join(st.Drain, ", ")})
		}
	}
	return list
}
