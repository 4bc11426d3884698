package impact

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// maxChain is how many aliases are followed. DNAME records can form endless chains, and resolvers give up sooner.
const maxChain = 32

// resolve returns the addresses and names to which Meridian's own zones and services can send a host name, whatever the
// health of endpoints. Nameservers and primaries count, because they choose the answer. Anyone who can add to this list
// can redirect a secret that is sent to the host.
func resolve(s *policy.State, host string) (found []string) {
	seen, pending := map[string]bool{host: true}, []string{host}
	for range maxChain {
		start := len(found)
		for _, host := range pending {
			for _, next := range resolveStep(s, host) {
				next = canonicalHost(next)
				if !seen[next] {
					seen[next] = true
					found = append(found, next)
				}
			}
		}
		pending = found[start:]
	}

	return found
}

// resolveStep returns the addresses and names that host leads to directly.
func resolveStep(s *policy.State, host string) (list []string) {
	if _, err := netip.ParseAddr(host); err == nil {
		return nil
	}

	name, err := dnszone.ParseName(host)
	if err != nil {
		return nil
	}

	z := s.ZoneFor(name)
	list = primaryAddresses(s, name, z)
	if z == nil {
		return list
	}

	owner, at, hidden := dnszone.Lookup(z.Owners, z.Name, name)
	switch {
	case !hidden:
		return append(append(list, recordTargets(owner)...), endpointHosts(s, z, name)...)
	case at != z.Name && owner.Find(dnszone.TypeNS) != nil:
		for _, data := range owner.Find(dnszone.TypeNS).Data {
			server := dnszone.NameFromRData(data)
			list = append(append(list, server.String()), recordTargets(z.Owner(server))...) // with its glue
		}
	default:
		for _, data := range owner.Find(dnszone.TypeDNAME).Data {
			if renamed := name[:len(name)-len(at)] + dnszone.NameFromRData(data); renamed.Valid() {
				list = append(list, renamed.String())
			}
		}
	}

	return list
}

// primaryAddresses returns the servers that supply, or are about to supply, the records of a name. z is the zone that
// holds the name now, or nil.
func primaryAddresses(s *policy.State, name dnszone.Name, z *dnszone.Zone) (list []string) {
	for ; name != "" && (z == nil || name.Under(z.Name)); name = name.Parent() {
		f := s.Fetched.Ref(name.Key())
		if f == nil || s.SecondarySettings(f) == nil || s.IsCatalog(name) {
			continue
		}
		for _, a := range s.SecondarySettings(f).Addresses() {
			list = append(list, a.Addr().String())
		}
	}
	return list
}

// recordTargets returns the addresses and CNAME targets at an owner, which may be nil.
func recordTargets(o *dnszone.Owner) (list []string) {
	if o == nil {
		return nil
	}

	for _, set := range o.RRsets {
		for _, data := range set.Data {
			switch set.Type {
			case dnszone.TypeA, dnszone.TypeAAAA:
				a, _ := netip.AddrFromSlice(data)
				list = append(list, a.String())
			case dnszone.TypeCNAME:
				list = append(list, dnszone.NameFromRData(data).String())
			}
		}
	}

	return list
}

// endpointHosts returns the endpoints' hosts of the service that steers a name, or a wildcard that may match it.
func endpointHosts(s *policy.State, z *dnszone.Zone, name dnszone.Name) (list []string) {
	names := []dnszone.Name{name}
	for ; name != z.Name && z.Owner(name) == nil; name = name.Parent() {
		names = append(names, "\x01*"+name.Parent())
	}

	steered := s.SteeredBy(names...)
	for _, n := range names {
		if id, ok := steered[n]; ok {
			s.AnyEndpoint(&s.Services.Ref(id).Spec, func(e *policy.Endpoint) bool {
				list = append(list, hostsOf(e)...)
				return false
			})
			break
		}
	}

	return list
}
