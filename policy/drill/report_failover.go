package drill

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// CodeNoLeader marks the report of a failure that began and ended while the cluster had no leader, and so has no verdict.
const CodeNoLeader = "no-leader"

// CodeOneView marks the report of a failure that only a minority of the nodes saw, while they were cut off.
const CodeOneView = "minority-view"

const (
	maxTargets = 100 // targets listed in a report
	maxNamed   = 4   // names listed in a sentence

	incidentSpan = int64(10 * time.Second) // departures within this time of the first are one incident
	recoveryWait = int64(30 * time.Minute) // how long after its TTL window a report waits for the targets to recover

	// confirmationWait is how long a new leader has to confirm the removals that nodes made while there was no leader.
	confirmationWait = int64(20 * time.Second)
	// leaderlessRetention is how long after a leaderless period an unconfirmed failure in it is still reported. Nodes
	// forget past leaders when they restart, so an old partition would look like such a period.
	leaderlessRetention = int64(10 * time.Minute)
)

// FailureNotes holds observations that the leader makes during a failure and that cannot be reconstructed afterwards.
type FailureNotes struct {
	First map[int64]int64  // time of the first failed probe, keyed by the time of the verdict; NoteOnsets overrides it
	Local map[string]int64 // the same for removals in island mode, by LocalKey
	Rules []string         // descriptions of the interventions of safety rules for automation

	unreliable map[string]unreliableEndpoint // by ID
	onsets     map[onsetKey]int64
}

// LocalKey returns the key of a removal in island mode. Such a removal has no timestamp that stays the same between
// polls.
func LocalKey(dep *policy.Departure) string { return fmt.Sprint(dep.Endpoint, "@", dep.Index) }

// firstFailure returns the time of the first failed probe that led to the departure, or 0 if it is unknown.
func (n *FailureNotes) firstFailure(dep *policy.Departure) int64 {
	if dep.Cause == policy.DepartureIsland {
		return n.Local[LocalKey(dep)]
	}
	return n.onset(dep.Endpoint, nanos(dep.DecidedAt))
}

// Failovers returns the reports that are due for endpoints that left the answers because they were found down. A report
// is due when its TTL window has closed and the endpoints have recovered, or have stayed down for half an hour. pending
// reports whether other reports are not due yet.
func Failovers(s *policy.State, d policy.Departures, noted FailureNotes, now int64) (due []policy.EvacuationReport, pending bool) {
	all, pending := incidents(&d)
	all = slices.DeleteFunc(all, func(one incident) bool { return one.reported(s) })
	for _, one := range noted.joinRelapses(all) {
		v, over := failoverReport(s, one, &d, noted, now)
		switch {
		case !over:
			pending = true
		case (v.Code != CodeNoLeader && v.Code != CodeOneView) || now-one.elected < leaderlessRetention+max(0, v.At.Ended-one.elected):
			due = append(due, v)
		}
	}

	return due, pending
}

// failoverReport returns the report of one incident, and whether the incident is over.
func failoverReport(s *policy.State, one incident, d *policy.Departures, noted FailureNotes, now int64) (v policy.EvacuationReport, over bool) {
	endpoints := map[string]bool{}
	regions := map[string]bool{}
	decided := map[int64]bool{}
	index := one.departures[0].Index
	up := true     // whether all endpoints are up again
	var back int64 // when the last of them came back
	v.At.Decided = one.decided

	for _, dep := range one.departures {
		index = min(index, dep.Index)
		decided[nanos(dep.DecidedAt)] = true
		if first := noted.firstFailure(&dep); first != 0 && first <= one.decided {
			v.At.First = min(cmp.Or(v.At.First, first), first)
		}
		if endpoints[dep.Endpoint] {
			continue
		}

		endpoints[dep.Endpoint] = true
		region, since, ok := endpointRecovery(s, dep.Endpoint, now)
		regions[cmp.Or(region, dep.Endpoint)] = true
		up = up && ok
		since = max(since, noted.unreliable[dep.Endpoint].back)
		if ok && since > one.decided {
			back = max(back, since)
		}
	}

	truncated := mayBeTruncated(one.departures, d)
	if truncated && anyDownSince(s, one.decided) {
		up = false
	}

	v.Targets = slices.Sorted(maps.Keys(endpoints))
	if len(v.Targets) > maxTargets {
		v.Targets, v.Cut = v.Targets[:maxTargets], true
	}

	for s.Reports.Has(fmt.Sprintf("f%d", index)) { // a removal in island mode has the index of the state before it
		index++
	}

	v.ID = fmt.Sprintf("f%d", index)
	v.Kind = "failover"
	v.Result = "recovered"
	v.Title = fmt.Sprintf("%s failed: %d of its endpoints removed from %s", summarizeNames(regions), len(endpoints), summarizeNames(one.services(d)))
	seen := slices.DeleteFunc(slices.Clone(d.Outside), func(o policy.AnswerObservation) bool {
		return o.Cause != policy.DepartureVerdict || !decided[o.Decided]
	})
	unconfirmed := mergeDepartures(&v, one.departures, seen, d)

	for _, text := range noted.Rules {
		v.Checks = append(v.Checks, policy.DrillCheck{Name: CheckSafety, Result: policy.CheckWarn, Text: text})
	}

	if len(noted.Rules) == 0 {
		v.Checks = []policy.DrillCheck{{Name: CheckSafety, Result: policy.CheckOK, Text: "no safety rule was seen to intervene"}}
	}

	noted.addUnreliable(&v, one)
	switch {
	case now < v.At.Closed || (one.elected != 0 && now < one.elected+confirmationWait):
		return v, false
	case up:
		v.At.Restored, v.At.Ended = back, max(back, v.At.Closed, one.elected)
	case now-v.At.Closed >= recoveryWait:
		v.Result = "ended"
		v.At.Ended = now
		back = 0
		v.Problem = "some endpoints were still down 30 minutes after the TTL window closed"
	default:
		return v, false
	}

	if up && back == 0 && one.elected != 0 {
		v.Code = CodeNoLeader
		v.Problem = "the cluster had no leader throughout the failure, so the time of the recovery was not measured"
	}
	relapsed := len(one.relapses) > 0 && one.relapses[0] < v.At.Closed
	if (back != 0 && back < v.At.Closed) || relapsed { // the endpoints were back before the window could close
		v.At.Closed = 0
	}

	switch witnesses := one.witnesses(); {
	case one.minority:
		v.Title = fmt.Sprintf("Seen only by %s: %s", summarizeNames(witnesses), v.Title)
		v.Code = CodeOneView
		v.Problem = "most nodes did not see this failure, so the cause was probably the network of " + summarizeNames(witnesses)
		unconfirmed = nil // the others had no reason to remove anything
	case v.Code == CodeNoLeader && 2*len(witnesses) < len(d.Asked)+len(d.Missing):
		v.Problem += "; only " + summarizeNames(witnesses) + " saw it"
	}

	if truncated {
		markTruncated(&v)
	}

	markIncomplete(&v, unconfirmed)
	setRecoveryTime(&v)
	v.Timeline = failoverTimeline(s, &v, one, summarizeNames(endpoints))
	return shrinkReport(v), true
}

// failoverTimeline returns the known events of a failover, in order of time.
func failoverTimeline(s *policy.State, v *policy.EvacuationReport, one incident, targets string) (list []policy.DrillNote) {
	add := func(at int64, phase, text string) {
		if at != 0 {
			list = append(list, policy.DrillNote{At: at, Phase: phase, Text: text})
		}
	}

	add(v.At.First, "failing", "the first probe failed")
	const margin = int64(5 * time.Second) // for vantages that probe at other moments, and for their reports
	if enough := v.At.First + fallTime(s, v.Targets); v.At.First != 0 && v.At.Decided > enough+margin {
		add(enough, "waiting", "enough probes had failed, but the endpoints were not yet marked down: the cluster waited for a quorum of its probing locations to agree, or for a leader to be elected")
	}

	if one.elected != 0 {
		add(v.At.Decided, "down", targets+" removed in island mode, while the cluster had no leader")
		add(one.elected, "leader", "the cluster had a leader again")
	} else {
		add(v.At.Decided, "down", targets+" marked down")
	}

	if one.minority {
		add(v.At.Published, "published", summarizeNames(one.witnesses())+" stopped returning the endpoints")
	} else {
		add(v.At.Published, "published", "all nodes stopped returning the failed endpoints")
	}
	add(v.At.Closed, "closed", "the TTL window closed")
	for _, at := range one.relapses {
		add(at, "down", "unreliable endpoints that had returned left the answers again")
	}
	add(v.At.Restored, "up", "all endpoints recovered")
	slices.SortStableFunc(list, func(a, b policy.DrillNote) int { return cmp.Compare(a.At, b.At) })
	return list
}

// fallTime returns the longest time that one vantage needs to find any of the endpoints down.
func fallTime(s *policy.State, endpoints []string) (longest int64) {
	for _, id := range endpoints {
		pool, e := endpointByID(s, id)
		if e == nil {
			continue
		}

		names, _ := pool.MonitorsOf(e).Names()
		for _, name := range names {
			if o, ok := s.Monitors.Get(name); ok {
				m := o.Spec.WithDefaults()
				longest = max(longest, int64(m.DetectionTime(1)))
			}
		}
	}

	return longest
}

// summarizeNames joins the first maxNamed names of a set, and counts the rest.
func summarizeNames(set map[string]bool) string {
	list := slices.Sorted(maps.Keys(set))
	if len(list) > maxNamed {
		return fmt.Sprintf("%s and %d more", strings.Join(list[:maxNamed], ", "), len(list)-maxNamed)
	}
	return strings.Join(list, ", ")
}

// endpointRecovery returns an endpoint's region, whether it is up and reliable, and since when. An endpoint that is no longer
// declared counts as up.
func endpointRecovery(s *policy.State, id string, now int64) (region string, since int64, up bool) {
	pool, e := endpointByID(s, id)
	if e == nil {
		return "", 0, true
	}

	v, known := s.DecisiveVerdict(pool, e, nil)
	flapping := slices.ContainsFunc(s.Health(pool, e, nil).Checks, func(check string) bool {
		verdict := s.Verdicts.Ref(check)
		return verdict != nil && flaps(s, verdict, now)
	})

	reliable := !flapping && s.IncidentOf(pool, e).FailureVerdict == nil
	return e.RegionOr(pool), v.Since, reliable && (!known || v.Status == policy.Up)
}

func endpointByID(s *policy.State, id string) (*policy.Pool, *policy.Endpoint) {
	pool, name, _ := strings.Cut(strings.TrimPrefix(id, "endpoint/"), "/")
	if o := s.Pools.Ref(pool); o != nil {
		for i := range o.Spec.Endpoints {
			if o.Spec.Endpoints[i].Name == name {
				return &o.Spec, &o.Spec.Endpoints[i]
			}
		}
	}
	return nil, nil
}
