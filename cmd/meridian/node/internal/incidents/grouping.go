package incidents

import (
	"cmp"
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
)

const (
	// Failures are one incident if each follows the last within gatherGap, for up to gatherLimit.
	gatherGap   = 10 * second
	gatherLimit = minute
	// relapseWindow is how soon after a recovery new trouble continues the same incident. Unreliable endpoints take longer
	// to be found out again.
	relapseWindow    = minute
	unreliableWindow = 5 * minute
)

// An incident is the failures that belong together, and their effects.
type incident struct {
	id string
	span
	failures []*period
	effects  []*period

	overruled bool // only nodes that were cut off saw it, so it is not listed
}

// A link ties a service or target to an incident by one of its periods.
type link struct {
	to *incident
	*period
}

// A grouping sorts periods into incidents, in order of time. It is the only place that decides what belongs together.
type grouping struct {
	incidents []*incident
	targets   map[string]link      // by their latest failures
	services  map[string]link      // by their latest effects
	causes    map[string]link      // services, by the latest failures that concerned them
	labelled  map[string]*incident // by the IDs from release 0.5.0

	wave     span      // the first and the last onset of the latest failures that came together
	gathered *incident // theirs; nil if they all continue earlier incidents
}

// group returns the incidents of sorted periods, oldest first.
func group(periods []*period) []*incident {
	g := &grouping{
		targets:  map[string]link{},
		services: map[string]link{},
		causes:   map[string]link{},
		labelled: map[string]*incident{},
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

const idLayout = "i20060102-150405"

// incidentID returns the ID of an incident that begins with the period.
func (p *period) incidentID() string { return cmp.Or(p.Incident, clockTime(p.From).Format(idLayout)) }

// joinsWave reports whether trouble that begins at a time belongs to a wave.
func joinsWave(wave span, at int64) bool {
	return at-wave.To <= gatherGap && at-wave.From <= gatherLimit
}

// gather returns the incident for new trouble: one that has just begun, or else a new one.
func (g *grouping) gather(p *period) *incident {
	if g.gathered == nil || !joinsWave(g.wave, p.From) {
		g.wave.From = p.From
		g.gathered = &incident{id: p.incidentID(), span: span{From: p.From}}
		g.incidents = append(g.incidents, g.gathered)
	}

	g.wave.To = p.From
	return g.gathered
}

// continued returns the incident that has an earlier part or another node's view of a failure, or in which all its
// services still are. It returns nil if there is none.
func (g *grouping) continued(p *period) *incident {
	if in := g.labelled[p.Incident]; in != nil {
		return in
	}

	for _, target := range p.Targets {
		l := g.targets[target]
		if l.to == nil || (p.Incident != "" && l.node == p.node) { // release 0.5.0 repeats old failures in later incidents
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

// isContinuedBy reports whether a later period of the same target is about the same failure.
func (p *period) isContinuedBy(later *period) bool {
	return later.From < p.To || later.Since == p.Since ||
		(!p.Recovered && !p.Replaced && later.From-p.To <= relapseWindow)
}

// ofServices returns the latest incident of a failure's services, if they all had an effect within some time before it.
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

// relapsed returns the incident from which all of a failure's services or targets have just recovered, or nil.
func (g *grouping) relapsed(p *period) (in *incident) {
	recent := g.ofServices(p, relapseWindow)
	if recent != nil && p.Needed.From != 0 && p.Needed.From-p.From <= gatherLimit {
		return recent
	}

	for _, target := range p.Targets {
		if recent != nil && policy.IsAddressCheck(target) { // if the pool goes on to fail, only its endpoints count as needed
			in = recent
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

// lastFailure returns the link of a target's latest failure. An address has also failed whenever its endpoint has.
func (g *grouping) lastFailure(target string) link {
	own := g.targets[target]
	if whole := g.targets[withoutAddress(target)]; whole.to != nil && (own.to == nil || whole.To > own.To) {
		return whole
	}
	return own
}

// onlyRelapses reports whether the wave that begins with the first of the periods has no new failure.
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

// addFailure adds a failure, which is the first of rest. A server that has just recovered and then fails with its
// whole region belongs to the region's incident.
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
	}
	for _, service := range p.Services {
		if l := g.causes[service]; l.to == nil || l.Since <= p.Since || p.From-l.From > maxStep {
			g.causes[service] = link{in, p}
		}
	}
}

// addEffect adds an effect to the incident of each of its services.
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

// ofEffect returns the incident of an effect on a service.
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

// label keeps the periods of an incident from release 0.5.0 together.
func (g *grouping) label(p *period, in *incident) {
	if p.Incident != "" {
		g.labelled[p.Incident] = in
	}
}

// setEnd sets the end of an incident. If clients left their pool, it ends when they are back, because a single server can
// stay dead for weeks.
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
