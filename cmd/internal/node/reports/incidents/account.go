package incidents

import (
	"cmp"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// An account is a copy of an incident, with what is needed to describe it. The summary, the timeline and the report are
// all made from an account.
type account struct {
	incident
	story     *story
	directory *directory
	now       int64
	shares    func() map[string]float64 // returns each country's share of the clients
	narrowed  bool                      // a query has left out some of the incident's services

	// causes holds the incident's failures, oldest first. It includes the failures of other incidents that had a part
	// in this incident's effects, such as a standby that was already dead.
	causes []*failure
	lost   regionTargets // the regions that failed as a whole, with their targets
}

// A failure is the time from one target's verdict to its recovery. It joins the periods in which all believed nodes
// recorded that.
type failure struct {
	cause
	span
	target    string
	server    serverRef // the target's server at the time
	machine   *machine  // nil unless the target is an endpoint or an address
	last      *period   // the period that ends last
	relapse   bool      // the target has failed before in this incident
	confirmed bool      // a node that was up to date saw the failure
	foreign   bool      // the failure belongs to another incident
}

// account returns the account of an incident as of the time now.
func (st *story) account(in *incident, now int64, d *directory) *account {
	a := &account{incident: *in, story: st, directory: d, now: now, causes: failuresIn(in.failures)}

	a.shares = func() map[string]float64 { return nil }

	own := map[*period]bool{}
	for _, p := range in.failures {
		own[p] = true
	}

	// Find the failures of other incidents that were among the causes of this incident's effects.
	var others []*period
	for _, p := range st.believed {
		if !p.Needed.overlaps(in.span) || own[p] {
			continue
		}

		caused := func(e *period) bool {
			return p.Needed.overlaps(e.span) && p.overlaps(e.span) && overlap(p.Services, e.Services)
		}
		if slices.ContainsFunc(in.effects, caused) {
			others = append(others, p)
		}
	}

	for _, f := range failuresIn(others) {
		f.foreign = true
		a.causes = append(a.causes, f)
	}
	slices.SortStableFunc(a.causes, func(f, g *failure) int { return cmp.Compare(f.Since, g.Since) })

	a.findMachines()
	a.lost = lostRegions(a.causes)
	return a
}

// failuresIn turns sorted periods into failures. It joins the periods that are about the same failure of a target,
// whether they are its successive parts or several nodes' views.
func failuresIn(periods []*period) (list []*failure) {
	latest := map[string]*failure{}
	for _, p := range periods {
		for _, target := range p.Targets {
			f := latest[target]
			name := p.Servers[target]
			if f != nil && f.server.name != "" && name != "" && name != f.server.name && p.Since != f.Since {
				f = nil // the endpoint has another server, so this is no relapse
			}
			if f == nil || !f.last.isContinuedBy(p) {
				f = &failure{cause: p.cause, span: p.span, target: target, last: p, relapse: f != nil}
				latest[target] = f
				list = append(list, f)
			}
			f.include(p)
		}
	}

	// A pool that fails as a whole for the first time has not relapsed, even if one of its endpoints has.
	firstEnd := map[string]int64{} // by pool, when its first failure as a whole ended
	for _, f := range list {
		if f.Whole {
			pool := poolOf(f.target)
			end, failedBefore := firstEnd[pool]
			f.relapse = f.relapse && failedBefore && end <= f.From
			firstEnd[pool] = earliest(end, f.To)
		}
	}
	return list
}

// include adds another period to the failure. The failure keeps the earliest failed probe and the latest end, and
// counts as unreliable if any period does.
func (f *failure) include(p *period) {
	if p.Code == assess.Unreliable && f.Code != p.Code {
		f.Code = p.Code
		f.Why = p.Why
	}
	if p.From-f.From <= gatherLimit {
		f.Whole = f.Whole || p.Whole
		f.Regional = f.Regional || p.Regional
	}
	if p.First <= f.Since {
		f.First = earliest(f.First, p.First)
	}
	if p.To > f.To || (p.To == f.To && p.Recovered) {
		f.To = p.To
		f.Recovered = p.Recovered
		f.last = p
	}

	f.Why = cmp.Or(f.Why, p.Why)
	f.Rate = max(f.Rate, p.Rate)
	f.server = cmp.Or(f.server, p.server(f.target))
	f.Partly = f.Partly && p.Partly
	f.confirmed = f.confirmed || !p.Behind
}

// state returns the worst state of any service in the incident.
func (in *incident) state() assess.State {
	worst := 0
	for _, p := range in.effects {
		worst = max(worst, gravity(p.State))
	}
	return severity[worst]
}

// services returns the services that were in one of the states, sorted. StateUp stands for all services that the
// failures concerned, whether or not they stayed up.
func (in *incident) services(states ...assess.State) []string {
	var lists [][]string
	for _, p := range slices.Concat(in.effects, in.failures) {
		if (p.Kind == kindEffect && slices.Contains(states, p.State)) ||
			(p.Kind == kindFailure && slices.Contains(states, assess.StateUp)) {
			lists = append(lists, p.Services)
		}
	}
	return union(lists)
}

// changes returns the revisions that may have caused the incident: the oldest, up to maxNamed.
func (in *incident) changes() (list []revision) {
	for _, p := range slices.Concat(in.effects, in.failures) {
		list = append(list, p.Changes...)
	}

	list = sortedChanges(list)
	return list[:min(len(list), maxNamed)]
}

// placesOf returns the sorted targets of some failures. A pool that failed as a whole stands for its endpoints, and an
// endpoint for its addresses.
func placesOf(failures []*failure) (list []string) {
	for _, f := range failures {
		list = append(list, withoutAddress(f.place(f.target)))
	}
	return sortedSet(list)
}

// isOpen reports whether the incident still lasts.
func (in *incident) isOpen() bool { return in.To == forever }

// elapsed returns the part of a span that has passed.
func (a *account) elapsed(s span) span { return span{s.From, max(s.From, min(s.To, a.now))} }

// witnesses returns the nodes that recorded the incident's failures, sorted. If it has no failures, they are the nodes
// that recorded anything about its services at the time.
func (a *account) witnesses() (nodes []string) {
	for _, p := range a.failures {
		nodes = append(nodes, p.node)
	}

	if len(nodes) == 0 {
		for _, p := range a.story.recorded {
			sharesService := func(e *period) bool { return overlap(p.Services, e.Services) }
			if p.overlaps(a.span) && slices.ContainsFunc(a.effects, sharesService) {
				nodes = append(nodes, p.node)
			}
		}
	}
	return sortedSet(nodes)
}

// unconfirmed returns the parts of the incident in which no node was up to date.
func (a *account) unconfirmed() spans {
	known := append(a.story.current.within(a.span), a.story.earlier.within(a.span)...)
	for _, p := range slices.Concat(a.failures, a.effects) {
		if p.Incident != "" && !p.Partial {
			known = append(known, p.span)
		}
	}
	return unite(known).gapsIn(a.elapsed(a.span))
}

// isCut reports whether the incident may have begun before its record does, or lasted beyond it, because no node was
// recording just before or after.
func (a *account) isCut() bool {
	watched := func(at int64) bool {
		return slices.ContainsFunc(slices.Collect(maps.Values(a.story.running)), func(set spans) bool {
			return set.contains(at)
		})
	}

	return slices.ContainsFunc(slices.Concat(a.failures, a.effects), func(p *period) bool {
		older := p.Incident == "" && p.Since != 0 && p.Since < a.From-skew && !watched(a.From-skew)
		return older || (p.Cut && p.To == a.To && !watched(a.To))
	})
}

// clusters groups failures so that each group can be told in one sentence. The failures of a group are of different
// targets, have the same code, error and region, and are all relapses or all not. Their times, as timeOf gives them,
// are within gatherGap of the first. Failures whose time is 0 are left out. Once there are maxSentences/2 kinds of
// group, further errors and regions are not told apart.
func clusters(failures []*failure, timeOf func(*failure) int64) (list [][]*failure) {
	type key struct {
		code        assess.Code
		why, region string
		relapse     bool
	}

	// latest holds the index of the newest group of each kind. lastCluster holds, by target, the index of its last
	// group plus one.
	latest := map[key]int{}
	lastCluster := map[string]int{}

	byTime := func(f, g *failure) int { return cmp.Compare(timeOf(f), timeOf(g)) }
	for _, f := range slices.SortedStableFunc(slices.Values(failures), byTime) {
		if timeOf(f) == 0 {
			continue
		}

		k := key{f.Code, f.Why, f.Region, f.relapse}
		if _, ok := latest[k]; !ok && len(latest) >= maxSentences/2 {
			k.why = ""
			k.region = ""
		}

		i, ok := latest[k]
		if !ok || timeOf(f)-timeOf(list[i][0]) > gatherGap || lastCluster[f.target] == i+1 {
			i = len(list)
			list = append(list, nil)
		}

		list[i] = append(list[i], f)
		latest[k] = i
		lastCluster[f.target] = i + 1
	}
	return list
}

// A phase gathers like effects that began and ended at about the same times, so that one sentence can tell them. Its
// period has all their services, and reaches from the first start to the last end.
type phase struct {
	period
	parts     []*period // the effects
	lastBegan int64     // when the last of them began
	uneven    bool      // some of them were shorter than the phase
}

// withMoves keeps the whole effect. It is one of three functions that reduce an effect to what the effects in a phase
// must have in common. Each ignores more than the one before, and so gives fewer phases.
func withMoves(e effect) effect { return e }

// withoutMoves ignores where the clients went.
func withoutMoves(e effect) effect {
	e.Moves = ""
	return e
}

// withoutDetails also ignores the target that a control kept out.
func withoutDetails(e effect) effect {
	e.Held = ""
	return withoutMoves(e)
}

// notableEffects returns the effects without the momentary fallbacks just before or after a lasting effect. Those occur
// while places fail or recover one after another, and would only clutter the text.
func (a *account) notableEffects() []*period {
	lasting := map[string]spans{} // by service
	for _, p := range a.effects {
		if p.length() <= skew {
			continue
		}
		for _, service := range p.Services {
			lasting[service] = append(lasting[service], p.span)
		}
	}

	return slices.DeleteFunc(slices.Clone(a.effects), func(p *period) bool {
		alone := func(service string) bool { return len(lasting[service].within(p.widened(skew))) == 0 }
		return p.length() <= skew && !fails(p.State) && !slices.ContainsFunc(p.Services, alone)
	})
}

// mainPhases is like phasesOf, but returns at most limit phases. If there are more, it first gathers the effects more
// coarsely. If that is not enough, it keeps the first phase and the gravest and longest of the others, and returns how
// many it has omitted.
func mainPhases(
	effects []*period, tolerance int64, common func(effect) effect, limit int,
) (list []*phase, omitted int) {
	list = phasesOf(effects, tolerance, common)
	if len(list) > limit {
		list = phasesOf(effects, gatherLimit, common)
	}
	if len(list) > limit {
		list = phasesOf(effects, gatherLimit, withoutDetails)
	}
	if len(list) <= limit {
		return list, 0
	}

	slices.SortStableFunc(list[1:], func(p, q *phase) int {
		return cmp.Or(cmp.Compare(gravity(q.State), gravity(p.State)), cmp.Compare(q.length(), p.length()))
	})
	slices.SortStableFunc(list[:limit], func(p, q *phase) int { return cmp.Compare(p.From, q.From) })
	return list[:limit], len(list) - limit
}

// phasesOf gathers sorted effects into phases. Effects share a phase if they overlap, if their starts and their ends
// differ by no more than tolerance, and if common reduces them to the same value.
func phasesOf(effects []*period, tolerance int64, common func(effect) effect) (list []*phase) {
	recent := map[effect][]*phase{}
	for _, p := range effects {
		e := common(p.effect)
		recent[e] = slices.DeleteFunc(recent[e], func(ph *phase) bool {
			return p.From-ph.From > tolerance || p.From >= ph.To
		})

		i := slices.IndexFunc(recent[e], func(ph *phase) bool { return max(p.To-ph.To, ph.To-p.To) <= tolerance })
		if i < 0 {
			i = len(recent[e])
			recent[e] = append(recent[e], &phase{facts: p.facts})
			list = append(list, recent[e][i])
		}

		ph := recent[e][i]
		ph.uneven = ph.uneven || p.From-ph.From > second || max(p.To-ph.To, ph.To-p.To) > second
		ph.effect = e
		ph.To = max(ph.To, p.To)
		ph.lastBegan = p.From
		ph.parts = append(ph.parts, p)
		ph.Services = append(ph.Services, p.Services...)
	}

	for _, ph := range list {
		ph.Services = sortedSet(ph.Services)
	}
	return list
}
