package drill

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Controls returns the IDs of the controls that the run created, such as "control/c17".
func Controls(r *policy.Drill) (ids []string) {
	for i := range r.Steps {
		for _, id := range r.Steps[i].Controls {
			ids = append(ids, "control/"+id)
		}
	}
	return ids
}

// AddNodeReports returns v with the nodes' records of the departures that the run's controls caused.
func AddNodeReports(v policy.EvacuationReport, r *policy.Drill, d policy.Departures) policy.EvacuationReport {
	by := map[string]bool{}
	for _, id := range Controls(r) {
		by[id] = true
	}

	var own []policy.Departure
	for _, dep := range d.Items {
		if by[dep.By] {
			own = append(own, dep)
		}
	}

	by["drill/"+r.ID] = true
	seen := slices.DeleteFunc(slices.Clone(d.Outside), func(o policy.AnswerObservation) bool { return !by[o.By] })
	var unconfirmed []string
	if len(own)+len(seen) > 0 {
		unconfirmed = mergeDepartures(&v, own, seen, &d)
		v.Checks = withStops(v.Checks, own)
	}

	forgotten := mayBeTruncated(own, &d) || slices.ContainsFunc(r.Steps, func(st policy.DrillStepRun) bool {
		return len(st.Controls) > 0 && isForgotten(st.Index, &d)
	})

	switch {
	case forgotten:
		timeByWindowStep(&v, r)
	case len(own) > 0:
		v.Missing = nil // a node that was unreachable during the run may have reported since
		markIncomplete(&v, unconfirmed)
		extendToWindowSteps(&v, r)
	case v.At.First != 0: // no node saw the simulated outage move anybody
		v.At.Closed = 0
	}

	if len(own) > 0 && (v.At.Closed > v.At.Restored || restoredEarly(r, own)) { // targets were restored before the window closed
		v.At.Closed = 0
	}

	setRecoveryTime(&v)
	return shrinkReport(v)
}

// AddResidualTraffic returns v with the residual traffic: the clients that still connected after the TTL window had closed.
func AddResidualTraffic(v policy.EvacuationReport, list []policy.ResidualTraffic) policy.EvacuationReport {
	r := &policy.EvacuationResidual{Top: list[:min(len(list), maxNamed)]}
	clients := map[netip.Prefix]bool{}
	for _, one := range list {
		clients[one.Client] = true
		r.Count += one.Count
	}
	r.Clients = len(clients)
	v.Residual = r
	return shrinkReport(v)
}

// withStops returns checks with a warning for each statement about a stopped node on which some departures rest.
func withStops(checks []policy.DrillCheck, list []policy.Departure) []policy.DrillCheck {
	for _, dep := range list {
		for _, n := range dep.Nodes {
			if n.Stopped == "" {
				continue
			}

			text := "the recovery time rests on a statement: " + n.Stopped
			if !slices.ContainsFunc(checks, func(c policy.DrillCheck) bool { return c.Text == text }) {
				checks = append(slices.Clip(checks), policy.DrillCheck{Name: CheckStopped, Result: policy.CheckWarn, Text: text})
			}
		}
	}
	return checks
}

// markIncomplete clears the report's cluster-wide times if some nodes did not confirm the removal. Those nodes may have
// served the old answers throughout.
func markIncomplete(v *policy.EvacuationReport, missing []string) {
	if len(missing) > 0 {
		v.At.Published = 0
		v.At.Closed = 0
		v.Missing = missing
	}
}

// mergeDepartures adds to v when the departures were committed, when each node published them, when the TTL windows
// closed, and the nodes' observations of each other's answers. It returns the nodes that did not confirm all of the
// departures.
func mergeDepartures(v *policy.EvacuationReport, list []policy.Departure, seen []policy.AnswerObservation, d *policy.Departures) []string {
	list, unconfirmed := confirmDepartures(list, d)
	nodes := map[string]policy.EvacuationNode{}
	for _, name := range unconfirmed {
		nodes[name] = policy.EvacuationNode{Node: name, Reachable: !slices.Contains(d.Missing, name)}
	}

	if len(list) > 0 {
		v.At.Committed = 0
		v.At.Published = 0
		v.At.Closed = 0
	}

	for _, dep := range list {
		v.At.Closed = max(v.At.Closed, units.Nanos(dep.Secondaries.ClosesAt))
		if at := units.Nanos(dep.CommittedAt); at != 0 && dep.Cause != policy.DepartureIsland && (v.At.Committed == 0 || at < v.At.Committed) {
			v.At.Committed = at
		}

		for _, n := range dep.Nodes {
			e := nodes[n.Node]
			e.Node = n.Node
			e.Reachable = n.Stopped == ""
			e.MaxTTL = max(e.MaxTTL, n.MaxTTL)
			e.Published = max(e.Published, units.Nanos(n.PublishedAt))
			e.Closes = max(e.Closes, units.Nanos(n.ClosesAt))
			e.LastNamed = max(e.LastNamed, units.Nanos(n.LastAnswer))
			nodes[n.Node] = e
			v.At.Published, v.At.Closed = max(v.At.Published, e.Published), max(v.At.Closed, e.Closes)
		}
	}

	for _, o := range seen {
		e := nodes[o.Node]
		e.Reachable = e.Reachable || e.Node == "" // it may be silenced; d.Missing lists the unreachable nodes
		e.Node = o.Node
		e.Asked += o.Asked
		e.Answered += o.Answered
		e.LastSeen = max(e.LastSeen, units.Nanos(o.Named))
		nodes[o.Node] = e
	}

	if !slices.ContainsFunc(list, func(dep policy.Departure) bool { return dep.Cause == policy.DepartureIsland }) {
		v.At.Committed = cmp.Or(v.At.Committed, v.At.Decided)
	}

	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		v.Nodes = append(v.Nodes, nodes[name])
	}
	return append(unconfirmed, LaggingSecondaries(list)...)
}

// LaggingSecondaries names the secondaries that follow health, but have not confirmed some departures.
func LaggingSecondaries(list []policy.Departure) []string {
	var all policy.SecondaryWindow
	for i := range list {
		all.Behind = append(all.Behind, list[i].Secondaries.Behind...)
	}

	names := all.Serving()
	return names[:min(len(names), maxNamed)]
}

// confirmDepartures returns list plus the equivalent removals by nodes in island mode, and the nodes that may have gone
// on returning any of the endpoints. A node that published a state has also followed all earlier decisions.
func confirmDepartures(list []policy.Departure, d *policy.Departures) (all []policy.Departure, unconfirmed []string) {
	all, unconfirmed = slices.Clone(list), d.MissingFrom(list...)
	for _, other := range d.Items {
		if other.Cause == policy.DepartureIsland && slices.ContainsFunc(list, func(dep policy.Departure) bool { return sameFailure(&other, &dep, d) }) {
			all = append(all, other)
		}
	}

	// In a truncated list, a departure may have only the record of a slow node, with an index beyond the others' records.
	truncated := mayBeTruncated(list, d)

	for _, node := range d.Asked {
		var decided int64 // the latest decision that the node has followed

		reached, removed := uint64(0), map[[2]string]bool{} // keyed by service too: another service may keep the endpoint as its last resort
		for _, dep := range all {
			for _, n := range dep.Nodes {
				if n.Node == node && dep.Cause == policy.DepartureIsland {
					removed[[2]string{dep.Service, dep.Endpoint}] = true
				} else if n.Node == node {
					reached = max(reached, n.Index)
					decided = max(decided, units.Nanos(dep.DecidedAt))
				}
			}
		}

		if slices.ContainsFunc(list, func(dep policy.Departure) bool {
			followed := dep.Index <= reached || (truncated && dep.Cause == policy.DepartureVerdict && units.Nanos(dep.DecidedAt) <= decided)
			return !followed && !caughtUpAlone(&dep, d) && !removed[[2]string{dep.Service, dep.Endpoint}]
		}) {
			unconfirmed = append(unconfirmed, node)
		}
	}

	slices.Sort(unconfirmed)
	return all, unconfirmed
}

// lateAfter is how long after a decision a node that follows the leader has published it at the latest.
const lateAfter = 5 * time.Second

// caughtUpAlone reports whether only a minority of the nodes recorded a departure, long after its decision. They were
// cut off, and served the endpoint where the others never did, so the others have nothing to confirm.
func caughtUpAlone(dep *policy.Departure, d *policy.Departures) bool {
	late := map[string]bool{} // a node that leaves island mode may remove an endpoint twice
	for _, n := range dep.Nodes {
		if dep.DecidedAt.IsZero() || n.PublishedAt.Sub(dep.DecidedAt) <= lateAfter {
			return false
		}
		late[n.Node] = true
	}
	return 2*len(late) < len(d.Asked)
}

// sameFailure reports whether a removal in island mode belongs to the same failure as dep, and not to an earlier
// failure of the endpoint.
func sameFailure(removal, dep *policy.Departure, d *policy.Departures) bool {
	return removal.Replaces(dep) && !slices.ContainsFunc(d.Items, func(earlier policy.Departure) bool {
		return earlier.Cause == policy.DepartureVerdict && earlier.Index < dep.Index && removal.Replaces(&earlier) && removal.PublishedAt.Before(dep.DecidedAt)
	})
}
