package window

import (
	"maps"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/stops"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// Stops returns the stop that is in force for the node with an ID, or nil. A nil Stops knows none.
type Stops func(id string) *policy.Stop

func (f Stops) of(id string) *policy.Stop {
	if f == nil {
		return nil
	}
	return f(id)
}

// withStop returns a node's part n of a window, or what takes its place if the node is known to be off.
func (svc *Service) withStop(q policy.WindowQuery, n policy.NodeWindow) policy.NodeWindow {
	stop := svc.Stops.of(n.ID)
	if n.Reachable || stop == nil {
		return n
	}

	if w, ok := svc.byReport(stop, q, n); ok {
		return w
	}
	return svc.byConfirmation(stop, q, n)
}

// byReport returns what takes the place of a node's part n of a window, if the report of its shutdown settles that.
func (svc *Service) byReport(stop *policy.Stop, q policy.WindowQuery, n policy.NodeWindow) (policy.NodeWindow, bool) {
	if stop.Shutdown == nil {
		return n, false
	}

	w, ok := reportedWindow(svc.State(), stop.Shutdown, svc.Clock.Wall(stop.Shutdown.At), q)
	if !ok {
		return n, false
	}

	w.Node, w.ID = n.Node, n.ID
	w.Stopped = stops.ShutdownText(stop)
	w.Error = w.Stopped
	return w, true
}

// byConfirmation completes a node's part n of a window, if an operator has confirmed its stop.
func (svc *Service) byConfirmation(stop *policy.Stop, q policy.WindowQuery, n policy.NodeWindow) policy.NodeWindow {
	snap, _ := svc.Recorder.Tracker.current()
	if stop.Confirmed == nil || n.Done() || snap == nil {
		return n
	}

	at := svc.Clock.Wall(stop.Confirmed.At)
	ttl := svc.ttls.get(snap, n.ID, stop.Confirmed).longest(snap.State, svc.Recorder.Tracker.withRemoved(q))
	n.PublishedAt, n.JournalledAt, n.ClosesAt = at, at, expiryFrom(at, ttl).closesAt()

	// Answers that had expired before the change would only raise the window's TTL.
	if q.DecidedAt.IsZero() || n.ClosesAt.After(svc.Clock.Wall(q.DecidedAt.UnixNano())) {
		n.MaxTTL = ttl
	}

	n.Stopped = stops.ConfirmationText(svc.State(), stop)
	n.Error = n.Stopped // for the views that show only the publication
	return n
}

// addStopped adds the part of an unreachable node to the departures that its stop settles.
func (svc *Service) addStopped(list []policy.Departure, m policy.Member) {
	stop := svc.Stops.of(m.ID)
	if stop == nil {
		return
	}

	unknown := policy.NodeWindow{Node: m.Node, ID: m.ID}
	for i := range list {
		d := &list[i]
		if d.DecidedAt.IsZero() { // another node's own decision
			continue
		}

		endpoints := []string{d.Endpoint}
		n, ok := svc.byReport(stop, policy.WindowQuery{Endpoints: endpoints, By: []string{d.By}}, unknown)
		if !ok {
			n = svc.byConfirmation(stop, policy.WindowQuery{Endpoints: endpoints, DecidedAt: d.DecidedAt}, unknown)
		}
		if !n.Done() {
			continue
		}

		// A statement does not reopen the window of a removal that the node had published while it ran.
		if c := stop.Confirmed; c != nil && d.Index <= c.Served && d.ClosesAt.Before(n.PublishedAt) {
			n.PublishedAt, n.ClosesAt, n.MaxTTL = d.PublishedAt, d.ClosesAt, d.MaxTTL
		}

		// The node may have stopped long before, and reports would take that for the start of the removal.
		n.PublishedAt = timing.Later(n.PublishedAt, d.PublishedAt)
		n.ClosesAt = timing.Later(n.ClosesAt, n.PublishedAt)

		d.MaxTTL, d.PublishedAt = max(d.MaxTTL, n.MaxTTL), n.PublishedAt
		d.ClosesAt = timing.Later(d.ClosesAt, n.ClosesAt)
		d.Nodes = append(d.Nodes, policy.NodeDeparture{
			Node: m.Node, Index: d.Index, PublishedAt: n.PublishedAt, MaxTTL: n.MaxTTL, ClosesAt: n.ClosesAt, Stopped: n.Stopped,
		})
		slices.SortFunc(d.Nodes, byNode)
	}
}

// staleTTLs holds the longest TTLs with which a node may have answered until its stop was confirmed. It may have been cut
// off before that, so they cover every configuration since the last that it is known to have served.
type staleTTLs struct {
	confirmed int64 // the time of the statement
	byPool    map[string]uint32
	byHost    map[string]uint32 // including anyHost
}

func newStaleTTLs(snap *snapshot.Snapshot, c *policy.StopConfirmation) *staleTTLs {
	past := readPast(snap.State, c.Served, false)
	for name, o := range snap.State.Pools.Refs { // they may be renamed later
		past.addPool(name, o.Spec.Endpoints, 0)
	}

	t := &staleTTLs{confirmed: c.At, byPool: past.ttls, byHost: map[string]uint32{anyHost: past.unknownTTL()}}
	for _, h := range past.hosts() {
		t.byHost[h.host] = max(t.byHost[h.host], h.ttl)
	}

	for _, r := range past.records.gone {
		if serviceBehind(snap, r.name) != nil {
			t.byHost[r.host] = max(t.byHost[r.host], r.ttl)
		}
	}
	return t
}

// longest returns the longest TTL of the answers with the endpoints and hosts in q.
func (t *staleTTLs) longest(s *policy.State, q policy.WindowQuery) (ttl uint32) {
	for _, id := range q.Endpoints {
		pool := policy.PoolOf(id)
		ttl = max(ttl, t.byPool[pool], t.byHost[anyHost])
	}

	for _, host := range slices.Concat(flatten(s.HostsOf(q.Endpoints)), q.Hosts) {
		ttl = max(ttl, t.byHost[host], t.byHost[anyHost])
	}
	return ttl
}

// ttlCache holds the staleTTLs of each stopped node, which are read from the audit log.
type ttlCache struct {
	mu     sync.Mutex
	byNode map[string]*staleTTLs
}

// get returns the TTLs of the node with an ID.
func (c *ttlCache) get(snap *snapshot.Snapshot, id string, confirmed *policy.StopConfirmation) *staleTTLs {
	c.mu.Lock()
	defer c.mu.Unlock()

	if t := c.byNode[id]; t != nil && t.confirmed == confirmed.At {
		return t
	}

	if c.byNode == nil {
		c.byNode = map[string]*staleTTLs{}
	}

	maps.DeleteFunc(c.byNode, func(id string, _ *staleTTLs) bool { return !snap.State.Stops.Has(id) })
	c.byNode[id] = newStaleTTLs(snap, confirmed)
	return c.byNode[id]
}
