package delegation

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/dnsaddr"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/dnsquery"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
)

// nodeHosts holds, by label, the addresses and hostnames at which each node serves DNS.
type nodeHosts map[string][]string

// hostsOf returns the hosts of the nodes that serve DNS. resolve returns the addresses of a hostname.
func hostsOf(nodes []policy.Member, resolve func(host string) []string) nodeHosts {
	hosts := nodeHosts{}
	for _, m := range nodes {
		for _, addr := range append([]string{dnsaddr.Of(m)}, m.DNS...) {
			host, _, _ := net.SplitHostPort(addr)
			if ip, err := netip.ParseAddr(host); err == nil {
				hosts[m.Node] = append(hosts[m.Node], ip.Unmap().String())
			} else if host != "" {
				hosts[m.Node] = slices.Concat(hosts[m.Node], resolve(host), []string{dnsquery.NormalizeName(host)})
			}
		}
	}
	return hosts
}

// behind returns the nodes to which a nameserver leads. An anycast address leads to several.
func (h nodeHosts) behind(s dnszone.DelegatedServer) (nodes []string) {
	for node, hosts := range h {
		if slices.ContainsFunc(hosts, func(host string) bool { return host == s.Name || slices.Contains(s.Addresses, host) }) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// soleNode returns the one of several nodes to which all servers lead, or "" if there is none. A server that is no known
// node may be a second provider or a load balancer.
func (h nodeHosts) soleNode(servers []dnszone.DelegatedServer) (sole string) {
	if len(h) == 1 {
		return ""
	}

	for _, s := range servers {
		nodes := h.behind(s)
		if len(nodes) != 1 || (sole != "" && nodes[0] != sole) {
			return ""
		}
		sole = nodes[0]
	}
	return sole
}

// redundancyWarnings warns if all delegated servers lead to the same one of several nodes.
func (h nodeHosts) redundancyWarnings(servers []dnszone.DelegatedServer) []string {
	sole := h.soleNode(servers)
	if sole == "" {
		return nil
	}
	return []string{fmt.Sprintf("the delegation leads only to node %s, one of %d, so the zone stops resolving if that node fails: "+
		"add an NS record and an address for each other node, in the zone and at the registrar", sole, len(h))}
}

// ZonesOnOneNode returns, by node, the zones whose own NS records lead only to that one of several nodes. It sends no
// query, so it knows nothing of their parents.
func ZonesOnOneNode(s *policy.State) map[string][]string {
	hosts := hostsOf(find.Nodes(s, ""), func(string) []string { return nil })

	zones := map[string][]string{}
	for _, z := range s.Zones.All {
		if node := hosts.soleNode(listedServers(s, z)); node != "" {
			zones[node] = append(zones[node], z.Name.String())
		}
	}
	return zones
}

// listedServers returns a zone's nameservers. Each stored address is a server of its own, because one that belongs to no
// node may lead to several.
func listedServers(s *policy.State, z *dnszone.Zone) (list []dnszone.DelegatedServer) {
	for _, ns := range dnsquery.ApexNameservers(z) {
		addresses := storedAddresses(s, ns)
		if len(addresses) == 0 {
			list = append(list, dnszone.DelegatedServer{Name: ns})
		}
		for _, a := range addresses {
			list = append(list, dnszone.DelegatedServer{Name: ns, Addresses: []string{a.String()}})
		}
	}
	return list
}

// storedAddresses returns the addresses of a host in the cluster's zones, or none if it is a service.
func storedAddresses(s *policy.State, host string) []netip.Addr {
	name, err := dnszone.ParseName(host)
	if err != nil || s.Services.Has(host) {
		return nil
	}

	if z := s.ZoneFor(name); z != nil {
		return z.AddressesOf(name)
	}
	return nil
}
