package node

import (
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// upgrade tracks how long every member has supported a feature level. The cluster stays at the old level for a while,
// so that nodes can still be downgraded. Every node keeps its own timer, so a change of leader does not restart it.
type upgrade struct {
	after time.Duration

	mu    sync.Mutex
	able  int
	since time.Time
}

// due updates the timer. It returns the highest level that every member supports, and the time until that level is due.
func (u *upgrade) due(s *policy.State, now time.Time) (level int, in time.Duration) {
	level, _ = s.Able()
	u.mu.Lock()
	defer u.mu.Unlock()
	if level != u.able {
		u.able, u.since = level, now
	}
	return level, max(0, u.after-now.Sub(u.since))
}

// raisedIn returns the time until the feature level is raised, or nil if there is nothing to raise.
func (u *upgrade) raisedIn(s *policy.State, now time.Time) *policy.Duration {
	if level, in := u.due(s, now); s.Cluster.ID != "" && level > s.Feature {
		return new(policy.Duration(in))
	}
	return nil
}
