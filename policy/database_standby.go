package policy

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const (
	// maxReplicaNames limits the replicas that one clause names.
	maxReplicaNames = 3

	// currentFor is how long after its clock a state still shows how the replicas were doing. An idle leader advances the
	// clock more often than that.
	currentFor = time.Minute
)

// RoleVerdict returns the verdict that holds an endpoint's replication status, or nil. The caller must not modify it.
func (s *State) RoleVerdict(pool *Pool, e *Endpoint) *Verdict {
	names, _ := pool.MonitorsOf(e).Names()
	for _, m := range names {
		if v := s.Verdicts.Ref(CheckID(pool, e, m)); v != nil && v.Standing != nil {
			return v
		}
	}
	return nil
}

// DescribeEarlierLag says whether a pool's replicas lagged before its primary was lost, as clauses for the advice to
// promote one. It returns "" if the primary is not lost, or there is no replica.
//
// Every replica stops replicating when its primary fails, and the probes may notice that first. Only lag that is older
// than a probe cycle therefore counts. No lag proves little: until its timeout, a replica takes a silent link for an idle one.
func (s *State) DescribeEarlierLag(pool string, primary Primary) string {
	o := s.Pools.Ref(pool)
	if o == nil || primary.Lost == 0 {
		return ""
	}

	failed := primary.Lost - int64(s.longestProbeCycle(&o.Spec))
	outdated := primary.Lost-s.Clock > int64(currentFor) // a node without a leader has found the loss

	var current, lagged, unlimited, unknown []string
	for i := range o.Spec.Endpoints {
		e := &o.Spec.Endpoints[i]
		name := pool + "/" + e.Name

		switch v := s.RoleVerdict(&o.Spec, e); {
		case v == nil, v.Standing.Role != monitor.RoleReplica, e.Name == primary.Endpoint:
		case v.LaggingSince != 0 && v.LaggingSince < failed:
			lagged = append(lagged, name)
		case outdated, v.Standing.Lagging && v.LaggingSince == 0:
			unknown = append(unknown, name)
		case !s.limitsLag(&o.Spec, e):
			unlimited = append(unlimited, name)
		default:
			current = append(current, name)
		}
	}

	var clauses []string
	if len(lagged) > 0 {
		clauses = append(clauses, nameReplicas(lagged)+" lagged before the primary failed, so a promotion there loses writes")
	}
	if len(current) > 0 {
		clauses = append(clauses, nameReplicas(current)+" reported no lag before the primary failed, but a replica can take a minute to notice a cut link")
	}
	if len(unlimited) > 0 {
		clauses = append(clauses, "it is not known how far "+nameReplicas(unlimited)+" had fallen behind, because the monitor has no maxLag")
	}
	if len(unknown) > 0 {
		clauses = append(clauses, "it is not known whether "+nameReplicas(unknown)+" kept up until the primary failed")
	}
	return strings.Join(clauses, "; ")
}

// limitsLag reports whether a monitor of an endpoint has a limit for its lag.
func (s *State) limitsLag(pool *Pool, e *Endpoint) bool {
	names, _ := pool.MonitorsOf(e).Names()
	return slices.ContainsFunc(names, func(name string) bool {
		o := s.Monitors.Ref(name)
		return o != nil && o.Spec.LimitsLag()
	})
}

// nameReplicas returns the subject of a clause, such as "replica orders/pg2".
func nameReplicas(names []string) string {
	if len(names) == 1 {
		return "replica " + names[0]
	}
	return "replicas " + message.List(names, maxReplicaNames)
}
