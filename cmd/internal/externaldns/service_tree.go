package externaldns

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// serviceFor builds the service that the provider creates for a name. It fails over from the lowest priority number to the
// highest. Within a priority, it picks the nearest pool if every member has a region, and pools of weight 0 are reserves.
func serviceFor(name string, members []member) policy.Service {
	owner, _ := dnszone.ParseName(name) // validateRecord has parsed it
	service := policy.Service{Name: owner}
	for _, m := range members {
		if ttl := units.Seconds(m.ttl); ttl > 0 && (service.TTL == nil || ttl < service.TTL.Max) {
			service.TTL = &policy.TTL{Max: ttl, Min: ttl}
		}
	}

	var usual, lastResort []policy.Steering
	for _, group := range byPriority(members) {
		active, reserves := splitReserves(group)
		nearest := allHaveRegions(group)
		switch {
		case addsFamily(reserves, active): // anywhere else, they would get all clients of that IP version
			usual = append(usual, steeringFor(active, nearest))
			lastResort = append(lastResort, steeringFor(reserves, nearest))
		case reserves != nil && nearest: // which ignores weights between regions
			usual = append(usual, inOrder(steeringFor(active, nearest), steeringFor(reserves, nearest)))
		default:
			usual = append(usual, steeringFor(group, nearest))
		}
	}

	service.Steer = inOrder(usual...)
	if lastResort != nil {
		service.LastResort = &policy.LastResort{Steering: inOrder(lastResort...)}
	}
	return service
}

// byPriority groups members by their priority, the lowest number first.
func byPriority(members []member) (groups [][]member) {
	byRank := map[int][]member{}
	for _, m := range members {
		byRank[m.rank()] = append(byRank[m.rank()], m)
	}

	for _, rank := range slices.Sorted(maps.Keys(byRank)) {
		groups = append(groups, byRank[rank])
	}
	return groups
}

// inOrder returns the tree that fails over from each of some trees to the next.
func inOrder(trees ...policy.Steering) policy.Steering {
	if len(trees) == 1 {
		return trees[0]
	}

	var branches []policy.Branch
	for _, tree := range trees {
		branches = append(branches, policy.Branch{Steering: tree})
	}
	return policy.Steering{Failover: branches}
}

// steeringFor returns the tree that picks the nearest of the members' pools, or else splits traffic by weight.
func steeringFor(members []member, nearest bool) policy.Steering {
	var branches []policy.Branch
	for _, m := range members {
		if len(branches) == 0 || branches[len(branches)-1].Pool != m.pool.Name {
			branches = append(branches, policy.Branch{Pool: m.pool.Name, Weight: new(0)})
		}
		weight := branches[len(branches)-1].Weight
		*weight = max(*weight, m.endpoint.WeightOr1())
	}

	switch {
	case len(branches) == 1:
		return branches[0].Steering
	case nearest:
		return policy.Steering{Nearest: branches}
	}
	return policy.Steering{Weighted: branches}
}

func allHaveRegions(members []member) bool {
	return !slices.ContainsFunc(members, func(m member) bool { return m.endpoint.Region == "" })
}

// hasWeight reports whether a member's weight is above 0.
func hasWeight(m member) bool { return m.endpoint.WeightOr1() > 0 }

// splitReserves separates the members of the pools in which none has a weight. If that is all pools, none is a reserve.
func splitReserves(members []member) (active, reserves []member) {
	weighted := map[*policy.Pool]bool{}
	for _, m := range members {
		if hasWeight(m) {
			weighted[m.pool] = true
		}
	}

	for _, m := range members {
		if weighted[m.pool] || len(weighted) == 0 {
			active = append(active, m)
		} else {
			reserves = append(reserves, m)
		}
	}
	return active, reserves
}

// addsFamily reports whether reserves may have addresses of an IP version that the active members lack. A hostname may
// have either.
func addsFamily(reserves, active []member) bool {
	for _, family := range []policy.AnswerKind{policy.IPv4, policy.IPv6} {
		has := func(m member) bool { return m.endpoint.Has(family) || m.endpoint.Flattens() }
		hasAddress := func(m member) bool { return has(m) && !m.endpoint.IsCNAME() }
		if slices.ContainsFunc(reserves, hasAddress) && !slices.ContainsFunc(active, has) {
			return true
		}
	}
	return false
}

// weightWarning says why the members' weights do not divide the clients as they seem to, or returns "".
func weightWarning(members []member) string {
	groups := byPriority(members)
	if len(groups) > 1 && !slices.ContainsFunc(groups[0], hasWeight) && slices.ContainsFunc(members, hasWeight) {
		return "webhook-weight 0 has no effect, because no other pool has the lowest webhook-priority; give this one the priority of the others, or a higher number"
	}

	type site struct {
		region string
		weight int
	}

	for _, group := range groups {
		active, _ := splitReserves(group)
		regions, weights, sites := map[string]bool{}, map[int]bool{}, map[site]bool{}
		for _, m := range active {
			s := site{m.endpoint.Region, m.endpoint.WeightOr1()}
			regions[s.region] = true
			weights[s.weight] = true
			sites[s] = true
		}

		if steeringFor(active, allHaveRegions(group)).Nearest != nil && len(weights) > 1 && len(sites) == len(regions) {
			return "webhook-weight has no effect between regions unless it is 0, because each client gets the nearest one; to divide the clients by weight, remove webhook-region"
		}
	}
	return ""
}
