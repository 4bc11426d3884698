package incidents

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxEvents = 200 // the most events in a timeline
	maxLinked = 10  // the most targets that an event links to
)

// event returns an event of the timeline, with its text as a sentence.
func event(at int64, kind, text string, targets ...string) api.IncidentEvent {
	return api.IncidentEvent{
		At:      clockTime(at),
		Kind:    kind,
		Text:    sentence(text),
		Targets: targets[:min(len(targets), maxLinked)],
	}
}

// timeline returns up to maxEvents events of the incident, in order. What operators did has up to half of those, and any
// that the others leave.
func (a *account) timeline(s *policy.State) []api.IncidentEvent {
	const reserved = maxNamed + 2 // for the suspect revisions, the note on omitted actions, and the end

	list := slices.Concat(a.nodeEvents(), a.failureEvents(), a.effectEvents(), a.answerEvents(), a.failoverEvents(s))
	list = append(a.operatorEvents(s, max(maxEvents/2, maxEvents-len(list)-reserved)), list...)
	slices.SortStableFunc(list, func(x, y api.IncidentEvent) int { return x.At.Compare(y.At) })
	if !a.isOpen() && !a.isCut() {
		list = a.withEnd(s, list)
	}
	return withoutMiddle(list)
}

// withoutMiddle shortens sorted events to maxEvents. One event replaces those in the middle, apart from operators' actions
// if the others suffice.
func withoutMiddle(list []api.IncidentEvent) (short []api.IncidentEvent) {
	if len(list) <= maxEvents {
		return list
	}

	var all, others []int
	for i, e := range list {
		all = append(all, i)
		if e.Kind != "operator" && e.Kind != "omitted" {
			others = append(others, i)
		}
	}

	n := len(list) - maxEvents + 1
	if len(others) < n {
		others = all
	}

	left := others[(len(others)-n+1)/2:][:n]
	for i, e := range list {
		if i == left[0] {
			short = append(short, event(units.Nanos(e.At), "omitted", fmt.Sprintf("%d events are left out", n)))
		} else if _, isLeft := slices.BinarySearch(left, i); !isLeft {
			short = append(short, e)
		}
	}
	return short
}

// withEnd adds the end of the incident to its sorted events. If nothing was repaired, the end comes after all that happened
// before a recovery, so that the last line of an outage that lasts says so.
func (a *account) withEnd(s *policy.State, list []api.IncidentEvent) []api.IncidentEvent {
	unrepaired := a.endedUnrepaired()
	i := slices.IndexFunc(list, func(e api.IncidentEvent) bool {
		return units.Nanos(e.At) > a.To && (!unrepaired || e.Kind == "recovery")
	})
	if i < 0 {
		i = len(list)
	}

	at, when := a.To, ""
	if i > 0 {
		at = max(at, units.Nanos(list[i-1].At))
	}
	if at-a.To >= second {
		when = " at " + a.timeText(a.To)
	}
	return slices.Insert(list, i, event(at, "end", a.endText(s, when)))
}

// failureEvents returns the events for the first failed probes, the verdicts and the recoveries.
func (a *account) failureEvents() (list []api.IncidentEvent) {
	for _, c := range clusters(a.causes, func(f *failure) int64 { return f.Since }) {
		var first int64
		for _, f := range c {
			first = earliest(first, f.First)
		}
		if first != 0 {
			text := "The first probe of " + a.exactSubject(c) + " failed"
			list = append(list, event(first, "probe", text, placesOf(c)...))
		}

		e := event(c[0].Since, "verdict", a.causeText(c, ""), placesOf(c)...)
		if c[0].relapse {
			e.Kind = "relapse"
		}
		list = append(list, e)
	}

	// Recoveries are clustered by time alone, so these copies leave out the causes.
	var recovered []*failure
	for _, f := range a.causes {
		if f.Recovered {
			recovered = append(recovered, &failure{target: f.target, machine: f.machine, span: f.span})
		}
	}
	for _, c := range clusters(recovered, func(f *failure) int64 { return f.To }) {
		text := capitalize(a.exactSubject(c)) + " recovered"
		list = append(list, event(c[len(c)-1].To, "recovery", text, placesOf(c)...))
	}
	return list
}

// effectEvents returns the events that say what became of the clients: one for each phase, and one for the services
// that stayed up.
func (a *account) effectEvents() (list []api.IncidentEvent) {
	add := func(at int64, state assess.State, text string, services []string) {
		e := event(at, "effect", text)
		e.State = string(state)
		for _, service := range services[:min(len(services), maxLinked)] {
			e.Targets = append(e.Targets, "service/"+service)
		}
		list = append(list, e)
	}

	phases, _ := mainPhases(a.notableEffects(), gatherGap, withoutMoves, maxEvents/4)
	for _, p := range phases {
		var moved []string
		if places := destinations(a.moved(p.parts...)); len(places) > 0 {
			moved = []string{"clients went to " + join(places)}
		}
		add(p.From, p.State, a.effectText(p, moved), p.Services)
	}
	if stayed := a.stayedUp(); len(stayed) > 0 {
		add(a.From, assess.StateUp, a.stayedText(stayed), stayed)
	}
	return list
}

// answerEvents returns the events for when each wave's endpoints left the answers, and when the earlier answers expired
// from caches. It leaves out the expiry if that is yet to come, or if the endpoints had recovered by then.
func (a *account) answerEvents() (list []api.IncidentEvent) {
	for _, w := range a.waves(a.causes) {
		var published, closes, recovered int64
		var nodes []string
		var services [][]string
		for _, p := range w.removals {
			if a.story.isPrompt(p) {
				published = max(published, p.Published)
				closes = max(closes, p.Closes)
				nodes = append(nodes, p.node)
				services = append(services, p.Services)
			}
		}
		for _, f := range w.failures {
			recovered = max(recovered, f.To)
		}

		// If nothing else worked, the endpoints returned to the answers at once, as a last resort.
		if a.wereDown(union(services), span{published, published + second}) {
			continue
		}

		what := subject(w.failures)
		targets := placesOf(w.failures)
		text := fmt.Sprintf("%s left the answers of %s", capitalize(what), joinKind("node", sortedSet(nodes)))
		list = append(list, event(published, "answers", text, targets...))
		if closes <= min(a.now, recovered) {
			expired := "The earlier answers with " + what + " expired from caches"
			list = append(list, event(closes, "caches", expired, targets...))
		}
	}
	return list
}

// wereDown reports whether each of the services had no working endpoint at some time in a span.
func (a *account) wereDown(services []string, s span) bool {
	var lists [][]string
	for _, p := range a.effects {
		if p.Outage == assess.NothingWorks && p.overlaps(s) {
			lists = append(lists, p.Services)
		}
	}

	down := union(lists)
	return !slices.ContainsFunc(services, func(service string) bool { return !has(down, service) })
}
