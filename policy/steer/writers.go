package steer

import "github.com/meridian-gtm/meridian/policy"

// Writers holds a node's own view of a pool's primary, which supplements the replicated state.
type Writers struct {
	Primary     string // the endpoint that the cluster manager has named; "" for the one in the state
	Unconfirmed bool   // the node has no leader, and no manager names a primary now
}

// refusesWriters reports whether clients that the tree sends to a pool are refused. Only writers are: a tree that also
// uses the pool's replicas is for readers, even if it falls back to the primary.
func (t *Tree) refusesWriters(p *Pool) bool {
	if !p.Refuses {
		return false
	}
	for _, n := range t.leaves {
		if n.Pool == p && n.Role != policy.RolePrimary && (n.Role != "" || !p.onlyPrimary) {
			return false
		}
	}
	return true
}
