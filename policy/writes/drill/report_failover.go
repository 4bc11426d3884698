package drill

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// CodeNoLeader marks the report of a failure that began and ended while the cluster had no leader, and so has no verdict.
const CodeNoLeader = "no-leader"

// CodeOneView marks the report of a failure that only a minority of the nodes saw, while they were cut off.
const CodeOneView = "minority-view"

// CheckFailureRate is the name of the check that marks the report of an unreliable pool or endpoint.
const CheckFailureRate = "failure-rate"

const (
	maxTargets = 100 // targets listed in a report
	maxNamed   = 4   // names listed in a sentence

	recoveryWait = int64(30 * time.Minute) // how long after its TTL window a report waits for the targets to recover

	// confirmationWait is how long a new leader has to confirm the removals that nodes made while there was no leader.
	confirmationWait = int64(20 * time.Second)
)

// phaseAbsorbed marks the report of a failure that moved no client out of its pool.
const phaseAbsorbed = "absorbed"

// A Failover holds what the nodes recorded about endpoints that left the answers in one incident. Its times are on the
// state's clock.
type Failover struct {
	Endpoints map[string]bool
	Servers   []string // their names when they failed; if empty, the report takes those in the state
	Absorbed  bool     // their pools kept the clients
	Rate      int      // the highest share of failed probes, in percent, if they were unreliable

	First, Decided, Committed int64
	Relapses                  []int64
	Recovered                 int64 // when the last failure ended; 0 while one lasts
	Removed                   bool  // some ended only because their endpoints were deleted

	Nodes       []policy.EvacuationNode
	Unconfirmed []string // the nodes and secondaries that may have gone on returning the endpoints
	Transferred int64    // when the answers of the secondaries that follow health expired; 0 if there are none

	Elected   int64           // if it began without a leader, when there was one again
	Undecided bool            // it also ended without one
	Witnesses map[string]bool // the nodes that saw it
	Minority  bool            // most nodes were running, and did not
}

// Report returns the failover's report, without an ID or a title, and reports whether it is due. It is due when the TTL
// window has closed and the endpoints have recovered, or have stayed down for half an hour.
func (f Failover) Report(s *policy.State, now int64) (v policy.EvacuationReport, due bool) {
	v = policy.EvacuationReport{Kind: "failover", Result: "recovered", Nodes: f.Nodes}
	v.At = policy.EvacuationTimes{First: f.First, Decided: f.Decided, Committed: f.Committed, Closed: f.Transferred}
	for _, n := range f.Nodes {
		v.At.Published, v.At.Closed = max(v.At.Published, n.Published), max(v.At.Closed, n.Closes)
	}

	switch {
	case now < v.At.Closed, f.Elected != 0 && now < f.Elected+confirmationWait:
		return v, false
	case f.Recovered != 0 && (now-f.Recovered >= recoveryWait || f.isStable(s, now)):
		v.At.Restored, v.At.Ended = f.Recovered, max(f.Recovered, v.At.Closed, f.Elected)
	case f.Recovered == 0 && now-v.At.Closed >= recoveryWait:
		v.Result, v.At.Ended = "ended", now
		v.Problem = "some servers were still down 30 minutes after the TTL window closed"
	default:
		return v, false
	}

	if f.Removed {
		v.At.Restored = 0
	}

	relapsed := len(f.Relapses) > 0 && f.Relapses[0] < v.At.Closed
	if (v.At.Restored != 0 && v.At.Restored < v.At.Closed) || relapsed { // the endpoints were back before the window could close
		v.At.Closed = 0
	}

	switch {
	case f.Minority:
		v.Title = fmt.Sprintf("Seen only by %s: %s failed", summarizeNames(f.Witnesses), f.servers(s))
		v.Code = CodeOneView
		v.Problem = "most nodes did not see this failure, so the cause was probably the network of " + summarizeNames(f.Witnesses)
		f.Unconfirmed = nil // the others had no reason to remove anything
	case f.Undecided:
		v.Code = CodeNoLeader
		v.Problem = "the cluster had no leader throughout the failure, so this is the view of " + summarizeNames(f.Witnesses)
	}

	v.Targets = slices.Sorted(maps.Keys(f.Endpoints))
	if len(v.Targets) > maxTargets {
		v.Targets, v.Cut = v.Targets[:maxTargets], true
	}

	markIncomplete(&v, f.Unconfirmed)
	setRecoveryTime(&v)
	v.Checks, v.Timeline = f.checks(), f.timeline(s, &v)
	return shrinkReport(v), true
}

// isStable reports whether the endpoints are no longer expected to relapse. A much later failure is another incident.
func (f Failover) isStable(s *policy.State, now int64) bool {
	for id := range f.Endpoints {
		if _, since, up := endpointRecovery(s, id, now); !up && since <= f.Recovered+int64(time.Minute) {
			return false
		}
	}
	return true
}

// checks returns the warning that the endpoints were unreliable, if they were.
func (f Failover) checks() []policy.DrillCheck {
	if f.Rate == 0 && len(f.Relapses) == 0 {
		return nil
	}
	return []policy.DrillCheck{unreliableCheck(f.Rate, len(f.Relapses) > 0)}
}

// unreliableCheck returns the warning about endpoints that failed a share of their probes, or that flapped if it is 0.
func unreliableCheck(rate int, relapsed bool) policy.DrillCheck {
	text := "the servers were unreliable: they failed again soon after they had recovered"
	if rate > 0 {
		text = fmt.Sprintf("the servers were unreliable: up to %d%% of their probes failed", rate)
	}
	if relapsed {
		text += "; they returned to the answers and left again, and the times are those of their first departure"
	}
	return policy.DrillCheck{Name: CheckFailureRate, Result: policy.CheckWarn, Text: text}
}

// servers names the servers that failed.
func (f Failover) servers(s *policy.State) string {
	if len(f.Servers) > 0 {
		return Abridge(f.Servers)
	}
	return Abridge(wording.ServersOf(s).Failed(slices.Sorted(maps.Keys(f.Endpoints))))
}

// timeline returns the known events of a failover, in order of time.
func (f Failover) timeline(s *policy.State, v *policy.EvacuationReport) (list []policy.DrillNote) {
	targets := f.servers(s)
	add := func(at int64, phase, text string) {
		if at != 0 {
			list = append(list, policy.DrillNote{At: at, Phase: phase, Text: text})
		}
	}

	add(v.At.First, "failing", "the first probe failed")
	const margin = int64(5 * time.Second) // for vantages that probe at other moments, and for their reports
	if enough := v.At.First + fallTime(s, v.Targets); v.At.First != 0 && v.At.Decided > enough+margin {
		add(enough, "waiting", "enough probes had failed, but the servers were not yet marked down: the cluster waited for a quorum of its probing locations to agree, or for a leader to be elected")
	}

	if f.Elected != 0 {
		add(v.At.Decided, "down", targets+" removed in island mode, while the cluster had no leader")
		add(f.Elected, "leader", "the cluster had a leader again")
	} else {
		add(v.At.Decided, "down", targets+" marked down")
	}

	if f.Minority {
		add(v.At.Published, "published", summarizeNames(f.Witnesses)+" stopped returning the servers")
	} else {
		add(v.At.Published, "published", "all nodes stopped returning the failed servers")
	}
	if f.Absorbed {
		add(v.At.Decided, phaseAbsorbed, "other servers of the same pools took the clients")
	}

	add(v.At.Closed, "closed", "the TTL window closed")
	for _, at := range f.Relapses {
		add(at, "down", "servers that had recovered failed again")
	}
	add(v.At.Restored, "up", "all servers recovered")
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
			if m := s.Monitor(name); m != nil {
				longest = max(longest, int64(m.DetectionTime(1)))
			}
		}
	}

	return longest
}

// summarizeNames joins the first maxNamed names of a set, and counts the rest.
func summarizeNames(set map[string]bool) string {
	return message.List(slices.Sorted(maps.Keys(set)), maxNamed)
}

// endpointRecovery returns an endpoint's region, whether it is up and reliable, and since when. An endpoint that is no longer
// declared counts as up. If id names an address, that must not flap either.
func endpointRecovery(s *policy.State, id string, now int64) (region string, since int64, up bool) {
	pool, e := endpointByID(s, id)
	if e == nil {
		return "", 0, true
	}

	checks := s.Health(pool, e, nil).Checks
	for _, a := range s.AddressHealth(pool, e, nil) {
		if _, address := policy.SplitCheckID(id); a.Address == address {
			checks = append(checks, a.Checks...)
		}
	}

	v, known := s.DecisiveVerdict(pool, e, nil)
	flapping := slices.ContainsFunc(checks, func(check string) bool {
		verdict := s.Verdicts.Ref(check)
		return verdict != nil && flaps(s, verdict, now)
	})

	reliable := !flapping && s.IncidentOf(pool, e).FailureVerdict == nil
	return e.RegionOr(pool), v.Since, reliable && (!known || v.Status == policy.Up)
}

// flaps reports whether a check whose monitor avoids unreliable servers failed again soon after it had recovered, and has not
// been stable since. An overloaded server does that before it can be found unreliable: it recovers as its clients leave.
func flaps(s *policy.State, v *policy.Verdict, now int64) bool {
	if health.RemainingPenalty(*v, now) == 0 {
		return false
	}

	check, _ := policy.SplitCheckID(v.Check)
	_, name, _ := strings.Cut(check, "@")
	m := s.Monitor(name)
	return m != nil && m.AvoidsUnreliable()
}

// endpointByID returns the endpoint of a target, which may also be one of its addresses, or nil.
func endpointByID(s *policy.State, id string) (*policy.Pool, *policy.Endpoint) {
	id, _ = policy.SplitCheckID(id)
	pool, name := policy.SplitEndpointID(id)
	if o := s.Pools.Ref(pool); o != nil {
		for i := range o.Spec.Endpoints {
			if o.Spec.Endpoints[i].Name == name {
				return &o.Spec, &o.Spec.Endpoints[i]
			}
		}
	}
	return nil, nil
}
