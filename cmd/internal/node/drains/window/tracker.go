package window

import (
	"context"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// recordTimeout is the longest wait for the departures of a change that was just published.
const recordTimeout = 250 * time.Millisecond

// Departure records that an endpoint left the answers of a service on this node. Its times include the monotonic clock,
// so setting the wall clock does not move them.
type Departure struct {
	service, endpoint string
	cause, by         string
	hosts             []string // the endpoint's addresses and hostname, if a control removed it
	index             uint64
	decided           int64     // by the state's clock; 0 if unknown
	applied           time.Time // when this node applied the change; zero if unknown
	leftAt            time.Time // when the last worker stopped serving the endpoint
	expiry                      // of the service's own answers with the endpoint
	window            expiry    // of all of this node's answers with its addresses that had stopped by then
	lastAnswer        time.Time // the last answer that named it; zero if none is known
	returnedAt        time.Time // when a removal in island mode was undone; see recordReturns
	movedAt           time.Time // when the writers left an old primary, if that was before leftAt; see confirmPromotions
	savedTo           uint64    // for the guess after a restart: the log index up to which the file was complete
	stillServed       bool      // it is still served, but with a lower TTL
	// moreServices lists further services that it left, if there are too many to track one by one.
	moreServices []snapshot.ServiceRef
}

// tracker records which endpoints and addresses left the answers of this node and of the listed secondaries, and until
// when resolvers may cache them. Its cost is proportional to the difference between two snapshots.
type tracker struct {
	now     func() time.Time
	leaders leaderLog // distinguishes removals without a leader from those of the whole cluster
	commits commitLog

	mu       sync.Mutex
	list     []Departure // in order of departure
	hosts    hostLog
	at       policy.Position
	advanced chan struct{}      // closed when at changes
	settled  *snapshot.Snapshot // the latest snapshot whose predecessors are all out of use
	changes  int                // counts changes to list, so that the file knows when to sync
	pruned   time.Time
	onChange func()

	transferred *policy.State           // the latest state that secondaries may have been given; nil if unknown
	watchedTo   uint64                  // until then: the log index up to which hosts has their withdrawals
	serials     map[dnszone.Name]uint32 // by zone: the serial that all its listed secondaries have reached

	// OnRemovals is called for each swap, with all that it removed. It must not block.
	OnRemovals func(*snapshot.Snapshot, []Removal)

	unconfirmed []Departure // old primaries whose successors are not yet committed
}

// NewTracker returns an empty tracker that reads the time from now.
func NewTracker(now func() time.Time) *tracker {
	return &tracker{
		now: now, onChange: func() {}, OnRemovals: func(*snapshot.Snapshot, []Removal) {}, advanced: make(chan struct{}),
		hosts: newHostLog(), serials: map[dnszone.Name]uint32{},
	}
}

// NoteLeader records whether the node has a leader from now on.
func (t *tracker) NoteLeader(hasLeader bool) { t.leaders.record(hasLeader, time.Now()) }

// current returns t.settled and t.transferred. A query reads them before the logs, so that it can evaluate them without
// the lock: entries that are added meanwhile only make its window longer.
func (t *tracker) current() (*snapshot.Snapshot, *policy.State) {
	t.mu.Lock()
	defer t.mu.Unlock()

	return t.settled, t.transferred
}

// entriesWith is like [hostLog.entriesWith], but takes the lock.
func (t *tracker) entriesWith(hosts, endpoints []string) []logEntry {
	t.mu.Lock()
	defer t.mu.Unlock()

	return t.hosts.entriesWith(hosts, endpoints, t.now())
}

// Record records the departures and lowered TTLs of a swap, and returns the departures.
func (t *tracker) Record(l publish.Swap) (gone []Departure) {
	now := t.now()
	records := t.formerRecords(l)
	missed := t.findMissed(l.Source, len(records.steered) > 0)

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
	removals = t.recordHosts(l, records, missed, left)
	if l.Old == nil {
		return nil
	}

	gone = t.confirmPromotions(l.Old, l.Next, Departure{index: l.Next.Position.Index, applied: l.Applied, leftAt: left})
	for _, e := range gone {
		t.add(e, nil)
	}

	list := l.Next.DeparturesSince(l.Old)
	hosts := hostsOfLeaving(l.Old.State, list)
	before, windows := t.longestCached(list), t.windowsOfLeaving(l, hosts)
	var recorded [categories]int
	for _, d := range list {
		e := Departure{
			endpoint: d.Endpoint, index: l.Next.Position.Index, applied: l.Applied, leftAt: left,
			expiry: expiryFrom(left, d.TTL), window: windows[d.Endpoint], stillServed: d.Stays,
		}
		if !d.Stays {
			e.cause, e.by, e.decided = departureCause(l.Old, l.Next, d.Services[0].ID, d.Endpoint)
		}
		if strings.HasPrefix(e.by, "control/") {
			e.hosts = hosts[d.Endpoint]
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
		t.hosts.lose(e.expiry)
		if !d.Stays {
			e.moreServices = d.Services[n+1:]
			gone = append(gone, e)
		}
	}

	t.prune(now)
	return gone
}

// formerRecords returns what a swap does to ordinary records. It does not hold t.mu while it compares zones, which may be
// large.
func (t *tracker) formerRecords(l publish.Swap) recordChanges {
	if l.Old == nil || (l.Next.SameZones(l.Old) && l.Next.State.Services.Sum() == l.Old.State.Services.Sum()) {
		return recordChanges{}
	}

	t.mu.Lock()
	room := t.hosts.roomForRecords(t.now())
	t.mu.Unlock()

	return compareRecords(l.Old, l.Next, room)
}

// recordHosts records the addresses that a swap withdraws. The old snapshot went out of use at left.
// It returns the removals of dead addresses.
func (t *tracker) recordHosts(l publish.Swap, records recordChanges, missed missedVersions, left time.Time) (removals []Removal) {
	if l.Source != nil {
		t.noteVersions(missed, l.Source)
	}

	if l.Old != nil {
		t.noteRecords(records, l.Next.State, left)
		l.Next.EachWithdrawnHost(l.Old, func(h snapshot.EndpointHost, d snapshot.Departure) {
			t.hosts.stop(origin{host: h.Host, endpoint: h.Endpoint}, expiryFrom(left, d.TTL))
			if r, ok := addressRemoval(l, h.Host, d, left); ok {
				removals = append(removals, r)
			}
		})
	}

	for zone := range t.hosts.waiting { // a secondary may have been quicker than this
		t.confirmSecondaries(zone)
	}
	return removals
}

// hostsOfLeaving returns, by ID, the hosts in s of the endpoints that leave the answers.
func hostsOfLeaving(s *policy.State, departures []snapshot.Departure) map[string][]string {
	var endpoints []string
	for _, d := range departures {
		if !d.Stays {
			endpoints = append(endpoints, d.Endpoint)
		}
	}
	return s.HostsOf(endpoints)
}

// windowsOfLeaving returns, by endpoint, this node's part of the windows of the hosts that leave in a swap.
func (t *tracker) windowsOfLeaving(l publish.Swap, hosts map[string][]string) map[string]expiry {
	if len(hosts) == 0 {
		return nil
	}

	logged := windowsByHost(l.Next, t.hosts.entriesWith(flatten(hosts), nil, t.now()))

	windows := make(map[string]expiry, len(hosts))
	for id, list := range hosts {
		windows[id] = logged.of(list...).own
	}
	return windows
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
		e.expiry = t.list[at].expiry
	}

	e.window.include(e.expiry)
	t.list = append(t.list, e)
	t.changes++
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

// withRemoved returns q with the endpoints that its controls have removed. If such an ID stands for another server now, the
// hosts that it had take its place.
func (t *tracker) withRemoved(q policy.WindowQuery) policy.WindowQuery {
	removed := t.removedBy(q.By)
	for _, id := range q.Endpoints {
		delete(removed, id)
	}

	ids := slices.Sorted(maps.Keys(removed))
	var current map[string][]string
	if snap, _ := t.current(); snap != nil {
		current = snap.State.HostsOf(ids)
	}

	q.Endpoints, q.Hosts = slices.Clip(q.Endpoints), slices.Clip(q.Hosts)
	for _, id := range ids {
		had, has := removed[id], current[id]
		if len(had) > 0 && len(has) > 0 && !slices.ContainsFunc(had, func(host string) bool { return slices.Contains(has, host) }) {
			q.Hosts = append(q.Hosts, had...)
		} else {
			q.Endpoints = append(q.Endpoints, id)
		}
	}
	return q
}

// removedBy returns the endpoints that left the answers because of the given controls, with the hosts that they had when
// they first did.
func (t *tracker) removedBy(controls []string) map[string][]string {
	if len(controls) == 0 {
		return nil
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	removed := map[string][]string{}
	for i := range t.list {
		if e := &t.list[i]; slices.Contains(controls, e.by) && removed[e.endpoint] == nil {
			removed[e.endpoint] = e.hosts
		}
	}
	return removed
}
