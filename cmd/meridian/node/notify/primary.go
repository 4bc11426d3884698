package notify

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
)

// addPrimaries adds conditions for pools with no primary or several, and for drained primaries without a successor.
func primaries(s *policy.State, services map[string][]string, p picture) {
	for name, is := range s.Primaries.All {
		h, drained := s.Handovers.Get(name)
		add := func(key string, down bool, since int64, severity, whole, over string) {
			p[key+"/"+name] = condition{down: down, since: since, severity: severity, services: services[name], whole: whole, over: over}
		}
		now := fmt.Sprintf("pool %s: %s is the primary", name, is.Endpoint)
		if is.Endpoint != "" || is.Before != "" { // else it never had one
			add("primary", is.Lost != 0 && !switching(s, name), max(is.Lost, is.Since), policy.Critical,
				fmt.Sprintf("pool %s: %s", name, is.Vacancy()), now)
		}
		add("primaries", is.Alarmed, is.Contested, policy.Critical,
			fmt.Sprintf("pool %s: %s. %s", name, is.Contest(), is.Advice()), now+", and no other server claims to be")
		problem := "no other server has been promoted"
		if h.Problem != "" {
			problem = h.Problem
		}
		add("handover", drained && (h.Told || h.Phase == policy.HandoverWaiting && h.Problem != ""), h.At, policy.Warning,
			fmt.Sprintf("pool %s: its primary %s is drained but still receives writes: %s", name, h.From, problem), now)
	}
}
