package drill

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Report builds the report of a finished run from the run's record in the state.
func Report(r *policy.Drill) policy.EvacuationReport {
	v := policy.EvacuationReport{
		ID: r.ID, Kind: "drill", Title: r.Plan.Title, Drill: r.ID, Plan: r.Plan.Name, Targets: append([]string{}, r.Plan.Targets()...), Result: r.Phase, Code: r.Code, Problem: r.Problem,
		Actor: r.Actor, Reason: r.Reason, RTO: r.Plan.RTO, Checks: r.Checks, Steps: r.Steps, Timeline: r.Timeline,
	}
	if m := r.Plan.Simulate; m != nil && m.Vantage != "" {
		v.Targets = append(v.Targets, "vantage/"+m.Vantage)
	} else if m != nil && m.Nameserver != "" {
		v.Targets = append(v.Targets, "nameserver/"+m.Nameserver)
	}

	if v.Title == "" {
		v.Title = r.Plan.Name
	}

	v.At.Ended = r.EndedAt
	restored := false
	for i := range r.Steps {
		st := &r.Steps[i]
		if st.State != policy.StepDone && !st.Restored { // the start of an interrupted drain still counts
			continue
		}

		if restored && takesOut(st) { // another stage begins
			v.At.Closed, v.At.Restored, v.At.Recovered = 0, 0, 0
			restored = false
		}

		switch st.Kind {
		case policy.StepOutage:
			if v.At.Decided == 0 {
				v.At.First = st.StartedAt
				v.At.Decided, v.At.Committed = st.DetectedAt, st.DetectedAt
			}
		case policy.StepDrain, policy.StepForceDown, policy.StepVantage, policy.StepSilence:
			if v.At.Decided == 0 {
				v.At.Decided, v.At.Committed = st.StartedAt, st.StartedAt // one change both decides and commits
			}
		case policy.StepWindow:
			switch {
			case restored:
				if len(st.Nodes) == 0 {
					v.At.Recovered = st.EndedAt
				}
			case v.At.Decided != 0 && v.At.Closed == 0:
				v.At.Closed = st.EndedAt
				if len(st.Nodes) > 0 {
					v.Missing = st.Nodes
				}
			}
		case policy.StepRestore:
			if v.At.Decided != 0 && !restored && slices.ContainsFunc(r.Steps, func(o policy.DrillStepRun) bool { return o.Restored }) {
				v.At.Restored, restored = st.EndedAt, true
			}
		}
	}

	if v.At.Restored == 0 && v.At.Decided != 0 { // the end of the run restored everything
		v.At.Restored = r.EndedAt
	}

	markIncomplete(&v, v.Missing)
	setRecoveryTime(&v)
	return shrinkReport(v)
}

// setRecoveryTime computes the report's recovery time, and whether it met the RTO.
func setRecoveryTime(v *policy.EvacuationReport) {
	v.Reached, v.Met = 0, nil
	if v.At.Closed == 0 {
		return
	}
	v.Reached = units.Duration(v.At.Closed - v.At.Decided)
	if v.Drill != "" && v.At.First != 0 { // a simulated outage includes its detection
		v.Reached = units.Duration(v.At.Closed - v.At.First)
	}

	// Moving clients in time meets no target if they then suffer.
	if met := v.Reached <= v.RTO; v.RTO > 0 && !(met && slices.ContainsFunc(v.Checks, failed)) {
		v.Met = &met
	}
}

// shrinkReport cuts a report down to policy.MaxReportSize bytes. It drops the middle of the timeline, then the steps, then
// the checks.
func shrinkReport(v policy.EvacuationReport) policy.EvacuationReport {
	size := func() int {
		b, _ := json.Marshal(v) // numbers and strings always encode
		return len(b)
	}
	for n := len(v.Timeline); size() > policy.MaxReportSize && n > 2; n = len(v.Timeline) {
		v.Timeline, v.Cut = slices.Concat(v.Timeline[:n/4], v.Timeline[n-n/4:]), true
	}

	if size() > policy.MaxReportSize {
		v.Steps, v.Cut = nil, true
	}
	if size() > policy.MaxReportSize {
		v.Checks = nil
	}
	return v
}

// formatTime formats a time on the state's clock in UTC, or returns "-" for zero.
func formatTime(at int64) string {
	if at == 0 {
		return "-"
	}
	return time.Unix(0, at).UTC().Format("2006-01-02 15:04:05.000")
}
