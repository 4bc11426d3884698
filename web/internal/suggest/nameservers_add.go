package suggest

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

var hostnamePattern = regexp.MustCompile(`^[a-z0-9-]+(\.[a-z0-9-]+)*$`)

// add makes a node a nameserver of the zones, given NODE or NAME=NODE.
func (p *nameserverPlanner) add(item string) error {
	given, label, named := strings.Cut(item, "=")
	if !named {
		given, label = "", item
	}

	m, ok := p.found.Node(label)
	if !ok {
		return invalidf("there is no node %q that serves DNS; see meridian cluster status", label)
	}
	if len(p.zones) == 0 {
		p.warnf("no zone is known to list a node, so name the zones to which %s should be added", label)
	}

	for _, zone := range p.zones {
		if !named && slices.Contains(p.found.Behind(nameserversOf(p.after, zone)...), label) {
			continue
		}

		name, err := p.nameFor(zone, m, given)
		if err == nil {
			err = p.point(zone, name, m, named)
		}
		if err != nil {
			return err
		}
		p.list(zone, name)
	}
	return nil
}

// nameFor returns the name under which a zone lists a node. given is the user's choice, if any.
func (p *nameserverPlanner) nameFor(zone dnszone.Name, m policy.Member, given string) (dnszone.Name, error) {
	if strings.Contains(given, ".") {
		return parseHostname(given)
	}

	domain := p.domainOf(zone)
	if given != "" {
		for _, n := range nameserversOf(p.before, zone) {
			if hasLabel(n.Name, given) && p.isOurs(zone, n) {
				return n.Name, nil
			}
		}
		return parseHostname(given + "." + domain.String())
	}

	for _, s := range p.stale[zone] {
		if s.Node == m.Node {
			return s.Name, nil
		}
	}

	host := m.DNSHosts()[0]
	if _, err := netip.ParseAddr(host); err != nil {
		name, err := parseHostname(host)
		if err == nil && name.IsLocal() {
			return "", invalidf("node %s is known only as %s, which other resolvers cannot look up; "+
				"give the zone an NS record with a public name instead, with meridian zone add", m.Node, name)
		}
		return name, err
	}
	if policy.IsNumberedLabel(m.Node) {
		return parseHostname(m.Node + "." + domain.String())
	}
	return p.freeName(domain, m)
}

// freeName returns the first of ns1, ns2 and so on that is unused or leads to the node already, as for a new zone.
func (p *nameserverPlanner) freeName(domain dnszone.Name, m policy.Member) (dnszone.Name, error) {
	for i := 1; ; i++ {
		label := fmt.Sprint("ns", i)
		name, err := parseHostname(label + "." + domain.String())
		if err != nil {
			return "", err
		}

		z := p.after.ZoneFor(name)
		_, reserved := p.found.Node(label)
		behind := p.found.Behind(policy.Nameserver{Name: name, Addresses: z.AddressesOf(name)})
		if slices.Contains(behind, m.Node) || (!reserved && z.Owner(name) == nil && !p.after.Services.Has(name.String())) {
			return name, nil
		}
	}
}

// domainOf returns the domain in which a zone's nodes have their names, if the cluster serves it, or else the zone.
func (p *nameserverPlanner) domainOf(zone dnszone.Name) dnszone.Name {
	for _, n := range nameserversOf(p.before, zone) {
		if p.isOurs(zone, n) && p.before.ZoneFor(n.Name.Parent()) != nil {
			return n.Name.Parent()
		}
	}
	return zone
}

// isOurs reports whether a nameserver leads to a node, or did.
func (p *nameserverPlanner) isOurs(zone dnszone.Name, n policy.Nameserver) bool {
	return len(p.found.Behind(n)) > 0 || slices.ContainsFunc(p.stale[zone], func(s assess.StaleNameserver) bool { return s.Name == n.Name })
}

// isStale reports whether a zone has a nameserver at an address that a node has left.
func (p *nameserverPlanner) isStale(zone dnszone.Name, a netip.Addr) bool {
	return slices.ContainsFunc(p.stale[zone], func(s assess.StaleNameserver) bool { return s.Host == a.String() })
}

// point gives a name the address of a node. Only if the user has named an existing nameserver does it replace other
// addresses: the stale ones, or else those of the same family.
func (p *nameserverPlanner) point(zone, name dnszone.Name, m policy.Member, named bool) error {
	host, home := m.DNSHosts()[0], p.after.ZoneFor(name)
	to, err := netip.ParseAddr(host)
	switch {
	case host == name.String():
		return nil
	case err != nil:
		return invalidf("node %s is known only as %s; pass --add %[2]s=%[1]s, or set its dns.advertise to an address", m.Node, host)
	case home == nil:
		p.warnf("%s is in none of your zones; give it the address %s where its domain is served", name, to)
		return nil
	}

	have := home.AddressesOf(name)
	old := slices.DeleteFunc(slices.Clone(have), func(a netip.Addr) bool { return !p.isStale(zone, a) })
	if len(have) > 0 && !slices.Contains(have, to) {
		if !listsNameserver(p.before, zone, name) {
			return invalidf("%s has other addresses and is not a nameserver of %s; choose another name with --add NAME=%s", name, zone, m.Node)
		}
		if !named {
			return invalidf("%s is at %s; to move it to node %s at %s, pass --add %s=%[3]s, or give another name",
				name, have[0], m.Node, to, name.FirstLabel())
		}
		if len(old) == 0 {
			old = slices.DeleteFunc(have, func(a netip.Addr) bool { return a.Is4() != to.Is4() })
		}
	}

	for _, a := range old {
		p.replaceAddress(name, a, to)
	}
	p.setAddress(home.Name, name, to, true)

	if !to.IsGlobalUnicast() || policy.IsPrivateAddress(to) || !strings.HasSuffix(m.DNSAddress, ":53") {
		p.warnf("public resolvers cannot query node %s at %s; unless the zone is internal, set its dns.advertise first", m.Node, m.DNSAddress)
	}
	return nil
}

// list adds an NS record to a zone, and with its glue to a parent that the cluster serves.
func (p *nameserverPlanner) list(zone, name dnszone.Name) {
	p.set(rrsetKey{zone, zone, dnszone.TypeNS}, []byte(name), true)

	parent, own := ownParent(p.before, zone)
	if !own || !listsNameserver(p.after, zone, name) {
		return
	}

	p.set(rrsetKey{parent, zone, dnszone.TypeNS}, []byte(name), true)
	if name.Under(zone) {
		for _, a := range p.after.ZoneFor(name).AddressesOf(name) {
			p.setAddress(parent, name, a, true)
		}
	}
}

// listsNameserver reports whether a name is one of a zone's nameservers.
func listsNameserver(s *policy.State, zone, name dnszone.Name) bool {
	return slices.ContainsFunc(nameserversOf(s, zone), func(n policy.Nameserver) bool { return n.Name == name })
}

func parseHostname(text string) (dnszone.Name, error) {
	name, err := dnszone.ParseName(text)
	if err != nil || !hostnamePattern.MatchString(name.String()) {
		return "", invalidf("%q is not a name for a nameserver; write it like ns4 or ns4.example.com", text)
	}
	return name, nil
}

func hasLabel(n dnszone.Name, label string) bool { return strings.EqualFold(n.FirstLabel(), label) }
