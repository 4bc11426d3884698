package node

import (
	"cmp"
	"container/list"
	"context"
	"encoding/json"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/raftstore/peer"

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

// observationStore stores which clients were seen at which endpoints. It is local to the node and kept only in memory. The
// oldest entries are dropped beyond policy.MaxObservations, and after policy.ObservationsKept.
type observationStore struct {
	mu    sync.Mutex
	cells map[observationKey]*list.Element
	order list.List // of *observationCell, oldest first
}

// residualService finds the clients that still reach drained endpoints, from the observations of all nodes.
type residualService struct {
	state    func() *policy.State
	peers    *rpcClient
	snapshot func() *snapshot.Snapshot // returns the served snapshot, or nil

	observed observationStore
}

// registerHandlers registers the calls by which other nodes read this node's observations.
func (svc *residualService) registerHandlers(port *peer.Port) {
	port.Handle("sources", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var q policy.ResidualQuery
		if err := json.Unmarshal(body, &q); err != nil {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		return json.Marshal(svc.observed.sources(q))
	})
	port.Handle("residual", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var q policy.ResidualQuery
		if err := json.Unmarshal(body, &q); err != nil {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		return json.Marshal(svc.observed.find(q))
	})
}

// Observe records which clients were seen at endpoints, as reported by access logs.
func (svc *residualService) Observe(batch []policy.Observation) { svc.observed.add(batch, time.Now()) }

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
			c.last = later(c.last, b.At)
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

func (o *observationStore) drop(e *list.Element) {
	delete(o.cells, o.order.Remove(e).(*observationCell).key)
}

// dropExpired drops the entries that are too old. The caller must hold o.mu.
func (o *observationStore) dropExpired(now time.Time) {
	for e := o.order.Front(); e != nil && now.Sub(e.Value.(*observationCell).receivedAt) > time.Duration(policy.ObservationsKept); e = o.order.Front() {
		o.drop(e)
	}
}

// find returns the clients seen in a query's period, most frequent first. Of an entry that began before the period,
// only the last observation is known to be in it.
func (o *observationStore) find(q policy.ResidualQuery) []policy.Residual {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.dropExpired(time.Now())
	found, named, used := map[observationKey]*policy.Residual{}, map[string]bool{}, map[string]bool{}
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
			r = &policy.Residual{Client: k.client, To: cmp.Or(k.to, "service/"+k.service), Source: k.source, First: first}
			found[k] = r
		}
		r.Count += count
		r.Last = later(r.Last, last)
		if first.Before(r.First) {
			r.First = first
		}
	}
	items := make([]policy.Residual, 0, len(found))
	for _, r := range found {
		items = append(items, *r)
	}
	return sortResidual(items)
}

// sortResidual sorts items by descending count, and returns them.
func sortResidual(items []policy.Residual) []policy.Residual {
	slices.SortFunc(items, func(a, b policy.Residual) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), a.Client.Addr().Compare(b.Client.Addr()), cmp.Compare(a.To, b.To), cmp.Compare(a.Source, b.Source))
	})
	return items
}

// Find asks every node which clients still came to drained targets in a period, and adds their locations.
func (svc *residualService) Find(ctx context.Context, q policy.ResidualQuery) (out policy.Residuals) {
	replies := broadcast(ctx, svc.peers, nodeMembers(svc.state(), ""), time.Second, "residual", q, func(context.Context) ([]policy.Residual, error) { return svc.observed.find(q), nil })
	sum := map[observationKey]*policy.Residual{}
	for _, from := range replies {
		if from.err != nil {
			out.Missing = append(out.Missing, from.Node)
			continue
		}
		for _, r := range from.value {
			k := observationKey{client: r.Client, to: r.To, source: r.Source}
			have := sum[k]
			if have == nil {
				sum[k] = &r
				continue
			}
			have.Count += r.Count
			have.Last = later(have.Last, r.Last)
			if r.First.Before(have.First) {
				have.First = r.First
			}
		}
	}
	snap := svc.snapshot()
	for _, r := range sum {
		if snap != nil {
			w := snap.Where(r.Client.Addr())
			r.Country, r.ASN = w.Country, w.ASN
		}
		out.Items = append(out.Items, *r)
	}
	out.Items = sortResidual(out.Items)
	out.Measured = len(out.Missing) == 0 && (len(out.Items) > 0 || svc.logsCover(ctx, q))
	return out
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

// logsCover reports whether there is a log that has named a query's targets, and every such log continued into its
// period. A log that merely ends may no longer be sent.
func (svc *residualService) logsCover(ctx context.Context, q policy.ResidualQuery) bool {
	naming, current := map[string]bool{}, map[string]bool{}
	for _, r := range broadcast(ctx, svc.peers, nodeMembers(svc.state(), ""), time.Second, "sources", q, func(context.Context) (logSources, error) { return svc.observed.sources(q), nil }) {
		if r.err != nil {
			return false
		}
		maps.Copy(naming, r.value.Naming)
		maps.Copy(current, r.value.Current)
	}
	for source := range naming {
		if !current[source] {
			return false
		}
	}
	return len(naming) > 0
}
