package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// maxNamedTwins limits the endpoints that [Twins.String] names.
const maxNamedTwins = 20

// Twins describes the endpoints outside a drain that have the address or host name of one inside it.
type Twins struct {
	InUse   []string          // the sorted IDs of those that a service uses, and that are not drained
	Drained map[string]string // by ID, for those that are drained: the ID of the control
}

// String names the twins that are in use.
func (t Twins) String() string {
	text := "the same address is still served through " + strings.Join(t.InUse[:min(len(t.InUse), maxNamedTwins)], ", ")
	if more := len(t.InUse) - maxNamedTwins; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// TwinsOf returns the twins of the endpoints with the given IDs. byName is the result of [State.EndpointsByName].
func (s *State) TwinsOf(endpoints []string, byName map[string][]string) Twins {
	names := map[string]bool{}
	for _, id := range endpoints {
		for _, name := range s.ObservableNames(id) {
			names[name] = true
		}
	}

	others := map[string]bool{}
	for name := range names {
		for _, id := range byName[name] {
			others[id] = true
		}
	}
	for _, id := range endpoints {
		delete(others, id)
	}

	if len(others) == 0 {
		return Twins{}
	}

	used := map[string]bool{}
	for _, o := range s.Services.Refs {
		for pool := range s.PoolsOf(&o.Spec) {
			used[pool] = true
		}
	}

	found := Twins{Drained: map[string]string{}}
	effects := s.ActiveControls("")
	for _, id := range slices.Sorted(maps.Keys(others)) {
		for pool, e := range s.EndpointsNamed(id) {
			if control := effects.EffectOn(pool, e).Drained; control != "" {
				found.Drained[id] = control
			} else if used[pool.Name] {
				found.InUse = append(found.InUse, id)
			}
		}
	}

	return found
}
