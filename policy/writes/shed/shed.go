// Package shed decides what share of its clients an overloaded pool or region sends elsewhere. Only the leader runs it,
// and it commits the result as [policy.Shedding]. Package steer turns that into answers. Start with [Step].
//
// A reported load already lacks the clients that were shed, but only those whose caches have expired. So each step
// first estimates the demand, which is the load without any shedding, and then moves the share part of the way to what
// that demand needs. Each receiver with a capacity has a limit, which follows its load in the same way.
//
// A share rises while the expected load is above the point four fifths of the way from the low watermark to the high
// one, and falls while it is below the point one fifth of the way. In one TTL it rises by at most 25 percentage points,
// and falls by at most 10. If the load is unknown, it falls by 5. The TTL is the longest among the services that use
// the target.
package shed

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// Positions between the low watermark (0) and the high one (1).
const (
	releaseBelow = 0.2
	aim          = 0.5
	shedAbove    = 0.8
)

// A pace bounds how far a share moves in one TTL.
type pace struct {
	gain float64 // as a fraction of the way to its goal
	most float64 // as a fraction of all clients
}

var (
	fast = pace{gain: 0.6, most: 0.25}
	slow = pace{gain: 0.3, most: 0.1}
)

const (
	blindRelease = 0.05  // share released in one TTL without a load to go by
	stepsPerTTL  = 10    // at most
	minStep      = 0.001 // a smaller move is not worth a log entry
	// cacheLife is the mean time until a step reaches a client, in TTLs. Caches alone would give 0.5; the rest allows
	// for open connections and for loads that are averages.
	cacheLife = 0.7
)

// move returns a share after it has approached its goal for the given number of TTLs.
func (p pace) move(share, goal, ttls float64) float64 {
	return share + ttls*max(-p.most, min(p.most, p.gain*(goal-share)))
}

// Step returns the change that advances all shedding to the time now on the state's clock. ok is false if none is due.
// snap is the latest snapshot. Step waits until that reflects the previous step.
func Step(s *policy.State, snap *snapshot.Snapshot, now int64) (b change.StepShedding, ok bool) {
	if s.Feature < feature.Shedding || s.Loads.Len()+s.Sheds.Len() == 0 || snap == nil || snap.State.Sheds.Sum() != s.Sheds.Sum() {
		return b, false
	}

	c := controller{state: s, now: now, gauges: readGauges(s, snap), senders: map[string]int{}}
	for target := range s.Sheds.All {
		if c.gauges[target] == nil { // it was deleted, or lost its capacity
			b.Released = append(b.Released, target)
		}
	}

	var sources []*source
	for _, target := range slices.Sorted(maps.Keys(c.gauges)) {
		if g := c.gauges[target]; s.Sheds.Has(target) || g.load > g.at(shedAbove) {
			sources = append(sources, c.newSource(target, snap.Spill(g.pools)))
		}
	}

	for _, src := range sources {
		existed := s.Sheds.Has(src.last.Target)
		if existed && float64(now-src.last.At) < src.ttl/stepsPerTTL {
			continue
		}

		next := c.step(src)
		next.Since = c.overloadedSince(src, next.Overloaded)
		switch {
		case next.Share < minStep && !next.Overloaded:
			if existed {
				b.Released = append(b.Released, next.Target)
			}
		case differs(&src.last, &next) && len(b.Set) < change.MaxMeasured:
			b.Set = append(b.Set, next)
		}
	}

	return b, len(b.Set)+len(b.Released) > 0
}

// A controller holds the inputs of one Step.
type controller struct {
	state   *policy.State
	now     int64
	gauges  map[string]*gauge
	senders map[string]int // by receiving target: the number of sources, which divide its room evenly
}

// A source is a target that sheds, or should begin to.
type source struct {
	*gauge
	last      policy.Shedding
	served    bool
	ttl       float64    // in nanoseconds
	outlets   [][]string // for each pool that its clients can use, the targets that limit that pool
	receivers []string   // those targets, sorted

	hasReportingOutlet bool // the loads of all the targets that limit some outlet are known
}

// newSource returns the source for a target that sheds, with the targets that can receive its clients.
func (c *controller) newSource(target string, spill snapshot.Spill) *source {
	src := &source{gauge: c.gauges[target], served: spill.Served, ttl: float64(max(spill.TTL, time.Second))}
	src.last, _ = c.state.Sheds.Get(target)
	src.last.Target = target

	own := c.state.CapacityTargets(src.pools[0])
	for _, pool := range spill.Pools {
		limits := slices.DeleteFunc(c.state.CapacityTargets(pool), func(id string) bool { return slices.Contains(own, id) })
		src.outlets, src.receivers = append(src.outlets, limits), append(src.receivers, limits...)
		if len(limits) > 0 && !slices.ContainsFunc(limits, func(id string) bool { return !c.gauges[id].known }) {
			src.hasReportingOutlet = true
		}
	}

	slices.Sort(src.receivers)
	src.receivers = slices.Compact(src.receivers)
	for _, id := range src.receivers {
		c.senders[id]++
	}
	return src
}

// reached returns how much of a share had reached clients at a time, given how much had at the source's last step. An
// estimated load, whose time is 0, follows the answers at once.
func (src *source) reached(share, cached float64, at int64) float64 {
	if at == 0 {
		return share
	}
	return share + (cached-share)*math.Exp(-float64(max(0, at-src.last.At))/(cacheLife*src.ttl))
}

// step returns a source's next state.
func (c *controller) step(src *source) policy.Shedding {
	last, next := &src.last, src.last
	ttls := min(1, float64(c.now-last.At)/src.ttl)
	next.At, next.Cached = c.now, src.reached(last.Share, last.Cached, c.now)
	next.Low = src.low
	next.High = src.high
	next.Stale = !src.known

	if src.known && (src.reported == 0 || src.reported != last.Reported) {
		next.Demand = src.load / (1 - src.reached(last.Share, last.Cached, src.reported))
		next.Reported = src.reported
	}

	demand := max(next.Demand, src.low/2) // a divisor; anything this low releases at full pace
	goal := 1 - src.at(aim)/demand
	switch coming := demand * (1 - last.Share); {
	case !src.known || !src.served:
		next.Share -= blindRelease * ttls
	case coming > src.at(shedAbove):
		next.Share = fast.move(last.Share, goal, ttls)
	case coming < src.at(releaseBelow):
		next.Share = slow.move(last.Share, goal, ttls)
	}

	next.Share = max(0, min(next.Share, policy.MaxShedShare))
	if !src.served { // it is down or drained, and may be as busy as before when it returns
		next.Overloaded = false
		return next
	}

	next.Limits = nil
	for _, id := range src.receivers {
		l := c.stepLimit(src, id, demand, ttls)
		l.Share = max(0, min(l.Share, next.Share))
		next.Limits = append(next.Limits, l)
	}

	accepted, possible := 0.0, 0.0
	for _, limits := range src.outlets {
		share, goal := 1.0, 1.0
		for _, id := range limits {
			share, goal = min(share, next.Limit(id).Share), min(goal, next.Limit(id).Goal)
		}
		accepted, possible = accepted+share, possible+max(0, goal)
	}

	next.Share = min(next.Share, accepted) // any more would move all at once when room appears
	least := demand * (1 - min(possible, policy.MaxShedShare))
	next.Overloaded = src.known && (least > src.high || (last.Overloaded && least > src.at(shedAbove)))
	return next
}

// overloadedSince returns when a source's overload began, or 0 if it has none. stuck is true if it cannot shed enough.
func (c *controller) overloadedSince(src *source, stuck bool) int64 {
	if c.state.Feature < feature.Findings || (!stuck && src.load <= src.high) {
		return 0
	}
	return cmp.Or(src.last.Since, c.now)
}

// stepLimit returns the next limit on the share of a source's clients that a receiver accepts.
func (c *controller) stepLimit(src *source, target string, demand, ttls float64) policy.ShedLimit {
	g, l := c.gauges[target], src.last.Limit(target)
	whole := demand * float64(c.senders[target]) // the load that a share of 1 would bring, if every source did alike
	switch {
	case !g.known && l.Reported != 0: // its reports have stopped, so it gets no more
		l.Goal = min(l.Goal, l.Share)
	case !g.known && src.hasReportingOutlet: // it may be full already
		l.Goal = 0
	case !g.known: // it may have any load, but shedding alone must not fill it
		l.Goal = max(0, g.low-g.load) / whole
	case g.reported == 0 || g.reported != l.Reported:
		load := g.load
		if own := c.state.Sheds.Ref(target); own != nil { // its own clients come first
			load /= 1 - own.Share
		}
		arrived := src.reached(l.Share, l.Cached, g.reported)
		l.Goal, l.Reported = l.Share, g.reported
		if coming := load + whole*(l.Share-arrived); coming < g.low || coming > g.at(aim) {
			l.Goal = min(1, arrived+(g.low-load)/whole)
		}
	}

	l.Cached = src.reached(l.Share, l.Cached, c.now)
	l.Share = fast.move(l.Share, l.Goal, ttls)
	return l
}

// differs reports whether a step changes enough to be committed.
func differs(a, b *policy.Shedding) bool {
	same := func(x, y policy.ShedLimit) bool { return x.Target == y.Target && math.Abs(x.Share-y.Share) < minStep }
	return math.Abs(a.Share-b.Share) >= minStep || !slices.EqualFunc(a.Limits, b.Limits, same) ||
		a.Stale != b.Stale || a.Overloaded != b.Overloaded || a.Low != b.Low || a.High != b.High || a.Since != b.Since
}
