package snapshot

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
)

// poolClaims holds how many queries each service sends to each pool that it uses.
type poolClaims struct {
	byService map[string]map[string]float64 // by service, and then by pool
	total     map[string]float64            // by pool
}

// poolShare returns the share of a pool's requests that belong to a service. Logs do not name the service, so the
// requests are divided as the queries that lead to the pool are.
func (c *Comparison) poolShare(svc *Service, pool string) float64 {
	if c.claims == nil {
		c.claims = &poolClaims{byService: map[string]map[string]float64{}, total: map[string]float64{}}
		for _, other := range c.before.Services.All() {
			c.claims.byService[other.ID] = c.claimsOf(other)
			for name, claim := range c.claims.byService[other.ID] {
				c.claims.total[name] += claim
			}
		}
	}

	if claim := c.claims.byService[svc.ID][pool]; claim > 0 {
		return claim / c.claims.total[pool]
	}
	return 1 / float64(max(1, c.before.dependentCount(pool))) // a change adds the pool to the service
}

// claimsOf returns, by pool, the number of a service's queries that are answered with the pool. Every pool gets a little,
// so that the requests of one that is in no answer are still divided.
func (c *Comparison) claimsOf(svc *Service) map[string]float64 {
	o := origin{capacity.Queries, "service/" + svc.ID}
	queries := max(1, c.samplesOf(o).total)
	kind := svc.firstKind()
	routed := queries >= capacity.MinCount && kind != policy.AnswerKinds && svc.ready

	claims := make(map[string]float64, len(svc.tree.Pools))
	for _, p := range svc.tree.Pools {
		claims[p.Name] = queries
		if routed {
			claims[p.Name] *= fallbackShare
		}
	}

	if !routed {
		return claims
	}

	for _, k := range c.cohorts(o, svc, svc) {
		outcome := &svc.outcomes[kind][k.was]
		for i, set := range outcome.sets {
			endpoints := svc.Sets[set].Endpoints
			for _, id := range endpoints {
				pool := policy.PoolOf(id)
				claims[pool] += queries * k.share * outcome.probs[i] / float64(len(endpoints))
			}
		}
	}

	return claims
}
