package island

import (
	"cmp"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
)

// A move is a promotion that this node follows before the cluster has recorded it.
type move struct {
	policy.Promotion
	Since    int64 `json:"since"`              // on the state's clock
	Disputed bool  `json:"disputed,omitempty"` // another node went on sending writers to the old primary, which took writes
}

// hasMove reports whether the node overrides the pool's replicated primary.
func (p *rolePool) hasMove() bool {
	return p.move.Endpoint != ""
}

// current returns the primary that has this node's writers, given the replicated one.
func (p *rolePool) current(agreed policy.Primary) policy.Primary {
	if p.hasMove() {
		return p.move.After(agreed, p.move.Since)
	}
	return agreed
}

// moveTo sends the writers to a server.
func (p *rolePool) moveTo(server string, seen *roles, agreed policy.Primary) {
	// The replicated primary needs no move.
	if server == agreed.Endpoint {
		p.move = move{}
		return
	}

	// The move goes on, so it keeps its age and any dispute.
	if server == p.move.Endpoint {
		p.move.Standing = seen.writable[server]
		return
	}

	promotion := policy.Promotion{Pool: seen.spec.Name, Endpoint: server, Standing: seen.writable[server], Replaces: agreed.Since}
	p.move = move{Promotion: promotion, Since: seen.in.clock}
}

// reviewMove brings a pool's move up to date with the other nodes, and drops it if it has ended. offer is another node's
// move, or zero.
func (g *writerGuard) reviewMove(in *inputs, p *rolePool, seen *roles, offer move, agreed policy.Primary) {
	// A node without a move takes the offer, unless it sees that server replicate.
	if !seen.replicas[offer.Endpoint] {
		p.move = cmp.Or(p.move, offer)
	}

	// A dispute outlasts the message that brought it.
	if g.disputed(in, seen.spec.Name) {
		p.move.Disputed = true
	}

	if !g.keepsMove(in, p.move, offer, seen, agreed) {
		p.move = move{}
	}
}

// keepsMove reports whether m still overrides the replicated primary.
func (g *writerGuard) keepsMove(in *inputs, m, offer move, seen *roles, agreed policy.Primary) bool {
	// The cluster has recorded the promotion.
	if m.Endpoint == agreed.Endpoint {
		return false
	}

	// The server has been removed from the pool, or m is zero.
	if find.PoolEndpoint(seen.spec, m.Endpoint) == nil {
		return false
	}

	// The node is behind, so its state says nothing against the move.
	if in.lag.For > 0 {
		return true
	}

	// The leader is going to adopt a voter's move.
	if !in.edge && awaitsAdoption(in.state, m) {
		return true
	}

	// It does not adopt an edge's, so the edge goes by what the voters say.
	if in.edge && awaitsAdoption(in.state, m) && g.edgeKeepsMove(in, m, offer, seen, agreed) {
		return true
	}

	// A manager named the server, and its term shows that the state has missed that.
	if m.Standing.Decided && promotedLater(m.Standing, agreed) {
		return true
	}

	// The leader has had its time to decide, and its decision counts.
	if !g.isolated(in) {
		return false
	}

	// Until then, a manager's word holds.
	if m.Standing.Decided {
		return true
	}

	// There is no need to wait for the leader if its primary is going to stay.
	if choice := seen.choose(agreed); choice.Endpoint == agreed.Endpoint && choice.Lost == 0 {
		return false
	}

	return true
}

// edgeKeepsMove reports whether an edge that has caught up keeps a move that no manager confirms. The voters' opinions
// must end it, because a timer would send writers back to a dead server if the voters are slow to probe.
func (g *writerGuard) edgeKeepsMove(in *inputs, m, offer move, seen *roles, agreed policy.Primary) bool {
	// The voters may not have had the time to offer the same move.
	if g.isolated(in) {
		return true
	}

	// A voter follows the same promotion, which the leader is going to adopt.
	if offer.Endpoint == m.Endpoint {
		return true
	}

	// The replicated primary takes writes, so it may only have been out of the edge's reach.
	if seen.takesWrites(agreed.Endpoint) {
		return false
	}

	// The move's server replies, but takes no writes.
	if seen.demoted[m.Endpoint] {
		return false
	}

	return true
}
