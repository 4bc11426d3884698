package suggest

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// maxServers limits the servers or nameservers of an outline.
const maxServers = 100

// A site is the servers of one region.
type site struct {
	at          string // the JSON pointer of its first server
	region      string
	endpoints   []policy.Endpoint
	badAddress  bool
	givenPlace  string
	branchPlace *location.Place // for an existing region that has no place
}

// count returns how many of the site's servers have an address of a family.
func (s *site) count(isOfFamily func(netip.Addr) bool) (n int) {
	for _, e := range s.endpoints {
		if slices.ContainsFunc(e.Addrs(), isOfFamily) {
			n++
		}
	}
	return n
}

// lacksFamily reports whether the site has no IPv4 or no IPv6 address.
func (s *site) lacksFamily() bool {
	return s.count(netip.Addr.Is4) == 0 || s.count(netip.Addr.Is6) == 0
}

// parseAddress parses an IP address that a server can have.
func parseAddress(text string) (netip.Addr, bool) {
	a, err := netip.ParseAddr(strings.Trim(strings.TrimSpace(text), "[]"))
	a = a.Unmap()
	return a, err == nil && a.Zone() == "" && !a.IsUnspecified() && !a.IsMulticast()
}

// groupServers returns the outline's servers by region, in the order given. For a new service, it gets the name and the host
// of the health check, either of which would be a loop as a server.
func (b *builder) groupServers(service, checked dnszone.Name) (sites []*site) {
	if n := len(b.in.Servers); n == 0 || n > maxServers {
		b.problems.Add("/servers", "give 1 to %d servers, not %d", maxServers, n)
		return nil
	}

	seen := map[string]bool{}
	for i, server := range b.in.Servers {
		at := fmt.Sprintf("/servers/%d", i)
		e, err := parseServer(server.Address)
		switch {
		case err != nil:
			b.problems.Add(at+"/address", "%v", err)
		case e.Hostname != "" && e.Hostname == service:
			b.problems.Add(at+"/address", "%s is the service itself; give the server's own address", service)
		case e.Hostname != "" && e.Hostname == checked:
			b.problems.Add(at+"/address", "%s", checkedHostLoop(checked))
		case e.Hostname != "" && leadsTo(b.State, e.Hostname, service):
			b.problems.Add(at+"/address", "%s", aliasLoop(e.Hostname, service.String()))
		case len(e.Addresses) > 0 && b.State.Feature < feature.Addresses:
			b.warn("of the server %s, only %s is probed until the cluster is at feature level %d; see meridian cluster status",
				addressOf(&e), e.Addresses[0], feature.Addresses)
		}

		for _, host := range snapshot.EndpointAddresses(&e) {
			if seen[host] {
				b.problems.Add(at+"/address", "the server %s is listed twice", host)
			}
			seen[host] = true
		}

		region := b.regionName(server.Region)
		if err := apierr.CheckLabel(region); err != nil {
			b.problems.Add(at+"/region", "the server's region: %v", err)
			continue
		}

		n := slices.IndexFunc(sites, func(s *site) bool { return strings.EqualFold(s.region, region) })
		if n < 0 {
			n, sites = len(sites), append(sites, &site{at: at, region: region})
		}

		s := sites[n]
		s.badAddress = s.badAddress || err != nil
		e.Name = fmt.Sprintf("server-%d", len(s.endpoints)+1)
		s.endpoints = append(s.endpoints, e)
		if place := strings.TrimSpace(server.Place); s.givenPlace == "" {
			s.givenPlace = place
		} else if place != "" && place != s.givenPlace {
			b.problems.Add(at+"/place", "region %s cannot be at both %q and %q", region, s.givenPlace, place)
		}
	}
	return sites
}

// regionName returns the name for what the user typed, such as "New York", in the spelling of an existing region.
func (b *builder) regionName(text string) string {
	name := strings.Join(strings.Fields(strings.ReplaceAll(text, "/", " ")), "-")
	if b.State.Regions.Has(name) {
		return name
	}

	for existing := range b.State.Regions.All {
		if strings.EqualFold(existing, name) {
			return existing
		}
	}
	return name
}

// parseServer returns an unnamed endpoint for an address, for addresses joined by "+", or for a hostname.
func parseServer(text string) (policy.Endpoint, error) {
	if a, ok := parseAddress(text); ok {
		return policy.Endpoint{Address: a}, nil
	}
	if strings.Contains(text, "+") {
		return parseJoined(text)
	}
	if name, ok := dnszone.ParseHostname(text); ok && name.Labels() > 1 {
		return policy.Endpoint{Hostname: name}, nil
	}

	advice := "write it like 192.0.2.10"
	if strings.ContainsAny(text, ":/") {
		advice += ", and put any port or path in the URL to check"
	}
	return policy.Endpoint{}, fmt.Errorf("%q is not a server's IP address or full hostname; %s", text, advice)
}

// parseJoined returns an endpoint with the addresses of one server, IPv4 first.
func parseJoined(text string) (policy.Endpoint, error) {
	var ipv4, ipv6 []netip.Addr
	for part := range strings.SplitSeq(text, "+") {
		switch a, ok := parseAddress(part); {
		case !ok:
			return policy.Endpoint{}, fmt.Errorf(`%q is not an IP address; "+" joins the addresses of one server, as in 192.0.2.10+2001:db8::10`, part)
		case a.Is4():
			ipv4 = append(ipv4, a)
		default:
			ipv6 = append(ipv6, a)
		}
	}
	return policy.Endpoint{Addresses: append(ipv4, ipv6...)}, nil
}

// warnOfSplitServer warns if a site has a server with only IPv4 and one with only IPv6, which may be the same machine.
func (b *builder) warnOfSplitServer(s *site) {
	ipv4 := slices.IndexFunc(s.endpoints, func(e policy.Endpoint) bool { return e.Address.Is4() })
	ipv6 := slices.IndexFunc(s.endpoints, func(e policy.Endpoint) bool { return e.Address.Is6() })
	if ipv4 >= 0 && ipv6 >= 0 {
		b.warn("%s and %s count as two servers; if they are one machine, write %[1]s+%[2]s, so that one drain covers both",
			s.endpoints[ipv4].Address, s.endpoints[ipv6].Address)
	}
}

// addressOf returns an endpoint's addresses or hostname in the form that parseServer reads.
func addressOf(e *policy.Endpoint) string { return strings.Join(snapshot.EndpointAddresses(e), "+") }

// overlap reports whether two endpoints have an address or their hostname in common.
func overlap(a, b *policy.Endpoint) bool {
	if a.Hostname != "" {
		return a.Hostname == b.Hostname
	}
	return slices.ContainsFunc(a.Addrs(), func(addr netip.Addr) bool { return slices.Contains(b.Addrs(), addr) })
}
