package externaldns

import (
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/units"
)

// serviceFor builds the service that the provider creates for a name. The service picks the nearest pool if every
// member has a region, and otherwise splits traffic by weight.
func serviceFor(name string, members []member) policy.Service {
	owner, _ := dnszone.ParseName(name) // validateRecord has parsed it
	service := policy.Service{Name: owner}
	var branches []policy.Branch
	for _, m := range members {
		if len(branches) == 0 || branches[len(branches)-1].Pool != m.pool.Name {
			branches = append(branches, policy.Branch{Steering: policy.Steering{Pool: m.pool.Name}, Weight: new(0)})
		}
		weight := branches[len(branches)-1].Weight
		*weight = max(*weight, m.endpoint.WeightOr1())
		if ttl := units.Seconds(m.ttl); ttl > 0 && (service.TTL == nil || ttl < service.TTL.Max) {
			service.TTL = &policy.TTL{Max: ttl, Min: ttl}
		}
	}

	switch {
	case len(branches) == 1:
		service.Steer = branches[0].Steering
	case slices.ContainsFunc(members, func(m member) bool { return m.endpoint.Region == "" }):
		service.Steer.Weighted = branches
	default:
		service.Steer.Nearest = branches
	}
	return service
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
