package find

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Endpoint returns an endpoint and its pool by ID, which is "endpoint/POOL/NAME" or "POOL/NAME".
func Endpoint(s *policy.State, id string) (*policy.Pool, *policy.Endpoint, error) {
	pool, name := policy.SplitEndpointID(id)
	if o, ok := s.Pools.Get(pool); ok {
		for i := range o.Spec.Endpoints {
			if o.Spec.Endpoints[i].Name == name {
				return &o.Spec, &o.Spec.Endpoints[i], nil
			}
		}
	}
	return nil, nil, apierr.Errorf(apierr.NotFound, "there is no endpoint %q; use POOL/ENDPOINT, as listed by meridian get health", id)
}

// PoolEndpoint returns the endpoint of p with the given name, or nil.
func PoolEndpoint(p *policy.Pool, name string) *policy.Endpoint {
	for i := range p.Endpoints {
		if p.Endpoints[i].Name == name {
			return &p.Endpoints[i]
		}
	}
	return nil
}

// EndpointOfCheck returns the ID of the endpoint that a check ID refers to.
func EndpointOfCheck(check string) string {
	endpoint, _, _ := strings.Cut(check, "@")
	return "endpoint/" + endpoint
}
