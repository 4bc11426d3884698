package suggest

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/location"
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

// count returns how many of the site's addresses are of a family.
func (s *site) count(isOfFamily func(netip.Addr) bool) (n int) {
	for _, e := range s.endpoints {
		if isOfFamily(e.Address) {
			n++
		}
	}
	return n
}

// lacksFamily reports whether the site has no IPv4 or no IPv6 address.
func (s *site) lacksFamily() bool {
	return s.count(netip.Addr.Is4) == 0 || s.count(netip.Addr.Is6) == 0
}

// hostnamePattern rejects a last label that begins with a digit, which is a mistyped address.
var hostnamePattern = regexp.MustCompile(`^([\w-]+\.)*[a-z][\w-]*$`)

// parseHostname is stricter than [dnszone.ParseName], which would take a URL for a name.
func parseHostname(text string) (dnszone.Name, bool) {
	name, err := dnszone.ParseName(strings.TrimSpace(text))
	return name, err == nil && hostnamePattern.MatchString(name.String())
}

// parseAddress parses an IP address that a server can have.
func parseAddress(text string) (netip.Addr, bool) {
	a, err := netip.ParseAddr(strings.Trim(strings.TrimSpace(text), "[]"))
	a = a.Unmap()
	return a, err == nil && a.Zone() == "" && !a.IsUnspecified() && !a.IsMulticast()
}

// groupServers returns the outline's servers by region, in the order given.
func (b *builder) groupServers(service dnszone.Name) (sites []*site) {
	if n := len(b.in.Servers); n == 0 || n > maxServers {
		b.problems.Add("/servers", "a new service needs 1 to %d servers, not %d", maxServers, n)
		return nil
	}

	seen := map[string]bool{}
	for i, server := range b.in.Servers {
		at := fmt.Sprintf("/servers/%d", i)
		e, err := parseServer(server.Address)
		key := e.ProbeHost(nil)
		switch {
		case err != nil:
			b.problems.Add(at+"/address", "%v", err)
		case seen[key]:
			b.problems.Add(at+"/address", "the server %s is listed twice", key)
		case e.Hostname != "" && e.Hostname == service:
			b.problems.Add(at+"/address", "%s is the service itself; give the server's own address", key)
		}
		seen[key] = true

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

// parseServer returns an unnamed endpoint for an address or a hostname.
func parseServer(text string) (policy.Endpoint, error) {
	if a, ok := parseAddress(text); ok {
		return policy.Endpoint{Address: a}, nil
	}
	if name, ok := parseHostname(text); ok && name.Labels() > 1 {
		return policy.Endpoint{Hostname: name}, nil
	}

	advice := "write it like 192.0.2.10"
	if strings.ContainsAny(text, ":/") {
		advice += ", and put any port or path in the URL to check"
	}
	return policy.Endpoint{}, fmt.Errorf("%q is not a server's IP address or full hostname; %s", text, advice)
}
