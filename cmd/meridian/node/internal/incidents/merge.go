package incidents

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"
)

// A story is the history that the periods of all nodes add up to. Its lists are sorted by time.
type story struct {
	running  map[string]spans   // by node
	behind   map[string][]span  // by node, in any order
	contacts map[string][]int64 // likewise
	current  spans              // when some node was up to date
	earlier  spans              // when one was under release 0.5.0
	measured spans              // when some node was recording periods

	recorded  []*period // all, as their nodes saw them
	believed  []*period
	incidents []*incident

	reported []atomic.Bool // for each incident, whether it is known to need no further report
}

// merge merges segments by time. For each moment it believes the nodes that were up to date, or if none was, those that were
// running. until says, by head, how long its open periods are known to have lasted.
func merge(segments []*segment, until map[string]int64) *story {
	st := &story{running: map[string]spans{}, behind: map[string][]span{}, contacts: map[string][]int64{}}
	var complete []span // the incidents that release 0.5.0 saw while it was up to date
	var earlier []span  // when it was up to date
	for _, seg := range segments {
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

	confirmed := unite(append(complete, st.current...))
	st.earlier = unite(earlier)
	watched := unite(append(earlier, confirmed...))
	for _, p := range st.recorded {
		switch {
		case p.Behind && p.Incident == "":
			st.believed = append(st.believed, p.outside(watched)...)
		case p.Behind:
			st.believed = append(st.believed, p.outside(confirmed)...)
		case p.Incident != "" && (p.Lasted == 0 || p.Lasted >= p.length()-skew): // it has no breaks, so it can be cut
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

// addWatches adds the watches in a head, the last of which lasted until end, and its contacts.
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
		st.measured = append(st.measured, span{w.From - int64(time.Millisecond), w.To + saveInterval}) // states are saved at other times
	}
	st.running[seg.Node] = unite(st.running[seg.Node])

	for _, c := range seg.Head.Contacts {
		st.contacts[c.Node] = append(st.contacts[c.Node], c.At)
	}
}

// outside returns the parts of a period that are not in a set.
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

// gravest returns the periods in order, with only the gravest effect on each service at each moment.
func gravest(periods []*period) (list []*period) {
	slices.SortFunc(periods, comparePeriods)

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

	alike := map[stretch]*period{}
	for _, service := range slices.Sorted(maps.Keys(byService)) {
		for _, s := range stretchesOf(byService[service]) {
			if alike[s] == nil {
				alike[s] = &period{
					facts:   facts{Kind: kindEffect, span: s.span, Cut: s.cut, effect: s.first.effect},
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
	first *period
	cut   bool
}

// stretchesOf returns the gravest of one service's sorted effects at each moment. Among equals, the newest wins.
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
