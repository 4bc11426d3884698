package snapshot

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A service makes its name and the names above it exist, and a wildcard answers neither for a name that exists nor
// below one (RFC 4592). So adding or deleting a service changes the answers for names that are not its own.

// maxNameTexts limits the sentences about such names.
const maxNameTexts = 10

// A lookup is the result of looking up a name in the compiled zones.
type lookup struct {
	exists bool         // the response is not NXDOMAIN
	source dnszone.Name // the name or wildcard whose service or records answer, or "" if there are none
}

// lookUp returns what answers a name that is in a zone.
func (s *Snapshot) lookUp(name dnszone.Name) lookup {
	static := s.State.ZoneFor(name)
	if static == nil || len(name) > dnszone.MaxNameLength {
		return lookup{}
	}

	z := s.zones[static.Name.Key()]
	owner, at, _ := dnszone.Lookup(z.Owners, z.Name, name)
	if owner == nil || (owner.Service == 0 && len(owner.RRsets) == 0) {
		return lookup{exists: owner != nil}
	}

	if owner.Service > 0 && len(z.wildcards.copies) > 0 { // it may be a copy of a wildcard above it
		names := s.Services.Last(owner.Service - 1).Spec().Owners()
		for above := at.Parent(); above != "" && !slices.Contains(names, at); above = above.Parent() {
			at = above.WildcardChild()
		}
	}
	return lookup{true, at}
}

// A nameShift is a name that a service's arrival or departure answers differently. A wildcard stands for all the names
// that it would match.
type nameShift struct {
	name    dnszone.Name
	was, is lookup
	steered dnszone.Name // the service's name that causes it
}

// nameShifts returns the shifts at, directly below and above the names that services have gained or lost since before.
func (s *Snapshot) nameShifts(before *Snapshot) (list []nameShift) {
	seen := map[dnszone.Name]bool{}
	for _, steered := range changedNames(before.State, s.State) {
		z := s.State.ZoneFor(steered)
		for at := steered; z != nil && at != z.Name && !seen[at]; at = at.Parent() {
			seen[at] = true
			names := []dnszone.Name{at}
			if below := at.WildcardChild(); !at.Wildcard() && !seen[below] {
				names = append(names, below)
			}

			for _, name := range names {
				if was, is := before.lookUp(name), s.lookUp(name); was != is {
					list = append(list, nameShift{name, was, is, steered})
				}
			}
		}
	}
	return list
}

// changedNames returns the names that a service has in only one of two states.
func changedNames(before, after *policy.State) (list []dnszone.Name) {
	for _, id := range after.Services.Touched(before.Services) {
		was, _ := before.Services.Get(id)
		is, _ := after.Services.Get(id)
		if old, now := was.Spec.Owners(), is.Spec.Owners(); !slices.Equal(old, now) {
			list = append(append(list, now...), old...)
		}
	}
	return list
}

// leavesWildcard reports whether a wildcard answered the name, and still exists, but nothing answers it now.
func (s *Snapshot) leavesWildcard(n nameShift) bool {
	return n.is.source == "" && n.was.source.Wildcard() && s.lookUp(n.was.source).source == n.was.source
}

// wildcardLosses warns of the names that stop resolving because a new service takes them from a wildcard.
func (s *Snapshot) wildcardLosses(before *Snapshot) (list []string) {
	var causes []nameShift // the first shift of each service
	lost := map[dnszone.Name][]dnszone.Name{}
	for _, n := range s.nameShifts(before) {
		if !s.leavesWildcard(n) || n.name[1] == '_' || (n.name.Wildcard() && n.name.Parent()[1] == '_') { // those are not hosts
			continue
		}

		if lost[n.steered] == nil {
			causes = append(causes, n)
		}
		lost[n.steered] = append(lost[n.steered], n.name)
	}

	for _, n := range causes[:min(len(causes), maxNameTexts)] {
		names := lost[n.steered]
		slices.SortStableFunc(names, func(a, b dnszone.Name) int { return a.Labels() - b.Labels() })
		list = append(list, fmt.Sprintf("service %s takes names from the wildcard %s, so they stop resolving: %s; to keep them, give them records or a service",
			n.steered, n.was.source, dnszone.List(names, len(names))))
	}

	if more := len(causes) - maxNameTexts; more > 0 {
		list = append(list, fmt.Sprintf("%d more services take names from wildcards", more))
	}
	return list
}

// otherNameChanges describes the shifts that are not losses: the names that return to a wildcard and, unless the
// services' own effects are known, any other.
func (s *Snapshot) otherNameChanges(before *Snapshot, hasEffects bool) (list []string) {
	var returned, others []dnszone.Name
	for _, n := range s.nameShifts(before) {
		if n.name != n.steered && before.leavesWildcard(nameShift{was: n.is, is: n.was}) {
			returned = append(returned, n.name)
		} else if !hasEffects && (n.was.exists != n.is.exists || n.was.source.Wildcard() != n.is.source.Wildcard()) {
			others = append(others, n.name)
		}
	}

	if len(returned) > 0 {
		list = append(list, "a wildcard begins to answer for "+dnszone.List(returned, len(returned)))
	}
	if len(others) > 0 {
		list = append(list, "these names begin or cease to exist: "+dnszone.List(others, len(others)))
	}
	return list
}
