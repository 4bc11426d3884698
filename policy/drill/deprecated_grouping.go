package drill

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// This file groups departures for [Failovers].

// incidentSpan is how long after the first departure of an incident further ones belong to it.
const incidentSpan = int64(10 * time.Second)

// incident is a group of departures that share one failover report.
type incident struct {
	departures []policy.Departure
	decided    int64
	elected    int64   // if the incident began without a leader, when one was elected
	relapses   []int64 // when unreliable endpoints left again
	minority   bool    // most nodes were running, and removed none of the endpoints
}

// incidents groups the departures caused by failed health checks. It ignores island-mode removals made while the other
// nodes had a leader, which are only one node's view. pending reports that a leaderless period with removals has not
// ended.
func incidents(d *policy.Departures) (all []incident, pending bool) {
	var verdicts []policy.Departure
	for _, dep := range d.Items {
		if dep.Cause == policy.DepartureVerdict && !dep.DecidedAt.IsZero() {
			verdicts = append(verdicts, dep)
		}
	}

	slices.SortStableFunc(verdicts, func(a, b policy.Departure) int { return a.DecidedAt.Compare(b.DecidedAt) })

	for _, period := range d.Leaderless {
		one := islandIncident(d.Items, nanos(period.From), nanos(period.To))
		if len(one.departures) == 0 {
			continue
		}
		if one.elected == 0 {
			pending = true
			continue
		}

		verdicts = one.takeConfirmations(verdicts)
		one.heedMajority(d)
		all = append(all, one)
	}

	return append(all, groupVerdicts(verdicts)...), pending
}

// islandIncident returns the incident of the island-mode removals during one leaderless period. elected is 0 if the
// period has not ended.
func islandIncident(departures []policy.Departure, from, elected int64) incident {
	one := incident{elected: elected}
	for _, dep := range departures {
		at := nanos(dep.PublishedAt)
		if dep.Cause == policy.DepartureIsland && at >= from && (elected == 0 || at <= elected) {
			one.departures = append(one.departures, dep)
			one.decided = min(cmp.Or(one.decided, at), at)
		}
	}
	return one
}

// takeConfirmations moves the verdicts that confirm the incident's removals into the incident, and returns the rest.
func (i *incident) takeConfirmations(verdicts []policy.Departure) []policy.Departure {
	removed := map[string]bool{}
	for _, dep := range i.departures {
		removed[dep.Endpoint] = true
	}

	return slices.DeleteFunc(verdicts, func(dep policy.Departure) bool {
		at := nanos(dep.DecidedAt)
		confirms := removed[dep.Endpoint] && at >= i.decided && at <= i.elected+confirmationWait
		if confirms {
			i.departures = append(i.departures, dep)
		}
		return confirms
	})
}

// groupVerdicts splits verdicts, which must be sorted by time, into incidents of at most incidentSpan.
func groupVerdicts(verdicts []policy.Departure) []incident {
	var groups []incident
	for len(verdicts) > 0 {
		first := nanos(verdicts[0].DecidedAt)
		n := 1
		for n < len(verdicts) && nanos(verdicts[n].DecidedAt)-first <= incidentSpan {
			n++
		}

		groups = append(groups, incident{departures: verdicts[:n:n], decided: first})
		verdicts = verdicts[n:]
	}
	return groups
}

// heedMajority drops the removals in island mode that neither a verdict nor the majority of the nodes bears out. If that
// would leave none, it marks the incident instead.
func (i *incident) heedMajority(d *policy.Departures) {
	decided := map[string]bool{}
	removed := map[[2]string]bool{} // by endpoint and node
	for _, dep := range i.departures {
		decided[dep.Endpoint] = decided[dep.Endpoint] || dep.Cause == policy.DepartureVerdict
		for _, n := range dep.Nodes {
			removed[[2]string{dep.Endpoint, n.Node}] = true
		}
	}

	var mayHaveForgotten map[string]bool
	if mayBeTruncated(i.departures, d) {
		mayHaveForgotten = i.witnesses()
	}

	shared := slices.DeleteFunc(slices.Clone(i.departures), func(dep policy.Departure) bool {
		dissent := 0
		for node, since := range d.Running {
			if since.Before(dep.PublishedAt) && !removed[[2]string{dep.Endpoint, node}] && !mayHaveForgotten[node] {
				dissent++
			}
		}
		return !decided[dep.Endpoint] && 2*dissent > len(d.Asked)+len(d.Missing)
	})

	if len(shared) == 0 {
		i.minority = true
		return
	}

	i.departures = shared
	i.decided = math.MaxInt64
	for _, dep := range shared {
		i.decided = min(i.decided, cmp.Or(nanos(dep.DecidedAt), nanos(dep.PublishedAt)))
	}
}

// witnesses returns the nodes that recorded any of the incident's departures.
func (i *incident) witnesses() map[string]bool {
	nodes := map[string]bool{}
	for _, dep := range i.departures {
		for _, n := range dep.Nodes {
			nodes[n.Node] = true
		}
	}
	return nodes
}

// services returns the services that the incident's endpoints left. It leaves out those that used the endpoints only on
// nodes that were cut off, unless there are no others.
func (i *incident) services(d *policy.Departures) map[string]bool {
	all, shared := map[string]bool{}, map[string]bool{}
	for _, dep := range i.departures {
		all[dep.Service] = true
		if !caughtUpAlone(&dep, d) {
			shared[dep.Service] = true
		}
	}

	if len(shared) == 0 {
		return all
	}
	return shared
}

// reported reports whether the state already has a report of the incident. It compares decision times and not IDs,
// because nodes may have forgotten the first of very many departures.
func (i *incident) reported(s *policy.State) bool {
	early := int64(0)
	if i.elected != 0 {
		early = int64(2 * time.Second) // this time is measured again on each poll, so it varies
	}

	for _, v := range s.Reports.Refs {
		if since := i.decided - v.At.Decided; v.Kind == "failover" && v.Result != resultPromoted && since >= -early && since <= incidentSpan {
			return true
		}
		if i.partOf(v) {
			return true
		}
	}
	return predatesReports(s, i.decided)
}
