package incidents

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

const (
	// New failures are one incident if each begins within gatherGap of the previous one, and within gatherLimit of the
	// first.
	gatherGap   = 10 * second
	gatherLimit = minute
	// relapseWindow is how soon after a recovery new trouble continues the same incident. unreliableWindow takes its
	// place for unreliable endpoints, because probes take longer to find such an endpoint failing again.
	relapseWindow    = minute
	unreliableWindow = 5 * minute
)

// An incident is the failures that belong together, and their effects. It is computed from the believed periods, and
// never stored. Its To is forever while it lasts.
type incident struct {
	id string
	span
	failures []*period // of kindFailure, from every believed node
	effects  []*period // of kindEffect

	// overruled is set if only nodes that were cut off saw the incident, while others were up to date. Such an incident
	// is not listed, but story.withID still finds it.
	overruled bool
}

// A link remembers the latest period of a service or target, and the incident to which that period went.
type link struct {
	to *incident
	*period
}

// A grouping sorts periods into incidents, in order of time. It alone decides which periods form an incident. Waves,
// clusters and phases only subdivide an incident, to describe it.
type grouping struct {
	incidents  []*incident
	targets    map[string]link      // by target, its latest failure
	services   map[string]link      // by service, its latest effect
	causes     map[string]link      // by service, the latest failure that concerned it
	unreliable map[string]link      // by pool, the unreliable server that affected clients last
	labelled   map[string]*incident // by the IDs that release 0.5.0 gave them

	wave     span      // from the first to the last start of the latest failures that began together
	gathered *incident // the incident of those failures; nil if they are all relapses of earlier incidents
}

// group returns the incidents of sorted periods, oldest first. Incidents that would have the same ID get a suffix.
func group(periods []*period) []*incident {
	g := &grouping{
		targets:    map[string]link{},
		services:   map[string]link{},
		causes:     map[string]link{},
		unreliable: map[string]link{},
		labelled:   map[string]*incident{},
	}

	for i, p := range periods {
		switch p.Kind {
		case kindFailure:
			g.addFailure(p, periods[i:])
		case kindEffect:
			g.addEffect(p)
		}
	}

	taken := map[string]int{}
	for _, in := range g.incidents {
		in.setEnd()
		if taken[in.id]++; taken[in.id] > 1 {
			in.id = fmt.Sprint(in.id, "-", taken[in.id])
		}
	}
	return g.incidents
}

// idLayout formats the start of an incident as its ID.
const idLayout = "i20060102-150405"

// incidentID returns the ID of an incident that begins with the period.
func (p *period) incidentID() string { return cmp.Or(p.Incident, clockTime(p.From).Format(idLayout)) }

// joinsWave reports whether trouble that begins at a time is close enough to a wave of failures to be part of it. wave
// reaches from the start of the first failure to the start of the last.
func joinsWave(wave span, at int64) bool {
	return at-wave.To <= gatherGap && at-wave.From <= gatherLimit
}

// gather returns the incident for a period that continues no earlier trouble. That is the incident of the current wave
// if the period joins the wave, and otherwise a new incident.
func (g *grouping) gather(p *period) *incident {
	if g.gathered == nil || !joinsWave(g.wave, p.From) {
		g.wave.From = p.From
		g.gathered = &incident{id: p.incidentID(), From: p.From}
		g.incidents = append(g.incidents, g.gathered)
	}

	g.wave.To = p.From
	return g.gathered
}

// continued returns the incident that a failure continues, or nil. That is the incident with an earlier part or another
// node's view of the same failure. Failing that, it is the incident whose effects on all the failure's services still
// last.
func (g *grouping) continued(p *period) *incident {
	if in := g.labelled[p.Incident]; in != nil {
		return in
	}

	for _, target := range p.Targets {
		l := g.targets[target]
		// Release 0.5.0 repeats old failures in its later incidents, which must stay separate.
		if l.to == nil || (p.Incident != "" && l.node == p.node) {
			continue
		}
		if p.Incident != "" && p.From-l.From > gatherGap && !p.Partial && !l.Partial {
			continue
		}
		if l.isContinuedBy(p) {
			return l.to
		}
	}
	return g.ofServices(p, 0)
}

// isContinuedBy reports whether a later period of the same target is about the same failure. That is so if they
// overlap, if they have the same verdict, or if p ended without a recovery or replacement shortly before.
func (p *period) isContinuedBy(later *period) bool {
	return later.From < p.To || later.Since == p.Since ||
		(!p.Recovered && !p.Replaced && later.From-p.To <= relapseWindow)
}

// ofServices returns the latest incident that affected a failure's services. It returns nil unless each of them has an
// effect that still lasts, or that ended no more than within before the failure began.
func (g *grouping) ofServices(p *period, within int64) (latest *incident) {
	for _, service := range p.Services {
		l := g.services[service]
		if l.to == nil || p.From-l.To > within {
			return nil
		}
		if latest == nil || l.to.From > latest.From {
			latest = l.to
		}
	}
	return latest
}

// relapsed returns the incident of which a failure is a relapse, or nil. It is a relapse if it soon affects clients, and
// all its services have only just recovered from trouble in the same region. It is also one if each of its targets has
// just recovered, or is in an unreliable pool whose clients have just returned.
func (g *grouping) relapsed(p *period) (in *incident) {
	recent := g.ofServices(p, relapseWindow)
	if recent != nil && recent.wasElsewhere(p) {
		recent = nil
	}
	if recent != nil && p.Needed.From != 0 && p.Needed.From-p.From <= gatherLimit {
		return recent
	}

	for _, target := range p.Targets {
		// The failure of an address may lack Needed although it brings its pool down, because only the pool's endpoints
		// then count as causes. So the services' recent incident suffices.
		if recent != nil && policy.IsAddressCheck(target) {
			in = recent
			continue
		}

		// Clients leave an unreliable pool as a whole, so not all of its servers need have failed before.
		if l := g.unreliable[poolOf(target)]; l.to != nil && p.From-l.neededUntil() <= unreliableWindow {
			in = l.to
			continue
		}

		l := g.lastFailure(target)
		if l.to == nil {
			return nil
		}

		within := relapseWindow
		if l.Code == assess.Unreliable || p.Code == assess.Unreliable {
			within = unreliableWindow
		}
		if p.From-l.To > within {
			return nil
		}
		in = l.to
	}
	return in
}

// wasElsewhere reports whether all of an incident's failures are known to be in other regions than a later one.
func (in *incident) wasElsewhere(later *period) bool {
	near := func(p *period) bool { return p.Region == "" || p.Region == later.Region }
	return later.Region != "" && len(in.failures) > 0 && !slices.ContainsFunc(in.failures, near)
}

// neededUntil returns when a failure last affected clients, or 0 if it never did.
func (p *period) neededUntil() int64 { return min(p.Needed.To, p.To) }

// lastFailure returns the link of a target's latest failure. For an address, a failure of its whole endpoint counts
// too.
func (g *grouping) lastFailure(target string) link {
	own := g.targets[target]
	if whole := g.targets[withoutAddress(target)]; whole.to != nil && (own.to == nil || whole.To > own.To) {
		return whole
	}
	return own
}

// onlyRelapses looks ahead over the wave that would begin with the first of the periods. It reports whether each
// failure in that wave continues an incident or is a relapse.
func (g *grouping) onlyRelapses(periods []*period) bool {
	wave := span{periods[0].From, periods[0].From}
	for _, p := range periods {
		switch {
		case !joinsWave(wave, p.From):
			return true
		case p.Kind != kindFailure, g.continued(p) != nil:
		case g.relapsed(p) == nil:
			return false
		default:
			wave.To = p.From
		}
	}
	return true
}

// addFailure adds a failure to its incident. rest holds the periods that have yet to be grouped, beginning with p.
//
// A relapse returns to its old incident only if its whole wave consists of relapses. So a server that has just
// recovered, and then fails with its whole region, belongs to the region's new incident.
func (g *grouping) addFailure(p *period, rest []*period) {
	in := g.continued(p)
	if in == nil && !joinsWave(g.wave, p.From) && g.onlyRelapses(rest) {
		g.wave = span{p.From, p.From}
		g.gathered = nil
	}
	if in == nil && g.gathered == nil && joinsWave(g.wave, p.From) {
		in = g.relapsed(p)
		g.wave.To = p.From
	}
	if in == nil {
		in = g.gather(p)
	}

	in.failures = append(in.failures, p)
	g.label(p, in)
	for _, target := range p.Targets {
		if l := g.targets[target]; l.to != in || l.To <= p.To {
			g.targets[target] = link{in, p}
		}
		if p.Code == assess.Unreliable && p.Needed.From != 0 {
			g.noteUnreliable(poolOf(target), link{in, p})
		}
	}
	for _, service := range p.Services {
		if l := g.causes[service]; l.to == nil || l.Since <= p.Since || p.From-l.From > maxStep {
			g.causes[service] = link{in, p}
		}
	}
}

// noteUnreliable remembers a failure of a pool's server, unless another affected clients later.
func (g *grouping) noteUnreliable(pool string, l link) {
	if last := g.unreliable[pool]; last.to == nil || last.neededUntil() <= l.neededUntil() {
		g.unreliable[pool] = l
	}
}

// addEffect adds an effect to the incident of each of its services. It splits the period if the services belong to
// different incidents.
func (g *grouping) addEffect(p *period) {
	parts := map[*incident]*period{}
	for _, service := range p.Services {
		in := g.ofEffect(p, service)
		if parts[in] == nil {
			parts[in] = &period{facts: p.facts, Changes: p.Changes, node: p.node}
			in.effects = append(in.effects, parts[in])
		}

		parts[in].Services = append(parts[in].Services, service)
		g.label(p, in)
		if l := g.services[service]; l.to == nil || l.To <= p.To {
			g.services[service] = link{in, p}
		}
	}
}

// ofEffect returns the incident for an effect on one service. It prefers the incident of an effect that this one
// directly follows, then that of a failure that has just begun, and then that of an effect that ended within
// relapseWindow. Otherwise the effect is new trouble.
func (g *grouping) ofEffect(p *period, service string) *incident {
	last := g.services[service]
	failure := g.causes[service]

	switch {
	case g.labelled[p.Incident] != nil:
		return g.labelled[p.Incident]
	case last.to != nil && p.From <= last.To:
		return last.to
	case failure.to != nil && p.From-failure.From <= maxStep && p.From < failure.To:
		return failure.to
	case last.to != nil && p.From-last.To <= relapseWindow:
		return last.to
	}
	return g.gather(p)
}

// label remembers the incident of a period from release 0.5.0, so that the other periods with its ID go there too.
func (g *grouping) label(p *period, in *incident) {
	if p.Incident != "" {
		g.labelled[p.Incident] = in
	}
}

// setEnd sets the end of an incident. If it had effects, it ends with the last of them, even if some servers are still
// down, because a single server can stay dead for weeks. A failure with no effect after its verdict prolongs the
// incident until the target recovers, or is drained, unused or removed.
func (in *incident) setEnd() {
	var back int64
	for _, p := range in.effects {
		back = max(back, p.To)
	}

	in.To = max(back, in.From)
	for _, p := range in.failures {
		if p.Since >= back {
			in.To = max(in.To, earliest(p.To, p.Excused))
		}
	}
}
