package drill

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Controls are those that a run has made, "control/c17".
func Controls(r *policy.Drill) (ids []string) {
	for i := range r.Steps {
		for _, id := range r.Steps[i].Controls {
			ids = append(ids, "control/"+id)
		}
	}
	return ids
}

// Told adds to the report of a run what the nodes told of what left their answers by its controls.
func Told(v policy.EvacuationReport, r *policy.Drill, d policy.Departures) policy.EvacuationReport {
	by := map[string]bool{}
	for _, id := range Controls(r) {
		by[id] = true
	}
	var own []policy.Departure
	for _, gone := range d.Items {
		if by[gone.By] {
			own = append(own, gone)
		}
	}
	by["drill/"+r.ID] = true
	seen := slices.DeleteFunc(slices.Clone(d.Outside), func(o policy.Outlook) bool { return !by[o.By] })
	var unconfirmed []string
	if len(own)+len(seen) > 0 {
		unconfirmed = joined(&v, own, seen, &d)
	}
	if len(own) > 0 {
		if v.At.Closed > v.At.Restored { // it was back before
			v.At.Closed = 0
		}
		v.Missing = nil // a node that was unreachable during the run may have told of its part since
		unsure(&v, unconfirmed)
		reach(&v)
	}
	return fit(v)
}

// After adds to a report who came although the window was closed.
func After(v policy.EvacuationReport, list []policy.Residual) policy.EvacuationReport {
	r := &policy.EvacuationResidual{Top: list[:min(len(list), maxNamed)]}
	clients := map[netip.Prefix]bool{}
	for _, one := range list {
		clients[one.Client] = true
		r.Count += one.Count
	}
	r.Clients = len(clients)
	v.Residual = r
	return fit(v)
}

// unsure takes back what is true of every node, where some did not confirm the removal: they may have answered as before all the time.
func unsure(v *policy.EvacuationReport, missing []string) {
	if len(missing) > 0 {
		v.At.Published, v.At.Closed, v.Missing = 0, 0, missing
	}
}

// joined is when some departures were committed and published, on each node, until when clients may have known what left,
// and what the nodes saw of each other. It returns the nodes that did not confirm all of the departures.
func joined(v *policy.EvacuationReport, list []policy.Departure, seen []policy.Outlook, d *policy.Departures) []string {
	list, unconfirmed := confirm(list, d)
	nodes := map[string]policy.EvacuationNode{}
	for _, name := range unconfirmed {
		nodes[name] = policy.EvacuationNode{Node: name, Reachable: !slices.Contains(d.Missing, name)}
	}
	if len(list) > 0 {
		v.At.Committed, v.At.Published, v.At.Closed = 0, 0, 0
	}
	for _, gone := range list {
		if at := nanos(gone.CommittedAt); at != 0 && gone.Cause != policy.LeftIsland && (v.At.Committed == 0 || at < v.At.Committed) {
			v.At.Committed = at
		}
		for _, n := range gone.Nodes {
			e := nodes[n.Node]
			e.Node, e.Reachable, e.MaxTTL = n.Node, true, max(e.MaxTTL, n.MaxTTL)
			e.Published, e.Closes, e.LastNamed = max(e.Published, nanos(n.PublishedAt)), max(e.Closes, nanos(n.ClosesAt)), max(e.LastNamed, nanos(n.LastAnswer))
			nodes[n.Node] = e
			v.At.Published, v.At.Closed = max(v.At.Published, e.Published), max(v.At.Closed, e.Closes)
		}
	}
	for _, o := range seen {
		e := nodes[o.Node]
		e.Reachable = e.Reachable || e.Node == "" // it may be silent; that it could not be asked is in missing
		e.Node, e.Asked, e.Answered, e.LastSeen = o.Node, e.Asked+o.Asked, e.Answered+o.Answered, max(e.LastSeen, nanos(o.Named))
		nodes[o.Node] = e
	}
	if !slices.ContainsFunc(list, func(gone policy.Departure) bool { return gone.Cause == policy.LeftIsland }) {
		v.At.Committed = cmp.Or(v.At.Committed, v.At.Decided)
	}
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		v.Nodes = append(v.Nodes, nodes[name])
	}
	return unconfirmed
}

// confirm adds to some departures those that leaderless nodes made in their place. It also returns the nodes that
// may have gone on returning any of the endpoints. A node that published a state also followed all decisions before it.
func confirm(list []policy.Departure, d *policy.Departures) (all []policy.Departure, unconfirmed []string) {
	all, unconfirmed = slices.Clone(list), slices.Clone(d.Missing)
	for _, other := range d.Items {
		if other.Cause == policy.LeftIsland && slices.ContainsFunc(list, func(gone policy.Departure) bool { return standsFor(&other, &gone, d) }) {
			all = append(all, other)
		}
	}
	for _, node := range d.Asked {
		reached, removed := uint64(0), map[[2]string]bool{} // by service too: another one may keep the endpoint as its last resort
		for _, gone := range all {
			for _, n := range gone.Nodes {
				if n.Node == node && gone.Cause == policy.LeftIsland {
					removed[[2]string{gone.Service, gone.Endpoint}] = true
				} else if n.Node == node {
					reached = max(reached, n.Index)
				}
			}
		}
		if slices.ContainsFunc(list, func(gone policy.Departure) bool {
			return gone.Index > reached && !removed[[2]string{gone.Service, gone.Endpoint}]
		}) {
			unconfirmed = append(unconfirmed, node)
		}
	}
	slices.Sort(unconfirmed)
	return all, unconfirmed
}

func nanos(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

// standsFor reports whether a removal in island mode is a node's part in gone, and not in an earlier failure of the endpoint.
func standsFor(removal, gone *policy.Departure, d *policy.Departures) bool {
	return removal.Replaces(gone) && !slices.ContainsFunc(d.Items, func(earlier policy.Departure) bool {
		return earlier.Cause == policy.LeftVerdict && earlier.Index < gone.Index && removal.Replaces(&earlier) && removal.PublishedAt.Before(gone.DecidedAt)
	})
}
