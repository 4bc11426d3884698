package metrics

import (
	"cmp"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// maxControls limits how many controls have their own series.
const maxControls = 2000

var (
	controlsDesc     = newDesc("meridian_controls", "How many drains and other controls are in force, including break-glass drains.", "action")
	controlStartDesc = newDesc("meridian_control_start_timestamp_seconds", "When a control that is in force began. Up to 2,000 controls are listed.", "action", "target", "source")
	controlKeptDesc  = newDesc("meridian_control_traffic_ratio", "The share of its usual traffic that a control in force leaves its target.", "action", "target", "source")
	controlPauseDesc = newDesc("meridian_control_paused", "1 while a gradual control is paused.", "action", "target", "source")

	drillRunningDesc = newDesc("meridian_drill_running", "1 while a drill of a plan is running. Practice runs and real failovers are left out.", "plan")
	drillEndDesc     = newDesc("meridian_drill_last_end_timestamp_seconds", "When the latest drill of a plan ended, and with which result. Practice runs and real failovers are left out.", "plan", "result")
)

// sendControls sends the series of active controls, merging those with the same labels. An ID label would create a new
// series for every drain.
func (s sink) sendControls(state *policy.State) {
	type merged struct {
		since  int64
		kept   int
		paused bool
	}

	counts := map[policy.Action]int{policy.Drain: 0, policy.Share: 0, policy.ForceUp: 0, policy.ForceDown: 0}
	series := map[[3]string]merged{}
	for _, c := range state.Controls.Refs {
		if !c.Active() {
			continue
		}

		counts[c.Action]++
		labels := [3]string{string(c.Action), c.Target, cmp.Or(string(c.Source), "operator")}
		m := merged{c.Since(), c.KeptPercent(), c.Phase == policy.Paused}
		if c.Action == policy.ForceDown {
			m.kept = 0
		}

		if other, ok := series[labels]; ok {
			series[labels] = merged{min(m.since, other.since), min(m.kept, other.kept), m.paused || other.paused}
		} else if len(series) < maxControls {
			series[labels] = m
		}
	}

	for action, n := range counts {
		s.gauge(controlsDesc, float64(n), string(action))
	}

	for labels, m := range series {
		s.gauge(controlStartDesc, time.Duration(m.since).Seconds(), labels[:]...)
		s.gauge(controlKeptDesc, float64(m.kept)/100, labels[:]...)
		s.gauge(controlPauseDesc, boolToFloat(m.paused), labels[:]...)
	}
}

// sendDrills sends, for each plan, whether a drill is running and how the last one ended. It ignores practice runs
// and real failovers.
func (s sink) sendDrills(state *policy.State) {
	running, last := map[string]bool{}, map[string]*policy.Drill{}
	for plan := range state.DrillPlans.Refs {
		running[plan] = false
	}

	for _, run := range state.Drills.Refs {
		switch plan := run.Plan.Name; {
		case run.Practice, run.Real, run.Phase == policy.DrillApproval:
		case !run.Ended():
			running[plan] = true
		case last[plan] == nil || last[plan].EndedAt < run.EndedAt:
			last[plan] = run
		}
	}

	for plan, runs := range running {
		s.gauge(drillRunningDesc, boolToFloat(runs), plan)
	}

	for plan, run := range last {
		s.gauge(drillEndDesc, time.Duration(run.EndedAt).Seconds(), plan, run.Phase)
	}
}
