package externaldns

import (
	"cmp"
	"slices"
)

// A flawed record has annotations that the provider cannot follow. If it is new, the provider hides it from ExternalDNS,
// which then plans neither the record nor its ownership record. If it is published, hiding it would delete it, so it
// takes what it lacks from the published one.
//
// The mistake may have changed the record's default set identifier, and the provider does not know which records are
// its own cluster's. So it looks for the published record by its targets too. If those have changed as well, it learns
// the answer when ExternalDNS asks to delete that record.

// flawedRecords holds what the provider knows about the flawed records that ExternalDNS last asked for.
type flawedRecords struct {
	sets   map[source]string   // the set identifier under which each is published
	unsure []record            // those that may be published under a set identifier that is not known
	wanted map[string][]record // by name, everything that ExternalDNS was told to want, flawed or not
}

// source identifies the records of all types that a Kubernetes resource asks for under one name.
type source struct {
	recordID
	resource string
}

func (m *mirror) sourceOf(r record) source {
	adjusted := m.adjusted(r)
	return source{recordID{adjusted.Name, adjusted.Set}, r.resource()}
}

// resource returns the Kubernetes resource that a record comes from, or "" if ExternalDNS does not say.
func (r *record) resource() string { return r.Labels["resource"] }

// sameKind reports whether one resource can give a name records of the one type in place of the other.
func sameKind(a, b string) bool {
	return a == b || (slices.Contains(steeredTypes, a) && slices.Contains(steeredTypes, b))
}

// mayReplace reports whether a wanted record can be a new version of a published one with another set identifier.
func (r *record) mayReplace(old record) bool {
	if r.resource() != "" && old.resource() != "" {
		return r.resource() == old.resource()
	}
	return r.Set == "" || old.Set == old.property(poolProperty) // one of them has the default
}

// A match says how certain it is that a published record stands for a flawed one.
type match int

const (
	noMatch match = iota
	sameDefaultSet
	knownSet
	sameTarget
	sameRecord
)

// find returns the published record that most likely stands for a flawed one. It passes over those that are wanted
// already.
func (f *flawedRecords) find(m *mirror, r record) (best record, how match) {
	adjusted := m.adjusted(r)
	set, known := f.sets[m.sourceOf(r)]
	for _, old := range m.recordsAt(adjusted.Name) {
		taken := slices.ContainsFunc(f.wanted[old.Name], func(s record) bool { return s.Type == old.Type && s.Set == old.Set })
		shares := slices.ContainsFunc(old.Targets, func(target string) bool { return slices.Contains(adjusted.Targets, target) })

		found := noMatch
		switch {
		case taken || !sameKind(old.Type, r.Type):
		case old.Set == adjusted.Set && (r.Set != "" || shares):
			found = sameRecord
		case shares && r.mayReplace(old):
			found = sameTarget
		case known && old.Set == set:
			found = knownSet
		case old.Set == adjusted.Set:
			found = sameDefaultSet
		}

		if found > how || (found == how && old.Type == r.Type) {
			best, how = old, found
		}
	}
	return best, how
}

// admit returns the flawed records that are published, as ExternalDNS should want them. sound holds its other records,
// adjusted.
func (f *flawedRecords) admit(m *mirror, flawed, sound []record) (admitted []record) {
	f.wanted = map[string][]record{}
	f.noteWanted(sound)

	sets := map[source]string{}
	for _, r := range flawed { // first, so that a resource's new AAAA record can follow its A record
		if old, how := f.find(m, r); how >= knownSet {
			sets[m.sourceOf(r)] = old.Set
		}
	}

	f.sets = sets
	f.unsure = nil
	for _, r := range flawed {
		old, how := f.find(m, r)
		if how > noMatch {
			admitted = append(admitted, m.inPlaceOf(old, r))
		}
		if how < knownSet {
			f.unsure = append(f.unsure, r)
		}
	}

	f.noteWanted(admitted)
	return admitted
}

func (f *flawedRecords) noteWanted(list []record) {
	for _, r := range list {
		f.wanted[r.Name] = append(f.wanted[r.Name], r)
	}
}

// inPlaceOf returns a flawed record as a new version of a published one, whose steering fills its gaps.
func (m *mirror) inPlaceOf(old, r record) record {
	out := r
	out.Set = old.Set
	out.Properties = nil
	if !old.steered() {
		return m.adjusted(out)
	}

	monitored := old // it decides both properties, because they exclude each other
	if r.property(monitorProperty)+r.property(checkProperty) != "" && m.checkMistake(r) == "" {
		monitored = r
	}

	for _, name := range steeringProperties {
		if name == monitorProperty || name == checkProperty {
			out.addProperty(name, monitored.property(name))
		} else {
			out.addProperty(name, cmp.Or(r.property(name), old.property(name)))
		}
	}
	return m.adjusted(out)
}

// keepPublished turns the deletion of each record that stands for a flawed one into an update.
func (f *flawedRecords) keepPublished(m *mirror, c *nameChange) {
	kept := map[string]bool{} // by set identifier
	for _, old := range c.remove {
		succeeds := func(r record) bool { return r.Set == old.Set && sameKind(r.Type, old.Type) }
		if old.Name != c.name || slices.ContainsFunc(f.wanted[old.Name], succeeds) {
			continue
		}

		next, found := old, false
		for _, r := range f.unsure {
			if normalizeName(r.Name) != c.name || !sameKind(old.Type, r.Type) || !r.mayReplace(old) {
				continue
			}

			found = true
			f.sets[m.sourceOf(r)] = old.Set
			if r.Type == old.Type { // another type needs an ownership record, so it waits for the next plan
				next = m.inPlaceOf(old, r)
			}
		}

		if found {
			kept[old.Set] = true
			c.add = append(c.add, next)
		}
	}

	for _, ownership := range c.remove {
		if ownership.Name != c.name && kept[ownership.Set] {
			c.add = append(c.add, ownership)
		}
	}
}
