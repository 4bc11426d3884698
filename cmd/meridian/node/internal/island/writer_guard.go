package island

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/freshness"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// writersInterval is how often a node with a leader compares the replicated primaries with what the managers say.
const writersInterval = time.Second

// writerGuard keeps a node from sending writers to a deposed primary while no verdict can reach it. It follows the
// cluster manager as the reachable vantages see it, and records where no manager confirms a primary.
type writerGuard struct {
	grace  time.Duration
	self   string                   // this node's member ID
	byPool map[string]steer.Writers // as in snapshot.Local; replaced, never changed

	list  *vantage.CheckList // the list that pools was built from
	pools []*rolePool
	until time.Time // LeaderReturnGrace from when the node last missed verdicts
	next  time.Time
}

// rolePool is a pool whose monitor observes roles.
type rolePool struct {
	name     string
	checks   []int        // positions in the check list
	followed primaryClaim // overrides the replicated primary; zero if it does not
	behind   time.Time    // since when the leader has missed a promotion
}

// primaryClaim is an endpoint, by name, that is seen as the primary.
type primaryClaim struct {
	endpoint string
	policy.ReplicationStatus
}

// sameCluster reports whether the terms of two claims tell which is newer.
func (c primaryClaim) sameCluster(other primaryClaim) bool {
	return c.Term != 0 && other.Term != 0 && c.Cluster != 0 && c.Cluster == other.Cluster
}

// step recomputes the writers of each pool, and reports whether they changed.
func (g *writerGuard) step(s *policy.State, list *vantage.CheckList, opinions []health.VantageReport, lag freshness.Lag, now time.Time) bool {
	if g.missesVerdicts(lag) {
		g.until = now.Add(LeaderReturnGrace)
	}
	if now.After(g.until) && len(g.byPool) == 0 && now.Before(g.next) {
		return false
	}

	g.next = now.Add(writersInterval)
	g.indexPools(list)
	of := map[string]steer.Writers{}
	for _, p := range g.pools {
		if w := g.decide(s, p, opinions, lag, now); w != (steer.Writers{}) {
			of[p.name] = w
		}
	}

	if maps.Equal(of, g.byPool) {
		return false
	}

	g.byPool = of
	return true
}

// missesVerdicts reports whether the node cannot count on hearing of a promotion from the leader.
func (g *writerGuard) missesVerdicts(lag freshness.Lag) bool {
	return lag.Leaderless > 0 || lag.For >= g.grace
}

// indexPools finds the pools with roles in a list of checks.
func (g *writerGuard) indexPools(list *vantage.CheckList) {
	if list == g.list {
		return
	}

	old := map[string]*rolePool{}
	for _, p := range g.pools {
		old[p.name], p.checks = p, nil
	}

	g.list, g.pools = list, nil
	for at := range list.Checks {
		if !list.Checks[at].Monitor.ObservesRoles() {
			continue
		}
		name, _, _ := strings.Cut(list.Checks[at].ID, "/")
		if len(g.pools) == 0 || g.pools[len(g.pools)-1].name != name {
			g.pools = append(g.pools, cmp.Or(old[name], &rolePool{name: name}))
		}
		p := g.pools[len(g.pools)-1]
		p.checks = append(p.checks, at)
	}
}

// decide returns where this node sends the writers of a pool.
func (g *writerGuard) decide(s *policy.State, p *rolePool, opinions []health.VantageReport, lag freshness.Lag, now time.Time) steer.Writers {
	spec := s.Pools.Ref(p.name)
	if spec == nil || s.HasRouters(&spec.Spec) {
		return steer.Writers{}
	}

	known, _ := s.Primaries.Get(p.name)
	agreed := primaryClaim{known.Endpoint, policy.ReplicationStatus{Term: known.Term, Cluster: known.Cluster}}
	newer := func(c primaryClaim) bool { return c.sameCluster(agreed) && c.Term > agreed.Term }
	isolated := !now.After(g.until) // it is behind, or the leader may not have decided yet
	if f := p.followed; f.endpoint == agreed.endpoint || find.PoolEndpoint(&spec.Spec, f.endpoint) == nil || (!isolated && !newer(f)) {
		p.followed = primaryClaim{}
	}

	seen := g.observe(p, opinions)
	seen.claimants = slices.DeleteFunc(seen.claimants, func(name string) bool { return slices.Contains(known.Peers, name) })
	named, confirmed := seen.managerPrimary(cmp.Or(p.followed, agreed))
	missed := confirmed && named.endpoint != agreed.endpoint && newer(named)
	if !missed || p.behind.IsZero() {
		p.behind = now
	}

	switch {
	case !confirmed:
	case named.endpoint == agreed.endpoint:
		p.followed = primaryClaim{}
	case g.missesVerdicts(lag), missed && (isolated || p.followed.endpoint != "" || now.Sub(p.behind) >= LeaderReturnGrace):
		p.followed = named
	}

	w := steer.Writers{Primary: p.followed.endpoint}
	switch {
	case confirmed || !seen.probed:
	case lag.Leaderless >= g.grace:
		w.Unconfirmed = true
	case lag.For >= g.grace:
		w.Unconfirmed = !slices.Equal(seen.claimants, []string{cmp.Or(p.followed, agreed).endpoint})
	case isolated && g.byPool[p.name].Unconfirmed: // until the state is seen to be right
		w.Unconfirmed = !slices.Equal(seen.claimants, []string{agreed.endpoint})
	}
	return w
}

// poolObservation summarizes what the reachable vantages see of a pool's roles.
type poolObservation struct {
	decided   []primaryClaim  // claims that a cluster manager backs
	claimants []string        // all endpoints that take writes
	gone      map[string]bool // endpoints that are down or replicas
	probed    bool            // this node has a result for each of its own checks
}

// observe collects the fresh opinions of a pool's endpoints.
func (g *writerGuard) observe(p *rolePool, opinions []health.VantageReport) poolObservation {
	seen := poolObservation{gone: map[string]bool{}}
	for _, v := range opinions {
		if v.Age > health.DefaultFreshFor {
			continue
		}

		waiting := false
		for _, at := range p.checks {
			if at >= len(v.Opinions) {
				continue
			}
			o := &v.Opinions[at]
			name := strings.TrimPrefix(g.list.Checks[at].Endpoint, "endpoint/"+p.name+"/")
			seen.add(name, o)
			waiting = waiting || (o.Status == policy.Unknown && o.Cause == monitor.CauseNone && g.assigned(at))
		}
		seen.probed = seen.probed || (v.Vantage == g.self && !waiting)
	}

	return seen
}

// assigned reports whether this node probes a check.
func (g *writerGuard) assigned(check int) bool { return g.list.AssignedTo(check, g.self) }

// add merges in one opinion of an endpoint.
func (obs *poolObservation) add(endpoint string, o *policy.Opinion) {
	if o.Standing.Role != monitor.RolePrimary {
		obs.gone[endpoint] = obs.gone[endpoint] || o.Standing.Role == monitor.RoleReplica || o.Status == policy.Down
		return
	}
	if !slices.Contains(obs.claimants, endpoint) {
		obs.claimants = append(obs.claimants, endpoint)
	}

	at := slices.IndexFunc(obs.decided, func(c primaryClaim) bool { return c.endpoint == endpoint })
	switch {
	case !o.Standing.Decided:
	case at < 0:
		obs.decided = append(obs.decided, primaryClaim{endpoint, o.Standing})
	case o.Standing.Term > obs.decided[at].Term:
		obs.decided[at].ReplicationStatus = o.Standing
	}
}

// managerPrimary returns the primary that the manager names, given the last one. A claim from before that one's
// promotion is stale, unless the promotion is seen to have failed.
func (obs *poolObservation) managerPrimary(last primaryClaim) (named primaryClaim, ok bool) {
	var claims []primaryClaim
	var standings []policy.ReplicationStatus
	for _, c := range obs.decided {
		if c.endpoint == last.endpoint || !c.sameCluster(last) || c.Term >= last.Term || obs.gone[last.endpoint] {
			claims, standings = append(claims, c), append(standings, c.ReplicationStatus)
		}
	}

	at, _ := policy.ChoosePrimary(standings, -1)
	if at < 0 {
		return primaryClaim{}, false
	}
	return claims[at], true
}

// describeWriters describes where this node sends the writers of a pool.
func describeWriters(s *policy.State, pool string, w steer.Writers) string {
	known, _ := s.Primaries.Get(pool)
	spec := s.Pools.Ref(pool)
	const silent = "pool %s: this node is behind the cluster, and no cluster manager confirms a primary, so "
	switch {
	case !w.Unconfirmed && w.Primary == "":
		return fmt.Sprintf("pool %s: this node follows the cluster's primary again", pool)
	case !w.Unconfirmed:
		return fmt.Sprintf("pool %s: this node treats %s as the primary, because the cluster manager names it, although no verdict says so yet", pool, w.Primary)
	case spec != nil && spec.Spec.Unconfirmed == policy.UnconfirmedRefuse:
		return fmt.Sprintf(silent+"it answers writers with SERVFAIL (unconfirmed: refuse); restore its connection to the other nodes", pool)
	}

	return fmt.Sprintf(silent+"it still treats %s as the primary, although that may have been deposed; restore its connection to the other nodes, and consider unconfirmed: refuse",
		pool, cmp.Or(w.Primary, known.Endpoint, "the first endpoint"))
}

// AddWriterAlarms raises an alarm for each pool whose primary is unconfirmed, and warns of those that follow the
// manager.
func AddWriterAlarms(a *policy.Alarms, s *policy.State, of map[string]steer.Writers) {
	for _, pool := range slices.Sorted(maps.Keys(of)) {
		add := a.RaiseWarning
		if of[pool].Unconfirmed {
			add = a.RaiseCritical
		}
		add("primary-unconfirmed", "%s", describeWriters(s, pool, of[pool]))
	}
}
