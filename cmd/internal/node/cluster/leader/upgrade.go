package leader

import (
	"context"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// UpgradeTimer tracks how long every member has supported a feature level. The cluster stays at the old level for a
// while, so that nodes can still be downgraded. Every node keeps its own timer, so a change of leader does not restart
// it.
type UpgradeTimer struct {
	Delay time.Duration
	// Floor is the level of the previous release. A cluster below it rises to it as soon as every member supports
	// this version's, because waiting would only allow a downgrade to a release that cannot run beside this one.
	Floor int

	mu        sync.Mutex
	supported int
	since     time.Time
}

// Update updates the timer. It returns the level that the cluster can rise to next, and the time until that is due.
func (u *UpgradeTimer) Update(s *policy.State, now time.Time) (level int, in time.Duration) {
	level, _ = s.SupportedFeatureLevel()
	u.mu.Lock()
	defer u.mu.Unlock()
	if level != u.supported {
		u.supported, u.since = level, now
	}

	if s.Feature < u.Floor && level == feature.Latest {
		return u.Floor, 0
	}
	return level, max(0, u.Delay-now.Sub(u.since))
}

// RaisedIn returns the time until the feature level is raised, or nil if there is nothing to raise.
func (u *UpgradeTimer) RaisedIn(s *policy.State, now time.Time) *units.Duration {
	if level, in := u.Update(s, now); s.Cluster.ID != "" && level > s.Feature {
		return new(units.Duration(in))
	}
	return nil
}

// raiseFeatureLevel enables a feature level once every member has supported it for long enough.
func (d *Duties) raiseFeatureLevel(ctx context.Context) {
	s := d.State()
	if level, in := d.Upgrade.Update(s, time.Now()); s.Cluster.ID != "" && level > s.Feature && in == 0 {
		d.Log.Info("raising the cluster's feature level, because every member supports it", "from", s.Feature, "to", level)
		d.TryCommit(ctx, change.RaiseFeature{Level: level})
	}
}
