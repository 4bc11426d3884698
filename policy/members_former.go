package policy

import (
	"net/netip"
	"slices"
	"strings"
)

// A FormerAddress describes a host at which a node once served DNS, so that the nameservers left there can be found.
// It means nothing while a node has that host.
type FormerAddress struct {
	Node string     `json:"node,omitempty"` // the node's label, if it is known
	Kind FormerKind `json:"kind"`
}

// FormerKind says what is known of a [FormerAddress].
type FormerKind string

// The kinds of former addresses.
const (
	FormerAdvertised FormerKind = "advertised" // the node declared it to other machines
	FormerListener   FormerKind = "listener"   // the node listened there too
	FormerShared     FormerKind = "shared"     // several machines had it, as with anycast, so it outlives them
	FormerRestored   FormerKind = "restored"   // a nameserver had it in a backup that does not list its cluster's nodes
	FormerKept       FormerKind = "kept"       // an operator has said that it is still right
)

// HostOf returns the host of a host and port in canonical form, or "" for a wildcard.
func HostOf(addr string) string {
	host := strings.Trim(addr[:max(0, strings.LastIndexByte(addr, ':'))], "[]")
	ip, err := netip.ParseAddr(host)
	switch {
	case err != nil:
		return strings.ToLower(strings.TrimSuffix(host, "."))
	case ip.IsUnspecified():
		return ""
	}
	return ip.Unmap().String()
}

// ListensEverywhere reports whether the member serves DNS on every address of its machine.
func (m Member) ListensEverywhere() bool {
	return slices.ContainsFunc(m.DNS, func(addr string) bool { return HostOf(addr) == "" })
}

// DNSHosts returns the addresses and hostnames at which the member is known to serve DNS, the advertised one first.
// Former addresses are derived from it, so changing its results needs a feature level.
func (m Member) DNSHosts() (hosts []string) {
	addrs := append([]string{m.DNSAddress}, m.DNS...)
	if m.ListensEverywhere() {
		addrs = append(addrs, m.Cluster)
	}

	for _, addr := range addrs {
		if host := HostOf(addr); host != "" && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// carrierNAT is the shared address space of RFC 6598, which some VPNs and clouds use too.
var carrierNAT = netip.MustParsePrefix("100.64.0.0/10")

// IsPrivateAddress is like [netip.Addr.IsPrivate], but includes the range of carrier-grade NAT.
func IsPrivateAddress(a netip.Addr) bool { return a.IsPrivate() || carrierNAT.Contains(a) }
