package drill

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// leaderlessRetention is how long after a leaderless period an unconfirmed failure in it is still reported. Nodes
// forget past leaders when they restart, so an old partition would look like such a period.
const leaderlessRetention = int64(10 * time.Minute)

// Failovers returns the reports that are due for endpoints that left the answers because they were found down. A report
// is due when its TTL window has closed and the endpoints have recovered, or have stayed down for half an hour. pending
// reports whether other reports are not due yet.
//
// Deprecated: Use [Failover.Report], which does not depend on the departures that the nodes remember.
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
	v.Timeline = Failover{Elected: one.elected, Relapses: one.relapses, Minority: one.minority, Witnesses: one.witnesses(), Endpoints: endpoints}.timeline(s, &v)
	return shrinkReport(v), true
}

// anyDownSince reports whether a check that went down at about the time of a decision is still down.
func anyDownSince(s *policy.State, decided int64) bool {
	for _, v := range s.Verdicts.Refs {
		if v.Status == policy.Down && v.Since >= decided-incidentSpan && v.Since <= decided+incidentSpan {
			return true
		}
	}

	return false
}
