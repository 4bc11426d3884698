package incidents

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"
)

// A story is the history that the periods of all nodes add up to. Its lists of periods and incidents are sorted by
// time.
type story struct {
	running  map[string]spans   // by node, when it was recording
	behind   map[string][]span  // by node, when it was recording but behind, in any order
	contacts map[string][]int64 // by node, its last observation before each loss, in any order
	current  spans              // when some node was up to date
	earlier  spans              // when some node was up to date under release 0.5.0
	measured spans              // when some node was recording periods, so that the cost of failovers is known

	recorded  []*period   // all periods, as their nodes saw them
	believed  []*period   // the periods that count, with one effect on each service at each moment
	incidents []*incident // the believed periods, grouped

	logs []*actionLog // in any order

	// reported says for each incident whether it is known to need no further report. It saves Reports the work of
	// looking again, and is the only field that changes after the merge.
	reported []atomic.Bool
}

// merge makes one story of the segments of all nodes. For each moment it believes the nodes that were up to date, or if
// none was, all nodes that were running. until says, by the name of a head, up to when its open periods are known to
// have lasted. The result does not depend on the order of the segments.
func merge(segments []*segment, until map[string]int64) *story {
	st := &story{running: map[string]spans{}, behind: map[string][]span{}, contacts: map[string][]int64{}}
	var complete []span // the incidents that release 0.5.0 saw while it was up to date
	var earlier []span  // when a node of that release was up to date
	for _, seg := range segments {
		if seg.Actions != nil {
			st.logs = append(st.logs, seg.Actions)
		}

		end := forever
		if seg.Head != nil {
			end = max(seg.Head.Until, until[seg.Name])
			st.addWatches(seg, end)
			earlier = append(earlier, seg.Head.Earlier...)
		}

		for _, stored := range seg.Periods {
			p := *stored
			p.node = seg.Node
			if p.To > end {
				p.To = max(end, p.From+1)
				p.Cut = true
			}
			if p.Incident != "" && !p.Partial {
				complete = append(complete, p.span)
			}
			st.recorded = append(st.recorded, &p)
		}
	}

	st.current = unite(st.current)
	st.measured = unite(st.measured)
	slices.SortFunc(st.recorded, comparePeriods)

	// Decide what to believe. A period of a node that was behind counts only where no node was up to date. A period
	// from release 0.5.0, which has an Incident, gives way to up-to-date nodes of later releases.
	confirmed := unite(append(complete, st.current...))
	st.earlier = unite(earlier)
	watched := unite(append(earlier, confirmed...))
	for _, p := range st.recorded {
		switch {
		case p.Behind && p.Incident == "":
			st.believed = append(st.believed, p.outside(watched)...)
		case p.Behind:
			st.believed = append(st.believed, p.outside(confirmed)...)
		// The period has no breaks, so it can be cut to the times that no other node covers.
		case p.Incident != "" && (p.Lasted == 0 || p.Lasted >= p.length()-skew):
			st.believed = append(st.believed, p.outside(st.current)...)
		case p.Incident == "", len(st.current.gapsIn(p.span)) > 0:
			st.believed = append(st.believed, p)
		}
	}

	st.believed = gravest(st.believed)
	st.incidents = group(st.believed)
	st.reported = make([]atomic.Bool, len(st.incidents))
	return st
}

// addWatches adds the watches and contacts of a head segment to the story. The last watch lasted until end.
func (st *story) addWatches(seg *segment, end int64) {
	for i, w := range seg.Head.Watches {
		if i == len(seg.Head.Watches)-1 {
			w.To = end
		}
		if w.Behind {
			st.behind[seg.Node] = append(st.behind[seg.Node], w.span)
		} else {
			st.current = append(st.current, w.span)
		}

		st.running[seg.Node] = append(st.running[seg.Node], w.span)
		// The log of states is saved at other moments than the head, so it may reach a little beyond the watch.
		st.measured = append(st.measured, span{w.From - int64(time.Millisecond), w.To + saveInterval})
	}
	st.running[seg.Node] = unite(st.running[seg.Node])

	for _, c := range seg.Head.Contacts {
		st.contacts[c.Node] = append(st.contacts[c.Node], c.At)
	}
}

// outside returns copies of the period for the parts of its time that are not in a set. Only a part with the period's
// own start keeps Onset, and only a part with its end keeps Recovered.
func (p *period) outside(set spans) (parts []*period) {
	for _, s := range set.gapsIn(p.span) {
		part := *p
		part.span = s
		part.Lasted = min(p.Lasted, s.length())
		part.Onset = p.Onset && s.From == p.From
		part.Recovered = p.Recovered && s.To == p.To
		parts = append(parts, &part)
	}
	return parts
}

// gravest returns the periods sorted, with the nodes' overlapping effects reduced to the gravest effect on each service
// at each moment. Periods of other kinds are kept as they are. It reorders its argument.
func gravest(periods []*period) (list []*period) {
	slices.SortFunc(periods, comparePeriods)

	// summed holds the effects from release 0.5.0, which cannot be compared moment by moment.
	var summed []*period
	byService := map[string][]*period{}
	for _, p := range periods {
		switch {
		case p.Kind != kindEffect:
			list = append(list, p)
		case p.Incident != "":
			summed = append(summed, p)
		default:
			for _, service := range p.Services {
				byService[service] = append(byService[service], p)
			}
		}
	}

	// Services with the same stretch share one period again.
	alike := map[stretch]*period{}
	for _, service := range slices.Sorted(maps.Keys(byService)) {
		for _, s := range stretchesOf(byService[service]) {
			if alike[s] == nil {
				alike[s] = &period{
					Kind: kindEffect, span: s.span, Cut: s.cut, effect: s.first.effect,
					Changes: s.first.Changes,
				}
				list = append(list, alike[s])
			}
			alike[s].Services = append(alike[s].Services, service)
		}
	}

	list = append(list, withoutRepeats(summed)...)
	slices.SortFunc(list, comparePeriods)
	return list
}

// A stretch is an unbroken time in which a service had one effect.
type stretch struct {
	span
	first *period // the period with which the stretch began, which supplies the effect
	cut   bool    // see facts.Cut
}

// stretchesOf takes the sorted effects on one service, which may overlap, and returns stretches that do not. At each
// moment the gravest effect wins, and among equally grave ones, the one that began last.
func stretchesOf(effects []*period) (list []stretch) {
	var active []*period
	for at := int64(0); len(effects)+len(active) > 0; {
		if len(active) == 0 {
			at = effects[0].From
		}
		for ; len(effects) > 0 && effects[0].From <= at; effects = effects[1:] {
			active = append(active, effects[0])
		}

		winner := active[0]
		for _, p := range active {
			if gravity(p.State) >= gravity(winner.State) {
				winner = p
			}
		}

		end := winner.To
		if len(effects) > 0 {
			end = min(end, effects[0].From)
		}

		cut := winner.Cut && end == winner.To
		if last := len(list) - 1; last >= 0 && list[last].To == at && list[last].first.effect == winner.effect {
			list[last].To = end
			list[last].cut = cut
		} else {
			list = append(list, stretch{span{at, end}, winner, cut})
		}

		at = end
		active = slices.DeleteFunc(active, func(p *period) bool { return p.To <= at })
	}
	return list
}
