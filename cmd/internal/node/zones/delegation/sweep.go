package delegation

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	lookupInterval = 2 * time.Minute // between two lookups of an entry point, unless there are too many for that
	sweepTick      = 5 * time.Second
	drainTick      = 250 * time.Millisecond // well within the shortest TTL window
)

// Run looks up all entry points in turn, and those of each new drain at once, until ctx is done. It is a duty of the
// leader.
func (w *Watcher) Run(ctx context.Context) {
	var loops sync.WaitGroup
	defer loops.Wait()

	drains := drainFollower{Watcher: w, lookups: &loops}
	loops.Go(func() { _ = timing.Every(ctx, drainTick, func() { drains.tick(ctx) }) })

	all := sweep{Watcher: w}
	_ = timing.Every(ctx, sweepTick, func() { all.tick(ctx) })
}

// A sweep visits the entry points of all services, the most overdue first.
type sweep struct {
	*Watcher
	keys     []string
	lookedAt map[string]time.Time
	listed   [3]uint64 // identifies the configuration that keys comes from
	listAt   time.Time // when it may be listed again
}

// tick looks up the entry points that are due. It leaves some of the nodes' rate to drills and drains.
func (sw *sweep) tick(ctx context.Context) {
	s := sw.Checker.State()
	if s.Feature < feature.Bypasses {
		return
	}

	sw.list(ctx, s)
	due := slices.DeleteFunc(slices.Clone(sw.keys), func(key string) bool { return time.Since(sw.lookedAt[key]) < lookupInterval })
	slices.SortStableFunc(due, func(a, b string) int { return sw.lookedAt[a].Compare(sw.lookedAt[b]) })

	due = affordable(due, sweepTick*2/5)
	for _, key := range due {
		sw.lookedAt[key] = time.Now()
	}
	sw.survey(ctx, sw.Checker.State(), due, checkTimeout)
}

// list brings the keys up to date, and forgets the entry points that are unused. That visits every service, so it gets at
// most a hundredth of the time.
func (sw *sweep) list(ctx context.Context, s *policy.State) {
	began := time.Now()
	version := [...]uint64{s.ConfigRevision, uint64(s.Zones.Len()), s.EntryPoints.Sum()}
	if version == sw.listed || began.Before(sw.listAt) {
		return
	}

	sw.keys = entryKeys(s, func(string) bool { return true })
	lookedAt := make(map[string]time.Time, len(sw.keys))
	for _, key := range sw.keys {
		lookedAt[key] = sw.lookedAt[key]
	}
	sw.lookedAt = lookedAt

	unused := unusedKeys(s, sw.keys)
	sw.listAt = began.Add(100 * time.Since(began))
	if len(unused) == 0 || sw.commit(ctx, change.RecordEntryPoints{Unused: unused}) {
		sw.listed = version
	}
}

// A drainFollower looks up the entry points again when a drain begins, so that its verdict has a fresh result.
type drainFollower struct {
	*Watcher
	lookups *sync.WaitGroup
	sum     uint64          // of the controls at the last tick
	seen    map[string]bool // the IDs of the active drains then
}

func (d *drainFollower) tick(ctx context.Context) {
	s := d.Checker.State()
	if s.Controls.Sum() == d.sum || s.EntryPoints.Len() == 0 {
		return
	}

	var targets []policy.Target
	active := map[string]bool{}
	for id, c := range s.Controls.Refs {
		active[id] = c.Action == policy.Drain && c.Active() && c.Source != policy.ByDrill
		if active[id] && !d.seen[id] {
			targets = append(targets, c.Selection())
		}
	}

	d.sum, d.seen = s.Controls.Sum(), active
	if len(targets) > 0 {
		d.lookups.Go(func() { d.Recheck(ctx, s, targets) })
	}
}
