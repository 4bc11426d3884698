package steer

import "github.com/meridian-gtm/meridian/policy"

// Writers is what a node knows of a pool's primary beyond the replicated state.
type Writers struct {
	Primary     string // the endpoint that the cluster manager has named; "" for the one in the state
	Unconfirmed bool   // the node has no leader, and no manager names a primary now
}

// declines reports whether clients that the tree sends to a pool are refused. Only writers are: a tree that also
// asks the pool for replicas is for readers, even if it falls back to the primary.
func (t *Tree) declines(p *Pool) bool {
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
