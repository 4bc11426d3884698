package snapshot

import (
	"maps"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// SameIsland reports whether two snapshots were compiled with the same island verdicts.
func (s *Snapshot) SameIsland(other *Snapshot) bool {
	return maps.Equal(s.local.Down, other.local.Down) && maps.Equal(s.local.Passing, other.local.Passing) &&
		maps.EqualFunc(s.local.Recovered, other.local.Recovered, func(a, b policy.Verdict) bool { return a.Status == b.Status })
}

// WritersChanged reports whether this node's own view of any pool's primary differs between two snapshots.
func (s *Snapshot) WritersChanged(other *Snapshot) bool {
	return !maps.Equal(s.local.Writers, other.local.Writers)
}

// OverridesPrimary reports whether this node departs from the replicated primary of a pool, because it follows a
// promotion or no cluster manager confirms a primary.
func (s *Snapshot) OverridesPrimary(pool string) bool {
	return s.local.Writers[pool] != steer.Writers{}
}
