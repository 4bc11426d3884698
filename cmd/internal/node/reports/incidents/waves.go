package incidents

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// confirmationWait is how long a new leader has to confirm the removals that nodes made without one.
const confirmationWait = 20 * second

// A wave is the failures of an incident whose endpoints left the answers together, with each node's removals. It is one
// failover: a report takes its timings from a wave.
type wave struct {
	span     // from the first verdict to the last
	failures []*failure
	removals []*period       // the periods of kindCached, from all nodes
	seenBy   map[string]bool // the nodes that recorded any of the failures
}

// isPrompt reports whether a node's removal counts for the timing of a failover. It does not if the node was catching
// up, or if the node acted alone while another was up to date.
func (st *story) isPrompt(p *period) bool {
	alone := p.Behind || p.Reason == policy.DepartureIsland
	return !p.Late && (!alone || !st.current.contains(p.Published))
}

// electedAfter returns the first time after at when some node was up to date, which implies a leader. It returns 0 if a
// node was already up to date at that time, and forever if none has been since.
func (st *story) electedAfter(at int64) int64 {
	switch later := st.current.within(span{at, forever}); {
	case len(later) == 0:
		return forever
	case later[0].From > at:
		return later[0].From
	}
	return 0
}

// waves divides some of the incident's failures, sorted by verdict, into waves. It leaves out failures that belong to
// other incidents or led to no prompt removal. A new wave begins after a pause, when a target fails again, and when an
// outage has begun since the last verdict.
func (a *account) waves(failures []*failure) (list []*wave) {
	var outages []int64
	for _, p := range a.effects {
		if p.State == assess.StateDown {
			outages = append(outages, p.From)
		}
	}

	views := a.story.viewsOf(failures)
	ofTarget := map[string]*wave{}
	ofPeriod := map[*period]*wave{}
	w := &wave{}
	for _, f := range failures {
		promptRemoval := func(p *period) bool { return p.Kind == kindCached && a.story.isPrompt(p) }
		if f.foreign || !slices.ContainsFunc(views[f], promptRemoval) {
			continue
		}

		next, _ := slices.BinarySearch(outages, w.To+skew)
		if len(list) == 0 || !joinsWave(w.span, f.Since) || ofTarget[f.target] == w ||
			(next < len(outages) && outages[next] <= f.Since+skew) {
			w = &wave{From: f.Since, seenBy: map[string]bool{}}
			list = append(list, w)
		}

		w.To = f.Since
		w.failures = append(w.failures, f)
		ofTarget[f.target] = w

		for _, p := range views[f] {
			w.seenBy[p.node] = true
			if p.Kind == kindCached && ofPeriod[p] != w {
				w.removals = append(w.removals, p)
				ofPeriod[p] = w
			}
		}
	}
	return list
}

// viewsOf returns, for each failure, the periods in which the nodes recorded it, and the periods of the removals that
// followed from it. It includes nodes that are not believed, because clients got their answers all the same.
func (st *story) viewsOf(failures []*failure) map[*failure][]*period {
	all := span{From: forever}
	byTarget := map[string][]*failure{}
	for _, f := range failures {
		all = span{min(all.From, f.From), max(all.To, f.To)}
		byTarget[f.target] = append(byTarget[f.target], f)
	}

	// A view identifies one node's record of one verdict, which ties a removal to its failure.
	type view struct {
		node, target string
		since        int64
	}

	views := map[*failure][]*period{}
	about := map[view]*failure{}
	first := all.From
	for _, p := range st.recorded {
		if p.Kind != kindFailure || !p.overlaps(all) {
			continue
		}

		for _, target := range p.Targets {
			list := byTarget[target]
			i := sort.Search(len(list), func(i int) bool { return list[i].To > p.From })
			if i < len(list) && list[i].overlaps(p.span) {
				views[list[i]] = append(views[list[i]], p)
				about[view{p.node, target, p.Since}] = list[i]
				first = min(first, p.Since)
			}
		}
	}

	// followed marks the views whose node has promptly followed the verdict. If the endpoint leaves that node's answers
	// again much later, it had returned as a last resort, and that removal is no part of this failover.
	followed := map[view]bool{}
	for _, p := range st.recorded {
		if !isFailover(p.Reason) || p.Since < first || p.Since > all.To {
			continue
		}

		for _, target := range p.Targets {
			key := view{p.node, target, p.Since}
			f := about[key]
			if f == nil || p.Decided > st.decidedBy(f) || (followed[key] && p.Published > st.decidedBy(f)) {
				continue
			}

			views[f] = append(views[f], p)
			followed[key] = followed[key] || (p.Reason == policy.DepartureVerdict && !p.Late)
		}
	}
	return views
}

// decidedBy returns the latest time at which a verdict still counts as the decision on a failure, and not on a later
// one. If the failure began without a leader, the next leader gets confirmationWait to reach that verdict.
func (st *story) decidedBy(f *failure) int64 {
	return max(f.Since+gatherGap, st.electedAfter(f.Since)+confirmationWait)
}

// decisions returns the set of times at which the wave's removals were decided.
func (w *wave) decisions() map[int64]bool {
	decided := map[int64]bool{}
	for _, p := range w.removals {
		decided[p.Decided] = true
	}
	return decided
}

// departuresIn returns the departures in d that the wave's failures caused.
func (w *wave) departuresIn(st *story, d *policy.Departures) (list []policy.Departure) {
	byTarget := map[string]*failure{}
	for _, f := range w.failures {
		byTarget[f.target] = f
	}

	decided := w.decisions()
	for _, dep := range d.Items {
		f := byTarget[dep.Endpoint]
		at := cmp.Or(units.Nanos(dep.DecidedAt), units.Nanos(dep.PublishedAt))
		if f == nil || !isFailover(dep.Cause) {
			continue
		}

		if decided[at] || (at >= earliest(f.First, f.Since) && at <= min(f.To, st.decidedBy(f))) {
			list = append(list, dep)
		}
	}
	return list
}

// addDepartures adds removals for the nodes that recorded no periods of the wave, from their departures. The periods
// of edges are not copied.
func (w *wave) addDepartures(departures []policy.Departure) {
	recorded := maps.Clone(w.seenBy)
	for _, dep := range departures {
		for _, n := range dep.Nodes {
			if !recorded[n.Node] {
				p := &period{
					Services:   []string{dep.Service},
					Targets:    []string{dep.Endpoint},
					LastAnswer: units.Nanos(n.LastAnswer),
					node:       n.Node,
				}
				p.removal = removal{
					Reason:    dep.Cause,
					Index:     n.Index,
					Decided:   units.Nanos(dep.DecidedAt),
					Published: units.Nanos(n.PublishedAt),
					Closes:    units.Nanos(n.ClosesAt),
					TTL:       n.MaxTTL,
					Late:      true, // so that partOf does not expect this removal of other nodes
				}

				w.removals = append(w.removals, p)
				w.seenBy[n.Node] = true
			}
		}
	}
}

// partOf returns a node's part in the wave: when it published its removals, and when its TTL window closed. complete
// reports whether the node made every removal that any node made promptly. A node that published a verdict has also
// followed all earlier verdicts.
func (w *wave) partOf(st *story, node string) (part policy.EvacuationNode, complete bool) {
	var reached removal
	var alone [][]string // the services and targets of the node's removals in island mode
	part.Node = node
	for _, p := range w.removals {
		if p.node != node {
			continue
		}

		part.Published = max(part.Published, p.Published)
		part.Closes = max(part.Closes, p.Closes)
		part.MaxTTL = max(part.MaxTTL, p.TTL)
		part.LastNamed = max(part.LastNamed, p.LastAnswer)

		if p.Reason == policy.DepartureIsland {
			alone = append(alone, p.Services, p.Targets)
		} else {
			reached.Index = max(reached.Index, p.Index)
			reached.Decided = max(reached.Decided, p.Decided)
		}
	}

	removed := union(alone)
	kept := func(name string) bool { return !has(removed, name) }
	return part, !slices.ContainsFunc(w.removals, func(p *period) bool {
		followed := p.Index <= reached.Index || (p.Decided != 0 && p.Decided <= reached.Decided)
		return !followed && st.isPrompt(p) &&
			(slices.ContainsFunc(p.Targets, kept) || slices.ContainsFunc(p.Services, kept))
	})
}
