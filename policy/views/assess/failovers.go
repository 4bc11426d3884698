package assess

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// findPausedFailovers finds the real failovers that wait for an operator.
func findPausedFailovers(a *Assessment) (list []Finding) {
	s := a.snap.State
	for id, r := range s.Drills.Refs {
		if r.Phase != policy.DrillPaused {
			continue
		}

		var causes, services []string
		for i := range r.Steps {
			if st := &r.Steps[i]; st.Paused {
				causes = append(causes, fmt.Sprintf("step %s failed: %s", st.Name, wording.WithTokenNames(s, st.Problem)))
			}
		}
		for _, target := range r.Plan.Targets() {
			t, _ := policy.ParseTarget(target) // the plan has been validated
			services = append(services, servicesUnder(s, t)...)
		}

		slices.Sort(services)
		cause := strings.Join(causes, "; ")
		list = append(list, Finding{
			Target: "drill/" + id, Since: r.PhaseAt, Cause: cause, Services: slices.Compact(services),
			Text: fmt.Sprintf("failover %s (%s) is paused: %s. To retry, skip or abort, see meridian failover show %[1]s", id, r.Plan.Name, cause),
		})
	}
	return list
}
