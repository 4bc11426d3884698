package vantage

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
)

// Outage is this node's view of the outages that a drill simulates. It is never modified.
type Outage struct {
	*health.Outage
	Drill string
	// Digest changes with the vantages' work, as long as the configuration and the members stay the same.
	Digest string

	list, real *CheckList
	began      map[string]time.Time // by control ID, on the monotonic clock
}

// outageCache holds the latest Outage.
type outageCache struct {
	mu   sync.Mutex
	last *Outage
}

// Outage returns the outages that s simulates, or nil if there are none. real is the check list of s.
func (t *ReportTable) Outage(s *policy.State, real *CheckList) *Outage {
	controls := s.SimulatedOutages()

	t.outage.mu.Lock()
	defer t.outage.mu.Unlock()

	last := t.outage.last
	if len(controls) == 0 {
		t.outage.last = nil
		return nil
	}

	o := &Outage{Drill: controls[0].Drill, real: real, began: map[string]time.Time{}}
	var ids, long []string
	for _, c := range controls {
		o.began[c.ID] = time.Now().Add(-time.Duration(s.Clock - c.CreatedAt))
		if last != nil && !last.began[c.ID].IsZero() {
			o.began[c.ID] = last.began[c.ID]
		}

		ids = append(ids, c.ID)
		if time.Since(o.began[c.ID]) >= time.Duration(health.AbsentAfter) {
			long = append(long, c.ID)
		}
	}

	o.Digest = fmt.Sprint(ids, long)
	if last != nil && last.Digest == o.Digest && last.real == real {
		return last
	}

	o.Outage = health.NewOutage(s, real.Checks, real.Rule(true), long)
	o.list = &CheckList{Checks: o.Checks, Vantages: o.Rule.Assigned, Assigned: o.Rule.Of, byKey: map[uint64]int{}}
	for i, at := range o.Real {
		o.list.byKey[o.Checks[i].Key] = i
		o.list.HasTTLRange = append(o.list.HasTTLRange, real.HasTTLRange[at])
	}

	t.outage.last = o
	return o
}

// silence returns for how long the outage has silenced a vantage. lost is false if it has not.
func (o *Outage) silence(id string) (d units.Duration, lost bool) {
	control, lost := o.Lost[id]
	if !lost {
		return 0, false
	}
	return units.Duration(time.Since(o.began[control])), true
}

// ChecksOf returns the simulated checks that are assigned to a vantage. o may be nil.
func (o *Outage) ChecksOf(id string) []policy.Check {
	if o == nil || o.Lost[id] != "" {
		return nil
	}
	return o.list.ChecksOf(id)
}

// SimulatedOpinions is like Opinions for the checks of an outage. A vantage that is lost with the target keeps its real
// opinions, which age from the start of the outage as those in its last report would.
func (t *ReportTable) SimulatedOpinions(s *policy.State, o *Outage) []health.VantageReport {
	reports := t.Opinions(s, o.real)
	for i, r := range reports {
		silence, lost := o.silence(r.Vantage)
		if !lost {
			latest, _ := t.latest(r.Vantage)
			reports[i].Opinions = o.list.align(latest.Opinions)
			continue
		}

		reports[i].Age = max(r.Age, silence)
		reports[i].Opinions = make([]policy.Opinion, len(o.Real))
		for k, at := range o.Real {
			reports[i].Opinions[k] = r.Opinions[at]
		}
	}
	return reports
}

// TimeToChange returns health.TimeToChange for the checks that a TTL range depends on. A simulated outage lowers TTLs
// as a real one would.
func (t *ReportTable) TimeToChange(s *policy.State, list *CheckList) map[string]units.Duration {
	near := health.TimeToChange(s, list.Checks, list.HasTTLRange, t.Opinions(s, list), list.Rule(true))
	o := t.Outage(s, list)
	if o == nil {
		return near
	}

	simulated := health.TimeToChange(s, o.Checks, o.list.HasTTLRange, t.SimulatedOpinions(s, o), o.Rule)
	if near == nil {
		return simulated
	}
	maps.Copy(near, simulated)
	return near
}

// noChecks is the list of simulated checks of a node that takes no part in an outage.
var noChecks = new(CheckList)

// OutageAbstainer returns this node's ID if it would abstain in the outages that s simulates, and otherwise "".
func (v *Vantage) OutageAbstainer(s *policy.State) string {
	real := v.Checks(s)
	if v.wouldAbstain(health.NewOutage(s, real.Checks, real.Rule(true), nil), real) {
		return v.ID()
	}
	return ""
}

// wouldAbstain reports whether it is certain that nothing would reply to this node if an outage were real. The node could
// not tell that from a fault of its own network, so it must not vote in the drill either.
func (v *Vantage) wouldAbstain(o *health.Outage, real *CheckList) bool {
	if v.References.HasTargets() || len(v.Standbys()) > 0 {
		return false
	}
	if len(o.Lost) > 0 {
		return false // it may stand in, and so probe servers that work
	}

	probes := false
	for at := range real.Checks {
		if real.Checks[at].Address.IsValid() || !real.AssignedTo(at, v.ID()) { // an address fails with its endpoint
			continue
		}
		if _, fails := slices.BinarySearch(o.Real, at); !fails {
			return false
		}
		probes = true
	}
	return probes
}

// updateOutage gives the prober its part in a simulated outage, which may be nil. present is as for workload.update.
func (v *Vantage) updateOutage(o *Outage, present []health.VantageReport) {
	if o == nil || o.Lost[v.ID()] != "" || v.wouldAbstain(o.Outage, o.real) {
		v.simulated.update(noChecks, "", nil, v.Prober.SimulateOutage)
		return
	}

	present = slices.DeleteFunc(slices.Clone(present), func(r health.VantageReport) bool {
		silence, _ := o.silence(r.Vantage)
		return silence > health.StandInAfter
	})
	v.simulated.update(o.list, v.ID(), present, v.Prober.SimulateOutage)
}
