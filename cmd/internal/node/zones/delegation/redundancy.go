package delegation

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/dnsquery"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// nodeHosts holds, by label, the addresses and hostnames at which each node serves DNS.
type nodeHosts map[string][]string

// hostsOf returns the hosts of the nodes that serve DNS. resolve returns the addresses of a hostname.
func hostsOf(nodes []policy.Member, resolve func(host string) []string) nodeHosts {
	hosts := nodeHosts{}
	for _, m := range nodes {
		for _, addr := range append([]string{dnsclient.AddressOf(m)}, m.DNS...) {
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
func (h nodeHosts) redundancyWarnings(where string, servers []dnszone.DelegatedServer) []string {
	sole := h.soleNode(servers)
	if sole == "" {
		return nil
	}
	return []string{fmt.Sprintf("the delegation leads only to node %s, one of %d, so the zone stops resolving if that node fails: "+
		"add an NS record and an address for each other node, in the zone and %s", sole, len(h), where)}
}
