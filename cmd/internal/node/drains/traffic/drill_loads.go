package traffic

import (
	"maps"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
)

// drillLoads holds the highest loads that were reported during each drill's evacuation, until the drill has its report.
// Every node keeps them, so that a new leader can write the report.
type drillLoads struct {
	mu      sync.Mutex
	highest map[string]capacity.Loads // by drill
}

// record updates the highest loads of the drills that are evacuating, and forgets drills that have their report.
func (d *drillLoads) record(s *policy.State, now int64) {
	d.mu.Lock()
	defer d.mu.Unlock()

	maps.DeleteFunc(d.highest, func(id string, _ capacity.Loads) bool {
		r := s.Drills.Ref(id)
		return r == nil || r.Reported
	})

	for id, r := range s.Drills.Refs {
		forecast := policy.ForecastOf(r.Checks)
		first := slices.IndexFunc(r.Steps, func(st policy.DrillStepRun) bool {
			return slices.Contains([]string{policy.StepDrain, policy.StepForceDown, policy.StepOutage}, st.Kind) && len(st.Controls) > 0 && !st.Restored
		})
		if r.Ended() || forecast == nil || first < 0 {
			continue
		}

		loads := capacity.CurrentLoads(s, now)
		fresh := maps.Clone(loads) // a load from before the evacuation says nothing about it
		maps.DeleteFunc(fresh, func(target string, _ float64) bool { return s.Loads.Ref(target).At <= r.Steps[first].StartedAt })

		for _, p := range forecast.Loads {
			if _, ok := capacity.ReportedLoad(s, p.Target, fresh); !ok {
				continue
			}
			if d.highest == nil {
				d.highest = map[string]capacity.Loads{}
			}
			if d.highest[id] == nil {
				d.highest[id] = capacity.Loads{}
			}

			load, _ := capacity.ReportedLoad(s, p.Target, loads)
			d.highest[id][p.Target] = max(d.highest[id][p.Target], load)
		}
	}
}

// WithObserved returns a copy of a drill's checks in which the forecast has the loads that were observed.
func (svc *Demand) WithObserved(drill string, checks []policy.DrillCheck) []policy.DrillCheck {
	svc.drills.mu.Lock()
	defer svc.drills.mu.Unlock()

	checks = slices.Clone(checks)
	for i, c := range checks {
		if c.Forecast == nil {
			continue
		}

		f := &policy.LoadForecast{Sources: c.Forecast.Sources, Loads: slices.Clone(c.Forecast.Loads)}
		for j := range f.Loads {
			if load, ok := svc.drills.highest[drill][f.Loads[j].Target]; ok {
				f.Loads[j].Observed = &load
			}
		}
		checks[i].Forecast = f
	}

	return checks
}
