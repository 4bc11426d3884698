package window

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/publish"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/metrics"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// recordTimeout is the longest wait for the departures of a change that was just published.
const recordTimeout = 250 * time.Millisecond

// Departure records that an endpoint left the answers of a service on this node. Its times include the monotonic clock,
// so setting the wall clock does not move them.
type Departure struct {
	service, endpoint string
	cause, by         string
	index             uint64
	decided           int64     // by the state's clock; 0 if unknown
	applied           time.Time // when this node applied the change; zero if unknown
	leftAt            time.Time // when the last worker stopped serving the endpoint
	ttl               uint32    // the TTL that determined until
	until             time.Time // when caches expire it, not counting policy.WindowSlack
	lastAnswer        time.Time // the last answer that named it; zero if none is known
	returnedAt        time.Time // when a removal in island mode was undone; see recordReturns
	stillServed       bool      // it is still served, but with a lower TTL
	// moreServices lists further services that it left, if there are too many to track one by one.
	moreServices []snapshot.ServiceRef
}

// tracker records which endpoints left this node's answers, and until when resolvers may cache them. Its cost is
// proportional to the difference between two snapshots.
type tracker struct {
	now     func() time.Time
	leaders leaderLog // distinguishes removals without a leader from those of the whole cluster

	mu       sync.Mutex
	list     []Departure // in order of departure
	dropped  Departure   // the longest-lived of the entries that did not fit in list
	at       policy.Position
	advanced chan struct{}      // closed when at changes
	settled  *snapshot.Snapshot // the latest snapshot whose predecessors are all out of use
	changes  int                // counts changes to list, so that the file knows when to sync
	pruned   time.Time
	onChange func()

	// OnRemovals is called for each swap, with all that it removed. It must not block.
	OnRemovals func(*snapshot.Snapshot, []Removal)

	unconfirmed []Departure // old primaries whose successors are not yet committed
}

// NewTracker returns an empty tracker that reads the time from now.
func NewTracker(now func() time.Time) *tracker {
	return &tracker{now: now, onChange: func() {}, OnRemovals: func(*snapshot.Snapshot, []Removal) {}, advanced: make(chan struct{})}
}

// NoteLeader records whether the node has a leader from now on.
func (t *tracker) NoteLeader(hasLeader bool) { t.leaders.record(hasLeader, time.Now()) }

// Record records the departures and lowered TTLs of a swap, and returns the departures.
func (t *tracker) Record(l publish.Swap) (gone []Departure) {
	now := t.now()

	t.mu.Lock()
	defer t.mu.Unlock()

	t.at, t.settled = l.Next.Position, l.Next
	defer t.onChange()

	close(t.advanced)
	t.advanced = make(chan struct{})
	left := l.UnusedAt
	if left.IsZero() {
		left = now
	}

	var removals []Removal
	defer func() { t.OnRemovals(l.Next, removals) }()

	t.recordReturns(l.Next, left)
	if l.Old == nil {
		return nil
	}

	gone = t.confirmPromotions(l.Old, l.Next, Departure{index: l.Next.Position.Index, applied: l.Applied, leftAt: left})
	for _, e := range gone {
		t.add(e, nil)
	}

	list := l.Next.DeparturesSince(l.Old)
	before := t.longestCached(list)
	var recorded [categories]int
	for _, d := range list {
		e := Departure{
			endpoint: d.Endpoint, index: l.Next.Position.Index, applied: l.Applied, leftAt: left,
			ttl: d.TTL, until: left.Add(time.Duration(d.TTL) * time.Second), stillServed: d.Stays,
		}
		if !d.Stays {
			e.cause, e.by, e.decided = departureCause(l.Old, l.Next, d.Services[0].ID, d.Endpoint)
		}

		early := !d.Stays && aheadOfPromotion(l.Next, d.Endpoint) && l.Next.WritersChanged(l.Old)
		c := categoryOf(e.cause)
		n := min(len(d.Services), maxDepartures-recorded[c])
		recorded[c] += n
		if !d.Stays {
			gone = slices.Grow(gone, n+1)
		}

		total := Removal{
			Endpoint: d.Endpoint, Services: d.Services, Cause: e.cause, Index: e.index, Decided: e.decided,
			Applied: e.applied, Published: left, Expires: e.until, TTL: e.ttl,
		}
		for _, svc := range d.Services[:n] {
			e.service = svc.ID
			if !d.Stays {
				e.lastAnswer = l.LastAnswer(svc.At, d.Endpoint)
			}

			t.add(e, before)
			total.include(&t.list[len(t.list)-1])
			if !d.Stays {
				gone = append(gone, t.list[len(t.list)-1])
			}
			if early {
				t.unconfirmed = append(t.unconfirmed, t.list[len(t.list)-1])
			}
		}

		if !d.Stays {
			removals = append(removals, total)
		}
		if n == len(d.Services) {
			continue
		}

		e.service, e.lastAnswer = d.Services[n].ID, time.Time{}
		if e.until.After(t.dropped.until) {
			t.dropped = e
		}
		if !d.Stays {
			e.moreServices = d.Services[n+1:]
			gone = append(gone, e)
		}
	}

	t.prune(now)
	return gone
}

// longestCached returns, by service and endpoint, the position of the entry that resolvers may cache longest. It
// considers only the endpoints in leaving.
func (t *tracker) longestCached(departures []snapshot.Departure) map[[2]string]int {
	if len(departures) == 0 {
		return nil
	}

	endpoints, by := map[string]bool{}, map[[2]string]int{}
	for _, d := range departures {
		endpoints[d.Endpoint] = true
	}

	for i := range t.entriesOf(endpoints) {
		key := [2]string{t.list[i].service, t.list[i].endpoint}
		if at, ok := by[key]; !ok || t.list[i].until.After(t.list[at].until) {
			by[key] = i
		}
	}
	return by
}

// entriesOf yields the positions of the entries for some endpoints. Consecutive entries for one endpoint share a map
// lookup.
func (t *tracker) entriesOf(endpoints map[string]bool) iter.Seq[int] {
	return func(yield func(int) bool) {
		wanted := false
		for i := range t.list {
			if i == 0 || t.list[i].endpoint != t.list[i-1].endpoint {
				wanted = endpoints[t.list[i].endpoint]
			}
			if wanted && !yield(i) {
				return
			}
		}
	}
}

// add appends a departure, extending it if resolvers may still cache an earlier answer with a longer TTL.
func (t *tracker) add(e Departure, before map[[2]string]int) {
	if at, ok := before[[2]string{e.service, e.endpoint}]; ok && t.list[at].until.After(e.until) {
		e.until, e.ttl = t.list[at].until, t.list[at].ttl
	}
	t.list = append(t.list, e)
	t.changes++
}

// assumeAllServed assumes that the previous process served every endpoint of every service in s until now, with the
// service's largest TTL. It skips the endpoints that the snapshot now, which may be nil, still serves.
func (t *tracker) assumeAllServed(s *policy.State, now *snapshot.Snapshot) {
	at := t.now()
	served := map[[2]string]bool{}
	if now != nil {
		for _, svc := range now.Services.All() {
			svc.EachServedEndpoint(func(endpoint string, _ uint32) { served[[2]string{svc.ID, endpoint}] = true })
		}
	}

	for id, o := range s.Services.All {
		ttl := uint32(o.Spec.TTLRange().Max)
		for name := range s.PoolsOf(&o.Spec) {
			pool, ok := s.Pools.Get(name)
			if !ok {
				continue
			}

			for i := range pool.Spec.Endpoints {
				e := policy.EndpointID(name, pool.Spec.Endpoints[i].Name)
				if !served[[2]string{id, e}] {
					served[[2]string{id, e}] = true // a service may use a pool twice
					t.list = append(t.list, Departure{
						service: id, endpoint: e, cause: policy.DepartureRestart, index: s.Index, leftAt: at, ttl: ttl, until: at.Add(time.Duration(ttl) * time.Second),
					})
				}
			}
		}
	}

	t.changes++
	t.prune(at)
}

// cacheStatus summarizes how long resolvers may cache a set of endpoints.
type cacheStatus struct {
	ttl     uint32
	until   time.Time // zero if none was ever served
	left    time.Time // the latest of their first departures at or after the given index
	applied time.Time
	last    time.Time
	served  map[string]bool // those that are served, or were until a moment ago
}

// AwaitIndex waits briefly for the departures of the change at index to be recorded, and reports whether they are.
func (t *tracker) AwaitIndex(ctx context.Context, index uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()

	for {
		t.mu.Lock()
		at, advanced := t.at.Index, t.advanced
		t.mu.Unlock()
		if at >= index {
			return true
		}

		select {
		case <-advanced:
		case <-ctx.Done():
			return false
		}
	}
}

// cachedUntil returns how long resolvers may cache endpoints for the services with the given IDs, or for all if there
// are none.
func (t *tracker) cachedUntil(endpoints map[string]bool, services []string, index uint64) cacheStatus {
	return t.cachedUntilExcept(nil, endpoints, services, index)
}

// cachedUntilExcept returns how long resolvers may cache endpoints. It ignores what the snapshot seen is serving, which
// the caller checks itself.
func (t *tracker) cachedUntilExcept(seen *snapshot.Snapshot, endpoints map[string]bool, services []string, index uint64) (h cacheStatus) {
	t.mu.Lock()
	defer t.mu.Unlock()

	now, of := t.now(), serviceFilter(services)
	h.served = map[string]bool{}
	if t.settled != nil && t.settled != seen {
		t.settled.EachServing(endpoints, func(_ int32, service, endpoint string, ttl uint32) {
			if of(service) {
				h.served[endpoint] = true
				h.ttl = max(h.ttl, ttl)
			}
		})
	}

	first := map[[2]string]bool{}
	for i := range t.entriesOf(endpoints) {
		e := &t.list[i]
		if !of(e.service) {
			continue
		}

		// Skip windows that belong to earlier changes and have closed.
		if e.index < index && !e.until.Add(time.Duration(policy.WindowSlack)).After(now) {
			continue
		}
		if e.until.After(h.until) {
			h.until = e.until
		}

		h.ttl = max(h.ttl, e.ttl)
		if e.lastAnswer.After(h.last) {
			h.last = e.lastAnswer
		}

		if pair := [2]string{e.service, e.endpoint}; !e.stillServed && e.index >= index && !first[pair] {
			first[pair] = true
			if e.leftAt.After(h.left) {
				h.left, h.applied = e.leftAt, e.applied
			}
		}
	}

	if d := &t.dropped; len(endpoints) > 0 && d.until.After(now) && d.until.After(h.until) {
		h.until, h.ttl = d.until, max(h.ttl, d.ttl)
	}
	return h
}

// ClosedSince returns when the last of this node's answers with any of the endpoints expired, or the zero time if it
// remembers none. closed is false while it serves one of them, or resolvers may cache one.
func (t *tracker) ClosedSince(endpoints []string) (at time.Time, closed bool) {
	t.mu.Lock()
	started := t.settled != nil // until then, the previous process's answers are not accounted for
	t.mu.Unlock()

	set := map[string]bool{}
	for _, id := range endpoints {
		set[id] = true
	}

	cached := t.cachedUntil(set, nil, 0)
	if !cached.until.IsZero() {
		at = cached.until.Add(time.Duration(policy.WindowSlack))
	}
	return at, started && len(cached.served) == 0 && !at.After(t.now())
}

// removedBy returns the endpoints that left the answers because of the given controls.
func (t *tracker) removedBy(controls []string) (endpoints []string) {
	if len(controls) == 0 {
		return nil
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	for i := range t.list {
		if e := &t.list[i]; slices.Contains(controls, e.by) {
			endpoints = append(endpoints, e.endpoint)
		}
	}
	return endpoints
}

// serviceFilter returns a function that reports whether a service is in services. An empty list matches all.
func serviceFilter(services []string) func(service string) bool {
	in := make(map[string]bool, len(services))
	for _, id := range services {
		in[id] = true
	}
	return func(service string) bool { return len(in) == 0 || in[service] }
}

// OpenWindows returns the time left in each TTL window that is still open.
func (t *tracker) OpenWindows() metrics.Windows {
	t.mu.Lock()
	defer t.mu.Unlock()

	closed := t.now().Add(-time.Duration(policy.WindowSlack))
	w := metrics.Windows{
		Services: map[string]time.Duration{}, Endpoints: map[string]time.Duration{}, Untracked: max(0, t.dropped.until.Sub(closed)),
	}
	for i := range t.list {
		e := &t.list[i]
		if left := e.until.Sub(closed); left > 0 && !e.stillServed {
			w.Services[e.service] = max(w.Services[e.service], left)
			w.Endpoints[e.endpoint] = max(w.Endpoints[e.endpoint], left)
		}
	}

	return w
}
