package suggest

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// findServer returns the outline's address as an endpoint, and the pools to edit that have it.
func (ed *editor) findServer() (server policy.Endpoint, pools []string) {
	server, err := parseServer(ed.outline.Address)
	if err != nil {
		ed.problems.Add("/address", "%v", err)
		return server, nil
	}

	hosts, served := map[string]bool{}, map[string]bool{}
	for name, o := range ed.State.Pools.Refs {
		if len(ed.services) > 0 && !slices.ContainsFunc(ed.users[name], ed.isNamed) {
			continue
		}

		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; overlap(e, &server) {
				pools = append(pools, name)
				mark(hosts, snapshot.EndpointAddresses(e))
				mark(served, ed.users[name])
			}
		}
	}

	for _, id := range ed.services {
		if !served[id] {
			ed.problems.Add("/address", "%s has no server %s; see meridian server list", id, addressOf(&server))
		}
	}
	for _, host := range snapshot.EndpointAddresses(&server) {
		if !hosts[host] && len(ed.problems) == 0 {
			ed.problems.Add("/address", "no server has the address %s; see meridian server list", host)
		}
	}
	return server, slices.Compact(pools)
}

// isNamed reports whether the outline names a service.
func (ed *editor) isNamed(id string) bool {
	_, found := slices.BinarySearch(ed.services, id)
	return found
}

// replaceServer gives the endpoints with the outline's address its new one.
func (ed *editor) replaceServer() string {
	old, pools := ed.findServer()
	successor, err := parseServer(ed.outline.NewAddress)
	if err != nil {
		ed.problems.Add("/newAddress", "%v", err)
	} else if addressOf(&old) == addressOf(&successor) {
		ed.problems.Add("/newAddress", "the new address is the same as the old one")
	}
	if len(ed.problems) > 0 {
		return ""
	}

	for _, name := range pools {
		pool := ed.pool(name)
		for i := range pool.Endpoints {
			switch e := &pool.Endpoints[i]; {
			case overlap(e, &old):
				ed.readdress(pool, e, &old, &successor)
			case overlap(e, &successor):
				ed.problems.Add("/newAddress", "pool %s has the server %s already; remove %s there instead", name, addressOf(e), addressOf(&old))
			}
		}
		ed.put("pool", pool)
	}
	return fmt.Sprintf("Replace server %s with %s", addressOf(&old), addressOf(&successor))
}

// readdress replaces the addresses that an endpoint shares with old by those of successor.
func (ed *editor) readdress(pool *policy.Pool, e, old, successor *policy.Endpoint) {
	was := *e
	id := "the server in pool " + pool.Name

	// A service that uses one family of a server does not gain the other.
	added := slices.DeleteFunc(slices.Clone(successor.Addrs()), func(a netip.Addr) bool {
		return slices.ContainsFunc(old.Addrs(), sameFamily(a)) && !slices.ContainsFunc(was.Addrs(), sameFamily(a))
	})
	if len(added) == 0 {
		added = successor.Addrs()
	}

	isOld := func(a netip.Addr) bool { return slices.Contains(old.Addrs(), a) || slices.Contains(added, a) }
	kept := slices.DeleteFunc(slices.Clone(was.Addrs()), isOld)
	if len(kept) > 0 && successor.Hostname != "" {
		ed.problems.Add("/address", "a hostname must replace all addresses of %s; write %s", id, addressOf(&was))
	} else if len(kept) > 0 {
		ed.warn("%s keeps its address %s; if the whole machine goes, replace that too", id, kept[0])
	}

	e.Hostname = successor.Hostname
	setAddresses(e, slices.Insert(kept, max(0, slices.IndexFunc(was.Addrs(), isOld)), added...))
	if was.Hostname == "" {
		ed.fitHostname(pool.Name, e, pool.Endpoints)
	} else {
		ed.fitHostname(pool.Name, e, nil)
	}

	switch {
	case e.Probe == nil || !e.Probe.Address.IsValid() || slices.Contains(e.Addrs(), e.Probe.Address):
	case slices.Contains(was.Addrs(), e.Probe.Address):
		e.Probe = &monitor.ProbeTarget{Port: e.Probe.Port}
		if i := slices.IndexFunc(added, sameFamily(was.Probe.Address)); i >= 0 {
			e.Probe.Address = added[i]
		}
	default:
		ed.warn("%s is still probed at %s, not at its new address; edit its probe.address if that changes too", id, e.Probe.Address)
	}

	if len(e.Records) > 0 {
		ed.warn("the records of %s stay as they are; edit them if they name the old server", id)
	}
	if !overlap(&was, e) || was.ProbeHost(nil) != e.ProbeHost(nil) {
		ed.checkPrimary(pool, &was)
	}
}

// checkPrimary asks for force if an endpoint that goes away has the writers of a database.
func (ed *editor) checkPrimary(pool *policy.Pool, e *policy.Endpoint) {
	if primary, _ := ed.State.Primaries.Get(pool.Name); primary.Endpoint == e.Name {
		if len(primary.Peers) > 0 { // one of them takes over
			return
		}

		ed.needForce("%s is the primary of pool %s; switch over first", addressOf(e), pool.Name)
		ed.warn("the writers of pool %s lose their primary, %s", pool.Name, addressOf(e))
	}
}

// setAddresses stores an endpoint's addresses, as a list if there are several or it has one.
func setAddresses(e *policy.Endpoint, addrs []netip.Addr) {
	switch {
	case slices.Equal(addrs, e.Addrs()):
	case len(addrs) == 1 && len(e.Addresses) != 1:
		e.Address, e.Addresses = addrs[0], nil
	default:
		e.Address, e.Addresses = netip.Addr{}, addrs
	}
}

func sameFamily(a netip.Addr) func(netip.Addr) bool {
	return func(b netip.Addr) bool { return a.Is4() == b.Is4() }
}

func mark(set map[string]bool, keys []string) {
	for _, key := range keys {
		set[key] = true
	}
}
