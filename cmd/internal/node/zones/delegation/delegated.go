package delegation

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// memberAddresses returns the IP addresses of the members' cluster, API and DNS listeners.
func memberAddresses(members []policy.Member) (list []netip.Addr) {
	for _, m := range members {
		for _, addr := range append([]string{m.Cluster, m.API, m.DNSAddress}, m.DNS...) {
			host, _, err := net.SplitHostPort(addr)
			if err != nil {
				continue
			}
			if ip, err := netip.ParseAddr(host); err == nil && !ip.IsUnspecified() {
				list = append(list, ip.Unmap())
			}
		}
	}

	return list
}

// dnsListeners returns the addresses at which the nodes are known to serve DNS. own is this node's dns.listen, in which
// a wildcard stands for the address of every interface.
func dnsListeners(nodes []policy.Member, own []string) (list []netip.AddrPort) {
	addrs := slices.Clone(own)
	for _, m := range nodes {
		addrs = append(append(addrs, dnsclient.AddressOf(m)), m.DNS...)
	}

	for _, addr := range own {
		if ip, port, _ := net.SplitHostPort(addr); ip == "" || net.ParseIP(ip).IsUnspecified() {
			for _, a := range host.Addresses() {
				addrs = append(addrs, net.JoinHostPort(a.String(), port))
			}
		}
	}

	for _, addr := range addrs {
		if to, err := netip.ParseAddrPort(addr); err == nil && !to.Addr().IsUnspecified() {
			list = append(list, to)
		}
	}
	return list
}

// delegatesTo reports whether any of the servers has the address of one of the listeners.
func delegatesTo(servers []dnszone.DelegatedServer, listeners []netip.AddrPort) bool {
	for _, s := range servers {
		if slices.ContainsFunc(listeners, func(l netip.AddrPort) bool { return slices.Contains(s.Addresses, l.Addr().String()) }) {
			return true
		}
	}
	return false
}

// isInternal reports whether a is a private, loopback or link-local address.
func isInternal(a netip.Addr) bool { return a.IsPrivate() || a.IsLoopback() || a.IsLinkLocalUnicast() }

// checkDelegatedToCluster marks a delegation as wrong if none of the delegated servers has the address of one of the
// nodes. It cannot tell, and does nothing, if the nodes have only private addresses and the servers have public ones.
func checkDelegatedToCluster(out *dnszone.Delegation, nodes []netip.Addr) {
	var names []string
	seen := false
	public := slices.ContainsFunc(nodes, func(a netip.Addr) bool { return !isInternal(a) })
	for _, s := range out.Servers {
		names = append(names, s.Name)
		for _, text := range s.Addresses {
			a, err := netip.ParseAddr(text)
			if err == nil && (slices.Contains(nodes, a.Unmap()) || (!public && !isInternal(a))) {
				return
			}
			seen = seen || err == nil
		}
	}

	if !seen || len(nodes) == 0 {
		return
	}

	out.Warnings = append(out.Warnings, fmt.Sprintf("the parent zone delegates only to servers outside this cluster (%s); %s, set nameservers that point to your nodes", strings.Join(names, ", "), editedAt(out.Zone)))
	var old []string
	for _, ns := range out.Wanted {
		if slices.Contains(names, ns) {
			old = append(old, ns)
		}
	}

	if len(old) > 0 {
		out.Warnings = append(out.Warnings, fmt.Sprintf("the zone's own NS records still list those servers (%s); replace them with your nodes first", strings.Join(old, ", ")))
	}
	out.State = dnszone.DelegationWarnings
}
