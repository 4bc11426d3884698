package impact

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// maxNamedRules is how many removed safety rules a warning names.
const maxNamedRules = 10

// LostProtection warns if a change removes the last receiver of pages, or safety rules.
func LostProtection(before, after *policy.State) (list []message.Text) {
	if before.Receivers.Sum() != after.Receivers.Sum() {
		list = lostPages(before, after)
	}

	gone := slices.DeleteFunc(after.SafetyRules.Touched(before.SafetyRules), func(name string) bool {
		return !before.SafetyRules.Has(name) || after.SafetyRules.Has(name)
	})

	const effect = "so the changes and drains that %s refused are allowed"
	switch n := len(gone); {
	case n == 1:
		list = append(list, message.Coded(message.RuleRemoved, "this removes the safety rule %s, "+effect, gone[0], "it"))
	case n > maxNamedRules:
		list = append(list, message.Coded(message.RuleRemoved, "this removes %d safety rules, "+effect, n, "they"))
	case n > 1:
		list = append(list, message.Coded(message.RuleRemoved, "this removes the safety rules %s, "+effect, strings.Join(gone, ", "), "they"))
	}
	return list
}

// lostPages warns if no receiver is told of outages any more, none of all outages, or none that people read.
func lostPages(before, after *policy.State) []message.Text {
	had, has := pagersOf(before), pagersOf(after)
	switch {
	case had.some != nil && has.some == nil:
		return []message.Text{message.Coded(message.PagesLost,
			"this leaves no receiver of pages, so nobody is told of an outage; until now they went to %s", strings.Join(had.some, ", "))}
	case had.all != nil && has.all == nil:
		return []message.Text{message.Coded(message.PagesLost,
			"this leaves no receiver of pages except for some regions or services, so nobody is told of other outages; until now they went to %s",
			strings.Join(had.all, ", "))}
	case had.people != nil && has.people == nil:
		return []message.Text{message.Coded(message.PagesLost,
			"this leaves no receiver of pages, so nobody is told of an outage unless %s passes its events on; until now pages went to %s",
			strings.Join(has.some, " or "), strings.Join(had.people, ", "))}
	}
	return nil
}

// pagers holds the names of the receivers that are told of outages.
type pagers struct {
	some   []string // each of them
	all    []string // those that are not limited to regions or services
	people []string // those that people read
}

func pagersOf(s *policy.State) (p pagers) {
	for name, o := range s.Receivers.Refs {
		if !o.Spec.WantsOutages() {
			continue
		}

		p.some = append(p.some, name)
		if route := o.Spec.Route; route == nil || len(route.Regions)+len(route.Services) == 0 {
			p.all = append(p.all, name)
		}
		if o.Spec.ReadByPeople() {
			p.people = append(p.people, name)
		}
	}
	return p
}
