package probes

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
)

// Guard decides which addresses may be probed. Services name their own targets, so without it anyone who can configure
// a service could make nodes send requests into their private networks (SSRF).
//
// An address is checked when the socket is about to connect, after name resolution, so a name cannot resolve to one
// address for the check and another for the probe. For an address that embeds an IPv4 address (IPv4-mapped, NAT64,
// 6to4, Teredo and so on), the embedded one is checked too.
type Guard struct {
	// Allow lists non-public prefixes that may be probed: probing.allow in the node's configuration. A cloud's metadata
	// address must be listed alone (/32 or /128).
	Allow []netip.Prefix
	// Own lists the node's own listeners, which are never probed. An unspecified address matches every loopback
	// address.
	Own []netip.AddrPort
	// Setting is the key of node.yaml to which a refusal advises adding the address. The default is probing.allow.
	Setting string
}

// A notSentError gives the reason why this node did not send a probe. It implies nothing about the target's health.
type notSentError struct{ reason string }

func (r *notSentError) Error() string { return r.reason }

// notSent returns a notSentError with a formatted reason.
func notSent(format string, args ...any) error { return &notSentError{fmt.Sprintf(format, args...)} }

// metadataAddrs lists the addresses at which clouds serve credentials to their machines: AWS and most others, AWS over
// IPv6, Alibaba, Oracle, Google over IPv6, and Azure.
var metadataAddrs = []netip.Addr{
	netip.MustParseAddr("169.254.169.254"), netip.MustParseAddr("fd00:ec2::254"), netip.MustParseAddr("100.100.100.200"),
	netip.MustParseAddr("192.0.0.192"), netip.MustParseAddr("fd20:ce::254"), netip.MustParseAddr("168.63.129.16"),
}

// specialRanges lists the ranges of the IANA special-purpose registries (RFC 6890) that can lead to private hosts. The
// first match describes an address.
var specialRanges = []struct {
	prefix      netip.Prefix
	description string
}{
	{netip.MustParsePrefix("0.0.0.0/32"), "unspecified"},
	{netip.MustParsePrefix("0.0.0.0/8"), "in the reserved range 0.0.0.0/8"},
	{netip.MustParsePrefix("10.0.0.0/8"), "private"},
	{netip.MustParsePrefix("100.64.0.0/10"), "shared address space (100.64.0.0/10)"},
	{netip.MustParsePrefix("127.0.0.0/8"), "loopback"},
	{netip.MustParsePrefix("169.254.0.0/16"), "link-local"},
	{netip.MustParsePrefix("172.16.0.0/12"), "private"},
	{netip.MustParsePrefix("192.0.0.0/24"), "for protocol assignments (192.0.0.0/24)"},
	{netip.MustParsePrefix("192.168.0.0/16"), "private"},
	{netip.MustParsePrefix("198.18.0.0/15"), "for benchmarks (198.18.0.0/15)"},
	{netip.MustParsePrefix("224.0.0.0/4"), "multicast"},
	{netip.MustParsePrefix("255.255.255.255/32"), "broadcast"},
	{netip.MustParsePrefix("240.0.0.0/4"), "reserved"},
	{netip.MustParsePrefix("::/128"), "unspecified"},
	{netip.MustParsePrefix("::1/128"), "loopback"},
	{netip.MustParsePrefix("64:ff9b:1::/48"), "a local NAT64 prefix"},
	{netip.MustParsePrefix("100::/64"), "for discarding (100::/64)"},
	{netip.MustParsePrefix("fc00::/7"), "private"},
	{netip.MustParsePrefix("fe80::/10"), "link-local"},
	{netip.MustParsePrefix("fec0::/10"), "site-local"},
	{netip.MustParsePrefix("ff00::/8"), "multicast"},
}

// Check returns nil if the address may be probed. Otherwise its error describes the address and how to allow it.
func (g Guard) Check(to netip.AddrPort) error {
	addr := to.Addr().WithZone("")
	candidates := append(embeddedIPv4(addr), addr.Unmap())
	for _, a := range candidates {
		if g.isOwnListener(netip.AddrPortFrom(a, to.Port())) {
			return notSent("refused: %s is one of this node's own listeners, and a node does not probe itself", to)
		}
	}

	for _, a := range candidates {
		purpose := specialPurpose(a)
		if purpose != "" && !g.isAllowed(a) && !g.isAllowed(addr) {
			return notSent("refused: %s is %s; add it to %s in the node's configuration", addr, purpose, cmp.Or(g.Setting, "probing.allow"))
		}
	}
	return nil
}

// isOwnListener reports whether to is one of this node's listeners, counting loopback addresses for a wildcard
// listener.
func (g Guard) isOwnListener(to netip.AddrPort) bool {
	return slices.ContainsFunc(g.Own, func(o netip.AddrPort) bool {
		a := o.Addr().Unmap()
		return o.Port() == to.Port() && (a == to.Addr() || (a.IsUnspecified() && (to.Addr().IsLoopback() || to.Addr().IsUnspecified())))
	})
}

// isAllowed reports whether Allow covers a. Only a single-address prefix covers a metadata address.
func (g Guard) isAllowed(a netip.Addr) bool {
	needsExactMatch := slices.Contains(metadataAddrs, a)
	return slices.ContainsFunc(g.Allow, func(p netip.Prefix) bool { return p.Contains(a) && (!needsExactMatch || p.IsSingleIP()) })
}

// specialPurpose describes a non-public address, and returns "" for a public one.
func specialPurpose(a netip.Addr) string {
	if slices.Contains(metadataAddrs, a) {
		return "a cloud's metadata service"
	}
	for _, s := range specialRanges {
		if s.prefix.Contains(a) {
			return s.description
		}
	}
	return ""
}

var (
	ipv4CompatiblePrefix = netip.MustParsePrefix("::/96")           // RFC 4291 section 2.5.5.1, deprecated
	ipv4TranslatedPrefix = netip.MustParsePrefix("::ffff:0:0:0/96") // RFC 2765
	nat64Prefix          = netip.MustParsePrefix("64:ff9b::/96")    // RFC 6052
	teredoPrefix         = netip.MustParsePrefix("2001::/32")       // RFC 4380
	sixToFourPrefix      = netip.MustParsePrefix("2002::/16")       // RFC 3056
)

// embeddedIPv4 returns the IPv4 addresses that packets to an IPv6 address may reach. It ignores IPv4-mapped addresses,
// which Unmap handles.
func embeddedIPv4(a netip.Addr) []netip.Addr {
	if !a.Is6() || a.Is4In6() {
		return nil
	}

	b := a.As16()
	at := func(i int) netip.Addr { return netip.AddrFrom4([4]byte(b[i : i+4])) }
	switch {
	case ipv4CompatiblePrefix.Contains(a):
		if binary.BigEndian.Uint32(b[12:]) <= 1 { // :: and ::1 embed nothing
			return nil
		}
		return []netip.Addr{at(12)}
	case ipv4TranslatedPrefix.Contains(a), nat64Prefix.Contains(a):
		return []netip.Addr{at(12)}
	case sixToFourPrefix.Contains(a):
		return []netip.Addr{at(2)}
	case teredoPrefix.Contains(a): // the server, and the client with its bits inverted
		for i := 12; i < 16; i++ {
			b[i] ^= 0xff
		}
		return []netip.Addr{at(4), at(12)}
	case binary.BigEndian.Uint32(b[8:])&^0x02000000 == 0x00005efe: // ISATAP, RFC 5214
		return []netip.Addr{at(12)}
	}

	return nil
}
