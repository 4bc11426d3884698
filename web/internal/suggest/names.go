package suggest

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// labelOf returns the stem for the names of a service's monitor and pools.
func labelOf(service dnszone.Name) string {
	label, _, _ := strings.Cut(strings.TrimLeft(service.String(), "*._-"), ".")
	return cmp.Or(label, "web")
}

// nameFor returns a free name for a new monitor or pool, within the caller's scopes if there is one. A name that a scope
// spells out must contain part, so that no pool is named after another region.
func (c Cluster) nameFor(kind, stem, part string, taken func(string) bool) string {
	for _, wanted := range c.Scopes.NamesFor(kind, stem) {
		if name := freeName(wanted, taken); strings.Contains(wanted, part) && c.Scopes.Allow(c.State, kind+"/"+name) {
			return name
		}
	}
	return freeName(stem, taken)
}

// freeName returns stem, with a number if that is needed to make it unique.
func freeName(stem string, taken func(string) bool) string {
	stem = stem[:min(len(stem), 56)] // a name has at most 63 characters
	name := stem
	for n := 2; taken(name); n++ {
		name = fmt.Sprintf("%s-%d", stem, n)
	}
	return name
}
