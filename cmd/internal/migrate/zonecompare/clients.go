package zonecompare

import (
	"net/netip"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Service describes the queries to send for a steered name.
type Service struct {
	Types   []uint16       // the types that it can answer with
	Clients []netip.Prefix // the subnets to ask from
	// Mixed is true if it has both hostnames and addresses. Weights between the two apply per subnet, not per query.
	Mixed bool
}

// worldCountries has a country on each inhabited continent.
var worldCountries = []string{"US", "DE", "JP", "BR", "AU", "ZA"}

// Services returns the steered names of a configuration. Unless clients is given, each is asked from one subnet on each
// continent, and one for each geo branch that matches networks or countries.
func Services(c *policy.Config, clients []netip.Prefix) map[dnszone.Name]Service {
	pools, templates := map[string]*policy.Pool{}, map[string]*policy.Steering{}
	for i := range c.Pools {
		pools[c.Pools[i].Name] = &c.Pools[i]
	}
	for i := range c.Templates {
		templates[c.Templates[i].Name] = &c.Templates[i].Steer
	}

	services := map[dnszone.Name]Service{}
	for i := range c.Services {
		spec, s := &c.Services[i], Service{Clients: clients}
		hostnames, addresses := false, false
		for pool := range c.PoolsOf(spec) {
			p := pools[pool]
			if p == nil {
				continue
			}

			for _, e := range p.Endpoints {
				hostnames, addresses = hostnames || e.IsCNAME(), addresses || !e.IsCNAME()
			}

			for k := range policy.AnswerKinds {
				if !slices.Contains(s.Types, k.Type()) && slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return e.Has(k) }) {
					s.Types = append(s.Types, k.Type())
				}
			}
		}

		s.Mixed = hostnames && addresses
		if len(clients) == 0 {
			s.Clients = appendMatched(worldClients(), &spec.Steer, templates)
		}

		for _, name := range spec.Owners() {
			services[name] = s
		}
	}

	return services
}

// worldClients returns a subnet on each continent.
func worldClients() (list []netip.Prefix) {
	for _, country := range worldCountries {
		list = appendClient(list, countrySubnets()[country])
	}
	return list
}

// appendMatched appends a subnet for the first network and the first country of each match in a tree.
func appendMatched(list []netip.Prefix, tree *policy.Steering, templates map[string]*policy.Steering) []netip.Prefix {
	if t := templates[tree.Template]; t != nil {
		return appendMatched(list, t, templates)
	}

	_, children := tree.Kind()
	for i, b := range children {
		if b.Match != nil && len(b.Match.CIDRs) > 0 {
			p, usual := b.Match.CIDRs[0], 24
			if p.Addr().Is6() {
				usual = 56
			}
			list = appendClient(list, netip.PrefixFrom(p.Addr(), max(p.Bits(), usual)))
		}

		if b.Match != nil && len(b.Match.Countries) > 0 {
			list = appendClient(list, countrySubnets()[b.Match.Countries[0]])
		}
		list = appendMatched(list, &children[i].Steering, templates)
	}

	return list
}

// appendClient appends p to list, unless it is invalid or already present.
func appendClient(list []netip.Prefix, p netip.Prefix) []netip.Prefix {
	if !p.IsValid() || slices.Contains(list, p) {
		return list
	}
	return append(list, p)
}

// countrySubnets returns a /24 for each country, from its largest network, on which geolocation databases are the most
// likely to agree. The subnets are only named in queries; nothing is sent to them.
var countrySubnets = sync.OnceValue(func() map[string]netip.Prefix {
	subnets, widest := map[string]netip.Prefix{}, map[string]int{}
	table, err := geo.Embedded()
	for i := 1 << 8; err == nil && i < 224<<8; i++ {
		a := netip.AddrFrom4([4]byte{byte(i >> 8), byte(i), 0, 0})
		place, bits := table.Lookup(a)
		country := table.Places()[place].Country
		if known, ok := widest[country]; (!ok || bits < known) && bits <= 24 && !geo.Unroutable(a, 24) {
			subnets[country], widest[country] = netip.PrefixFrom(a, 24), bits
		}
	}

	return subnets
})
