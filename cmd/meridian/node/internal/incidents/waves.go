package incidents

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
)

// confirmationWait is how long a new leader has to confirm the removals that nodes made without one.
const confirmationWait = 20 * second

// A wave is the failures of an incident whose endpoints left the answers together, with each node's removals.
type wave struct {
	span     // of their verdicts
	failures []*failure
	removals []*period
	seenBy   map[string]bool
}

// isPrompt reports whether a removal is that of a node that is believed, and was not catching up.
func (st *story) isPrompt(p *period) bool {
	alone := p.Behind || p.Reason == policy.DepartureIsland
	return !p.Late && (!alone || !st.current.contains(p.Published))
}

// electedAfter returns when a node was next up to date, or forever. It returns 0 if one was at that time.
func (st *story) electedAfter(at int64) int64 {
	switch later := st.current.within(span{at, forever}); {
	case len(later) == 0:
		return forever
	case later[0].From > at:
		return later[0].From
	}
	return 0
}

// waves returns the waves of some of the incident's failures, oldest first. A relapse or an outage begins a new one.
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
			w = &wave{span: span{From: f.Since}, seenBy: map[string]bool{}}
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

// viewsOf returns each node's periods of some failures, and the removals that followed from those. It includes nodes
// that are not believed, because their answers are facts.
func (st *story) viewsOf(failures []*failure) map[*failure][]*period {
	all := span{From: forever}
	byTarget := map[string][]*failure{}
	for _, f := range failures {
		all = span{min(all.From, f.From), max(all.To, f.To)}
		byTarget[f.target] = append(byTarget[f.target], f)
	}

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

	followed := map[view]bool{} // after which the endpoint can only have returned as a last resort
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

// decidedBy returns the latest time of a verdict that only confirms a failure.
func (st *story) decidedBy(f *failure) int64 {
	return max(f.Since+gatherGap, st.electedAfter(f.Since)+confirmationWait)
}

// departuresIn returns those of the departures that the wave's failures caused.
func (w *wave) departuresIn(st *story, d *policy.Departures) (list []policy.Departure) {
	byTarget := map[string]*failure{}
	for _, f := range w.failures {
		byTarget[f.target] = f
	}

	for _, dep := range d.Items {
		f := byTarget[dep.Endpoint]
		at := cmp.Or(nanos(dep.DecidedAt), nanos(dep.PublishedAt))
		if f != nil && isFailover(dep.Cause) && at >= earliest(f.First, f.Since) && at <= min(f.To, st.decidedBy(f)) {
			list = append(list, dep)
		}
	}
	return list
}

// addDepartures adds the removals of the nodes that have no periods of the wave, as release 0.5.0 does not.
func (w *wave) addDepartures(departures []policy.Departure) {
	recorded := maps.Clone(w.seenBy)
	for _, dep := range departures {
		for _, n := range dep.Nodes {
			if !recorded[n.Node] {
				p := &period{
					Services:   []string{dep.Service},
					Targets:    []string{dep.Endpoint},
					LastAnswer: nanos(n.LastAnswer),
					node:       n.Node,
				}
				p.removal = removal{
					Reason:    dep.Cause,
					Index:     n.Index,
					Decided:   nanos(dep.DecidedAt),
					Published: nanos(n.PublishedAt),
					Closes:    nanos(n.ClosesAt),
					TTL:       n.MaxTTL,
					Late:      true, // so that no other node is expected to have made it
				}

				w.removals = append(w.removals, p)
				w.seenBy[n.Node] = true
			}
		}
	}
}

// partOf returns a node's part in the wave, and reports whether it made all the removals. A node that published a verdict
// has also followed all earlier ones.
func (w *wave) partOf(st *story, node string) (part policy.EvacuationNode, complete bool) {
	var reached removal
	var alone [][]string // the services and targets of its removals in island mode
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
