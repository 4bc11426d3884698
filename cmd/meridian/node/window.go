package node

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

const (
	keepDepartures = 1000        // that are told of, however old
	maxDepartures  = 10_000      // that are kept while resolvers may hold them
	pruneEvery     = time.Second // unless the list is full

	knowWithin = 250 * time.Millisecond // for whoever asks what left by a change that has just been published
)

// departed is an endpoint that left the answers of a service on this node.
// Times have a monotonic part, so that a wall clock that is set moves none of them.
type departed struct {
	service, endpoint string
	cause, by         string
	index             uint64
	decided           int64     // State clock; 0 when it is not known
	applied           time.Time // when this node applied the change; zero when it is not known
	left              time.Time // the last worker had left the answers with it
	ttl               uint32    // the largest that until is made of
	until             time.Time // from then on no resolver that abides by TTLs holds it, but for policy.WindowSlack
	last              time.Time // answer that named it; zero: none that this node knows of
	stays             bool      // it is still handed out, with a lower TTL
	// others are more services that it left likewise: where there are too many to be kept one by one.
	others []snapshot.Place
}

// tracker knows what left this node's answers and until when resolvers may
// hold it. What it costs follows what changes between two snapshots.
type tracker struct {
	now func() time.Time
	led ledLog // tells what this node removed without a leader from what the whole cluster did

	mu      sync.Mutex
	list    []departed // in order of left
	dropped departed   // stands for what the list had no room for: the longest until of them
	at      policy.Position
	knew    chan struct{}      // closed when at is another
	settled *snapshot.Snapshot // the latest that nobody uses one before of
	entries int                // how often the list has changed, for the file
	pruned  time.Time
	ring    func()
}

func newTracker(now func() time.Time) *tracker {
	return &tracker{now: now, ring: func() {}, knew: make(chan struct{})}
}

// leaving is one swap of answers, seen when nobody uses those before any more.
type leaving struct {
	old, next *snapshot.Snapshot // old is nil for the first
	applied   time.Time
	left      time.Time                                                      // when nobody used old any more; zero: now
	last      func(service int32, yield func(endpoint string, at time.Time)) // of the answers before
}

// lastGiven is when the answers before last named an endpoint of a service; zero if they never did.
func (l *leaving) lastGiven(service int32, endpoint string) (last time.Time) {
	l.last(service, func(given string, at time.Time) {
		if given == endpoint {
			last = later(last, at)
		}
	})
	return last
}

// see notes what a swap took out of answers, and gives what is gone.
func (t *tracker) see(l leaving) (gone []departed) {
	now := t.now()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.at, t.settled = l.next.Position, l.next
	defer t.ring()
	close(t.knew)
	t.knew = make(chan struct{})
	left := l.left
	if left.IsZero() {
		left = now
	}
	if l.old == nil {
		return nil
	}
	list := l.next.Left(l.old)
	before, room := t.longest(list), maxDepartures
	for _, d := range list {
		e := departed{
			endpoint: d.Endpoint, index: l.next.Position.Index, applied: l.applied, left: left,
			ttl: d.TTL, until: left.Add(time.Duration(d.TTL) * time.Second), stays: d.Stays,
		}
		if !d.Stays {
			e.cause, e.by, e.decided = causeOf(l.old, l.next, d.Services[0].ID, d.Endpoint)
		}
		n := min(len(d.Services), room)
		room -= n
		if !d.Stays {
			gone = slices.Grow(gone, n+1)
		}
		for _, svc := range d.Services[:n] {
			e.service = svc.ID
			if !d.Stays {
				e.last = l.lastGiven(svc.At, d.Endpoint)
			}
			t.add(e, before)
			if !d.Stays {
				gone = append(gone, t.list[len(t.list)-1])
			}
		}
		if n == len(d.Services) {
			continue
		}
		e.service, e.last = d.Services[n].ID, time.Time{}
		if e.until.After(t.dropped.until) {
			t.dropped = e
		}
		if !d.Stays {
			e.others = d.Services[n+1:]
			gone = append(gone, e)
		}
	}
	t.prune(now)
	return gone
}

// longest finds, by service and endpoint, the entry of the list that resolvers may hold longest. It skips most entries
// that the departures have nothing to do with.
func (t *tracker) longest(leaving []snapshot.Departure) map[[2]string]int {
	if len(leaving) == 0 {
		return nil
	}
	endpoints, by := map[string]bool{}, map[[2]string]int{}
	for _, d := range leaving {
		endpoints[d.Endpoint] = true
	}
	for i := range t.about(endpoints) {
		key := [2]string{t.list[i].service, t.list[i].endpoint}
		if at, ok := by[key]; !ok || t.list[i].until.After(t.list[at].until) {
			by[key] = i
		}
	}
	return by
}

// about goes through the entries of some endpoints. Those of one endpoint mostly come in a row, which takes one lookup.
func (t *tracker) about(endpoints map[string]bool) iter.Seq[int] {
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

// add appends a departure. What resolvers hold from before with a longer TTL counts on.
func (t *tracker) add(e departed, before map[[2]string]int) {
	if at, ok := before[[2]string{e.service, e.endpoint}]; ok && t.list[at].until.After(e.until) {
		e.until, e.ttl = t.list[at].until, t.list[at].ttl
	}
	t.list = append(t.list, e)
	t.entries++
}

// prune forgets what no resolver holds and is not among the latest.
func (t *tracker) prune(now time.Time) {
	if len(t.list) <= keepDepartures || len(t.list) <= maxDepartures && now.Sub(t.pruned) < pruneEvery {
		return
	}
	t.pruned = now
	old := len(t.list) - keepDepartures
	kept := t.list[:0]
	for i, e := range t.list {
		if i >= old || e.until.Add(time.Duration(policy.WindowSlack)).After(now) {
			kept = append(kept, e)
		}
	}
	most := maxDepartures
	if len(kept) > most {
		most -= keepDepartures // so that the next changes need not prune again
	}
	for ; len(kept) > most; kept = kept[1:] {
		if kept[0].until.After(t.dropped.until) {
			t.dropped = kept[0]
		}
	}
	t.list = t.list[:copy(t.list, kept)]
	if cap(t.list) > 4*len(t.list) {
		t.list = slices.Clone(t.list)
	}
}

// cover counts every endpoint of every service that a snapshot does not hand
// out as handed out until now, with the service's largest TTL: what the process
// before did is not known. Without a snapshot those that it would hand out count too.
func (t *tracker) cover(s *policy.State, now *snapshot.Snapshot) {
	at := t.now()
	served := map[[2]string]bool{}
	if now != nil {
		for _, svc := range now.Services.All() {
			svc.Handed(func(endpoint string, _ uint32) { served[[2]string{svc.ID, endpoint}] = true })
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
					served[[2]string{id, e}] = true // a service may have a pool twice
					t.list = append(t.list, departed{
						service: id, endpoint: e, cause: policy.LeftRestart, index: s.Index, left: at, ttl: ttl, until: at.Add(time.Duration(ttl) * time.Second),
					})
				}
			}
		}
	}
	t.entries++
	t.prune(at)
}

// held is what is known of some endpoints.
type held struct {
	ttl     uint32
	until   time.Time // zero: none was ever handed out
	left    time.Time // of those that left at an index or later: when each first did, the latest of it
	applied time.Time
	last    time.Time
	served  map[string]bool // those that are handed out, or were until a moment ago
}

// knows says whether what left by the change at an index has been noted, and waits for that a little.
func (t *tracker) knows(ctx context.Context, index uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, knowWithin)
	defer cancel()
	for {
		t.mu.Lock()
		at, knew := t.at.Index, t.knew
		t.mu.Unlock()
		if at >= index {
			return true
		}
		select {
		case <-knew:
		case <-ctx.Done():
			return false
		}
	}
}

// held gives until when resolvers may hold endpoints; services are ids, none for all.
func (t *tracker) held(endpoints map[string]bool, services []string, index uint64) held {
	return t.heldBeside(nil, endpoints, services, index)
}

// heldBeside is held for a caller who looks by himself at what a snapshot hands out.
func (t *tracker) heldBeside(seen *snapshot.Snapshot, endpoints map[string]bool, services []string, index uint64) (h held) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now, of := t.now(), of(services)
	h.served = map[string]bool{}
	if t.settled != nil && t.settled != seen {
		t.settled.Serving(endpoints, func(_ int32, service, endpoint string, ttl uint32) {
			if of(service) {
				h.served[endpoint] = true
				h.ttl = max(h.ttl, ttl)
			}
		})
	}
	first := map[[2]string]bool{}
	for i := range t.about(endpoints) {
		e := &t.list[i]
		if !of(e.service) {
			continue
		}
		// Windows that closed before the change are none of its own.
		if e.index < index && !e.until.Add(time.Duration(policy.WindowSlack)).After(now) {
			continue
		}
		if e.until.After(h.until) {
			h.until = e.until
		}
		h.ttl = max(h.ttl, e.ttl)
		if e.last.After(h.last) {
			h.last = e.last
		}
		if pair := [2]string{e.service, e.endpoint}; !e.stays && e.index >= index && !first[pair] {
			first[pair] = true
			if e.left.After(h.left) {
				h.left, h.applied = e.left, e.applied
			}
		}
	}
	if d := &t.dropped; len(endpoints) > 0 && d.until.After(now) && d.until.After(h.until) {
		h.until, h.ttl = d.until, max(h.ttl, d.ttl)
	}
	return h
}

// by are the endpoints that left by some controls.
func (t *tracker) by(controls []string) (endpoints []string) {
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

// of says of services whether they are in a list, which has all when it is empty.
func of(services []string) func(service string) bool {
	in := make(map[string]bool, len(services))
	for _, id := range services {
		in[id] = true
	}
	return func(service string) bool { return len(in) == 0 || in[service] }
}

// latest is the departures that are told of, oldest first.
func (t *tracker) latest() []departed {
	list := slices.AppendSeq(make([]departed, 0, keepDepartures), t.newestFirst)
	slices.Reverse(list)
	return list
}

// newestFirst goes through the latest departures backwards. It holds the lock meanwhile.
func (t *tracker) newestFirst(yield func(departed) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i, n := len(t.list)-1, 0; i >= 0 && n < keepDepartures; i-- {
		if e := &t.list[i]; !e.stays && e.cause != policy.LeftRestart {
			if n++; !yield(*e) {
				return
			}
		}
	}
}
