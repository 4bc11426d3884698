package health

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// This file starts and ends spreads. See "Servers that fail in turn" in DESIGN.md.

const (
	// collapseTime is how long an overloaded server may take to fail its probes. One that lasts longer may be crashing on
	// its requests instead, and then serves more of them in turn with the others than beside them.
	collapseTime = units.Duration(2 * time.Second)
	// backlogTime is how long it may take to pass them again once its load has fallen.
	backlogTime = units.Duration(30 * time.Second)
	// maxMoveTime caps the TTL in a spread's deadlines. The load begins to shift long before the last cache expires, and
	// a dead server must not keep its share for minutes.
	maxMoveTime = units.Duration(30 * time.Second)

	// firstPause is the wait after a spread that did not help. It doubles with each further one, at most maxDoublings times.
	firstPause   = units.Duration(2 * time.Minute)
	maxDoublings = 2
)

// A Chase is a group of endpoints that have relapsed, among which a branch divides clients that have no stable one.
type Chase struct {
	Endpoints []string       // by ID
	TTL       units.Duration // the longest for which their clients keep an answer
}

// A spreadPlan holds the new Relapse of each check that is or was part of a spread, by check ID. It is nil if the chases
// are not known.
type spreadPlan map[string]*policy.Relapse

// apply returns what the plan makes of a check's Relapse. A spread that the plan does not know has lost its chase, for
// example to a stable destination, and ends.
func (plan spreadPlan) apply(check string, r *policy.Relapse) *policy.Relapse {
	if r == nil || plan == nil {
		return r
	}
	if next, ok := plan[check]; ok {
		return next
	}

	if r.IsSpread() {
		r = new(*r)
		r.Spread = 0
	}
	return r
}

// planSpreads decides which spreads start, continue and end.
func planSpreads(s *policy.State, checks []policy.Check, chases *[]Chase, now int64) spreadPlan {
	if chases == nil {
		return nil
	}

	plan := spreadPlan{}
	for _, c := range *chases {
		if g := newChaseGroup(s, checks, c, now); g.began != 0 {
			g.review(plan)
		} else if g.looksOverloaded() {
			g.spread(plan, now)
		}
	}
	return plan
}

// A chaseGroup holds the verdicts of a chase at one moment, without those of servers that have stayed dead.
type chaseGroup struct {
	verdicts  []*policy.Verdict // each has a Relapse
	endpoints int
	now       int64
	began     int64 // when its spread did, or 0

	toFail    units.Duration // the longest time from an answer that overloads a server to its verdict
	toRecover units.Duration // likewise, from an answer that relieves it
	skew      units.Duration // the longest time between the verdicts on servers that fail or recover at once
}

func newChaseGroup(s *policy.State, checks []policy.Check, c Chase, now int64) *chaseGroup {
	g := &chaseGroup{now: now}
	for _, endpoint := range c.Endpoints {
		prefix := policy.EndpointPath(endpoint) + "@"
		at, _ := slices.BinarySearchFunc(checks, prefix, func(c policy.Check, id string) int { return strings.Compare(c.ID, id) })

		before := len(g.verdicts)
		for ; at < len(checks) && strings.HasPrefix(checks[at].ID, prefix); at++ {
			g.add(s.Verdicts.Ref(checks[at].ID), &checks[at], min(c.TTL, maxMoveTime))
		}
		if len(g.verdicts) > before {
			g.endpoints++
		}
	}
	return g
}

// add adds the verdict on a check, if it has relapsed and has not stayed dead since. v may be nil.
func (g *chaseGroup) add(v *policy.Verdict, c *policy.Check, ttl units.Duration) {
	if v == nil || v.Relapse == nil {
		return
	}

	toRecover := ttl + backlogTime + units.Duration(c.Monitor.Rise)*c.Monitor.Interval
	if !passes(v) && !v.Relapse.IsSpread() && elapsed(v.Relapse.Failed, g.now) > toRecover {
		return
	}

	g.verdicts = append(g.verdicts, v)
	g.began = max(g.began, v.Relapse.Spread)
	g.toFail = max(g.toFail, ttl+collapseTime+c.Monitor.DetectionTime(1))
	g.toRecover = max(g.toRecover, toRecover)
	g.skew = max(g.skew, c.Monitor.Interval+c.Monitor.Timeout)
}

// takeTurns reports whether the servers have last failed, and last recovered, at different times. Otherwise they failed with
// their usual shares, so the cause is one that a spread cannot remove, such as a database that they share.
func (g *chaseGroup) takeTurns() bool {
	var failures, recoveries []int64
	for _, v := range g.verdicts {
		r := v.Relapse
		recovered := r.Failed - int64(r.Lasted)
		if passes(v) {
			recovered = max(r.Passed, v.Since)
		}

		failures = append(failures, r.Failed)
		recoveries = append(recoveries, recovered)
	}

	differ := func(times []int64) bool { return elapsed(slices.Min(times), slices.Max(times)) > g.skew }
	return differ(failures) && differ(recoveries)
}

// looksOverloaded reports whether a spread should start: the servers fail in turn, none has outlasted the arrival of its
// clients, and for at least one of them it is time to try.
func (g *chaseGroup) looksOverloaded() bool {
	outlasts := func(v *policy.Verdict) bool {
		return v.Relapse.Lasted > g.toFail || (passes(v) && elapsed(max(v.Relapse.Passed, v.Since), g.now) > g.toFail)
	}
	isDue := func(v *policy.Verdict) bool {
		r := v.Relapse
		return r.Tries <= 0 || elapsed(r.Ended, g.now) >= firstPause<<min(r.Tries-1, maxDoublings)
	}
	return g.endpoints > 1 && g.takeTurns() && !slices.ContainsFunc(g.verdicts, outlasts) && slices.ContainsFunc(g.verdicts, isDue)
}

// spread makes the group's servers part of a spread that began at some time. It keeps what another chase has planned.
func (g *chaseGroup) spread(plan spreadPlan, began int64) {
	for _, v := range g.verdicts {
		switch _, planned := plan[v.Check]; {
		case planned:
		case v.Relapse.IsSpread():
			plan[v.Check] = v.Relapse
		case v.Relapse.Ended < began: // otherwise it has left this spread
			r := new(*v.Relapse)
			r.Spread = began
			plan[v.Check] = r
		}
	}
}

// review ends the group's spread once all its servers are stable, or one of them fails with no more than its share of
// the clients.
func (g *chaseGroup) review(plan spreadPlan) {
	stable, useless := true, false
	for _, v := range g.verdicts {
		if r := v.Relapse; r.IsSpread() {
			stable = stable && v.Status == policy.Up && elapsed(max(r.Spread, v.Since), g.now) >= stableAfter
			failedAgain := elapsed(r.Spread, r.Failed) > g.toFail
			stillFails := !passes(v) && elapsed(r.Spread, g.now) > g.toRecover
			useless = useless || failedAgain || stillFails
		}
	}

	if !stable && !useless {
		g.spread(plan, g.began)
		return
	}

	for _, v := range g.verdicts {
		switch {
		case !v.Relapse.IsSpread():
		case useless:
			r := new(*v.Relapse)
			r.Spread, r.Ended = 0, g.now
			r.Tries++
			plan[v.Check] = r
		default:
			plan[v.Check] = nil
		}
	}
}
