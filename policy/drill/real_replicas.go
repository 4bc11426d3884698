package drill

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// WithEarlierLag adds to the advice to run a plan whether the replicas of the lost primaries that it covers had lagged.
// It leaves out what the reader has been told.
func (g *Suggester) WithEarlierLag(plan, advice, told string) string {
	at := slices.IndexFunc(g.plans, func(c candidate) bool { return c.name == plan })
	if at < 0 {
		return advice
	}

	for pool, primary := range g.s.Primaries.All {
		if primary.Lost == 0 || !g.plans[at].endpoints()[policy.EndpointID(pool, primary.Endpoint)] {
			continue
		}
		if lag := g.s.DescribeEarlierLag(pool, primary); !strings.Contains(told, lag) {
			advice += "; " + lag
		}
	}
	return advice
}
