package paging

import "slices"

// An Extent says how far some trouble reaches. A receiver gets a notice whenever the trouble's extent exceeds the
// extent that the receiver last accepted. Trouble that shrinks is no news.
type Extent struct {
	Severity string   `json:"severity,omitempty"`
	Parts    []string `json:"parts,omitempty"` // what is wrong, such as the keys of a page's problems
	Services []string `json:"services,omitempty"`
}

// Exceeds reports whether e has a higher severity than known, or a part or service that known lacks.
func (e Extent) Exceeds(known Extent) bool {
	return gravity(e.Severity) > gravity(known.Severity) ||
		adds(e.Parts, known.Parts) || adds(e.Services, known.Services)
}

// adds reports whether list has a name that is not in known.
func adds(list, known []string) bool {
	return !slices.Equal(list, known) && len(Without(list, known)) > 0
}

// Without returns the names in list that are not in known.
func Without(list, known []string) []string {
	set := make(map[string]bool, len(known))
	for _, name := range known {
		set[name] = true
	}
	return slices.DeleteFunc(slices.Clone(list), func(name string) bool { return set[name] })
}

// Union returns the names in any of the lists, sorted. Many problems may share one long list, so Union recognizes a
// list by its address and reads it only once.
func Union(lists ...[]string) (names []string) {
	read := map[*string]int{}
	for _, list := range lists {
		if len(list) > 0 && read[&list[0]] < len(list) {
			read[&list[0]] = len(list)
			names = append(names, list...)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// extent returns the parts and services of some problems together, and leaves Severity empty. The parts are each
// problem's key, that key joined with each of the problem's own parts, and one for each harmed service.
func (b batch) extent() (e Extent) {
	var services [][]string
	for _, t := range b {
		services = append(services, t.Services)
		e.Parts = append(e.Parts, t.Key)
		for _, part := range t.Parts {
			e.Parts = append(e.Parts, t.Key+" "+part)
		}
	}

	for _, id := range b.harmed() {
		e.Parts = append(e.Parts, "clients "+id)
	}

	e.Services = Union(services...)
	return e
}

// harmed returns the services that any of the problems has harmed, sorted.
func (b batch) harmed() []string {
	var lists [][]string
	for _, t := range b {
		if t.isActive() && len(t.Harmed) > 0 {
			lists = append(lists, t.Harmed)
		}
	}
	return Union(lists...)
}
