package island

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// decide returns where this node sends the writers of a pool. offer is another node's move, or zero.
//
// The rules compare three primaries:
//
//   - agreed is the one in the replicated state.
//   - current is the one that has had this node's writers: that of its move, or else agreed.
//   - choice is the one that a leader would record after current, from what the vantages see now.
//
// A term is the database's count of promotions, such as PostgreSQL's timeline, and not Raft's. A status is Decided if a
// cluster manager, such as Patroni, names the server.
func (g *writerGuard) decide(in *inputs, p *rolePool, seen *roles, offer move) steer.Writers {
	pool := seen.spec.Name
	agreed, _ := in.state.Primaries.Get(pool)
	p.writable.update(!p.hasMove() && seen.takesWrites(agreed.Endpoint), in.clock)

	g.reviewMove(in, p, seen, offer, agreed)
	current := p.current(agreed)
	p.noteReplicas(seen, current)

	// The usual case needs no choice: the node hears the leader, whose primary is the only server that takes writes.
	if !p.hasMove() && !g.isolated(in) && len(seen.writable) == 1 && seen.takesWrites(agreed.Endpoint) {
		p.missedSince = in.now
		return steer.Writers{}
	}

	choice := seen.choose(current)
	confirmed := managerConfirms(seen, choice)

	// Time how long the leader has been missing a manager's promotion.
	missed := confirmed && choice.Endpoint != agreed.Endpoint && promotedLater(seen.writable[choice.Endpoint], agreed)
	if !missed || p.missedSince.IsZero() {
		p.missedSince = in.now
	}

	var follows bool
	if confirmed {
		follows = g.followsManager(in, p, agreed, choice, missed)
	} else {
		follows = g.followsProbes(in, p, seen, current, choice)
	}
	if follows {
		p.moveTo(choice.Endpoint, seen, agreed)
	}

	w := steer.Writers{Primary: p.move.Endpoint, Since: p.move.Since}
	w.Unconfirmed = !confirmed && g.doubtsPrimary(in, p, seen, agreed, current, choice)

	// The node tells operators what it sees, unless its probes cannot be relied on.
	if w.Unconfirmed && seen.probed && !in.abstaining {
		primary := cmp.Or(w.Primary, agreed.Endpoint)
		lostAt := cmp.Or(g.byPool[pool].Lost, current.Lost)
		seen.addObservations(&w, primary, lostAt)
	}

	return w
}

// managerConfirms reports whether a cluster manager names the chosen primary. It does not count if managers name several
// servers, and the choice only keeps the one that had the role.
func managerConfirms(seen *roles, choice policy.Primary) bool {
	return choice.Lost == 0 && seen.writable[choice.Endpoint].Decided && choice.Settled != policy.ByIncumbency
}

// followsManager reports whether writers go to the chosen primary, which a cluster manager names. missed is true if its
// term shows a promotion that the state lacks.
func (g *writerGuard) followsManager(in *inputs, p *rolePool, agreed, choice policy.Primary, missed bool) bool {
	// The manager and the state agree, so writers return from any move.
	if choice.Endpoint == agreed.Endpoint {
		return true
	}

	// No verdict is going to tell the node of the promotion.
	if g.missesVerdicts(in.lag) {
		return true
	}

	// The node hears the leader, and no term shows that the manager's word is newer than the state.
	if !missed {
		return false
	}

	// The node has only just caught up, and the leader may not have heard from all vantages yet.
	if g.isolated(in) {
		return true
	}

	// The node already overrides the state, and waiting would leave writers with a deposed server.
	if p.hasMove() {
		return true
	}

	// The leader has had its time to record the promotion.
	if in.now.Sub(p.missedSince) >= LeaderReturnGrace {
		return true
	}

	return false
}

// followsProbes reports whether writers leave the current primary for the chosen one, which no cluster manager names.
// This takes more than the leader asks for, because the current one may only be out of this node's reach.
func (g *writerGuard) followsProbes(in *inputs, p *rolePool, seen *roles, current, choice policy.Primary) bool {
	from, to := current.Endpoint, choice.Endpoint

	// The first move is left to the leader until the node has been behind for the grace period.
	if in.lag.For < g.grace && !p.hasMove() {
		return false
	}

	// The node does not trust its own probes.
	if in.abstaining {
		return false
	}

	// A server that has not been probed yet may take writes too.
	if !seen.probed {
		return false
	}

	// There is no successor: the current primary stays, or is lost and nothing takes its place.
	if to == from || choice.Lost != 0 {
		return false
	}

	// Another server claims the role too.
	if len(choice.Rivals) > 0 {
		return false
	}

	// The chosen server may be a writable replica.
	if choice.Assumed {
		return false
	}

	// The promotion has been undone: the move's server takes no more writes, and the one that it replaced does.
	if p.hasMove() && seen.demoted[from] && to == current.Before {
		return true
	}

	// The current primary is neither down nor demoted, so it may still take writes.
	if from != "" && !seen.down[from] && !seen.demoted[from] {
		return false
	}

	// The chosen server was a replica, so somebody has promoted it.
	if p.replicas[to] {
		return true
	}

	// Its term shows that somebody has promoted it.
	if promotedLater(seen.writable[to], current) {
		return true
	}

	// A member of the same multi-primary cluster needs no promotion.
	if arePeers(seen.writable[to], policy.ReplicationStatus{MultiPrimary: current.MultiPrimary, Cluster: current.Cluster}) {
		return true
	}

	// Nothing shows a promotion. It may be an old primary that has taken writes all along.
	return false
}

// doubtsPrimary reports whether a primary that no cluster manager names now counts as unconfirmed. p has the move that
// results from this step, while current is from before it.
func (g *writerGuard) doubtsPrimary(in *inputs, p *rolePool, seen *roles, agreed, current, choice policy.Primary) bool {
	// The move rests on probes alone.
	if p.hasMove() && !p.move.Standing.Decided {
		return true
	}

	// A manager may yet answer the node's first probes.
	if !seen.probed {
		return false
	}

	// Without a leader, the node would not hear of a promotion among servers that it cannot reach.
	if in.lag.Leaderless >= g.grace {
		return true
	}

	// A node that is only behind trusts its primary for as long as the probes bear it out.
	if in.lag.For >= g.grace {
		return !isSolePrimary(seen, current.Endpoint, choice)
	}

	// A node that has only just caught up keeps its doubt until the probes bear out the state.
	if g.isolated(in) && g.byPool[seen.spec.Name].Unconfirmed {
		return !isSolePrimary(seen, agreed.Endpoint, choice)
	}

	return false
}

// isSolePrimary reports whether a server takes writes, and the choice found a primary without rivals.
func isSolePrimary(seen *roles, server string, choice policy.Primary) bool {
	return seen.takesWrites(server) && choice.Lost == 0 && len(choice.Rivals) == 0
}

// promotedLater reports whether a server's term shows that it was promoted after a primary.
func promotedLater(s policy.ReplicationStatus, p policy.Primary) bool {
	sameCluster := s.Cluster != 0 && s.Cluster == p.Cluster
	return sameCluster && p.Term != 0 && s.Term > p.Term
}

// noteReplicas updates the servers whose claim to be the primary would show a promotion.
func (p *rolePool) noteReplicas(seen *roles, current policy.Primary) {
	replicas := map[string]bool{}
	for i := range seen.spec.Endpoints {
		e := &seen.spec.Endpoints[i]
		replicas[e.Name] = p.hasReplicated(seen, e, current)
	}

	p.replicas = replicas
}

// hasReplicated reports whether a server has been a replica since it last was a primary or a rival.
func (p *rolePool) hasReplicated(seen *roles, e *policy.Endpoint, current policy.Primary) bool {
	// It is the primary, and must replicate again before another promotion counts.
	if e.Name == current.Endpoint {
		return false
	}

	// The vantages see it replicate.
	if seen.replicas[e.Name] {
		return true
	}

	// An up-to-date state says that it takes writes beside the primary.
	if seen.in.lag.For == 0 && slices.Contains(current.Rivals, e.Name) {
		return false
	}

	// Its verdict says that it replicates. After a move, the verdicts are known to be out of date.
	verdict := seen.in.state.ReplicationStatusOf(seen.spec, e)
	if !p.hasMove() && verdict != nil && verdict.Role == monitor.RoleReplica {
		return true
	}

	// It may be down, or have just been promoted, so what was known of it still holds.
	return p.replicas[e.Name]
}
