package delegation

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/dnsquery"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// maxAliases limits the CNAME records that are followed in an answer.
const maxAliases = 16

// lookUp finds out where the entry point with a key leads. It returns nil if it cannot tell.
func (zc *zoneCheck) lookUp(ctx context.Context, s *policy.State, key string) *policy.EntryPoint {
	if host, ok := strings.CutPrefix(key, policy.HostEntry); ok {
		m, err := zc.resolve(ctx, dns.Fqdn(host), dns.TypeA)
		if err != nil {
			return nil
		}
		return judgeHost(s, host, m)
	}

	name, err := dnszone.ParseName(strings.TrimPrefix(key, policy.ZoneEntry))
	if err != nil {
		return nil
	}

	z, ok := s.Zones.Get(name.Key())
	if !ok {
		return nil
	}
	return zc.judgeZone(s, z, zc.run(ctx, z, netip.Addr{}))
}

// resolve returns the first response of the node's resolvers that is not an error.
func (zc *zoneCheck) resolve(ctx context.Context, name string, typ uint16) (*dns.Msg, error) {
	for _, resolver := range zc.Resolvers {
		m, err := zc.Query(ctx, []string{resolver}, false, true, name, typ)
		if err == nil && (m.Rcode == dns.RcodeSuccess || m.Rcode == dns.RcodeNameError) {
			return m, nil
		}
	}
	return nil, errors.New("no resolver has an answer")
}

// judgeHost returns where a resolver's response says that a host leads, or nil. Only names count, because a static record
// may have the very address that the service answers with.
func judgeHost(s *policy.State, host string, m *dns.Msg) *policy.EntryPoint {
	chain, addresses := followAliases(host, m)
	steered := false
	was, known := s.EntryPoints.Get(policy.HostEntry + host)
	for i, name := range chain {
		if i > 0 && i == len(chain)-1 && m.Rcode == dns.RcodeNameError && !steered {
			return &policy.EntryPoint{Elsewhere: "it is an alias of " + name + ", which resolvers cannot find"}
		}

		id := serviceFor(s, name)
		if hasHost(s, id, host) && (!known || id == was.Service) { // several services may share the monitor
			return &policy.EntryPoint{Service: id}
		}
		steered = steered || leadsToService(s, id)
	}

	switch {
	case steered: // another service decides whether clients go on to this one
		return nil
	case len(addresses) == 0 && m.Rcode == dns.RcodeSuccess && !m.RecursionAvailable && !m.Authoritative: // a referral
		return nil
	case len(chain) > 1:
		return &policy.EntryPoint{Elsewhere: "it is an alias of " + chain[len(chain)-1]}
	case len(addresses) > 0:
		return &policy.EntryPoint{Elsewhere: "it has an A record for " + drill.Abridge(addresses)}
	case m.Rcode == dns.RcodeNameError:
		return &policy.EntryPoint{Elsewhere: "it does not exist"}
	}
	return &policy.EntryPoint{Elsewhere: "it has no CNAME record"}
}

// followAliases returns a host and the names that a response leads through from there, and the sorted addresses in it.
func followAliases(host string, m *dns.Msg) (chain, addresses []string) {
	aliases := map[string]string{}
	for _, rr := range m.Answer {
		switch rr := rr.(type) {
		case *dns.CNAME:
			aliases[dnsquery.NormalizeName(rr.Hdr.Name)] = dnsquery.NormalizeName(rr.Target)
		case *dns.A:
			addresses = append(addresses, rr.A.String())
		}
	}

	for name := host; name != "" && len(chain) <= maxAliases; name = aliases[name] {
		chain = append(chain, name)
	}

	slices.Sort(addresses)
	return chain, addresses
}

// judgeZone returns where a delegation leads, or nil if that is not certain. One server of the cluster's is enough.
func (zc *zoneCheck) judgeZone(s *policy.State, z *dnszone.Zone, d dnszone.Delegation) *policy.EntryPoint {
	if !slices.ContainsFunc(d.Parents, func(p dnszone.ParentServer) bool { return p.Error == "" }) {
		return nil
	}
	if len(d.Servers) == 0 {
		return &policy.EntryPoint{Elsewhere: "its parent zone does not delegate it"}
	}

	was, _ := s.EntryPoints.Get(policy.ZoneEntry + d.Zone)
	edition, _ := s.Editions.Get(z.Name.Key())
	recorded := map[string][]netip.Addr{} // the addresses that the cluster's own records give the nameservers
	for _, n := range s.Nameservers(z, z.Name) {
		recorded[n.Name.String()] = n.Addresses
	}

	var names []string
	ours, inDoubt := false, false
	for _, server := range d.Servers {
		names = append(names, server.Name)
		wanted := slices.Contains(d.Wanted, server.Name)

		switch {
		case zc.isNode(server):
			ours = true
		case !wanted && !slices.Contains(was.Nameservers, server.Name):
		case wanted && len(edition.Transfers) > 0: // a secondary
			ours = ours || server.Answers
			inDoubt = true
		case hasAny(server, recorded[server.Name]): // a node's public address, or the former server of an imported zone
			ours = ours || (server.Answers && (zc.mayBeBehindNAT(server) || slices.Contains(was.Nameservers, server.Name)))
			inDoubt = true
		case zc.mayBeBehindNAT(server) && len(recorded[server.Name]) == 0:
			inDoubt = true
		case !slices.ContainsFunc(server.Addresses, isIPv4): // a lookup may have failed
			inDoubt = true
		}
	}

	switch {
	case ours:
		return &policy.EntryPoint{Nameservers: names}
	case inDoubt:
		return nil
	}
	return &policy.EntryPoint{Elsewhere: "its parent zone delegates it only to servers outside this cluster (" + drill.Abridge(names) + ")"}
}

// isNode reports whether a server has the address of a node.
func (zc *zoneCheck) isNode(server dnszone.DelegatedServer) bool {
	return delegatesTo([]dnszone.DelegatedServer{server}, zc.Exempt) || hasAny(server, memberAddresses(zc.nodes))
}

// mayBeBehindNAT reports whether a server could be a node that does not know its public address.
func (zc *zoneCheck) mayBeBehindNAT(server dnszone.DelegatedServer) bool {
	alone := dnszone.Delegation{Servers: []dnszone.DelegatedServer{server}}
	checkDelegatedToCluster(&alone, memberAddresses(zc.nodes))
	return len(alone.Warnings) == 0
}

// hasAny reports whether a server has one of some addresses.
func hasAny(server dnszone.DelegatedServer, addresses []netip.Addr) bool {
	return slices.ContainsFunc(addresses, func(a netip.Addr) bool { return slices.Contains(server.Addresses, a.String()) })
}

func isIPv4(address string) bool { return !strings.Contains(address, ":") }
