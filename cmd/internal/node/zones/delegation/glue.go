package delegation

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// glueWarnings warns of in-zone nameservers that have no address in the zone, or another one in the parent's glue.
// Resolvers replace the glue with what the zone says (RFC 2181, section 5.4.1).
func glueWarnings(s *policy.State, apex dnszone.Name, d *dnszone.Delegation) (list []string) {
	for _, ns := range d.Wanted {
		name, err := dnszone.ParseName(ns)
		if err != nil || !name.Under(apex) || len(s.SteeredBy(name)) > 0 {
			continue
		}

		own := s.ZoneFor(name).AddressesOf(name)
		if len(own) == 0 {
			list = append(list, fmt.Sprintf("the nameserver %s has no address in the zone: add its A or AAAA record", ns))
			continue
		}

		for _, p := range d.Parents {
			for _, glue := range p.Glue[ns] {
				if a, err := netip.ParseAddr(glue); err == nil && !slices.Contains(own, a) {
					list = append(list, fmt.Sprintf("the parent gives %s the address %s, which the zone does not: "+
						"correct the glue %s, or the zone's record", ns, a, editedAt(d.Zone)))
				}
			}
		}
	}

	slices.Sort(list)
	return slices.Compact(list)
}
