package metrics

import (
	"math"
	"sync"

	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// shareCache holds the regions' shares of the exported services, until the snapshot or the demand changes.
type shareCache struct {
	mu     sync.Mutex
	of     *published
	demand *capacity.Demand
	shares []map[string]float64
}

// get returns the shares by region of each service in p's summary, in the same order. currentDemand may be nil.
func (c *shareCache) get(p *published, currentDemand func() *capacity.Demand) []map[string]float64 {
	rows := p.summary().services
	var demand *capacity.Demand
	if currentDemand != nil && len(rows) > 0 {
		demand = currentDemand()
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if c.of != p || c.demand != demand {
		c.of = p
		c.demand = demand
		c.shares = nil
		clients := p.snap.Compare(p.snap, demand)
		for _, row := range rows {
			c.shares = append(c.shares, regionShares(clients, row.service))
		}
	}
	return c.shares
}

// regionShares returns each region's share of a service's answers. It includes regions without traffic, so that their
// series drop to 0 instead of ending.
func regionShares(clients *snapshot.Comparison, service *snapshot.Service) map[string]float64 {
	shares := clients.RegionShares(service)
	for _, pool := range service.Pools() {
		for i := range pool.Members {
			if region := pool.Members[i].Region; i == 0 || region != pool.Members[i-1].Region {
				shares[region] = math.Round(shares[region]*1e5) / 1e5 // drops the tiny weight of clients that were never counted
			}
		}
	}
	return shares
}
