package window

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

const (
	keepDepartures = 1000        // the latest departures are kept, however old
	maxDepartures  = 10_000      // the most that are kept while resolvers may hold them
	pruneInterval  = time.Second // unless the list is full
)

// isReported reports whether departures with a cause appear in the reports of drills and failovers.
func isReported(cause string) bool {
	switch cause {
	case "", policy.DepartureSteering, policy.DepartureConfiguration, policy.DepartureRestart:
		return false
	}

	return true
}

// A quota selects the latest departures, and also the latest of those that appear in reports. A report is written after
// the clients have returned, and their return causes about as many departures as their move did.
type quota struct{ all, reported int }

// admit reports whether a departure is selected. The caller must offer them newest first.
func (q *quota) admit(e *Departure) bool {
	q.all++
	if !isReported(e.cause) {
		return q.all <= keepDepartures
	}

	q.reported++
	return q.reported <= keepDepartures
}

// prune drops expired entries that are not among the latest, and enforces the size limit.
func (t *tracker) prune(now time.Time) {
	if len(t.list) <= keepDepartures || (len(t.list) <= maxDepartures && now.Sub(t.pruned) < pruneInterval) {
		return
	}
	t.pruned = now

	cached := func(e *Departure) bool { return e.until.Add(time.Duration(policy.WindowSlack)).After(now) }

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

	kept := t.list[:0]
	for i := range t.list {
		switch e := &t.list[i]; {
		case latest[i], cached(e) && excess <= 0:
			kept = append(kept, *e)
		case cached(e):
			excess--
			if e.until.After(t.dropped.until) {
				t.dropped = *e
			}
		}
	}

	t.list = kept
	if cap(t.list) > 4*len(t.list) {
		t.list = slices.Clone(t.list)
	}
}

// latest returns the latest departures, oldest first.
func (t *tracker) latest() []Departure {
	list := slices.AppendSeq(make([]Departure, 0, keepDepartures), t.newestFirst)
	slices.Reverse(list)
	return list
}

// newestFirst yields the latest departures, newest first, while holding the lock.
func (t *tracker) newestFirst(yield func(Departure) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	var q quota
	for i := len(t.list) - 1; i >= 0 && q.reported < keepDepartures; i-- {
		e := &t.list[i]
		if e.stillServed || e.cause == policy.DepartureRestart || !q.admit(e) {
			continue
		}
		if !yield(*e) {
			return
		}
	}
}

// forgottenUpTo returns the log index up to which a node's reply may lack departures that appear in reports, or 0.
func forgottenUpTo(reply []departureReply) uint64 {
	n := 0
	for _, d := range slices.Backward(reply) {
		if isReported(d.Cause) {
			n++
		}
		if n == keepDepartures {
			return d.Index
		}
	}

	return 0
}
