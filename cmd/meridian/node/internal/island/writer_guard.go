package island

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/freshness"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// writersInterval is how often a node with a leader compares the replicated primaries with what the vantages see.
const writersInterval = time.Second

// writerGuard keeps a node from sending writers to a deposed primary while no verdict can reach it. It makes the leader's
// choice from what the reachable vantages see, and records where no cluster manager confirms a primary.
type writerGuard struct {
	grace  time.Duration
	island *island                  // has the other nodes' messages
	byPool map[string]steer.Writers // as in snapshot.Local; replaced, never changed

	list  *vantage.CheckList // the list that pools was built from
	pools map[string]*rolePool
	until time.Time // LeaderReturnGrace from when the node last missed verdicts
	next  time.Time

	saved savedWriters // what is on disk
	// storedWritable holds, by pool, until when the primary took writes according to the disk at the start.
	storedWritable map[string]int64
}

// rolePool is a pool whose monitor observes roles.
type rolePool struct {
	move     move            // overrides the replicated primary; zero if nothing does
	replicas map[string]bool // the servers that have replicated since they last were a primary or a rival
	writable writableSpan    // of the replicated primary, while this node sent writers to it
	behind   time.Time       // since when the leader has missed a manager's promotion
}

// A move is a promotion that this node follows before the cluster has recorded it.
type move struct {
	policy.Promotion
	Since    int64 `json:"since"`              // on the state's clock
	Disputed bool  `json:"disputed,omitempty"` // another node went on sending writers to the old primary, which took writes
}

// step recomputes the writers of each pool, and reports whether they changed.
func (g *writerGuard) step(in *inputs) bool {
	if g.missesVerdicts(in.lag) {
		g.until = in.now.Add(LeaderReturnGrace)
	}

	offers := g.offers(in)
	if !g.isolated(in) && len(g.byPool)+len(offers) == 0 && in.now.Before(g.next) {
		return false
	}

	g.next = in.now.Add(writersInterval)
	g.indexPools(in.list)

	of := map[string]steer.Writers{}
	for name, p := range g.pools {
		o := in.state.Pools.Ref(name)
		if o == nil || in.state.HasRouters(&o.Spec) {
			*p = rolePool{}
			continue
		}

		w := g.decide(in, p, in.rolesIn(&o.Spec), offers[name])
		if g.awaitsDisk(in, p.move) {
			w = g.byPool[name]
			w.Unconfirmed = true
		}
		if w != (steer.Writers{}) {
			of[name] = w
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

// isolated reports whether the node misses verdicts, or did so too recently for the leader to have decided.
func (g *writerGuard) isolated(in *inputs) bool { return !in.now.After(g.until) }

// indexPools finds the pools with roles in a list of checks.
func (g *writerGuard) indexPools(list *vantage.CheckList) {
	if list == g.list || list.Postponed {
		return
	}

	pools := map[string]*rolePool{}
	for at := range list.Checks {
		if c := &list.Checks[at]; c.Monitor.ObservesRoles() {
			name, _, _ := strings.Cut(c.ID, "/")
			pools[name] = cmp.Or(g.pools[name], &rolePool{})
		}
	}
	g.list, g.pools = list, pools
}

// decide returns where this node sends the writers of a pool. offer is another node's move, or zero.
func (g *writerGuard) decide(in *inputs, p *rolePool, seen *roles, offer move) steer.Writers {
	pool := seen.spec.Name
	agreed, _ := in.state.Primaries.Get(pool)
	p.writable.update(p.move.Endpoint == "" && seen.takesWrites(agreed.Endpoint), in.clock)

	if !seen.replicas[offer.Endpoint] {
		p.move = cmp.Or(p.move, offer)
	}
	p.move.Disputed = p.move.Disputed || g.disputed(in, pool)
	if !g.stands(in, p.move, offer, seen, agreed) {
		p.move = move{}
	}

	current := agreed
	if p.move.Endpoint != "" {
		current = p.move.After(agreed, p.move.Since)
	}
	p.noteReplicas(seen, current)

	if p.move.Endpoint == "" && !g.isolated(in) && len(seen.writable) == 1 && seen.takesWrites(agreed.Endpoint) {
		p.behind = in.now
		return steer.Writers{} // the usual case needs no choice
	}

	choice := seen.choose(current)
	confirmed := choice.Lost == 0 && seen.writable[choice.Endpoint].Decided && choice.Settled != policy.ByIncumbency
	if g.followsManager(in, p, seen, choice, confirmed) || (!confirmed && g.followsProbes(in, p, seen, current, choice)) {
		p.moveTo(choice.Endpoint, seen, agreed)
	}

	w := steer.Writers{Primary: p.move.Endpoint, Since: p.move.Since}
	undisputed := choice.Lost == 0 && len(choice.Rivals) == 0
	switch {
	case confirmed:
	case w.Primary != "" && !p.move.Standing.Decided:
		w.Unconfirmed = true
	case !seen.probed:
	case in.lag.Leaderless >= g.grace:
		w.Unconfirmed = true
	case in.lag.For >= g.grace:
		w.Unconfirmed = !undisputed || !seen.takesWrites(current.Endpoint)
	case g.isolated(in) && g.byPool[pool].Unconfirmed: // until the state is seen to be right
		w.Unconfirmed = !undisputed || !seen.takesWrites(agreed.Endpoint)
	}

	if w.Unconfirmed && seen.probed && !in.abstaining {
		seen.addObservations(&w, cmp.Or(w.Primary, agreed.Endpoint), cmp.Or(g.byPool[pool].Lost, current.Lost))
	}
	return w
}

// stands reports whether a move still overrides the replicated primary.
func (g *writerGuard) stands(in *inputs, m, offer move, seen *roles, agreed policy.Primary) bool {
	switch {
	case m.Endpoint == agreed.Endpoint, find.PoolEndpoint(seen.spec, m.Endpoint) == nil:
		return false
	case in.lag.For > 0, awaitsAdoption(in.state, m) && (!in.edge || g.edgeKeeps(in, m, offer, seen, agreed)):
		return true
	case m.Standing.Decided:
		return g.isolated(in) || promotedLater(m.Standing, agreed)
	}

	// The leader decides between competing primaries. There is no need to wait for it if its primary is going to stay.
	choice := seen.choose(agreed)
	return g.isolated(in) && (choice.Endpoint != agreed.Endpoint || choice.Lost != 0)
}

// edgeKeeps reports whether an edge that has caught up keeps a move. The leader does not adopt an edge's own, so the
// voters' opinions must end it. A timer would send writers back to a dead server if the voters are slow to probe.
func (g *writerGuard) edgeKeeps(in *inputs, m, offer move, seen *roles, agreed policy.Primary) bool {
	if g.isolated(in) || offer.Endpoint == m.Endpoint {
		return true
	}
	return !seen.takesWrites(agreed.Endpoint) && !seen.demoted[m.Endpoint]
}

// followsManager reports whether writers go to the chosen primary on the word of a cluster manager. A node that has a
// leader first gives that the time to decide.
func (g *writerGuard) followsManager(in *inputs, p *rolePool, seen *roles, choice policy.Primary, confirmed bool) bool {
	agreed, _ := in.state.Primaries.Get(seen.spec.Name)
	missed := confirmed && choice.Endpoint != agreed.Endpoint && promotedLater(seen.writable[choice.Endpoint], agreed)
	if !missed || p.behind.IsZero() {
		p.behind = in.now
	}

	overdue := g.isolated(in) || p.move.Endpoint != "" || in.now.Sub(p.behind) >= LeaderReturnGrace
	return confirmed && (choice.Endpoint == agreed.Endpoint || g.missesVerdicts(in.lag) || (missed && overdue))
}

// followsProbes reports whether writers leave the current primary for the chosen one, which no cluster manager names.
// This takes more than the leader asks for, because the current one may only be out of this node's reach: somebody must
// have promoted the other, unless both are members of one multi-primary cluster.
func (g *writerGuard) followsProbes(in *inputs, p *rolePool, seen *roles, current, choice policy.Primary) bool {
	from, to := current.Endpoint, choice.Endpoint
	switch {
	case in.lag.For < g.grace && p.move.Endpoint == "", in.abstaining, !seen.probed:
		return false
	case to == from, choice.Lost != 0, len(choice.Rivals) > 0, choice.Assumed:
		return false
	case seen.demoted[from] && p.move.Endpoint != "" && to == current.Before: // the promotion has been undone
		return true
	case from != "" && !seen.down[from] && !seen.demoted[from]:
		return false
	}

	isPeer := arePeers(seen.writable[to], policy.ReplicationStatus{MultiPrimary: current.MultiPrimary, Cluster: current.Cluster})
	return p.replicas[to] || promotedLater(seen.writable[to], current) || isPeer
}

// promotedLater reports whether a server's term shows that it was promoted after a primary.
func promotedLater(s policy.ReplicationStatus, p policy.Primary) bool {
	return s.Cluster != 0 && s.Cluster == p.Cluster && p.Term != 0 && s.Term > p.Term
}

// moveTo sends the writers to a server.
func (p *rolePool) moveTo(server string, seen *roles, agreed policy.Primary) {
	switch server {
	case agreed.Endpoint:
		p.move = move{}
	case p.move.Endpoint:
		p.move.Standing = seen.writable[server]
	default:
		promotion := policy.Promotion{Pool: seen.spec.Name, Endpoint: server, Standing: seen.writable[server], Replaces: agreed.Since}
		p.move = move{Promotion: promotion, Since: seen.in.clock}
	}
}

// noteReplicas updates the servers that can be promoted. A server that has taken writes all along is not among them.
func (p *rolePool) noteReplicas(seen *roles, current policy.Primary) {
	replicas := map[string]bool{}
	for i := range seen.spec.Endpoints {
		e := &seen.spec.Endpoints[i]
		verdict := seen.in.state.ReplicationStatusOf(seen.spec, e)

		switch {
		case e.Name == current.Endpoint:
		case seen.replicas[e.Name]:
			replicas[e.Name] = true
		case seen.in.lag.For == 0 && slices.Contains(current.Rivals, e.Name):
		case p.move.Endpoint == "" && verdict != nil && verdict.Role == monitor.RoleReplica:
			replicas[e.Name] = true
		default:
			replicas[e.Name] = p.replicas[e.Name]
		}
	}
	p.replicas = replicas
}
