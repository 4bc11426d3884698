package window

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

const (
	keepDepartures = 1000        // the latest departures of each category are kept, however old
	maxDepartures  = 10_000      // the most that are kept while resolvers may hold them
	pruneInterval  = time.Second // unless the list is full
)

// A category groups the causes of departures. The reports of drills and promotions are made from theirs.
type category int

const (
	routine category = iota
	byFailure
	byPromotion
	byControl
	categories
)

// categoryOf returns the category of a cause.
func categoryOf(cause string) category {
	switch cause {
	case "", policy.DepartureSteering, policy.DepartureConfiguration, policy.DepartureRestart:
		return routine
	case policy.DepartureVerdict, policy.DepartureIsland:
		return byFailure
	case policy.DeparturePromotion:
		return byPromotion
	}

	return byControl
}

// A quota selects the latest departures of each category. A failover's report is written after the clients have
// returned, and their return, or a drain of the failed region, causes about as many departures as their move did.
type quota [categories]int

// admit reports whether a departure is selected. The caller must offer them newest first.
func (q *quota) admit(e *Departure) bool {
	c := categoryOf(e.cause)
	q[c]++
	return q[c] <= keepDepartures
}

// prune drops expired entries that are neither among the latest nor needed by a control, and enforces the size limit.
func (t *tracker) prune(now time.Time) {
	var s *policy.State
	if t.settled != nil {
		s = t.settled.State
	}
	t.pruneFor(s, now)
}

// pruneFor is like prune, with the controls in s, which may be nil.
func (t *tracker) pruneFor(s *policy.State, now time.Time) {
	if len(t.list) <= maxDepartures && len(t.hosts.stopped) <= maxStopped && now.Sub(t.pruned) < pruneInterval {
		return
	}

	t.pruned = now
	drains := sync.OnceValue(func() []policy.WindowQuery { return drainsIn(s) })
	drained := sync.OnceValue(func() map[string]bool { return endpointsOf(drains()) })
	t.hosts.isDrained = func(endpoint string) bool { return drained()[endpoint] }
	t.hosts.prune(now)

	if len(t.list) <= keepDepartures {
		return
	}

	cached := func(e *Departure) bool { return e.isOpen(now) }

	var q quota
	latest, excess := make([]bool, len(t.list)), -maxDepartures
	for i := len(t.list) - 1; i >= 0; i-- {
		latest[i] = q.admit(&t.list[i])
		if latest[i] || cached(&t.list[i]) {
			excess++
		}
	}
	if excess > 0 {
		excess += keepDepartures // so that the next changes need not prune again
	}

	var needed map[int]bool
	if slices.Contains(latest, false) {
		needed = t.neededBy(drains())
	}

	kept := t.list[:0]
	for i := range t.list {
		switch e := &t.list[i]; {
		case latest[i], needed[i], cached(e) && excess <= 0:
			kept = append(kept, *e)
		case cached(e):
			excess--
			t.hosts.lose(e.expiry)
		}
	}

	t.list = kept
	if cap(t.list) > 4*len(t.list) {
		t.list = slices.Clone(t.list)
	}
}

// drainsIn returns the queries for the windows of the controls that keep endpoints out of the answers. s may be nil.
func drainsIn(s *policy.State) (list []policy.WindowQuery) {
	if s == nil {
		return nil
	}

	for _, c := range s.Controls.All {
		if c.Active() && c.Removes() {
			list = append(list, s.WindowOf(c, c.CreationIndex()))
		}
	}
	return list
}

// endpointsOf returns the endpoints of some queries.
func endpointsOf(queries []policy.WindowQuery) map[string]bool {
	all := map[string]bool{}
	for _, q := range queries {
		maps.Copy(all, setOf(q.Endpoints))
	}
	return all
}

// neededBy returns the positions of the entries that say when the windows of some controls closed. For each endpoint, those
// are the last to expire from before the control, the last since, and the last of the control's own. So their number
// depends on the drained endpoints, and not on their services.
func (t *tracker) neededBy(drains []policy.WindowQuery) map[int]bool {
	if len(drains) == 0 {
		return nil
	}

	positions := map[string][]int{} // by endpoint, and by the object responsible
	for i := range t.list {
		e := &t.list[i]
		positions[e.endpoint] = append(positions[e.endpoint], i)
		positions[e.by] = append(positions[e.by], i)
	}

	type group struct {
		endpoint            string
		earlier, own, stays bool
	}

	needed := map[int]bool{}
	for _, q := range drains {
		last, of := map[group]int{}, serviceFilter(q.Services)
		for _, name := range slices.Concat(q.Endpoints, q.By) {
			for _, i := range positions[name] {
				e := &t.list[i]
				if !of(e.service) || e.isLaterGuess(q) {
					continue
				}

				g := group{e.endpoint, e.index < q.Index, slices.Contains(q.By, e.by), e.stillServed}
				if at, ok := last[g]; !ok || e.window.until.After(t.list[at].window.until) {
					last[g] = i
				}
			}
		}

		for _, i := range last {
			needed[i] = true
		}
	}
	return needed
}

// latest returns the latest departures of each category, oldest first.
func (t *tracker) latest() []Departure {
	list := slices.AppendSeq(make([]Departure, 0, keepDepartures), t.newestFirst)
	slices.Reverse(list)
	return list
}

// newestFirst yields the same departures, newest first, while holding the lock.
func (t *tracker) newestFirst(yield func(Departure) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	var q quota
	for i := len(t.list) - 1; i >= 0; i-- {
		e := &t.list[i]
		if e.stillServed || e.cause == policy.DepartureRestart || !q.admit(e) {
			continue
		}
		if !yield(*e) {
			return
		}
	}
}

// forgottenUpTo returns the log index up to which a node's reply may lack departures of controls or promotions, or 0.
func forgottenUpTo(reply []departureReply) uint64 {
	var counts [categories]int
	for _, d := range slices.Backward(reply) {
		c := categoryOf(d.Cause)
		counts[c]++
		if c != routine && c != byFailure && counts[c] == keepDepartures {
			return d.Index
		}
	}

	return 0
}
