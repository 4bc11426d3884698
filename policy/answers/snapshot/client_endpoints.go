package snapshot

import (
	"net/netip"
	"slices"
)

// EndpointsFor returns the IDs of the endpoints that a resolver and its neighbours may get from the service, sorted.
func (svc *Service) EndpointsFor(resolver netip.Addr) (ids []string) {
	side := svc.For(resolver)
	class, _ := side.classifier.lookup(resolver, resolver.BitLen())
	for _, outcomes := range side.outcomes {
		if len(outcomes) == 0 {
			continue
		}

		outcomes[class].eachPart(func(o *outcome) {
			for _, set := range o.sets {
				ids = append(ids, side.Sets[set].Endpoints...)
			}
		})
	}

	slices.Sort(ids)
	return slices.Compact(ids)
}
