package snapshot

import (
	"fmt"
	"iter"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// maxFailoverWarnings is the number of failover warnings that are listed individually.
const maxFailoverWarnings = 20

// failoverWarnings warns of services with a failover whose first choice has no monitor. Unless only is empty, it is
// limited to that pool.
func (s *Snapshot) failoverWarnings(only string, services iter.Seq[*policy.Service]) (list []string) {
	more := 0
	for spec := range services {
		var pools []*policy.Pool
		for side := range spec.Sides {
			pools = s.appendUnmonitored(pools, &side.Steer, false)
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
				list = append(list, fmt.Sprintf("service %s: %s is the first choice of a failover but has no monitor, so an outage will not move its clients; add a monitor", spec.ID(), what))
			}
		}
	}

	if more > 0 {
		list = append(list, fmt.Sprintf("%d more first choices of failovers have no monitor", more))
	}
	return list
}

// allServices yields every service's configuration.
func (s *Snapshot) allServices(yield func(*policy.Service) bool) {
	for _, o := range s.State.Services.Refs {
		if !yield(&o.Spec) {
			return
		}
	}
}

// appendUnmonitored appends the pools that have an unmonitored endpoint and are the first choice of a failover. first
// is true if tree itself is such a first choice.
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
			list = s.appendUnmonitored(list, &children[i].Steering, first)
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
