package leader

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/upgrade"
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
	announced upgrade.Announcement // the latest of that level, which the state forgets after a while
}

// Update updates the timer. It returns the level that the cluster can rise to next, and the time until that is due.
func (u *UpgradeTimer) Update(s *policy.State, now time.Time) (level int, in time.Duration) {
	level, _ = s.SupportedFeatureLevel()
	u.mu.Lock()
	defer u.mu.Unlock()
	if level != u.supported {
		u.supported, u.since, u.announced = level, now, upgrade.Announcement{}
	}
	if level > s.Feature {
		u.announced = cmp.Or(upgrade.LastAnnouncement(s, level), u.announced)
	}

	if s.Feature < u.Floor && level == feature.Latest {
		return u.Floor, 0
	}
	return level, max(0, u.Delay-now.Sub(u.since))
}

// notice returns how long before an automatic rise the receivers must have heard of it.
func (u *UpgradeTimer) notice() time.Duration { return min(max(u.Delay, minNotice), maxNotice) }

// lastAnnouncement returns the latest announcement that Update has seen, or the zero value.
func (u *UpgradeTimer) lastAnnouncement() upgrade.Announcement {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.announced
}

// overdue returns how long ago the delay ended.
func (u *UpgradeTimer) overdue(now time.Time) time.Duration {
	u.mu.Lock()
	defer u.mu.Unlock()
	return now.Sub(u.since) - u.Delay
}

// RaisedIn returns the least time until the feature level is raised, or nil if there is nothing to raise.
func (u *UpgradeTimer) RaisedIn(s *policy.State, now time.Time) *units.Duration {
	level, in := u.Update(s, now)
	if s.Cluster.ID == "" || level <= s.Feature {
		return nil
	}

	if last := u.lastAnnouncement(); last.Index != 0 && s.Receivers.Len() > 0 {
		age := time.Duration(max(s.Clock, now.UnixNano()) - last.Clock)
		in = max(in, u.notice()-age)
	}
	return new(units.Duration(in))
}

// raiseFeatureLevel enables a feature level once every member has supported it for long enough, and the receivers have
// heard what it changes. It is a step of its own, because the preview of a large configuration takes a while.
func (d *Duties) raiseFeatureLevel(ctx context.Context) {
	s := d.State()
	level, in := d.Upgrade.Update(s, time.Now())
	if s.Cluster.ID == "" || level <= s.Feature {
		return
	}

	due := in == 0
	if level == feature.Latest {
		due = d.announceLevel(ctx, s, level, in) && due
	}

	if due {
		d.Log.Info("raising the cluster's feature level, because every member supports it", "from", s.Feature, "to", level)
		d.TryCommit(ctx, change.RaiseFeature{Level: level})
	}
}
