package drill

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/units"
)

// CheckDetection names the preflight check that reports how much longer than the drill a real failure would take.
const CheckDetection = "detection"

// detectionTime returns the slowest monitor of the plan's endpoints, and its detection time. The time is 0 if none of
// them is probed.
func detectionTime(s *policy.State, p *policy.DrillPlan) (monitor string, longest units.Duration) {
	affected := affectedEndpoints(s, p)
	for v := range allEndpoints(s) {
		if !affected[v.id()] {
			continue
		}

		names, _ := v.pool.MonitorsOf(v.e).Names()
		for _, name := range names {
			if o, ok := s.Monitors.Get(name); ok {
				if m := o.Spec.WithDefaults(); m.DetectionTime(1) > longest {
					monitor, longest = name, m.DetectionTime(1)
				}
			}
		}
	}

	return monitor, longest
}
