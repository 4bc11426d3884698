package assess

import (
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// withheld returns the indexes of the members that were already drained or forced down when another member failed in
// service. They could not take its clients, so they do not keep the pool from being down. A control that follows the
// failure does not count, because it would page the operator who made it.
func (a *Assessment) withheld(p *steer.Pool) map[int]bool {
	controlled := func(m steer.Member) bool { return m.Drained != "" || m.Forced != "" }
	failed := func(m steer.Member) bool { return m.Measured == policy.Down }
	if !slices.ContainsFunc(p.Members, controlled) || !slices.ContainsFunc(p.Members, failed) {
		return nil
	}

	controls := a.state.ActiveControls("")
	removedAt := make([]int64, len(p.Members))
	var failedAt int64
	for i, m := range p.Members {
		removedAt[i] = math.MaxInt64
		for _, c := range controls.Removing(a.spec(p, i)) {
			removedAt[i] = min(removedAt[i], c.Since())
		}

		if failed(m) && m.Since < removedAt[i] && a.Endpoint(p, i) == Down && !a.returning(p, i) {
			failedAt = max(failedAt, m.Since)
		}
	}

	members := map[int]bool{}
	for i, at := range removedAt {
		if at < failedAt {
			members[i] = true
		}
	}
	return members
}
