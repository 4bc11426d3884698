package incidents

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxNamed     = 3   // the most names in a sentence, before it counts the rest
	maxSentences = 20  // the most sentences of a summary about causes, and the most about effects
	maxListed    = 100 // the most items in a list of the API
	maxHeadline  = 50  // the bytes beyond which a headline counts instead of naming
)

// render returns the incident in its API form, without the effects and details that a list of incidents omits.
func (a *account) render() api.Incident {
	services := a.services(severity...)
	v := api.Incident{
		Id:           a.id,
		Nodes:        a.witnesses(),
		Title:        a.title(),
		Headline:     a.headline(),
		State:        string(a.state()),
		Notes:        a.notes(),
		Began:        clockTime(a.From),
		Duration:     seconds(a.elapsed(a.span).length()),
		Services:     firstListed(services),
		ServiceCount: len(services),
		Targets:      firstListed(placesOf(a.causes)),
	}

	v.Node = cmp.Or(v.Nodes...)
	v.Partial = len(v.Notes) > 0
	v.Summary = append(a.summary(&v), v.Notes...)
	if !a.isOpen() {
		v.Ended = clockTime(a.To)
	}
	return v
}

// renderEffects returns the incident's phases in their API form. If some services stayed up, a phase for them comes
// first.
func (a *account) renderEffects() (list []api.IncidentEffect) {
	phases, _ := mainPhases(a.effects, second, withMoves, maxEvents)
	if stayed := a.stayedUp(); len(stayed) > 0 {
		up := period{span: a.span, State: assess.StateUp, Services: stayed}
		phases = slices.Insert(phases, 0, &phase{period: up})
	}

	for _, p := range phases {
		s := a.elapsed(p.span)
		list = append(list, api.IncidentEffect{
			State:        string(p.State),
			Began:        clockTime(s.From),
			Until:        clockTime(s.To),
			Duration:     seconds(cmp.Or(p.Lasted, s.length())),
			Services:     firstListed(p.Services),
			ServiceCount: len(p.Services),
			Moves:        a.moved(&p.period),
		})
	}
	return list
}

// firstListed returns a copy of the first maxListed items. It never returns nil, which JSON would encode as null.
func firstListed[T any](list []T) []T { return append([]T{}, list[:min(len(list), maxListed)]...) }

// stayedUp returns the services that the failures concerned, but whose clients stayed in their pools. It leaves out
// services that another incident was already affecting when this one began.
func (a *account) stayedUp() []string {
	var lists [][]string
	for _, p := range a.story.believed {
		if p.Kind == kindEffect && p.From <= a.From && a.From < p.To {
			lists = append(lists, p.Services)
		}
	}

	for _, p := range a.failures {
		// Clients leave a pool that fails as a whole, even if that was too brief for an effect to be observed.
		if p.Whole {
			lists = append(lists, p.Services)
		}
	}

	moved := union(append(lists, a.services(severity[1:]...)))
	return slices.DeleteFunc(a.services(assess.StateUp), func(service string) bool { return has(moved, service) })
}

// mainCauses returns the failures that were among the causes of an effect, or all failures if none was. Release 0.5.0
// did not record that, so its failures always count.
func (a *account) mainCauses() []*failure {
	spare := func(f *failure) bool { return f.Needed.From == 0 && f.last.Needed.From == 0 && f.last.Incident == "" }
	if list := slices.DeleteFunc(slices.Clone(a.causes), spare); len(list) > 0 {
		return list
	}
	return a.causes
}

// headline says in a few words what was worst: which services were down or had errors, or else what failed.
func (a *account) headline() string {
	state := a.state()
	causes := a.mainCauses()
	if services := a.services(state); fails(state) || len(causes) == 0 {
		text := stateText(services, state)
		if len(text) > maxHeadline && len(services) > 1 {
			return fmt.Sprint(len(services), " services", strings.TrimPrefix(text, join(services)))
		}
		return text
	}

	text := capitalize(subject(causes)) + " " + verbOf(causes)
	if servers := len(a.machines()); len(text) > maxHeadline && servers > 1 {
		return fmt.Sprint(servers, " servers ", verbOf(a.causes))
	}
	return text
}

// title says in one line what failed, and the worst that it did to clients.
func (a *account) title() string {
	state := a.state()
	causes := a.mainCauses()
	services := a.services(state)

	outcome := stateText(services, state)
	if places := destinations(a.mainMoves()); state == assess.StateFallback && len(places) > 0 {
		outcome = fmt.Sprintf("clients of %s went to %s", join(services), join(places))
	}

	switch {
	case len(causes) == 0:
		return outcome
	case fails(state):
		return fmt.Sprintf("%s: %s %s", outcome, subject(causes), verbOf(causes))
	}
	return fmt.Sprintf("%s %s; %s", capitalize(subject(causes)), verbOf(causes), outcome)
}

// summary returns the sentences for a post-mortem: the causes, their effects, the duration, and the revisions that may
// be to blame. v is the incident as rendered so far.
func (a *account) summary(v *api.Incident) (list []string) {
	verdicts := clusters(a.causes, func(f *failure) int64 { return f.Since })
	for _, c := range verdicts[:min(len(verdicts), maxSentences)] {
		list = append(list, a.causeText(c, " "+a.whenText(c[0].Since, c[len(c)-1].Since)))
	}
	if more := len(verdicts) - maxSentences; more > 0 {
		last := verdicts[len(verdicts)-1][0].Since
		list = append(list, fmt.Sprintf("Later failures are left out (%d), the last at %s", more, a.timeText(last)))
	}

	phases, omitted := mainPhases(a.notableEffects(), gatherGap, withMoves, maxSentences)
	for _, p := range phases {
		when := "From " + a.timeText(p.From)
		if p.lastBegan-p.From > second {
			when = "Starting " + a.whenText(p.From, p.lastBegan)
		}
		list = append(list, when+", "+a.effectText(p, moveTexts(a.moved(&p.period))))
	}
	if omitted > 0 {
		list = append(list, fmt.Sprintf("Milder or shorter periods are left out (%d)", omitted))
	}
	if stayed := a.stayedUp(); len(stayed) > 0 {
		list = append(list, a.stayedText(stayed))
	}

	list = append(list, a.durationText(v.Partial))
	if slices.ContainsFunc(a.causes, func(f *failure) bool { return f.Code == assess.Down }) {
		list = append(list,
			"Clients may also have had errors before the failure was detected, and until their cached answers expired")
	}

	changes := a.changes()
	for _, c := range changes {
		list = append(list, c.Text)
	}
	// Suspects are sought only for the first few targets and services, so a larger incident may have had one.
	if len(changes) == 0 && len(v.Targets) <= maxNamed && v.ServiceCount <= maxNamed && !a.narrowed {
		list = append(list, "No recent change to Meridian's configuration looks related")
	}

	for i := range list {
		list[i] = sentence(list[i])
	}
	return list
}

// notes returns sentences about what is uncertain, because no node was up to date or recording at some time.
func (a *account) notes() (list []string) {
	if a.overruled {
		return []string{
			join(a.witnesses()) + " recorded this while cut off. The nodes that were up to date did not see it.",
		}
	}

	if gaps := a.unconfirmed(); len(gaps) > 0 {
		var running []string
		for node, set := range a.story.running {
			if gaps.without(set).length() < gaps.length()-min(skew, gaps.length()/2) {
				running = append(running, node)
			}
		}

		text := fmt.Sprintf("For %s of the time from %s, ", lengthText(gaps.length()), a.timeText(gaps[0].From))
		switch {
		case len(running) > 0:
			text += "no node was up to date. What is known of that time comes from " + join(sortedSet(running)) +
				", cut off or without a leader."
		case slices.ContainsFunc(slices.Concat(a.failures, a.effects), func(p *period) bool { return p.Partial }):
			text += "the record may be incomplete."
		default:
			text += "every node was stopped, or its record is lost."
		}
		list = append(list, text)
	}

	if a.isCut() {
		list = append(list, "No node has a record of the time just before or after it, so it may have lasted longer.")
	}
	return list
}

// causeText returns a sentence about one cluster of failures: what happened to the targets, when, and why if they all
// have the same error. when is "" or begins with a space.
func (a *account) causeText(c []*failure, when string) string {
	text := capitalize(a.exactSubject(c)) + " " + verbOf(c)
	if c[0].relapse {
		text += " again"
	}
	if c[0].Why == "" || slices.ContainsFunc(c, func(f *failure) bool { return f.Why != c[0].Why }) {
		return text + when
	}
	return text + when + ": " + c[0].Why
}

// stayedText says that some services stayed up, and what took over their clients.
func (a *account) stayedText(services []string) string {
	if slices.ContainsFunc(a.causes, func(f *failure) bool { return withoutAddress(f.target) != f.target }) {
		return stateText(services, assess.StateUp) + ": other addresses worked"
	}
	return stateText(services, assess.StateUp) + ": clients went to other servers of the same pool"
}

// durationText says when the incident began and how long it lasted. If the record is partial, the duration is a lower
// bound.
func (a *account) durationText(partial bool) string {
	began := clockTime(a.From).Format(time.DateTime + " UTC")
	lasted := lengthText(a.elapsed(a.span).length())

	switch {
	case a.isOpen():
		return fmt.Sprintf("The incident began at %s, and had not ended %s later", began, lasted)
	case partial:
		lasted = "at least " + lasted
	}

	text := fmt.Sprintf("The incident began at %s and lasted %s, until %s", began, lasted, a.timeText(a.To))
	if a.endedUnrepaired() {
		text += ", when what had failed was out of service but had not recovered"
	}
	return text
}

// effectText says which clients a phase affected, what became of them and for how long. moved holds the clauses about
// where they went.
func (a *account) effectText(e *phase, moved []string) string {
	var details []string
	if e.Outage != "" {
		details = append(details, cmp.Or(e.Clients, "clients")+" "+cmp.Or(e.Outage.Kind().Past, string(e.Outage)))
	} else if e.State == assess.StateDegraded {
		details = append(details, "some clients were still sent to servers that were failing or overloaded")
	}
	if e.Held != "" && e.State == assess.StateDown {
		details = append(details, a.directory.name(e.Held, e.From)+" worked, but was drained or forced down")
	}

	details = append(details, moved...)

	lasted := lengthText(cmp.Or(e.Lasted, a.elapsed(e.span).length()))
	switch {
	case e.To == forever:
		lasted += " so far"
	case e.Partial, e.Cut && !a.story.current.contains(e.To):
		lasted = "at least " + lasted
	case e.uneven, e.Incident != "" && (len(e.Services) > 1 || a.narrowed):
		lasted = "up to " + lasted
	case e.State == assess.StateFallback && e.To >= a.To-second && a.endedUnrepaired():
		lasted += " before what had failed was taken out of service"
	}
	if e.Lasted != 0 && e.Lasted < e.length()-skew {
		lasted += " in all, with breaks, until " + a.timeText(e.To)
	}

	text := stateText(e.Services, e.State) + " for " + lasted
	if len(details) == 0 {
		return text
	}
	return text + ": " + strings.Join(details, "; ")
}
