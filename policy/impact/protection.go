package impact

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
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

// lostPages warns if no receiver of pages is left, or none for all regions and services.
func lostPages(before, after *policy.State) []message.Text {
	had, hadAll := pagers(before)
	has, hasAll := pagers(after)
	switch {
	case had != nil && has == nil:
		return []message.Text{message.Coded(message.PagesLost,
			"this leaves no receiver of pages, so nobody is told of an outage; until now they went to %s", strings.Join(had, ", "))}
	case hadAll != nil && hasAll == nil:
		return []message.Text{message.Coded(message.PagesLost,
			"this leaves no receiver of pages except for some regions or services, so nobody is told of other outages; until now they went to %s",
			strings.Join(hadAll, ", "))}
	}
	return nil
}

// pagers returns the names of the receivers of pages, and of those among them that are not limited to regions or
// services.
func pagers(s *policy.State) (some, all []string) {
	for name, o := range s.Receivers.Refs {
		if !o.Spec.GetsPages() {
			continue
		}

		some = append(some, name)
		if route := o.Spec.Route; route == nil || len(route.Regions)+len(route.Services) == 0 {
			all = append(all, name)
		}
	}
	return some, all
}
