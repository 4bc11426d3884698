package alarms

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
)

// AddUnreliable names the unreliable pools and endpoints. Those that clients avoid get a warning. The others get a
// note, which leaves the exit code of cluster check alone, and which it returns.
func AddUnreliable(s *policy.State, a *policy.Alarms) (notes []string) {
	const most = 10
	var warnings []string
	add := func(subject string, i policy.Incident) {
		text := fmt.Sprintf("%s is %s; %s", subject, i.Text(), i.Effect())
		if i.Avoided {
			warnings = append(warnings, text)
		} else {
			notes = append(notes, text)
		}
	}

	for _, pool := range s.PoolsInIncident() {
		if i := s.PoolIncident(pool); i.Impaired() {
			add("pool "+pool.Name, i)
			continue
		}

		for j := range pool.Endpoints {
			if i := s.IncidentOf(pool, &pool.Endpoints[j]); i.Impaired() {
				add("endpoint "+pool.Name+"/"+pool.Endpoints[j].Name, i)
			}
		}
	}

	shorten := func(list []string) []string {
		if n := len(list) - most; n > 0 {
			return append(list[:most], fmt.Sprintf("unreliable pools and endpoints that are not listed here: %d", n))
		}
		return list
	}
	for _, text := range shorten(warnings) {
		a.AddWarning("%s", text)
	}
	return shorten(notes)
}
