package externaldns

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// propertyPrefix starts the properties that are meant for a webhook provider.
const propertyPrefix = "webhook/"

// foreignRouting lists the prefixes of the properties with which other providers route clients, each with the property
// that takes its place.
var foreignRouting = []struct{ prefix, own string }{
	{"aws/weight", weightProperty},
	{"aws/failover", priorityProperty},
	{"aws/region", regionProperty},
	{"aws/geolocation-", regionProperty},
	{"aws/geoproximity-", regionProperty},
}

// annotationOf returns the annotation, without its prefix, from which ExternalDNS derives a property.
func annotationOf(property string) string { return strings.Replace(property, "/", "-", 1) }

// checkProperties returns a warning about the properties that the provider cannot follow, or "". flawed reports that
// the record could then get clients that it is not meant to have.
func (m *mirror) checkProperties(r record) (warning string, flawed bool) {
	var mistakes []string
	if text := m.checkMistake(r); text != "" {
		mistakes, flawed = []string{text}, true
	}

	for _, p := range r.Properties {
		if strings.HasPrefix(p.Name, propertyPrefix) && !slices.Contains(steeringProperties, p.Name) {
			mistakes = append(mistakes, fmt.Sprintf("the annotation %.80s is unknown; remove it, or write one of %s", annotationOf(p.Name), knownAnnotations()))
			flawed = true
		}

		for _, f := range foreignRouting {
			if strings.HasPrefix(p.Name, f.prefix) && r.property(f.own) == "" {
				mistakes = append(mistakes, fmt.Sprintf("the annotation %.80s is for another provider, and has no effect; use %s", annotationOf(p.Name), annotationOf(f.own)))
				flawed = flawed || !r.routed()
			}
		}
	}

	if mistakes == nil {
		return "", false
	}

	slices.Sort(mistakes) // ExternalDNS sends properties in any order
	if flawed {
		mistakes = append(mistakes, "until then, a new record is not published, and a published one keeps its steering and follows its addresses")
	}
	return normalizeName(r.Name) + ": " + strings.Join(mistakes, "; "), flawed
}

// routed reports whether a record has an annotation that says which clients it gets.
func (r *record) routed() bool {
	hasOwnPool := r.steered() && r.property(poolProperty) != defaultPool(normalizeName(r.Name), r.Set)
	return hasOwnPool || r.property(weightProperty)+r.property(regionProperty)+r.property(priorityProperty) != ""
}

// unroutedWarnings warns of the wanted names that have several set identifiers, and no routing annotation on any. That is
// all that ExternalDNS 0.21 and later pass on of records that were written for Route 53.
func (m *mirror) unroutedWarnings(wanted []record) (warnings []string) {
	byName := map[string][]record{}
	for _, r := range wanted {
		if r.steered() {
			byName[r.Name] = append(byName[r.Name], r)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(byName)) {
		all := byName[name]
		for _, old := range steeredRecords(name, m.members[name]) { // those of other clusters
			if !slices.ContainsFunc(byName[name], func(r record) bool { return r.Set == old.Set }) {
				all = append(all, old)
			}
		}

		several := slices.ContainsFunc(all, func(r record) bool { return r.Set != all[0].Set })
		if several && !slices.ContainsFunc(all, func(r record) bool { return r.routed() }) && m.ownsService(name) {
			warnings = append(warnings, name+": each set-identifier gets an equal share of the clients, because none has a routing annotation, "+
				"and aws- annotations such as aws-weight and aws-failover have no effect; add webhook-weight, webhook-priority or webhook-region")
		}
	}
	return warnings
}

// knownAnnotations lists the steering annotations for messages.
func knownAnnotations() string {
	var list []string
	for _, name := range steeringProperties {
		list = append(list, annotationOf(name))
	}
	return strings.Join(list, ", ")
}
