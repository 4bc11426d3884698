package assess

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// TieRemedy says how to end a tie under an exclusive monitor.
const TieRemedy = "Stop all but one of them, or remove the others from the pool"

// tie explains why a pool is down although several of its servers pass an exclusive monitor, or returns "".
func (a *Assessment) tie(p *steer.Pool) string {
	if exclusive, _ := a.selection(p); !exclusive {
		return ""
	}

	passing := 0
	for i := range p.Members {
		pool, e := a.spec(p, i)
		if v, _ := a.state.DecisiveVerdict(pool, e, nil); v.Waits == policy.WaitsForRival && a.Endpoint(p, i) == Down {
			passing = max(passing, 1+len(v.Rivals))
		}
	}

	if passing < 2 {
		return ""
	}
	return fmt.Sprintf("%d servers of pool %s pass its exclusive monitor, which allows only one, so all stay down", passing, p.Name)
}

// addSelection adds to the cause of a pool's failures what follows from a monitor that selects one server.
func (a *Assessment) addSelection(c *Cause, p *steer.Pool) {
	exclusive, primary := a.selection(p)
	c.Undated = c.Undated || ((exclusive || primary) && len(p.Members) > 1)
	if len(c.Pools) == 1 {
		c.Tie = a.tie(p)
	}
}

// MayTie returns the pools that a change creates with several servers under an exclusive monitor, sorted. None of those
// has the place yet, so all stay down if more than one passes.
func MayTie(old, next *policy.State) (pools []string) {
	exclusive := func(name string) bool {
		m := next.Monitors.Ref(name)
		return m != nil && m.Spec.Exclusive && !m.Spec.RequiresPrimary()
	}

	for _, name := range next.Pools.Touched(old.Pools) {
		o := next.Pools.Ref(name)
		if o == nil || old.Pools.Has(name) {
			continue
		}

		rivals := 0
		for i := range o.Spec.Endpoints {
			if names, _ := o.Spec.MonitorsOf(&o.Spec.Endpoints[i]).Names(); slices.ContainsFunc(names, exclusive) {
				rivals++
			}
		}
		if rivals > 1 {
			pools = append(pools, name)
		}
	}

	slices.Sort(pools)
	return slices.Compact(pools)
}
