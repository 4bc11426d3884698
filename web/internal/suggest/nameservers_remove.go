package suggest

import (
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// remove takes a nameserver out of the zones. Its stale addresses go once no zone lists it. Working ones stay, because
// resolvers use them until the old NS records expire.
func (p *nameserverPlanner) remove(item string) error {
	dead := map[dnszone.Name][]netip.Addr{}
	for _, zone := range p.zones {
		matches := slices.DeleteFunc(nameserversOf(p.before, zone), func(n policy.Nameserver) bool { return !p.matches(zone, n, item) })
		if len(matches) > 1 {
			return invalidf("%q can mean %s or %s; give the full name", item, matches[0].Name, matches[1].Name)
		}

		for _, n := range matches {
			if err := p.unlist(zone, n.Name); err != nil {
				return err
			}
			dead[n.Name] = slices.DeleteFunc(n.Addresses, func(a netip.Addr) bool { return !p.isStale(zone, a) })
		}
	}
	if len(dead) == 0 {
		return invalidf("no nameserver %q was found; if it never was a node, give its zone and its full name", item)
	}

	for _, z := range p.after.Zones.All {
		for _, n := range nameserversOf(p.after, z.Name) {
			delete(dead, n.Name)
		}
	}

	for name, addresses := range dead {
		for _, a := range addresses {
			p.replaceAddress(name, a, netip.Addr{})
		}
	}
	return nil
}

// matches reports whether the user means a nameserver. A first label or a node's label never means another provider's
// server, or one that leads to other nodes too.
func (p *nameserverPlanner) matches(zone dnszone.Name, n policy.Nameserver, item string) bool {
	if name, err := dnszone.ParseName(item); err == nil && name == n.Name {
		return true
	}

	behind := p.found.Behind(n)
	switch {
	case len(behind) > 1 || !p.isOurs(zone, n):
		return false
	case hasLabel(n.Name, item):
		return true
	case len(behind) == 1:
		return behind[0] == item
	}
	return slices.ContainsFunc(p.stale[zone], func(s assess.StaleNameserver) bool { return s.Name == n.Name && s.Node == item })
}

// unlist removes an NS record from a zone, and from a parent that the cluster serves.
func (p *nameserverPlanner) unlist(zone, name dnszone.Name) error {
	holders := []dnszone.Name{zone}
	if parent, own := ownParent(p.before, zone); own {
		holders = append(holders, parent)
	}

	for _, holder := range holders {
		key := rrsetKey{holder, zone, dnszone.TypeNS}
		p.set(key, []byte(name), false)
		if len(key.in(p.after).Data) == 0 {
			return invalidf("%s is the last nameserver of %s; add another first", name, zone)
		}
	}

	p.replacePrimary(zone, name)
	return nil
}

// replacePrimary names another nameserver in a zone's SOA record if that has the removed one, because dynamic updates
// are sent there. It prefers a node.
func (p *nameserverPlanner) replacePrimary(zone, removed dnszone.Name) {
	key := rrsetKey{zone, zone, dnszone.TypeSOA}
	soa := key.in(p.after).Data[0]
	if dnszone.NameFromRData(soa[:min(len(soa), len(removed))]) != removed {
		return
	}

	left := nameserversOf(p.after, zone)
	i := slices.IndexFunc(left, func(n policy.Nameserver) bool { return len(p.found.Behind(n)) > 0 })
	p.set(key, soa, false)
	p.set(key, append([]byte(left[max(i, 0)].Name), soa[len(removed):]...), true)
}
