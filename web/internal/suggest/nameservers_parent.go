package suggest

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// ownParent returns the primary zone of this cluster that delegates a zone, if there is one.
func ownParent(s *policy.State, zone dnszone.Name) (dnszone.Name, bool) {
	parent := s.ZoneFor(zone.Parent())
	if parent == nil || s.Fetched.Has(parent.Name.Key()) {
		return "", false
	}
	return parent.Name, len(s.Nameservers(parent, zone)) > 0
}

// parentSteps returns what must change in the parents that the cluster cannot edit.
func parentSteps(before, after *policy.State) []api.ProviderStep {
	steps := []api.ProviderStep{}
	for _, z := range before.Zones.All {
		if _, own := ownParent(before, z.Name); own {
			continue
		}

		was, is := delegationLines(before, z.Name), delegationLines(after, z.Name)
		if added := without(is, was); len(added) > 0 {
			steps = append(steps, api.ProviderStep{Text: fmt.Sprintf("At the parent of %s, add:", z.Name), Records: added})
		}
		if removed := without(was, is); len(removed) > 0 {
			steps = append(steps, api.ProviderStep{Text: fmt.Sprintf("At the parent of %s, remove:", z.Name), Records: removed})
		}
	}
	return steps
}

// delegationLines returns the NS records and the glue that a zone's parent needs, as lines of a master file.
func delegationLines(s *policy.State, zone dnszone.Name) (lines []string) {
	ttl := rrsetKey{zone, zone, dnszone.TypeNS}.in(s).TTL
	for _, n := range nameserversOf(s, zone) {
		lines = append(lines, fmt.Sprintf("%s %d NS %s", zone.FQDN(), ttl, n.Name.FQDN()))
		for _, a := range n.Addresses {
			if n.Name.Under(zone) {
				lines = append(lines, addressLine(n.Name, ttl, a))
			}
		}
	}
	return lines
}

func addressLine(name dnszone.Name, ttl uint32, a netip.Addr) string {
	return fmt.Sprintf("%s %d %s %s", name.FQDN(), ttl, zonefile.TypeString(addressType(a)), a)
}

func nameserversOf(s *policy.State, zone dnszone.Name) []policy.Nameserver {
	return s.Nameservers(s.ZoneFor(zone), zone)
}

func without(lines, others []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(others, line) })
}
