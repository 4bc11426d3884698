// Package assess decides whether clients are all right. From the answers in a snapshot, it says where each service's
// clients are, why, and in what condition those places are. The status, cluster check, metrics, notifications, drains
// and drills only present its results.
//
// It is pure, but nothing that is hashed may use it, so its rules can change without a feature level. Start reading at
// finding.go and kinds.go, then endpoint.go and service.go. DESIGN.md explains the rules, and how to add a finding.
package assess

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// An Assessment judges one snapshot. It does only the work that its caller asks for, and is safe for concurrent use.
type Assessment struct {
	snap    *snapshot.Snapshot
	state   *policy.State
	now     int64
	logs    Logs
	servers wording.Servers

	selectsOne bool // some monitor passes only one server of a pool
	undrains   []undrain
	incidents  func() map[string]bool // the pools with an endpoint that is unreliable or on probation
	byPlace    func() placeFindings
	risks      func() []Finding
	services   func() []Service
	addresses  func() []AddressFinding
}

// Of returns the assessment of a snapshot at a time on the state's clock, or at the state's own time if that is later.
// It knows nothing of access logs.
func Of(snap *snapshot.Snapshot, now int64) *Assessment { return WithLogs(snap, now, Logs{}) }

// WithLogs is like Of, but also judges what the access logs show.
func WithLogs(snap *snapshot.Snapshot, now int64, logs Logs) *Assessment {
	a := &Assessment{snap: snap, logs: logs, state: snap.State, now: max(now, snap.State.Clock)}
	for _, o := range a.state.Monitors.Refs {
		a.selectsOne = a.selectsOne || o.Spec.Exclusive || o.Spec.RequiresPrimary()
	}

	a.servers = wording.ServersOf(a.state)
	a.undrains = a.findUndrains()
	a.incidents = sync.OnceValue(a.findIncidents)
	a.byPlace = sync.OnceValue(a.runPlaceFinders)
	a.risks = sync.OnceValue(a.runRiskFinders)
	a.services = sync.OnceValue(a.judgeServices)
	a.addresses = sync.OnceValue(a.findAddresses)
	return a
}

// Differs reports whether the outages and places of two states may differ for a reason other than their controls.
func Differs(old, next *policy.State) bool {
	sums := func(s *policy.State) [7]uint64 {
		return [...]uint64{
			s.ConfigRevision, uint64(s.Feature), s.Verdicts.Sum(), s.Primaries.Sum(), s.Handovers.Sum(), s.Resolutions.Sum(), uint64(s.Zones.Len()),
		}
	}
	if sums(old) != sums(next) || old.Undrains.Sum() != next.Undrains.Sum() {
		return true
	}

	for pool := range next.Handovers.Refs {
		if InSwitchover(old, pool) != InSwitchover(next, pool) {
			return true
		}
	}

	for _, key := range next.Fetched.Touched(old.Fetched) {
		before, _ := old.Fetched.Get(key)
		if after, _ := next.Fetched.Get(key); before.Expired != after.Expired {
			return true
		}
	}

	return old.Zones.Sum() != next.Zones.Sum() && slices.ContainsFunc(impact.Overrides(old, next), impact.Override.Cut)
}
