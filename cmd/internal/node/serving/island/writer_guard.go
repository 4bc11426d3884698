package island

import (
	"cmp"
	"maps"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// writersInterval is how often a node with a leader compares the replicated primaries with what the vantages see.
const writersInterval = time.Second

// writerGuard keeps a node from sending writers to a deposed primary while no verdict can reach it. It makes the leader's
// choice from what the reachable vantages see, and follows it with a [move] if it is certain enough. It also reports
// where the primary is unconfirmed, which raises an alarm, and makes a pool with unconfirmed: refuse turn writers away.
//
// For example, the state says that a is a pool's primary and b its replica, and there is no cluster manager:
//
//  1. The node loses its leader, and a goes down. After the grace period, writers still get a, now unconfirmed.
//  2. An operator promotes b. The node has seen b replicate and sees a down, so it saves a move and sends writers to b.
//  3. a restarts and takes writes again. It lacks the writes of b, so writers stay with b.
//  4. The node has a leader again. It keeps the move, because the state still names a.
//  5. The leader adopts the move. The state names b, so the move ends.
//
// Had a only been out of this node's reach, and taken another node's writers all along, that node would have disputed the
// move in step 4, and writers would have returned to a. [writerGuard.decide] has the rules.
type writerGuard struct {
	grace  time.Duration            // the grace period, cluster.grace
	island *island                  // has the other nodes' messages
	byPool map[string]steer.Writers // as in snapshot.Local; replaced, never changed

	list          *vantage.CheckList // the list that pools was built from
	pools         map[string]*rolePool
	isolatedUntil time.Time // LeaderReturnGrace from when the node last missed verdicts
	nextStep      time.Time // when a node with nothing to watch looks at the pools again

	saved savedWriters // what is on disk
	// storedWritable holds, by pool, until when the primary took writes according to the disk at the start.
	storedWritable map[string]int64
}

// rolePool is what the guard remembers of a pool whose monitor observes roles.
type rolePool struct {
	move        move            // overrides the replicated primary; zero if nothing does
	replicas    map[string]bool // the servers that have replicated since they last were a primary or a rival
	writable    writableSpan    // of the replicated primary, while this node sent writers to it
	missedSince time.Time       // since when the leader has missed a manager's promotion; otherwise the last step
}

// step recomputes the writers of each pool, and reports whether they changed.
func (g *writerGuard) step(in *inputs) bool {
	if g.missesVerdicts(in.lag) {
		g.isolatedUntil = in.now.Add(LeaderReturnGrace)
	}

	offers := g.offers(in)
	idle := !g.isolated(in) && len(g.byPool) == 0 && len(offers) == 0
	if idle && in.now.Before(g.nextStep) {
		return false
	}

	g.nextStep = in.now.Add(writersInterval)
	g.indexPools(in.list)

	byPool := map[string]steer.Writers{}
	for name := range g.pools {
		if w := g.stepPool(in, name, offers[name]); w != (steer.Writers{}) {
			byPool[name] = w
		}
	}

	if maps.Equal(byPool, g.byPool) {
		return false
	}

	g.byPool = byPool
	return true
}

// stepPool returns the writers to publish for a pool, or zero if they simply follow the state.
func (g *writerGuard) stepPool(in *inputs, name string, offer move) steer.Writers {
	p := g.pools[name]
	pool := in.state.Pools.Ref(name)

	// A pool that was deleted, or that consists of routers, has no primary.
	if pool == nil || in.state.HasRouters(&pool.Spec) {
		*p = rolePool{}
		return steer.Writers{}
	}

	w := g.decide(in, p, in.rolesIn(&pool.Spec), offer)

	// Writers stay where they were until a new move is saved.
	if g.awaitsDisk(in, p.move) {
		w = g.byPool[name]
		w.Unconfirmed = true
	}

	return w
}

// missesVerdicts reports whether the node cannot count on hearing of a promotion from the leader.
func (g *writerGuard) missesVerdicts(lag freshness.Lag) bool {
	return lag.Leaderless > 0 || lag.For >= g.grace
}

// isolated reports whether the node misses verdicts, or did so too recently for the leader to have decided.
func (g *writerGuard) isolated(in *inputs) bool {
	return !in.now.After(g.isolatedUntil)
}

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

	g.list = list
	g.pools = pools
}
