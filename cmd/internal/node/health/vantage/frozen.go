package vantage

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// stalledAfter is how long a quorum must be out of reach before its verdicts count as frozen. An alarm must last as long
// to page, and a restart takes less.
const stalledAfter = 30 * time.Second

// frozenVerdicts follows the endpoints that would stay up even if they failed. The zero value is ready to use.
type frozenVerdicts struct {
	mu       sync.Mutex
	unprobed map[string]bool      // too few vantages can send their probes
	stalled  map[string]time.Time // since when too few vantages have been left for their quorums
	updated  time.Time
}

// UpdateFrozen returns the IDs of the endpoints with a check that stays up only because too few vantages can send its
// probe, or are left for its quorum. It adds the IDs of the address checks that too few can send. The node calls it
// every second.
func (v *Vantage) UpdateFrozen(hasLeader bool) map[string]bool {
	s := v.State()
	list := v.servedChecks(s)
	return v.frozen.update(s, list, v.Reports.Opinions(s, list), hasLeader, time.Now())
}

func (f *frozenVerdicts) update(s *policy.State, list *CheckList, reports []health.VantageReport, hasLeader bool, now time.Time) map[string]bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	var frozen map[string]bool
	f.unprobed, frozen = unprobedChecks(s, list.Checks, reports)
	maps.Copy(frozen, f.unprobed)

	stalled := map[string]time.Time{}
	for _, i := range health.StalledChecks(list.Checks, reports, list.Rule(true)) {
		check := &list.Checks[i]
		if check.Address.IsValid() {
			continue
		}

		since, known := f.stalled[check.Endpoint]
		if !known {
			since = now
		}

		// Without a leader no stall begins, because island mode decides then. One that has lasted outlives an election.
		if !hasLeader && f.updated.Sub(since) < stalledAfter {
			continue
		}

		stalled[check.Endpoint] = since
		if v, _ := s.Verdicts.Get(check.ID); v.Status == policy.Up && now.Sub(since) >= stalledAfter {
			frozen[check.Endpoint] = true
		}
	}

	f.stalled, f.updated = stalled, now
	return frozen
}

// unprobedChecks returns the IDs of the endpoints with a check that is up, and whose probe too few vantages can send. It
// also returns the IDs of such checks of addresses, except where the state already shows them as unverified.
func unprobedChecks(s *policy.State, checks []policy.Check, reports []health.VantageReport) (endpoints, addresses map[string]bool) {
	endpoints, addresses = map[string]bool{}, map[string]bool{}
	for i := range checks {
		votes, unable := 0, 0
		for _, r := range reports {
			switch {
			case r.Abstaining || r.Age > health.DefaultFreshFor || i >= len(r.Opinions):
			case r.Opinions[i].Status != policy.Unknown:
				votes++
			case r.Opinions[i].Cause == monitor.CauseNotSent:
				unable++
			}
		}
		if unable == 0 || votes >= health.Quorum(votes+unable) {
			continue
		}

		check, address := policy.SplitCheckID(checks[i].ID)
		switch v, _ := s.Verdicts.Get(check); {
		case v.Status != policy.Up:
		case !address.IsValid():
			endpoints[checks[i].Endpoint] = true
		case v.FamilyPassed(address) || checks[i].Revision == v.Revision: // the first address needs no pass
			addresses[checks[i].ID] = true
		}
	}
	return endpoints, addresses
}

// AddFrozenAlarm raises one alarm for the endpoints whose probes too few vantages can send. A quorum that is out of reach
// has its own, from [Vantage.AddStalledAlarms].
func (v *Vantage) AddFrozenAlarm(a *policy.Alarms) {
	v.frozen.mu.Lock()
	frozen := v.frozen.unprobed
	v.frozen.mu.Unlock()

	if len(frozen) == 0 {
		return
	}

	example := policy.EndpointPath(slices.Min(slices.Collect(maps.Keys(frozen))))
	alarm.VerdictFrozen.Raise(a, "too few nodes and agents can probe %s, so it stays in the answers even if it fails; "+
		"to see why, run: meridian get health %s", example, example)
}
