package window

import (
	"cmp"
	"container/list"
	"math"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// timeSlot is the period whose observations share a cell.
const timeSlot = 10 * time.Second

// observationKey identifies the observations that are counted together.
type observationKey struct {
	client      netip.Prefix
	to, service string
	source      string
	slot        int64 // number of timeSlot periods since 1970
}

// observationCell counts the observations with one key. It counts each second apart, because a query's period can begin
// or end within the slot.
type observationCell struct {
	key        observationKey
	seconds    [timeSlot / time.Second]secondCount
	receivedAt time.Time // by this node's monotonic clock
}

// secondCount counts the observations in one second.
type secondCount struct {
	count       uint32
	first, last int32 // nanoseconds into the second, by the observer's clock
}

// add counts an observation that is in the cell's slot.
func (c *observationCell) add(b *policy.Observation) {
	s, ns := &c.seconds[b.At.Sub(c.start())/time.Second], int32(b.At.Nanosecond())
	if s.count == 0 {
		s.first, s.last = ns, ns
	}
	s.first, s.last = min(s.first, ns), max(s.last, ns)
	s.count = uint32(min(int64(s.count)+int64(b.Count), math.MaxUint32))
}

// start returns the time at which the cell's slot begins.
func (c *observationCell) start() time.Time {
	return time.Unix(c.key.slot*int64(timeSlot/time.Second), 0).UTC()
}

// within counts the cell's observations in a query's period, and returns the times of the first and the last. Of a
// second that is only partly in the period, it counts the one observation that is known to be in it.
func (c *observationCell) within(q *policy.ResidualQuery) (count int, first, last time.Time) {
	in := func(at time.Time) bool { return at.After(q.Since) && (q.Until.IsZero() || at.Before(q.Until)) }
	for i, s := range c.seconds {
		if s.count == 0 {
			continue
		}

		second := c.start().Add(time.Duration(i) * time.Second)
		from := second.Add(time.Duration(s.first))
		to := second.Add(time.Duration(s.last))
		n := int(s.count)

		switch {
		case !in(from) && !in(to):
			continue
		case !in(from):
			from, n = to, 1
		case !in(to):
			to, n = from, 1
		}

		if count == 0 {
			first = from
		}
		count, last = count+n, to
	}

	return count, first, last
}

// observationStore stores which clients were seen at which endpoints. It is local to the node and kept only in memory.
// The oldest entries are dropped beyond policy.MaxObservations, and after policy.ObservationRetention.
type observationStore struct {
	mu    sync.Mutex
	cells map[observationKey]*list.Element
	order list.List // of *observationCell, oldest first
}

// add stores a batch of observations received at now.
func (o *observationStore) add(batch []policy.Observation, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.cells == nil {
		o.cells = map[observationKey]*list.Element{}
	}

	o.dropExpired(now)
	for _, b := range batch {
		slot := b.At.Truncate(timeSlot).Unix() / int64(timeSlot/time.Second)
		k := observationKey{policy.ClientPrefix(b.Client), b.Endpoint, b.Service, b.Source, slot}
		if o.cells[k] == nil {
			if len(o.cells) >= policy.MaxObservations {
				o.drop(o.order.Front())
			}
			o.cells[k] = o.order.PushBack(&observationCell{key: k, receivedAt: now})
		}
		o.cells[k].Value.(*observationCell).add(&b)
	}
}

// drop removes the cell in e from both the ordered list and the map.
func (o *observationStore) drop(e *list.Element) {
	delete(o.cells, o.order.Remove(e).(*observationCell).key)
}

// dropExpired drops the entries that are too old. The caller must hold o.mu.
func (o *observationStore) dropExpired(now time.Time) {
	for e := o.order.Front(); e != nil && now.Sub(e.Value.(*observationCell).receivedAt) > time.Duration(policy.ObservationRetention); e = o.order.Front() {
		o.drop(e)
	}
}

// find returns the clients seen in a query's period, most frequent first.
func (o *observationStore) find(q policy.ResidualQuery) []policy.ResidualTraffic {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.dropExpired(time.Now())
	found := map[observationKey]*policy.ResidualTraffic{}
	named := map[string]bool{}
	used := map[string]bool{}

	for _, n := range q.Names {
		named[n] = true
	}

	for _, n := range q.Services {
		used[n] = true
	}

	for e := o.order.Front(); e != nil; e = e.Next() {
		c := e.Value.(*observationCell)
		k := c.key
		if !named[k.to] && (k.to != "" || !used[k.service]) {
			continue
		}

		count, first, last := c.within(&q)
		if count == 0 {
			continue
		}

		k.slot = 0
		r := found[k]
		if r == nil {
			r = &policy.ResidualTraffic{Client: k.client, To: cmp.Or(k.to, "service/"+k.service), Source: k.source, First: first}
			found[k] = r
		}

		r.Count += count
		r.Last = timing.Later(r.Last, last)
		if first.Before(r.First) {
			r.First = first
		}
	}

	items := make([]policy.ResidualTraffic, 0, len(found))
	for _, r := range found {
		items = append(items, *r)
	}
	return sortResidual(items)
}

// sortResidual sorts items by descending count, and returns them.
func sortResidual(items []policy.ResidualTraffic) []policy.ResidualTraffic {
	slices.SortFunc(items, func(a, b policy.ResidualTraffic) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), a.Client.Addr().Compare(b.Client.Addr()), cmp.Compare(a.To, b.To), cmp.Compare(a.Source, b.Source))
	})
	return items
}

// logSources lists the sources of observations that bear on a query.
type logSources struct {
	Naming  map[string]bool `json:"naming"`  // have reported any of its targets, at any time
	Current map[string]bool `json:"current"` // have reported anything within its period
}

// sources returns the sources that bear on q, among those that reported to this node.
func (o *observationStore) sources(q policy.ResidualQuery) logSources {
	found := logSources{map[string]bool{}, map[string]bool{}}
	named := map[string]bool{}
	used := map[string]bool{}

	for _, name := range q.Names {
		named[name] = true
	}
	for _, name := range q.Services {
		used[name] = true
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	for e := o.order.Front(); e != nil; e = e.Next() {
		c := e.Value.(*observationCell)
		if named[c.key.to] || (c.key.to == "" && used[c.key.service]) {
			found.Naming[c.key.source] = true
		}
		if found.Current[c.key.source] {
			continue
		}
		if count, _, _ := c.within(&q); count > 0 {
			found.Current[c.key.source] = true
		}
	}

	return found
}
