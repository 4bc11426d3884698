package impact

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/policy"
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
				if next = canonicalHost(next); !seen[next] {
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
	name, err := policy.ParseName(host)
	if err != nil {
		return nil
	}
	z := s.ZoneFor(name)
	list = primaryAddresses(s, name, z)
	if z == nil {
		return list
	}
	owner, at, hidden := policy.Lookup(z.Owners, z.Name, name)
	switch {
	case !hidden:
		return append(append(list, recordTargets(owner)...), endpointHosts(s, z, name)...)
	case at != z.Name && owner.Find(policy.TypeNS) != nil:
		for _, data := range owner.Find(policy.TypeNS).Data {
			server := policy.DataName(data)
			list = append(append(list, server.String()), recordTargets(z.Owner(server))...) // with its glue
		}
	default:
		for _, data := range owner.Find(policy.TypeDNAME).Data {
			if renamed := name[:len(name)-len(at)] + policy.DataName(data); renamed.Valid() {
				list = append(list, renamed.String())
			}
		}
	}
	return list
}

// primaryAddresses returns the servers that supply, or are about to supply, the records of a name. z is the zone that
// holds the name now, or nil.
func primaryAddresses(s *policy.State, name policy.Name, z *policy.Zone) (list []string) {
	for ; name != "" && (z == nil || name.Under(z.Name)); name = name.Parent() {
		f := s.Fetched.Ref(name.Key())
		if f == nil || s.SourceOf(f) == nil || s.IsCatalog(name) {
			continue
		}
		for _, a := range s.SourceOf(f).Addresses() {
			list = append(list, a.Addr().String())
		}
	}
	return list
}

// recordTargets returns the addresses and CNAME targets at an owner, which may be nil.
func recordTargets(o *policy.Owner) (list []string) {
	if o == nil {
		return nil
	}
	for _, set := range o.RRsets {
		for _, data := range set.Data {
			switch set.Type {
			case policy.TypeA, policy.TypeAAAA:
				a, _ := netip.AddrFromSlice(data)
				list = append(list, a.String())
			case policy.TypeCNAME:
				list = append(list, policy.DataName(data).String())
			}
		}
	}
	return list
}

// endpointHosts returns the endpoints' hosts of the service that steers a name, or a wildcard that may match it.
func endpointHosts(s *policy.State, z *policy.Zone, name policy.Name) (list []string) {
	names := []policy.Name{name}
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
