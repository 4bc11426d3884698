package externaldns

import (
	"fmt"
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
func (r *record) checkProperties() (warning string, flawed bool) {
	routed := slices.ContainsFunc(steeringProperties, func(name string) bool { return name != monitorProperty && r.property(name) != "" })

	var mistakes []string
	for _, p := range r.Properties {
		if strings.HasPrefix(p.Name, propertyPrefix) && !slices.Contains(steeringProperties, p.Name) {
			mistakes = append(mistakes, fmt.Sprintf("the annotation %.80s is unknown; remove it, or write one of %s", annotationOf(p.Name), knownAnnotations()))
			flawed = true
		}

		for _, f := range foreignRouting {
			if strings.HasPrefix(p.Name, f.prefix) && r.property(f.own) == "" {
				mistakes = append(mistakes, fmt.Sprintf("the annotation %.80s is for another provider, and has no effect; use %s", annotationOf(p.Name), annotationOf(f.own)))
				flawed = flawed || !routed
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

// knownAnnotations lists the steering annotations for messages.
func knownAnnotations() string {
	var list []string
	for _, name := range steeringProperties {
		list = append(list, annotationOf(name))
	}
	return strings.Join(list, ", ")
}
