package incidents

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// subject names what failed, such as "region us-east" or "servers 192.0.2.1 and 192.0.2.2".
func subject(causes []*failure) string {
	return subjectWith(causes, lostRegions(causes), false)
}

// exactSubject is like subject for one event of an incident. It names a region only if the event has all of that
// region's failed targets. It adds the pools to a machine's name if the event concerns only some of them.
func (a *account) exactSubject(causes []*failure) string {
	lost := lostRegions(causes)
	maps.DeleteFunc(lost, func(region string, targets map[string]bool) bool {
		return len(targets) < len(a.lost[region])
	})
	return subjectWith(causes, lost, true)
}

// regionTargets holds a set of targets for each region.
type regionTargets map[string]map[string]bool

// lostRegions returns, for each region that failed as a whole, its failed targets.
func lostRegions(causes []*failure) regionTargets {
	lost := regionTargets{}
	for _, f := range causes {
		if !f.Regional {
			continue
		}

		if lost[f.Region] == nil {
			lost[f.Region] = map[string]bool{}
		}
		lost[f.Region][f.target] = true
	}
	return lost
}

// subjectWith names the lost regions, and the pools and servers that failed outside them. It names a wholly failed pool
// instead of its servers only if the servers are too many to name, and that shortens the list. exact is as for
// serverNames.
func subjectWith(causes []*failure, lost regionTargets, exact bool) string {
	causes = slices.DeleteFunc(slices.Clone(causes), func(f *failure) bool { return lost[f.Region] != nil })

	regions := slices.Collect(maps.Keys(lost))
	var pools, whole []string
	for _, f := range causes {
		switch kind, name, _ := strings.Cut(f.target, "/"); {
		case kind == policy.TargetRegion:
			regions = append(regions, name)
		case kind == policy.TargetPool:
			pools = append(pools, name)
		case f.Whole:
			whole = append(whole, poolName(f.target))
		}
	}

	whole = sortedSet(whole)
	servers := serverNames(causes, exact)

	inWholePool := func(f *failure) bool { return has(whole, poolName(f.target)) }
	rest := serverNames(slices.DeleteFunc(causes, inWholePool), exact)
	if len(servers) > max(maxNamed+1, len(whole)+len(rest)) {
		pools = append(pools, whole...)
		servers = rest
	}

	parts := []string{
		joinKind("region", sortedSet(regions)),
		joinKind("pool", sortedSet(pools)),
		joinKind("server", servers),
	}
	return join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }))
}

// serverNames returns the sorted names of the machines of some failures. A name says in which pools the machine failed,
// unless it failed in all. If exact is set, only the given failures count for that, and otherwise all in the incident.
func serverNames(causes []*failure, exact bool) (names []string) {
	pools := map[*machine]map[string]bool{}
	for _, f := range causes {
		switch m := f.machine; {
		case m == nil:
		case !exact:
			pools[m] = m.pools
		case pools[m] == nil:
			pools[m] = map[string]bool{poolName(f.target): true}
		default:
			pools[m][poolName(f.target)] = true
		}
	}

	for m, in := range pools {
		names = append(names, m.nameIn(in))
	}
	slices.Sort(names)
	return names
}
