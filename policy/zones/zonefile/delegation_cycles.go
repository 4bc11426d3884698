package zonefile

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// checkDelegationCycles warns of delegations that depend on each other (I-22). All name servers of each lie in another,
// without glue, so no resolver can reach any of them. checkTargets reports a delegation whose own servers lack glue.
func (c *checker) checkDelegationCycles() {
	needs := map[dnszone.Name][]dnszone.Name{} // delegations whose servers all lie in other delegations
	for name, typ := range c.cuts {
		if typ != dnszone.TypeNS {
			continue
		}
		if _, above := c.cutAbove(name); above != 0 {
			continue // itself hidden
		}
		if into := c.dependencies(name); len(into) > 0 {
			needs[name] = into
		}
	}

	for _, ring := range findCycles(needs) {
		f := finding{name: ring[0], typ: dnszone.TypeNS}
		c.warnf(f, "delegations %s depend on each other for their name servers and have no glue, so none can be resolved; add an A or AAAA record", joinNames(ring))
	}
}

// dependencies returns the other delegations that contain a delegation's name servers. It returns nil if any of the
// servers can be resolved another way.
func (c *checker) dependencies(name dnszone.Name) []dnszone.Name {
	var into []dnszone.Name
	for _, d := range c.z.Owner(name).Find(dnszone.TypeNS).Data {
		t := targetName(dnszone.TypeNS, d)
		if t == "" || !t.Under(c.z.Name) {
			return nil
		}

		o := c.z.Owner(t)
		if o != nil && (o.Find(dnszone.TypeA) != nil || o.Find(dnszone.TypeAAAA) != nil) {
			return nil
		}

		cut, typ := c.occludedBy(t)
		if typ != dnszone.TypeNS {
			return nil
		}
		if cut != name {
			into = append(into, cut)
		}
	}

	return into
}

// CycleWarning returns a warning if a zone is in, or depends on, a cycle of zones whose name servers all lie in one another. A
// resolver that knows none of their addresses cannot find any. Otherwise it returns "". zoneFor returns the hosted
// zone that contains a name, or nil.
func CycleWarning(zone *dnszone.Zone, zoneFor func(dnszone.Name) *dnszone.Zone) string {
	needs := map[dnszone.Name][]dnszone.Name{}
	var visit func(*dnszone.Zone)
	visit = func(z *dnszone.Zone) {
		needs[z.Name] = nil
		var into []dnszone.Name
		next := map[dnszone.Name]*dnszone.Zone{}
		for _, t := range nameServers(z) {
			h := zoneFor(t)
			if h == nil || t.Under(z.Name) { // hosted elsewhere, or found by glue in the parent
				return
			}
			into, next[h.Name] = append(into, h.Name), h
		}

		for name, h := range next {
			if _, seen := needs[name]; !seen {
				visit(h)
			}
		}
		needs[z.Name] = into
	}

	visit(zone)
	if !unresolvable(needs)[zone.Name] {
		return ""
	}

	r := joinNames(followCycle(zone.Name, needs, map[dnszone.Name]bool{}))
	return fmt.Sprintf("the name servers of %s cannot be resolved, because zones %s depend on each other; give one of them an in-zone name server with glue in its parent, or an external name server", zone.Name, r)
}

// nameServers returns the name servers at a zone's apex.
func nameServers(z *dnszone.Zone) (list []dnszone.Name) {
	o := z.Owner(z.Name)
	if o == nil {
		return nil
	}

	if ns := o.Find(dnszone.TypeNS); ns != nil {
		for _, d := range ns.Data {
			list = append(list, targetName(dnszone.TypeNS, d))
		}
	}
	return list
}

// findCycles returns the cycles among the unresolvable names of a dependency graph. Each name is in at most one.
func findCycles(needs map[dnszone.Name][]dnszone.Name) [][]dnszone.Name {
	stuck := unresolvable(needs)
	var all [][]dnszone.Name
	done := map[dnszone.Name]bool{}
	for _, start := range slices.Sorted(maps.Keys(stuck)) {
		if stuck[start] && !done[start] {
			if r := followCycle(start, needs, done); r != nil {
				all = append(all, r)
			}
		}
	}

	return all
}

// followCycle follows the dependencies of an unresolvable name until one repeats, and returns the sorted names in that
// cycle. It returns nil if it reaches a name that an earlier call marked as done.
func followCycle(at dnszone.Name, needs map[dnszone.Name][]dnszone.Name, done map[dnszone.Name]bool) []dnszone.Name {
	var path []dnszone.Name
	for !done[at] {
		done[at] = true
		path = append(path, at)
		at = needs[at][0]
	}

	i := slices.Index(path, at)
	if i < 0 {
		return nil
	}

	slices.Sort(path[i:])
	return path[i:]
}

// unresolvable returns the names whose dependencies are all unresolvable too. A name without dependencies is
// resolvable, and so is any name that depends on a resolvable one.
func unresolvable(needs map[dnszone.Name][]dnszone.Name) map[dnszone.Name]bool {
	users := map[dnszone.Name][]dnszone.Name{}
	var free []dnszone.Name
	for n, into := range needs {
		for _, m := range into {
			users[m] = append(users[m], n)
			if _, ok := needs[m]; !ok {
				free = append(free, m)
			}
		}
		if len(into) == 0 {
			free = append(free, n)
		}
	}

	stuck := map[dnszone.Name]bool{}
	for n, into := range needs {
		stuck[n] = len(into) > 0
	}

	for len(free) > 0 {
		n := free[len(free)-1]
		free = free[:len(free)-1]
		for _, user := range users[n] {
			if stuck[user] {
				stuck[user] = false
				free = append(free, user)
			}
		}
		users[n] = nil
	}

	return stuck
}

// joinNames lists the first few names, and counts the rest.
func joinNames(list []dnszone.Name) string {
	const most = 8
	texts := make([]string, len(list))
	for i, n := range list {
		texts[i] = n.String()
	}
	return message.Series(texts, most)
}
