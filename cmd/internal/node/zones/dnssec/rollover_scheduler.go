package dnssec

import (
	"context"
	"math"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

const (
	signingTick    = 200 * time.Millisecond
	signingRetry   = 5 * time.Second // after findings or keys failed to reach the state
	maxInspections = 64              // the most zones that are inspected concurrently, and share a log entry
)

// rolloverScheduler decides when the leader inspects each signed zone, and commits the findings that change the state.
// It holds only a schedule, so a new leader starts by inspecting every zone.
type rolloverScheduler struct {
	*leader.Term
	inspect func(ctx context.Context, s *policy.State, zone dnszone.Name) change.ZoneFindings

	seen       *policy.State
	due        map[string]int64 // by Name.Key
	earliest   int64            // nothing is due before this
	inspecting map[string]bool
	done       chan inspection
}

// inspection is the result of inspecting one zone.
type inspection struct {
	change.ZoneFindings
	began int64
}

// RunRollovers moves signed zones through their steps until ctx is done. Only the leader runs it.
func (svc *Service) RunRollovers(ctx context.Context, d *leader.Term) {
	inspector := &signingInspector{Service: svc, clock: d.Clock}
	duty := &rolloverScheduler{
		Term: d, inspect: inspector.inspect, seen: policy.NewState(),
		due: map[string]int64{}, inspecting: map[string]bool{}, done: make(chan inspection, maxInspections),
	}
	var count sync.WaitGroup
	defer count.Wait()

	_ = timing.Every(ctx, signingTick, func() { // returns nil
		duty.commitFindings(ctx)
		duty.scheduleChanged(d.State())
		duty.launch(ctx, &count)
	})
}

// schedule has a zone inspected no later than at.
func (rs *rolloverScheduler) schedule(key string, at int64) {
	if old, ok := rs.due[key]; !ok || at < old {
		rs.due[key], rs.earliest = at, min(rs.earliest, at)
	}
}

// scheduleChanged schedules the zones that are affected by the changes in s.
func (rs *rolloverScheduler) scheduleChanged(s *policy.State) {
	was := rs.seen
	rs.seen = s
	if s == was || s.SigningPolicies.Len()+s.Signings.Len()+s.Takeovers.Len() == 0 {
		return
	}

	for _, name := range s.SigningPolicies.Touched(was.SigningPolicies) {
		rs.schedule(dnszone.MustName(name).Key(), 0)
	}

	for _, key := range s.SigningsTouched(was) {
		if old, now := was.SigningOf(key), s.SigningOf(key); old == nil || now == nil || old.Changed != now.Changed {
			rs.schedule(key, 0)
		}
	}

	for _, key := range s.Zones.Touched(was.Zones) {
		if !s.Signings.Has(key) { // it may be ready for its policy, or for a takeover
			rs.schedule(key, 0)
		}
		old, _ := was.Zones.Get(key)
		if now, _ := s.Zones.Get(key); old != nil && now != nil {
			for _, child := range rollover.ChangedChildren(s, old, now, dnszone.TypeDS) {
				rs.schedule(child.Name.Key(), 0)
			}
		}
	}
}

// launch starts the inspections that are due.
func (rs *rolloverScheduler) launch(ctx context.Context, count *sync.WaitGroup) {
	s, now := rs.seen, rs.Clock()
	if now < rs.earliest {
		return
	}

	rs.earliest = math.MaxInt64
	for key, at := range rs.due {
		if at > now || rs.inspecting[key] || len(rs.inspecting) == maxInspections {
			rs.earliest = min(rs.earliest, at)
			continue
		}
		delete(rs.due, key)
		if zone := dnszone.NameOfKey(key); s.Zones.Has(key) && (s.SigningOf(key) != nil || s.SigningPolicies.Has(zone.String())) {
			rs.inspecting[key] = true
			count.Go(func() { rs.done <- inspection{rs.inspect(ctx, s, zone), now} })
		}
	}
}

// commitFindings proposes the findings of finished inspections, and schedules the next ones.
func (rs *rolloverScheduler) commitFindings(ctx context.Context) {
	var finished []inspection
	var changed []change.ZoneFindings
	s := rs.State()
	for range len(rs.done) {
		inspected := <-rs.done
		finished = append(finished, inspected)
		if next := inspected.Next(s, rollover.LogPosition{Index: s.Index + 1, Clock: rs.Clock(), Level: s.Feature}); !reflect.DeepEqual(next, s.SigningOf(inspected.Zone.Key())) {
			changed = append(changed, inspected.ZoneFindings)
		}
	}

	if len(changed) > 0 {
		rs.TryCommit(ctx, change.StepSignings{Zones: changed})
	}

	for _, inspected := range finished {
		key := inspected.Zone.Key()
		delete(rs.inspecting, key)
		signing := rs.State().SigningOf(key)
		if signing != nil {
			rs.schedule(key, rollover.NextCheck(signing, inspected.began))
		}

		proposed := slices.ContainsFunc(changed, func(f change.ZoneFindings) bool { return f.Zone == inspected.Zone })
		if signing == nil || (proposed && signing == s.SigningOf(key)) {
			rs.schedule(key, rs.Clock()+int64(signingRetry))
		}
	}
}
