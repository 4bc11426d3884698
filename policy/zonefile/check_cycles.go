package zonefile

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// checkDelegationCycles warns of delegations that depend on each other (I-22). All name servers of each lie in another,
// without glue, so no resolver can reach any of them. checkTargets reports a delegation whose own servers lack glue.
func (c *checker) checkDelegationCycles() {
	needs := map[policy.Name][]policy.Name{} // delegations whose servers all lie in other delegations
	for name, typ := range c.cuts {
		if typ != policy.TypeNS {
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
		f := finding{name: ring[0], typ: policy.TypeNS}
		c.warnf(f, "delegations %s depend on each other for their name servers and have no glue, so none can be resolved; add an A or AAAA record", joinNames(ring))
	}
}

// dependencies returns the other delegations that contain a delegation's name servers. It returns nil if any of the
// servers can be resolved another way.
func (c *checker) dependencies(name policy.Name) []policy.Name {
	var into []policy.Name
	for _, d := range c.z.Owner(name).Find(policy.TypeNS).Data {
		t := targetName(policy.TypeNS, d)
		if t == "" || !t.Under(c.z.Name) {
			return nil
		}
		o := c.z.Owner(t)
		if o != nil && (o.Find(policy.TypeA) != nil || o.Find(policy.TypeAAAA) != nil) {
			return nil
		}
		cut, typ := c.occludedBy(t)
		if typ != policy.TypeNS {
			return nil
		}
		if cut != name {
			into = append(into, cut)
		}
	}
	return into
}

// Ring returns a warning if a zone is in, or depends on, a cycle of zones whose name servers all lie in one another. A
// resolver that knows none of their addresses cannot find any. Otherwise Ring returns "". zoneFor returns the hosted
// zone that contains a name, or nil.
func Ring(zone *policy.Zone, zoneFor func(policy.Name) *policy.Zone) string {
	needs := map[policy.Name][]policy.Name{}
	var visit func(*policy.Zone)
	visit = func(z *policy.Zone) {
		needs[z.Name] = nil
		var into []policy.Name
		next := map[policy.Name]*policy.Zone{}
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
	r := joinNames(followCycle(zone.Name, needs, map[policy.Name]bool{}))
	return fmt.Sprintf("the name servers of %s cannot be resolved, because zones %s depend on each other; give one of them an in-zone name server with glue in its parent, or an external name server", zone.Name, r)
}

// nameServers returns the name servers at a zone's apex.
func nameServers(z *policy.Zone) (list []policy.Name) {
	o := z.Owner(z.Name)
	if o == nil {
		return nil
	}
	if ns := o.Find(policy.TypeNS); ns != nil {
		for _, d := range ns.Data {
			list = append(list, targetName(policy.TypeNS, d))
		}
	}
	return list
}

// findCycles returns the cycles among the unresolvable names of a dependency graph. Each name is in at most one.
func findCycles(needs map[policy.Name][]policy.Name) [][]policy.Name {
	stuck := unresolvable(needs)
	var all [][]policy.Name
	done := map[policy.Name]bool{}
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
func followCycle(at policy.Name, needs map[policy.Name][]policy.Name, done map[policy.Name]bool) []policy.Name {
	var path []policy.Name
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
func unresolvable(needs map[policy.Name][]policy.Name) map[policy.Name]bool {
	users := map[policy.Name][]policy.Name{}
	var free []policy.Name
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
	stuck := map[policy.Name]bool{}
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

// joinNames formats up to eight names as an English list.
func joinNames(list []policy.Name) string {
	if len(list) > 8 {
		list = list[:8]
	}
	var b strings.Builder
	for i, n := range list {
		switch {
		case i == 0:
		case i == len(list)-1:
			b.WriteString(" and ")
		default:
			b.WriteString(", ")
		}
		b.WriteString(n.String())
	}
	return b.String()
}
