package drill

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// NoteUnreliable records the endpoints that are unreliable or flap. The state forgets them before their report is due.
//
// Deprecated: Set [Failover.Rate] and [Failover.Relapses].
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

// joinRelapses makes one incident of those in which the same unreliable pools left the answers again and again.
func (n *FailureNotes) joinRelapses(all []incident) (joined []incident) {
	first := map[string]int{} // by unreliable pool: the index in joined of its incident
	for _, one := range all {
		at, continues := -1, true
		for _, dep := range one.departures {
			i, ok := first[policy.PoolOf(dep.Endpoint)]
			at, continues = i, continues && ok
		}
		if continues {
			joined[at].absorb(one)
			continue
		}

		for _, dep := range one.departures {
			pool := policy.PoolOf(dep.Endpoint)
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

// partOf reports whether the incident is a relapse that a report of unreliable endpoints covers.
func (i *incident) partOf(v *policy.EvacuationReport) bool {
	unreliable := slices.ContainsFunc(v.Checks, func(c policy.DrillCheck) bool { return c.Name == CheckFailureRate })
	if !unreliable || i.decided < v.At.Decided || i.decided > v.At.Ended {
		return false
	}

	return !slices.ContainsFunc(i.departures, func(dep policy.Departure) bool {
		return !slices.ContainsFunc(v.Targets, func(target string) bool { return policy.PoolOf(target) == policy.PoolOf(dep.Endpoint) })
	})
}

// maxOnsets limits the onsets that FailureNotes holds.
const maxOnsets = 50

// NoteOnsets records when the failures began that led to the verdicts and promotions after since. As lookup asks the
// vantages, it is called for only one endpoint of each decision in each report.
//
// Deprecated: Set [Failover.First], or [FailureNotes.First] for a promotion.
func (n *FailureNotes) NoteOnsets(d *policy.Departures, since time.Time, lookup func(endpoint string, decided int64) int64) {
	if n.onsets == nil {
		n.onsets = map[onsetKey]int64{}
	}

	reports, _ := incidents(d)
	for i, dep := range d.Items {
		if dep.Cause == policy.DeparturePromotion {
			reports = append(reports, incident{departures: d.Items[i : i+1], decided: nanos(dep.DecidedAt)})
		}
	}

	// A new leader sees all past failures too, and those must not use up the limit.
	slices.SortStableFunc(reports, func(a, b incident) int { return cmp.Compare(b.decided, a.decided) })

	for _, one := range reports {
		dated := map[int64]bool{}
		for _, dep := range one.departures {
			if _, ok := n.onsets[onsetKey{dep.Endpoint, nanos(dep.DecidedAt)}]; ok {
				dated[nanos(dep.DecidedAt)] = true
			}
		}

		for _, dep := range one.departures {
			if at := nanos(dep.DecidedAt); !dated[at] && dep.DecidedAt.After(since) && len(n.onsets) < maxOnsets {
				dated[at] = true
				n.onsets[onsetKey{dep.Endpoint, at}] = lookup(dep.Endpoint, at)
			}
		}
	}
}

// LocalKey returns the key of a removal in island mode. Such a removal has no timestamp that stays the same between
// polls.
//
// Deprecated: Set [Failover.First], which needs no key.
func LocalKey(dep *policy.Departure) string { return fmt.Sprint(dep.Endpoint, "@", dep.Index) }

// firstFailure returns the time of the first failed probe that led to the departure, or 0 if it is unknown.
func (n *FailureNotes) firstFailure(dep *policy.Departure) int64 {
	if dep.Cause == policy.DepartureIsland {
		return n.Local[LocalKey(dep)]
	}
	return n.onset(dep.Endpoint, nanos(dep.DecidedAt))
}
