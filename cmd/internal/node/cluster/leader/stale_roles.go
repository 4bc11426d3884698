package leader

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A round holds what the leader is about to record, and the opinions that it follows from.
//
// The servers of a database are judged one by one, and a verdict stays until there is a quorum for another. After an outage,
// a new role can therefore meet one from before, and the pool would seem to have two primaries, or none.
type round struct {
	state   *policy.State
	list    *vantage.CheckList
	reports []health.VantageReport
	now     int64
	led     time.Duration // since the term began

	edges      []policy.VerdictChange
	promotions []policy.Promotion
}

// dropStaleRoles keeps the round from recording a conflict or a loss of a primary that rests on an outdated role.
func (r *round) dropStaleRoles() {
	if r.state.Primaries.Len() == 0 {
		return
	}

	touched := map[string]bool{}
	for i := range r.edges {
		pool, _, _ := strings.Cut(r.edges[i].Check, "/")
		touched[pool] = true
	}
	for _, p := range r.promotions {
		touched[p.Pool] = true
	}

	var next *policy.State
	for name, was := range r.state.Primaries.Refs {
		o := r.state.Pools.Ref(name)
		if o == nil || (!touched[name] && (was.Alarmed || len(was.Rivals) == 0)) {
			continue
		}

		if next == nil {
			next = r.result()
		}
		r.checkPool(next, &o.Spec, was)
	}
}

// result returns the state with the round's verdicts and promotions, before its primaries are updated.
func (r *round) result() *policy.State {
	next := withVerdicts(r.state, r.edges)
	next.Primaries = next.Primaries.Copy()
	for _, p := range r.promotions {
		was, _ := next.Primaries.Get(p.Pool)
		adopted := p.After(was, r.now)
		adopted.Adopted = true
		next.Primaries.Set(p.Pool, adopted)
	}
	return next
}

// withVerdicts returns a copy of s with the verdicts of some edges.
func withVerdicts(s *policy.State, edges []policy.VerdictChange) *policy.State {
	next := *s
	next.Verdicts = s.Verdicts.Copy()
	for _, e := range edges {
		next.Verdicts.Set(e.Check, e.Verdict)
	}
	return &next
}

// checkPool does the work of dropStaleRoles for a pool whose primary has been was.
//
// A stale claim that loses is withdrawn, which moves no writer. One that wins stays until the votes on it are in, because
// its server may be alive. The other claims wait for that. If the votes are tied, it is withdrawn too, because the writers
// would otherwise stay for good with a server that no vantage finds writable.
func (r *round) checkPool(next *policy.State, pool *policy.Pool, was *policy.Primary) {
	is, _ := next.UpdatedPrimary(pool, r.now)
	if is.Lost != 0 && was.Lost == 0 && r.mayHaveSuccessor(next, pool) {
		r.postpone(pool)
		return
	}

	isNews := is.Alarmed || !slices.Equal(is.Rivals, was.Rivals)
	if was.Alarmed || len(is.Rivals) == 0 || !isNews {
		return
	}

	writable := func(server string) bool { return r.findsWritable(pool, server) }
	stale := slices.DeleteFunc(slices.Clone(is.Rivals), writable)
	if len(stale) < len(is.Rivals) && is.Lost == 0 && !writable(is.Endpoint) && !slices.ContainsFunc(is.Peers, writable) {
		if !r.allVoted(pool, is.Endpoint) {
			r.postpone(pool)
			return
		}
		stale = append(stale, is.Endpoint) // they are tied on whether it is up, so no verdict would follow
	}

	for _, server := range stale {
		r.withdrawClaim(next, pool, server)
	}
}

// mayHaveSuccessor reports whether a server may have been promoted while there was no leader, although no verdict says so
// yet. That lasts only until every vantage has had the time to probe it in this term.
func (r *round) mayHaveSuccessor(next *policy.State, pool *policy.Pool) bool {
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		st := next.ReplicationStatusOf(pool, e)
		if st == nil || st.Role == monitor.RolePrimary {
			continue
		}

		for _, at := range r.roleChecks(pool, e.Name) {
			m := &r.list.Checks[at].Monitor
			if r.led > time.Duration(health.DefaultFreshFor)+time.Duration(m.Rise+1)*time.Duration(m.Interval+m.Timeout) {
				continue
			}

			opinions := r.opinionsOf(at)
			if slices.ContainsFunc(opinions, isWritable) || (st.Role == monitor.RoleReplica && !slices.ContainsFunc(opinions, hasSample)) {
				return true
			}
		}
	}
	return false
}

func isWritable(o policy.Opinion) bool { return o.Standing.Role == monitor.RolePrimary }

func hasSample(o policy.Opinion) bool {
	return o.Status != policy.Unknown || o.Cause != monitor.CauseNone
}

// findsWritable reports whether the latest probe of some vantage found that a server takes writes.
func (r *round) findsWritable(pool *policy.Pool, server string) bool {
	return slices.ContainsFunc(r.roleChecks(pool, server), func(at int) bool {
		return slices.ContainsFunc(r.opinionsOf(at), isWritable)
	})
}

// allVoted reports whether every vantage that counts has voted on a server's role.
func (r *round) allVoted(pool *policy.Pool, server string) bool {
	for _, at := range r.roleChecks(pool, server) {
		for _, v := range r.list.Vantages {
			hasVoted := func(report health.VantageReport) bool {
				return report.Vantage == v.ID && isFresh(&report, at) && !report.Abstaining && report.Opinions[at].Status != policy.Unknown
			}
			if !v.Absent && r.list.AssignedTo(at, v.ID) && !slices.ContainsFunc(r.reports, hasVoted) {
				return false
			}
		}
	}
	return true
}

// roleChecks returns the positions of the checks that observe a server's role.
func (r *round) roleChecks(pool *policy.Pool, server string) (positions []int) {
	for _, at := range r.list.ByEndpoint[policy.EndpointID(pool.Name, server)] {
		if r.list.Checks[at].Monitor.ObservesRoles() {
			positions = append(positions, at)
		}
	}
	return positions
}

// opinionsOf returns the fresh opinions of the check at a position.
func (r *round) opinionsOf(at int) (list []policy.Opinion) {
	for i := range r.reports {
		if isFresh(&r.reports[i], at) {
			list = append(list, r.reports[i].Opinions[at])
		}
	}
	return list
}

// isFresh reports whether a report counts, and covers the check at a position.
func isFresh(r *health.VantageReport, at int) bool {
	return r.Age <= health.DefaultFreshFor && at < len(r.Opinions)
}

// postpone leaves out whatever gives or takes the role of primary in a pool. Nodes go on following a promotion by
// themselves meanwhile.
func (r *round) postpone(pool *policy.Pool) {
	r.promotions = slices.DeleteFunc(r.promotions, func(p policy.Promotion) bool { return p.Pool == pool.Name })
	r.edges = slices.DeleteFunc(r.edges, func(e policy.VerdictChange) bool {
		if !strings.HasPrefix(e.Check, pool.Name+"/") {
			return false
		}

		stored, _ := r.state.Verdicts.Get(e.Check)
		return claimsPrimary(&stored) != claimsPrimary(&e.Verdict)
	})
}

// withdrawClaim takes the role of primary from a server's verdicts. Its next votes decide its role as usual.
func (r *round) withdrawClaim(next *policy.State, pool *policy.Pool, server string) {
	for _, at := range r.roleChecks(pool, server) {
		check := &r.list.Checks[at]
		v, _ := next.Verdicts.Get(check.ID)
		if !claimsPrimary(&v) {
			continue
		}

		i := slices.IndexFunc(r.edges, func(e policy.VerdictChange) bool { return e.Check == check.ID })
		if i < 0 {
			i = len(r.edges)
			r.edges = append(r.edges, policy.VerdictChange{Verdict: v, Was: v.Status})
		}

		r.edges[i].Standing = &policy.ReplicationStatus{}
		if v.NewHost != "" {
			r.edges[i].Host = check.Host
		}
	}
}

func claimsPrimary(v *policy.Verdict) bool {
	return v.Standing != nil && v.Standing.Role == monitor.RolePrimary
}
