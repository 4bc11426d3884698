package node

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
)

// TryChecks has the nodes probe some checks of a state that is not stored, and returns a result for each.
func (n *Node) TryChecks(ctx context.Context, next *policy.State, checks []policy.Check) []policy.TrialResult {
	return n.evidence.Try(ctx, next, checks)
}
