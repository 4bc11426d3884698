package snapshot

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
)

// addCatalogs serves the apex of each catalog that Meridian produces, because secondaries ask for its serial.
func (s *Snapshot) addCatalogs() {
	for key, e := range s.State.Editions.Refs {
		if e.Catalog && s.zones[key] == nil {
			s.zones[key] = newZone(s.State, edition.EmptyCatalog(e), nil)
		}
	}
}

// catalogsDiffer reports whether a catalog was added, removed or changed between two states.
func catalogsDiffer(oldState, newState *policy.State) bool {
	return slices.ContainsFunc(newState.Editions.Touched(oldState.Editions), func(key string) bool {
		before, _ := oldState.Editions.Get(key)
		after, _ := newState.Editions.Get(key)
		return before.Catalog || after.Catalog
	})
}
