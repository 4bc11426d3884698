package snapshot

import (
	"cmp"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Effects returns the effect on each service whose answers differ, largest first. It lists the 100 services that
// matter most. more is the number of further services with an effect.
func (c *Comparison) Effects() (list []Effect, more int) {
	found := stages{settled: c, atFirst: c}.listEffects(maxEffects)
	return found.effects, found.more
}

// ChangedServices returns the sorted IDs of the services whose answers may differ from those in before. It omits services
// whose compiled form was reused because none of their inputs changed.
func (s *Snapshot) ChangedServices(before *Snapshot) (list []string) {
	names := map[string]bool{}
	for _, snap := range []*Snapshot{before, s} {
		for _, svc := range snap.Services.All() {
			names[svc.ID] = true
		}
	}

	for _, id := range slices.Sorted(maps.Keys(names)) {
		if before.serviceByID(id) != s.serviceByID(id) {
			list = append(list, id)
		}
	}
	return list
}

// stages holds the comparisons of one change at two times. They are the same if it adds nothing that needs a verdict.
type stages struct {
	atFirst *Comparison // until new endpoints have a verdict
	settled *Comparison // once they are up
}

// differ reports whether the change has two stages.
func (s stages) differ() bool { return s.atFirst != s.settled }

// roughly returns stages that are quicker to compare, and only good enough to rank services.
func (s stages) roughly() stages {
	settled := s.settled.roughly()
	if !s.differ() {
		return stages{settled: settled, atFirst: settled}
	}
	return stages{settled: settled, atFirst: s.atFirst.roughly()}
}

// An effectList holds the effects of a change on the services that matter most, and counts the other services.
type effectList struct {
	effects []Effect // those that move the most clients first
	more    int      // services with an effect that is not listed
	onlyTTL int      // services without an effect whose TTL changes
}

// listEffects returns the effects on up to limit services.
func (s stages) listEffects(limit int) (list effectList) {
	ids := s.changedServices()
	if len(ids) > limit {
		ids, list.onlyTTL = s.roughly().rankServices(ids)
		list.more = max(0, len(ids)-limit)
		ids = ids[:len(ids)-list.more]
	}

	for _, id := range ids {
		change := s.compareService(id)
		list.effects = append(list.effects, change.effects...)
		if change.isOnlyTTL() {
			list.onlyTTL++
		}
	}

	slices.SortStableFunc(list.effects, byImportance)
	for i := range list.effects {
		list.effects[i].Rank = i + 1
		s.settled.addLabels(&list.effects[i])
	}

	slices.SortStableFunc(list.effects, func(a, b Effect) int { return cmp.Compare(b.Moved, a.Moved) })
	return list
}

// changedServices returns the sorted IDs of the services whose answers may change in either stage.
func (s stages) changedServices() []string {
	ids := s.atFirst.after.ChangedServices(s.atFirst.before)
	if !s.differ() {
		return ids
	}

	// A verdict on a new endpoint can reach any service, through a failure domain.
	ids = append(ids, s.settled.after.ChangedServices(s.settled.before)...)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// rankServices returns those of some services that have an effect, the most important first. onlyTTL counts those of the
// others whose TTL changes.
func (s stages) rankServices(ids []string) (ranked []string, onlyTTL int) {
	mainEffect := map[string]Effect{}
	for _, id := range ids {
		change := s.compareService(id)
		if change.isOnlyTTL() {
			onlyTTL++
		}
		if len(change.effects) > 0 {
			ranked = append(ranked, id)
			mainEffect[id] = slices.MinFunc(change.effects, byImportance)
		}
	}

	slices.SortStableFunc(ranked, func(a, b string) int { return byImportance(mainEffect[a], mainEffect[b]) })
	return ranked, onlyTTL
}

// serviceEffects holds what a change does to all names of one service.
type serviceEffects struct {
	effects    []Effect // each moves some clients, and no two say the same
	ttlChanges bool
}

// isOnlyTTL reports whether some clients get another TTL, and none get other records.
func (c *serviceEffects) isOnlyTTL() bool { return c.ttlChanges && len(c.effects) == 0 }

// add records an effect, unless nobody moves or it repeats an earlier one. Types of one name that move alike share one.
func (c *serviceEffects) add(e Effect) {
	c.ttlChanges = c.ttlChanges || e.ttlChanges
	if e.Moved == 0 && e.AtFirst == nil {
		return
	}

	for i := range c.effects {
		earlier := &c.effects[i]
		if !earlier.movesAlike(&e) {
			continue
		}

		if earlier.hasType(e.Type) {
			return
		}
		if earlier.Service == e.Service {
			earlier.AlsoTypes = append(earlier.AlsoTypes, e.Type)
			return
		}
	}
	c.effects = append(c.effects, e)
}

// compareService returns what the change does to a service, for each of its names, sides and kinds of answer.
func (s stages) compareService(id string) (change serviceEffects) {
	for _, name := range s.settled.namesOf(id) {
		// Both stages have the same configuration, and so the same transitions in the same order.
		atFirst := s.atFirst.transitions(id, name)
		for i, settled := range s.settled.transitions(id, name) {
			change.ttlChanges = change.ttlChanges || settled.changesTTLRange()

			for k := range policy.AnswerKinds {
				if !settled.concerns(k) {
					continue
				}

				e := s.effect(atFirst[i], settled, k)
				e.Service = name.String()
				e.Inside = i > 0 // only the first transition is that of outside sources
				change.add(e)
			}
		}
	}
	return change
}

// effect returns the settled effect of a transition on one kind of answer, with the effect at first if that is another.
func (s stages) effect(atFirst, settled transition, k policy.AnswerKind) Effect {
	e := s.settled.cachedEffect(settled, k)
	if !s.differ() {
		return e
	}

	first := s.atFirst.cachedEffect(atFirst, k)
	e.ttlChanges = e.ttlChanges || first.ttlChanges
	if !sameMoves(e.Moves, first.Moves) {
		e.AtFirst = &FirstEffect{Moved: first.Moved, Moves: first.Moves, More: first.More, Unanswered: first.Unanswered}
	}
	return e
}

// namesOf returns the names that a service has before or after the change, each once. It leaves out those that go to
// another service, because they are listed there.
func (c *Comparison) namesOf(id string) (names []dnszone.Name) {
	is := c.after.serviceByID(id)
	goesToAnother := func(name dnszone.Name) bool {
		next := c.after.responderOf(name, is).svc
		return next != nil && next.ID != id && slices.Contains(next.Spec().Owners(), name)
	}

	seen := map[dnszone.Name]bool{}
	for _, svc := range []*Service{c.before.serviceByID(id), is} {
		if svc == nil {
			continue
		}

		for _, name := range svc.Spec().Owners() {
			if !seen[name] && !goesToAnother(name) {
				names = append(names, name)
			}
			seen[name] = true
		}
	}
	return names
}
