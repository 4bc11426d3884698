package externaldns

import (
	"maps"
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/units"
)

// serviceFor builds the service that the provider creates for a name. If the members have several priorities, it fails
// over from the lowest number to the highest.
func serviceFor(name string, members []member) policy.Service {
	owner, _ := dnszone.ParseName(name) // validateRecord has parsed it
	service := policy.Service{Name: owner}
	byPriority := map[int][]member{}
	for _, m := range members {
		byPriority[m.rank()] = append(byPriority[m.rank()], m)
		if ttl := units.Seconds(m.ttl); ttl > 0 && (service.TTL == nil || ttl < service.TTL.Max) {
			service.TTL = &policy.TTL{Max: ttl, Min: ttl}
		}
	}

	if len(byPriority) <= 1 {
		service.Steer = steeringFor(members)
		return service
	}

	for _, priority := range slices.Sorted(maps.Keys(byPriority)) {
		service.Steer.Failover = append(service.Steer.Failover, policy.Branch{Steering: steeringFor(byPriority[priority])})
	}
	return service
}

// steeringFor returns the tree for members of one priority. It picks the nearest pool if every member has a region, and
// otherwise splits traffic by weight.
func steeringFor(members []member) policy.Steering {
	var branches []policy.Branch
	for _, m := range members {
		if len(branches) == 0 || branches[len(branches)-1].Pool != m.pool.Name {
			branches = append(branches, policy.Branch{Steering: policy.Steering{Pool: m.pool.Name}, Weight: new(0)})
		}
		weight := branches[len(branches)-1].Weight
		*weight = max(*weight, m.endpoint.WeightOr1())
	}

	switch {
	case len(branches) == 1:
		return branches[0].Steering
	case slices.ContainsFunc(members, func(m member) bool { return m.endpoint.Region == "" }):
		return policy.Steering{Weighted: branches}
	}
	return policy.Steering{Nearest: branches}
}

// ownsService reports whether the provider may write a name's service: there is none, or the provider created it and
// nobody has edited it or taken it over since.
func (m *mirror) ownsService(name string) bool {
	service, members := m.services[name], m.members[name]
	if service == nil {
		return true
	}
	want := serviceFor(name, members)
	want.Owner = service.Owner // an earlier version set none
	return !isForeign(service.Owner) && slices.ContainsFunc(members, func(m member) bool { return m.ownService }) && reflect.DeepEqual(*service, want)
}
