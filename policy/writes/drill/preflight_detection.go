package drill

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// CheckDetection reports how much longer than the drill a real failure would take. It warns if
// [detecting the failure](/docs/traffic/health#failover-time) could take the recovery past the plan's `rto`.
const CheckDetection = "detection"

// checkDetection adds the checks of whether and how soon a real failure of the plan's targets would be noticed.
func checkDetection(s *policy.State, p *policy.DrillPlan, add func(name, result string, t message.Text)) {
	current := s.Feature >= feature.Outages
	if ids := unmonitored(s, p); current && len(ids) > 0 {
		add(checkMonitors, policy.CheckWarn, message.Coded("no-monitor", "no monitor checks %s, so a real failure there would go unnoticed", Abridge(ids)))
	}

	slowest, longest := detectionTime(s, p)
	total := longest + minRecoveryTime(s, p)
	switch {
	case longest == 0 || s.Feature < feature.Failover:
	case current && p.RTO > 0 && total > p.RTO:
		add(CheckDetection, policy.CheckWarn, message.Coded("detection-too-slow",
			"recovery from a real failure could take %s, which is over the target of %s: monitor %s needs up to %s to detect it",
			total.Brief(), p.RTO.Brief(), slowest, longest.Brief()))
	case len(p.OutageTargets()) > 0:
		add(CheckDetection, policy.CheckOK, message.Coded("detection-included",
			"monitor %s needs up to %s to detect the outage, which counts towards the recovery time", slowest, longest.Brief()))
	default:
		add(CheckDetection, policy.CheckOK, message.Coded("detection", "recovery from a real failure would take up to %s longer than in this drill, because monitor %s must first detect the failure", longest.Brief(), slowest))
	}
}

// affectedMonitors returns the monitors of the plan's endpoints, in the order of their first use.
func affectedMonitors(s *policy.State, p *policy.DrillPlan) (list []*monitor.Monitor) {
	affected, seen := affectedEndpoints(s, p), map[string]bool{}
	for v := range allEndpoints(s) {
		if !affected[v.id()] {
			continue
		}

		names, _ := v.pool.MonitorsOf(v.e).Names()
		for _, name := range names {
			if o := s.Monitors.Ref(name); o != nil && !seen[name] {
				seen[name] = true
				list = append(list, &o.Spec)
			}
		}
	}
	return list
}

// unmonitored returns the IDs of the plan's endpoints that have no monitor.
func unmonitored(s *policy.State, p *policy.DrillPlan) (ids []string) {
	affected := affectedEndpoints(s, p)
	for v := range allEndpoints(s) {
		if names, _ := v.pool.MonitorsOf(v.e).Names(); len(names) == 0 && affected[v.id()] {
			ids = append(ids, v.id())
		}
	}
	return ids
}

// detectionTime returns the slowest monitor of the plan's endpoints, and its detection time. The time is 0 if none of
// them is probed.
func detectionTime(s *policy.State, p *policy.DrillPlan) (slowest string, longest units.Duration) {
	for _, spec := range affectedMonitors(s, p) {
		if m := spec.AtLevel(s.Feature); m.DetectionTime(1) > longest {
			slowest, longest = m.Name, m.DetectionTime(1)
		}
	}
	return slowest, longest
}
