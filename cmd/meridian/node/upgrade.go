package node

import (
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// upgradeTimer tracks how long every member has supported a feature level. The cluster stays at the old level for a while,
// so that nodes can still be downgraded. Every node keeps its own timer, so a change of leader does not restart it.
type upgradeTimer struct {
	delay time.Duration

	mu        sync.Mutex
	supported int
	since     time.Time
}

// update updates the timer. It returns the highest level that every member supports, and the time until that level is due.
func (u *upgradeTimer) update(s *policy.State, now time.Time) (level int, in time.Duration) {
	level, _ = s.Able()
	u.mu.Lock()
	defer u.mu.Unlock()
	if level != u.supported {
		u.supported, u.since = level, now
	}
	return level, max(0, u.delay-now.Sub(u.since))
}

// raisedIn returns the time until the feature level is raised, or nil if there is nothing to raise.
func (u *upgradeTimer) raisedIn(s *policy.State, now time.Time) *policy.Duration {
	if level, in := u.update(s, now); s.Cluster.ID != "" && level > s.Feature {
		return new(policy.Duration(in))
	}
	return nil
}
