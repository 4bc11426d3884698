package edition

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// wildcardCopies returns the records that let a secondary answer as the nodes do where attribute leaves, such as
// certificate challenges, would take names from a wildcard service. flat is the zone with its steered names overlaid.
func wildcardCopies(s *policy.State, flat *dnszone.Zone, steered []dnszone.Name) map[dnszone.Name][]dnszone.RRset {
	if s.Feature < feature.Wildcards { // all nodes must transfer the same records
		return nil
	}

	copies := map[dnszone.Name][]dnszone.RRset{}
	leaves := dnszone.NewAttributeLeaves(flat.Owners, flat.Name)
	for _, wildcard := range steered {
		source := flat.Owner(wildcard)
		if !wildcard.Wildcard() || source == nil {
			continue
		}

		top := wildcard.Parent().Key()
		flat.Owners.Ascend(top, func(key string, o *dnszone.Owner) bool {
			if !strings.HasPrefix(key, top) {
				return false
			}

			if len(o.RRsets) == 0 {
				name := dnszone.NameOfKey(key)
				if displaced, _ := leaves.DisplacedWildcard(name); displaced == wildcard && flat.Owner(name.WildcardChild()) == nil {
					copies[name], copies[name.WildcardChild()] = source.RRsets, source.RRsets
				}
			}
			return true
		})
	}

	return copies
}

// WildcardCopyNames returns a function that lists the names of z at which a wildcard service of s is copied, in order.
func WildcardCopyNames(s *policy.State, z *dnszone.Zone) func(wildcard dnszone.Name) []dnszone.Name {
	flat, _ := withSteeredNames(s, z)
	return func(wildcard dnszone.Name) []dnszone.Name {
		return slices.Sorted(maps.Keys(wildcardCopies(s, flat, []dnszone.Name{wildcard})))
	}
}

// changedCopyKeys returns the keys of the wildcard copies that may differ between two versions of a zone. It skips the
// wildcards beside which nothing has changed.
func changedCopyKeys(earlier, later Version) (keys []string) {
	oldFlat, oldSteered := withSteeredNames(earlier.state, earlier.static())
	newFlat, newSteered := withSteeredNames(later.state, later.static())
	if earlier.state.Feature == later.state.Feature && slices.Equal(oldSteered, newSteered) {
		changedBelow := map[dnszone.Name]bool{}
		for _, key := range newFlat.Owners.Touched(oldFlat.Owners) {
			if name := dnszone.NameOfKey(key); !reflect.DeepEqual(oldFlat.Owner(name), newFlat.Owner(name)) {
				for above := name.Parent(); above != ""; above = above.Parent() {
					changedBelow[above] = true
				}
			}
		}

		newSteered = slices.DeleteFunc(newSteered, func(n dnszone.Name) bool { return !changedBelow[n.Parent()] })
		oldSteered = newSteered
	}

	for name := range wildcardCopies(earlier.state, oldFlat, oldSteered) {
		keys = append(keys, name.Key())
	}

	for name := range wildcardCopies(later.state, newFlat, newSteered) {
		keys = append(keys, name.Key())
	}
	return keys
}
