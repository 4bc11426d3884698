package status

import (
	"cmp"
	"time"

	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// A survey holds the assessment of a snapshot, arranged for the report.
type survey struct {
	snap    *snapshot.Snapshot
	now     time.Time // by the cluster's clock
	wall    time.Time
	logs    assess.Logs
	servers wording.Servers
	labels  *Labeler

	assessment *assess.Assessment
	causes     []*assess.Cause
	findings   []assess.Finding

	counts      api.StatusServices
	failing     map[assess.Code]nameList  // by kind of outage
	outages     map[string]*assess.Outage // by service
	unmonitored nameList                  // the services that are otherwise up

	conflicts map[string]*nameList // by pool with competing primaries: its services
	stranded  map[string]nameList  // by pool without a primary: its services for writers
	used      map[string]bool      // the pools of all services; nil until usesAny needs it
}

// survey assesses a snapshot. It adds each service's state to byService, unless that is nil.
func (r *Reporter) survey(snap *snapshot.Snapshot, now time.Time, logs assess.Logs, byService map[string]string) *survey {
	a := assess.WithLogs(snap, now.UnixNano(), logs)
	states, causes := cmp.Or(r.Shared, &r.tracer).Trace(a)
	v := &survey{
		snap: snap, now: now, logs: logs, assessment: a, servers: wording.ServersOf(snap.State), labels: NewLabeler(snap.State, snap),
		causes: causes, findings: a.Findings(), counts: api.StatusServices{All: len(states)},
		failing: map[assess.Code]nameList{}, outages: map[string]*assess.Outage{},
		conflicts: map[string]*nameList{}, stranded: map[string]nameList{},
	}
	for pool := range snap.State.Primaries.Refs {
		if a.Disputed(pool) {
			v.conflicts[pool] = &nameList{}
		}
	}

	counters := map[assess.State]*int{
		assess.StateDown: &v.counts.Down, assess.StateDegraded: &v.counts.Degraded, assess.StateFallback: &v.counts.OnFallback,
		assess.StateUnknown: &v.counts.Unknown, assess.StateUnmonitored: &v.counts.Unmonitored, assess.StateUp: &v.counts.Up,
	}
	for i, svc := range a.Services() {
		*counters[states[i]]++
		if byService != nil {
			byService[svc.ID] = string(states[i])
		}
		if states[i] == assess.StateUnmonitored {
			v.unmonitored.add(svc.ID)
		}
		if svc.Outage != nil {
			v.addOutage(svc.ID, svc.Outage)
		}
		v.addToConflicts(svc.Service)
	}

	return v
}

// usesAny reports whether a service uses any of some pools.
func (v *survey) usesAny(pools map[string]bool) bool {
	if v.used == nil {
		v.used = map[string]bool{}
		for _, svc := range v.assessment.Services() {
			for _, p := range svc.Pools() {
				v.used[p.Name] = true
			}
		}
	}

	for name := range pools {
		if v.used[name] {
			return true
		}
	}
	return false
}

// addOutage names a service under its outage. While a promotion may be under way, only its pool gets a line.
func (v *survey) addOutage(service string, o *assess.Outage) {
	if o.Code == assess.NoPrimary {
		writers := v.stranded[o.Detail.Pool]
		writers.add(service)
		v.stranded[o.Detail.Pool] = writers
		if !o.Down() {
			return
		}
	}

	names := v.failing[o.Code]
	names.add(service)
	v.failing[o.Code] = names
	v.outages[service] = o
}

// downSides returns the side that is down for each service whose other side is not.
func (v *survey) downSides() map[string]string {
	sides := map[string]string{}
	for service, o := range v.outages {
		if o.Side != "" {
			sides[service] = o.Side
		}
	}
	return sides
}
