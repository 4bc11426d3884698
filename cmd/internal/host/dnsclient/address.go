package dnsclient

import (
	"cmp"
	"net"
	"net/netip"

	"github.com/meridian-gtm/meridian/policy"
)

// AddressOf returns the host and port at which other machines query a member, or "" if it serves no DNS.
func AddressOf(m policy.Member) string {
	if m.DNSAddress != "" {
		return m.DNSAddress
	}
	return DefaultAddress(m.DNS, m.Cluster, m.Cluster) // a record from an earlier feature level
}

// DefaultAddress returns the default of dns.advertise, given dns.listen, cluster.listen and cluster.advertise. It prefers a
// listener that is reached at the advertised host, which is known to lead to this node and no other. If that host
// is private, an earlier listener wins, because resolvers are more likely to use it.
func DefaultAddress(listen []string, clusterListen, clusterAdvertise string) string {
	bound, _, _ := net.SplitHostPort(clusterListen)
	advertised, _, _ := net.SplitHostPort(clusterAdvertise)
	private := net.ParseIP(advertised).IsPrivate()

	var external, loopback string
	for _, addr := range listen {
		host, port, err := net.SplitHostPort(addr)
		switch {
		case err != nil:
		case private && external != "":
			return external
		case IsLoopback(addr):
			loopback = cmp.Or(loopback, addr)
		case isWildcard(host), host == advertised, host == bound, isWildcard(bound) && isTranslated(host, advertised):
			return net.JoinHostPort(advertised, port)
		default:
			external = cmp.Or(external, addr)
		}
	}

	return cmp.Or(external, loopback)
}

// LocalAddress returns the address at which to query a member from its own machine, which behind NAT may be unable to reach
// the public one. It returns "" if the member serves no DNS.
func LocalAddress(m policy.Member) string {
	if len(m.DNS) == 0 {
		return ""
	}

	switch host, port, _ := net.SplitHostPort(m.DNS[0]); host {
	case "", "0.0.0.0":
		return net.JoinHostPort("127.0.0.1", port)
	case "::":
		return net.JoinHostPort("::1", port)
	}
	return m.DNS[0]
}

// IsLoopback reports whether a host and port lead to whichever machine dials them.
func IsLoopback(addr string) bool {
	host, _, _ := net.SplitHostPort(addr)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

func isWildcard(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }

// isTranslated reports whether host is private while advertised is a public address that this machine does not have.
// It tries to bind that address, because a sandbox may hide the list of interfaces.
func isTranslated(host, advertised string) bool {
	public, err := netip.ParseAddr(advertised)
	if err != nil || !public.IsGlobalUnicast() || public.IsPrivate() || !net.ParseIP(host).IsPrivate() {
		return false
	}

	conn, err := net.ListenPacket("udp", net.JoinHostPort(advertised, "0"))
	if err == nil {
		conn.Close()
	}
	return err != nil
}
