package edition

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/feature"
)

// wildcardCopies returns the records that let a secondary answer as the nodes do where attribute leaves, such as
// certificate challenges, would take names from a wildcard service. flat is the zone with its steered names overlaid.
func wildcardCopies(s *policy.State, flat *dnszone.Zone, steered []dnszone.Name) map[dnszone.Name][]dnszone.RRset {
	if s.Feature < feature.Wildcards { // all nodes must transfer the same records
		return nil
	}
	copies := map[dnszone.Name][]dnszone.RRset{}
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
				if displaced, _ := dnszone.DisplacedWildcard(flat.Owners, flat.Name, name); displaced == wildcard && flat.Owner(name.WildcardChild()) == nil {
					copies[name], copies[name.WildcardChild()] = source.RRsets, source.RRsets
				}
			}
			return true
		})
	}
	return copies
}
