package residual

import (
	"cmp"
	"container/list"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// timeSlot is the time resolution of stored observations.
const timeSlot = 10 * time.Second

// observationKey identifies the observations that are counted together.
type observationKey struct {
	client      netip.Prefix
	to, service string
	source      string
	slot        int64 // number of timeSlot periods since 1970
}

// observationCell counts the observations with one key.
type observationCell struct {
	key         observationKey
	count       int
	first, last time.Time // by the observer's clock
	receivedAt  time.Time // by this node's monotonic clock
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
		k := observationKey{policy.ClientPrefix(b.Client), b.Endpoint, b.Service, b.Source, b.At.UnixNano() / int64(timeSlot)}
		if e, ok := o.cells[k]; ok {
			c := e.Value.(*observationCell)
			c.count += b.Count
			c.last = timing.Later(c.last, b.At)
			if b.At.Before(c.first) {
				c.first = b.At
			}
			continue
		}
		if len(o.cells) >= policy.MaxObservations {
			o.drop(o.order.Front())
		}
		o.cells[k] = o.order.PushBack(&observationCell{key: k, count: b.Count, first: b.At, last: b.At, receivedAt: now})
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

// find returns the clients seen in a query's period, most frequent first. Of an entry that began before the period,
// only the last observation is known to be in it.
func (o *observationStore) find(q policy.ResidualQuery) []policy.ResidualTraffic {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.dropExpired(time.Now())
	found, named, used := map[observationKey]*policy.ResidualTraffic{}, map[string]bool{}, map[string]bool{}
	for _, n := range q.Names {
		named[n] = true
	}
	for _, n := range q.Services {
		used[n] = true
	}
	for e := o.order.Front(); e != nil; e = e.Next() {
		c := e.Value.(*observationCell)
		k := c.key
		if !c.last.After(q.Since) || !named[k.to] && (k.to != "" || !used[k.service]) {
			continue
		}
		first, last, count := c.first, c.last, c.count
		if !q.Until.IsZero() && !last.Before(q.Until) { // only the first is known to be before Until
			if last, count = first, 1; !last.Before(q.Until) || !last.After(q.Since) {
				continue
			}
		}
		if !first.After(q.Since) {
			first, count = last, 1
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
	found, named, used := logSources{map[string]bool{}, map[string]bool{}}, map[string]bool{}, map[string]bool{}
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
		if named[c.key.to] || c.key.to == "" && used[c.key.service] {
			found.Naming[c.key.source] = true
		}
		if c.last.After(q.Since) && (q.Until.IsZero() || c.first.Before(q.Until)) {
			found.Current[c.key.source] = true
		}
	}
	return found
}
