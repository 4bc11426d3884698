package requests

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	// RecordInterval is the time between calls of [Watcher.Record].
	RecordInterval = 5 * time.Second

	checkInLife   = 20 * time.Second // twice the longest time between a sidecar's check-ins
	loadLife      = 30 * time.Second
	commitTimeout = 5 * time.Second
	maxRemembered = 500 // sidecars in one change
)

// A checkIn is the latest report of one sidecar.
type checkIn struct {
	Jobs []assess.Job  `json:"jobs,omitempty"`
	Age  time.Duration `json:"age,omitempty"` // when it was passed on

	at time.Time
}

// checkIns holds what sidecars have reported to this node.
type checkIns struct {
	mu       sync.Mutex
	byServer map[string]checkIn
	loads    map[string]float64 // by endpoint ID: those that have yet to be committed
}

// CheckIn records a sidecar's jobs, and the loads of its endpoints by their IDs. server is the name of an endpoint, as
// policy.ObservableName returns it.
func (w *Watcher) CheckIn(server string, jobs []assess.Job, loads map[string]float64) {
	c := &w.checkIns
	c.mu.Lock()
	defer c.mu.Unlock()

	c.byServer[server] = checkIn{Jobs: jobs, at: time.Now()}
	maps.Copy(c.loads, loads)
}

// current returns the recent check-ins by server, and forgets the others.
func (c *checkIns) current(now time.Time) map[string]checkIn {
	c.mu.Lock()
	defer c.mu.Unlock()

	recent := make(map[string]checkIn, len(c.byServer))
	for server, one := range c.byServer {
		one.Age = now.Sub(one.at)
		if one.Age > checkInLife {
			delete(c.byServer, server)
		} else {
			recent[server] = one
		}
	}
	return recent
}

// takeLoads returns and forgets the loads that have yet to be committed.
func (c *checkIns) takeLoads() map[string]float64 {
	c.mu.Lock()
	defer c.mu.Unlock()

	loads := c.loads
	c.loads = map[string]float64{}
	return loads
}

// Record commits the names of the sidecars that are new to the cluster, so that their silence is noticed, and the loads
// that have arrived. Each takes one change for all sidecars. If that fails, the next check-ins bring them again.
func (w *Watcher) Record(ctx context.Context) {
	snap := w.snapshot()
	if snap == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()

	if sidecars := w.newSidecars(snap.State); len(sidecars) > 0 {
		_ = w.Commit(ctx, change.RememberLogs{Logs: sidecars})
	}
	if loads := acceptableLoads(snap.State, w.checkIns.takeLoads()); len(loads) > 0 {
		_ = w.Commit(ctx, change.PutLoad{Loads: loads})
	}
}

// newSidecars returns the sidecars that report to this node, and that s lacks and has room for. It leaves out those that
// have missed a check-in, which an operator may just have forgotten.
func (w *Watcher) newSidecars(s *policy.State) (list []feed.Source) {
	room := min(maxRemembered, feed.MaxSources-s.Sources.Len())
	for server, one := range w.checkIns.current(time.Now()) {
		source := feed.Source{Target: server, Sidecar: true}
		if len(list) < room && one.Age <= checkInLife/2 && !s.Sources.Has(source.ID()) && w.endpointsByName(s)[server] != nil {
			list = append(list, source)
		}
	}
	return list
}

// acceptableLoads leaves out the loads for which s would reject all of them.
func acceptableLoads(s *policy.State, loads map[string]float64) (list []change.TargetLoad) {
	room := feed.MaxLoads - s.Loads.Len()
	for _, id := range slices.Sorted(maps.Keys(loads)) {
		isNew := !s.Loads.Has(id)
		if !s.IDs.Has(id) || (isNew && room <= 0) {
			continue
		}
		if isNew {
			room--
		}

		list = append(list, change.TargetLoad{Target: id, Value: new(loads[id]), MaxAge: units.Duration(loadLife)})
	}
	return list
}
