package drill

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// CheckFailureRate is the name of the check that marks the report of an unreliable pool or endpoint.
const CheckFailureRate = "failure-rate"

// An unreliableEndpoint is what the leader saw of an endpoint while it was unreliable.
type unreliableEndpoint struct {
	rate int   // the highest, in percent; 0 if it only flapped
	back int64 // when it stopped being unreliable
}

// NoteUnreliable records the endpoints that are unreliable or flap. The state forgets them before their report is due.
func (n *FailureNotes) NoteUnreliable(s *policy.State, now int64) {
	for check, v := range s.Verdicts.Refs {
		if !v.Failures.InIncident() && !flaps(s, v, now) {
			continue
		}
		if n.unreliable == nil {
			n.unreliable = map[string]unreliableEndpoint{}
		}

		name, _, _ := strings.Cut(check, "@")
		id := "endpoint/" + name
		e := n.unreliable[id]
		if v.Failures.InIncident() {
			e.rate = max(e.rate, v.Failures.Rate)
			e.back = max(e.back, v.Failures.Since)
		}
		if v.Failures.Unreliable() {
			e.back = now
		}
		n.unreliable[id] = e
	}
}

// flaps reports whether a check whose monitor has maxFailureRate failed again soon after it had recovered, and has not
// been stable since. An overloaded server does that before it can be found unreliable: it recovers as its clients leave.
func flaps(s *policy.State, v *policy.Verdict, now int64) bool {
	if health.RemainingPenalty(*v, now) == 0 {
		return false
	}

	check, _ := policy.SplitCheckID(v.Check)
	_, name, _ := strings.Cut(check, "@")
	m := s.Monitors.Ref(name)
	return m != nil && m.Spec.AvoidsUnreliable()
}

// poolOf returns the pool in the ID of an endpoint.
func poolOf(id string) string {
	pool, _, _ := strings.Cut(strings.TrimPrefix(id, "endpoint/"), "/")
	return pool
}

// joinRelapses makes one incident of those in which the same unreliable pools left the answers again and again.
func (n *FailureNotes) joinRelapses(all []incident) (joined []incident) {
	first := map[string]int{} // by unreliable pool: the index in joined of its incident
	for _, one := range all {
		at, continues := -1, true
		for _, dep := range one.departures {
			i, ok := first[poolOf(dep.Endpoint)]
			at, continues = i, continues && ok
		}
		if continues {
			joined[at].absorb(one)
			continue
		}

		for _, dep := range one.departures {
			pool := poolOf(dep.Endpoint)
			_, seen := first[pool]
			if _, ok := n.unreliable[dep.Endpoint]; ok && !seen {
				first[pool] = len(joined)
			}
		}
		joined = append(joined, one)
	}
	return joined
}

// absorb adds a later incident: its departures of further endpoints as departures, and the rest as a relapse.
func (i *incident) absorb(later incident) {
	left := map[[2]string]bool{}
	for _, dep := range i.departures {
		left[[2]string{dep.Service, dep.Endpoint}] = true
	}

	relapsed := false
	for _, dep := range later.departures {
		key := [2]string{dep.Service, dep.Endpoint}
		if left[key] {
			relapsed = true
			continue
		}
		left[key] = true
		i.departures = append(i.departures, dep)
	}

	if relapsed {
		i.relapses = append(i.relapses, later.decided)
	}
}

// addUnreliable adds to the report of an incident that its endpoints were unreliable, if they were.
func (n *FailureNotes) addUnreliable(v *policy.EvacuationReport, one incident) {
	rate := 0
	noted := false
	for _, dep := range one.departures {
		e, ok := n.unreliable[dep.Endpoint]
		rate = max(rate, e.rate)
		noted = noted || ok
	}
	if noted {
		v.Checks = append(v.Checks, unreliableCheck(rate, len(one.relapses) > 0))
	}
}

// unreliableCheck returns the warning about endpoints that failed a share of their probes, or that flapped if it is 0.
func unreliableCheck(rate int, relapsed bool) policy.DrillCheck {
	text := "the servers were unreliable: they failed again soon after they had recovered"
	if rate > 0 {
		text = fmt.Sprintf("the servers were unreliable: up to %d%% of their probes failed", rate)
	}
	if relapsed {
		text += "; they returned to the answers and left again, and the times are those of their first departure"
	}
	return policy.DrillCheck{Name: CheckFailureRate, Result: policy.CheckWarn, Text: text}
}

// partOf reports whether the incident is a relapse that a report of unreliable endpoints covers.
func (i *incident) partOf(v *policy.EvacuationReport) bool {
	unreliable := slices.ContainsFunc(v.Checks, func(c policy.DrillCheck) bool { return c.Name == CheckFailureRate })
	if !unreliable || i.decided < v.At.Decided || i.decided > v.At.Ended {
		return false
	}

	return !slices.ContainsFunc(i.departures, func(dep policy.Departure) bool {
		return !slices.ContainsFunc(v.Targets, func(target string) bool { return poolOf(target) == poolOf(dep.Endpoint) })
	})
}
