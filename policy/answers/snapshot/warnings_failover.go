package snapshot

import (
	"fmt"
	"iter"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// maxFailoverWarnings is the number of failover warnings that are listed individually.
const maxFailoverWarnings = 20

// failoverWarnings warns of first choices that have no monitor, in a failover or beside monitored pools. Unless only is
// empty, it is limited to that pool.
func (s *Snapshot) failoverWarnings(only string, services iter.Seq[*policy.Service]) (list []string) {
	more := 0
	for spec := range services {
		var pools []*policy.Pool
		for side := range spec.Sides {
			pools = s.appendUnmonitored(pools, &side.Steer, s.monitorsSome(side))
			if r := side.LastResort; r != nil {
				pools = s.appendUnmonitored(pools, &r.Steering, false)
			}
		}

		for _, p := range pools {
			switch {
			case only != "" && p.Name != only:
			case len(list) == maxFailoverWarnings:
				more++
			default:
				what := "pool " + p.Name
				if p.Monitored() {
					what = "endpoint " + p.Name + "/" + p.Endpoints[firstUnmonitored(p)].Name
				}
				list = append(list, fmt.Sprintf("service %s: %s is the first choice of some clients but has no monitor, so an outage will not move them; add a monitor", spec.ID(), what))
			}
		}
	}

	if more > 0 {
		list = append(list, fmt.Sprintf("%d more first choices have no monitor", more))
	}
	return list
}

// monitorsSome reports whether a service uses a pool with a monitor. If it has none at all, that is taken as intended.
func (s *Snapshot) monitorsSome(spec *policy.Service) bool {
	for name := range s.State.PoolsOf(spec) {
		if o := s.State.Pools.Ref(name); o != nil && o.Spec.Monitored() {
			return true
		}
	}
	return false
}

// allServices yields every service's configuration.
func (s *Snapshot) allServices(yield func(*policy.Service) bool) {
	for _, o := range s.State.Services.Refs {
		if !yield(&o.Spec) {
			return
		}
	}
}

// appendUnmonitored appends the pools that have an unmonitored endpoint and are a first choice. first is true if tree
// itself counts as one; otherwise only the first branches of failovers do.
func (s *Snapshot) appendUnmonitored(list []*policy.Pool, tree *policy.Steering, first bool) []*policy.Pool {
	if first && tree.Pool != "" {
		if o := s.State.Pools.Ref(tree.Pool); o != nil && firstUnmonitored(&o.Spec) >= 0 && !slices.Contains(list, &o.Spec) {
			list = append(list, &o.Spec)
		}
	}

	if tree.Template != "" {
		if t := s.State.Template(tree.Template); t != nil {
			list = s.appendUnmonitored(list, t, first)
		}
	}

	for i := range tree.Failover {
		list = s.appendUnmonitored(list, &tree.Failover[i].Steering, i == 0 && (first || len(tree.Failover) > 1))
	}

	for _, children := range [...][]policy.Branch{tree.Weighted, tree.Nearest, tree.Latency, tree.Geo} {
		for i := range children {
			spare := children[i].Weight != nil && *children[i].Weight == 0
			list = s.appendUnmonitored(list, &children[i].Steering, first && !spare)
		}
	}

	if tree.Default != nil {
		list = s.appendUnmonitored(list, tree.Default, first)
	}
	if tree.LastResort != nil {
		list = s.appendUnmonitored(list, &tree.LastResort.Steering, false)
	}
	return list
}

// firstUnmonitored returns the index of a pool's first endpoint without a monitor, or -1.
func firstUnmonitored(p *policy.Pool) int {
	if p.Monitor != "" || p.Monitors != nil {
		return -1
	}
	return slices.IndexFunc(p.Endpoints, func(e policy.Endpoint) bool { return e.Monitor == "" && e.Monitors == nil })
}
