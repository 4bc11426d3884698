package window

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// noWaitTimeout limits a query that does not wait for publication, so that a dead node does not hang a list of windows.
const noWaitTimeout = time.Second

// maxCachedWindows is the number of queries for which a node caches the other nodes' replies.
const maxCachedWindows = 1024

// Request asks a node about TTL windows. If Wait is set, the node waits for publication as long as a write does.
type Request struct {
	Queries []policy.WindowQuery `json:"queries"`
	Wait    bool                 `json:"wait"`
}

// Reply is a node's reply about one window. Its times are durations on the node's monotonic clock, so its wall
// clock has no effect (I-21).
type Reply struct {
	Published  *time.Duration `json:"published,omitempty"`
	Out        *time.Duration `json:"out,omitempty"` // replaces Published while the departures are being computed
	Journalled *time.Duration `json:"journalled,omitempty"`
	Applied    *time.Duration `json:"applied,omitempty"`
	Last       *time.Duration `json:"last,omitempty"`
	TTL        uint32         `json:"ttl"`
	ToGo       *time.Duration `json:"toGo,omitempty"` // until all caches have expired, including WindowSlack
	Served     []string       `json:"served,omitempty"`
	Error      string         `json:"error,omitempty"`
}

// Service answers questions about TTL windows and departures, for this node and for the whole cluster.
type Service struct {
	Clock timing.ClusterClock

	State     func() *policy.State
	Peers     *rpc.Client
	Recorder  *Recorder
	DNS       *dnsserver.Server
	Publisher Publications
	// ConfirmLocal waits until this node has published and journalled a change.
	ConfirmLocal func(ctx context.Context, index uint64) policy.Publication
	Leaderless   func() time.Duration // returns how long the node has had no leader
	Started      time.Time            // when this process started
	Stops        Stops

	cache replyCache
	ttls  ttlCache
}

// Publications knows when this node received each change.
type Publications interface {
	AppliedAt(index uint64) time.Time
	PredatesProcess(index uint64) bool
}

// Window returns the TTL window of a change, waiting for the nodes to publish it.
func (svc *Service) Window(ctx context.Context, q policy.WindowQuery) policy.Window {
	return svc.Windows(ctx, []policy.WindowQuery{q}, true)[0]
}

// WindowOfWrite is like Window, but waits only briefly for edges.
func (svc *Service) WindowOfWrite(ctx context.Context, q policy.WindowQuery) policy.Window {
	return svc.windows(ctx, svc.Peers.WaitingForEdges(rpc.WriteWait), []policy.WindowQuery{q}, true)[0]
}

// Windows asks every nameserver about several windows, and merges the replies with what this node knows of the listed
// secondaries. If wait is set, nodes wait for publication.
func (svc *Service) Windows(ctx context.Context, list []policy.WindowQuery, wait bool) []policy.Window {
	return svc.windows(ctx, svc.Peers, list, wait)
}

func (svc *Service) windows(ctx context.Context, peers *rpc.Client, list []policy.WindowQuery, wait bool) []policy.Window {
	limit := rpc.ConfirmTimeout
	if !wait {
		limit = noWaitTimeout
	}

	req := Request{list, wait}
	replies := rpc.Gather(ctx, peers, find.Nameservers(svc.State(), ""), limit, CallWindows, req, func(ctx context.Context) ([]Reply, error) { return svc.LocalWindows(ctx, req), nil })
	windows := make([]policy.Window, len(list))
	for k, q := range list {
		nodes := make([]policy.NodeWindow, len(replies))
		for i := range replies {
			nodes[i] = nodeWindow(&replies[i], k, len(list))
		}

		known := svc.cache.merge(q, nodes)
		if !svc.mayServeAgain(q) {
			nodes = known
		}

		for i := range nodes {
			nodes[i] = svc.withStop(q, nodes[i])
		}
		windows[k] = svc.Recorder.Tracker.withSecondaries(q, policy.MergeNodeWindows(q, nodes, time.Now()))
	}

	return windows
}

// mayServeAgain reports whether a node that is out of reach may serve a window's endpoints again without this node's
// knowledge: this node may have missed a promotion or another drain, and a drain may give way in island mode.
func (svc *Service) mayServeAgain(q policy.WindowQuery) bool {
	return svc.Leaderless() > rpc.SilentAfter || slices.ContainsFunc(q.By, func(id string) bool {
		c, _ := svc.State().Controls.Get(strings.TrimPrefix(id, "control/"))
		return c.GivesWay()
	})
}

// nodeWindow returns a member's reply about window k of n, converted to this node's clock.
func nodeWindow(r *rpc.Reply[[]Reply], k, n int) (w policy.NodeWindow) {
	switch {
	case r.Err != nil:
		w.Reachable, w.Error = r.Err == rpc.ErrSlow, r.Err.Error()
	case len(r.Value) != n:
		w.Error = fmt.Sprintf("it answered %d of %d queries", len(r.Value), n)
	default:
		w = r.Value[k].atTime(r.ReceivedAt)
	}

	w.Node, w.ID = r.Node, r.ID
	return w
}

// atTime converts the durations to times, given when the reply arrived.
func (r *Reply) atTime(now time.Time) policy.NodeWindow {
	ago := func(age *time.Duration) time.Time {
		if age == nil {
			return time.Time{}
		}
		return now.Add(-*age)
	}

	w := policy.NodeWindow{MaxTTL: r.TTL, StillServed: r.Served, AppliedAt: ago(r.Applied), LastAnswer: ago(r.Last),
		Reachable:    true,
		PublishedAt:  ago(r.Published),
		JournalledAt: ago(r.Journalled),
		Error:        r.Error}

	if r.Out != nil {
		w.PublishedAt, w.Pending = ago(r.Out), true
	}
	if r.ToGo != nil {
		w.ClosesAt = now.Add(*r.ToGo)
	}
	return w
}

// LocalWindows returns this node's replies to a window request.
func (svc *Service) LocalWindows(ctx context.Context, req Request) []Reply {
	if !req.Wait {
		done, cancel := context.WithCancel(ctx)
		cancel()
		ctx = done
	}

	list := make([]Reply, len(req.Queries))
	for i, q := range req.Queries {
		list[i] = svc.localWindow(ctx, q)
	}
	return list
}

// localWindow returns this node's part of one window.
func (svc *Service) localWindow(ctx context.Context, q policy.WindowQuery) (t Reply) {
	p := svc.ConfirmLocal(ctx, q.Index)
	t.Error = p.Error
	if p.PublishedAt.IsZero() {
		return t
	}

	if !svc.Recorder.Tracker.AwaitIndex(ctx, q.Index) {
		out := time.Since(p.PublishedAt)
		t.Out = &out
		if !p.JournalledAt.IsZero() {
			journalled := time.Since(p.JournalledAt)
			t.Journalled = &journalled
		}
		return t
	}

	q = svc.Recorder.Tracker.withRemoved(q)
	endpoints := setOf(q.Endpoints)
	if isOfControl(q) {
		q.DecidedAt = svc.Clock.Wall(q.DecidedAt.UnixNano())
	}

	in, view := serviceFilter(q.Services), svc.DNS.View() // the current view may be newer than the tracker
	h := svc.Recorder.Tracker.cachedUntilExcept(view.Snapshot(), q)
	view.Snapshot().EachServing(endpoints, func(at int32, service, endpoint string, ttl uint32) {
		if !in(service) {
			return
		}
		h.served[endpoint], h.ttl = true, max(h.ttl, ttl)
		svc.DNS.LastServed(view, at, func(e string, at time.Time) {
			if endpoints[e] {
				h.last = timing.Later(h.last, at)
			}
		})
	})

	t.TTL, t.Served = h.ttl, slices.Sorted(maps.Keys(h.served))
	now := time.Now()
	age := func(at time.Time) *time.Duration {
		if at.IsZero() {
			return nil
		}
		d := now.Sub(at)
		return &d
	}

	published, applied := svc.tookEffect(q, p.PublishedAt, h)
	t.Published = age(published)
	t.Journalled = age(p.JournalledAt)
	t.Applied = age(applied)
	t.Last = age(h.last)

	if len(t.Served) == 0 {
		d := cmp.Or(h.closesAt(), published).Sub(now) // the latter if nothing was ever served
		t.ToGo = &d
	}
	return t
}

// tookEffect returns when this node published and applied the change in q. published is the publisher's time, which for an
// old change is only the earliest that it remembers.
func (svc *Service) tookEffect(q policy.WindowQuery, published time.Time, h cacheStatus) (_, applied time.Time) {
	applied = svc.Publisher.AppliedAt(q.Index)
	forgotten := applied.IsZero() || svc.Publisher.PredatesProcess(q.Index)

	switch {
	case h.left.After(published): // a planned or gradual drain takes effect after its change
		return h.left, h.applied
	case forgotten && !h.left.IsZero():
		return h.left, h.applied
	case forgotten && isOfControl(q) && q.DecidedAt.Before(published): // it took nothing out of this node's answers
		return q.DecidedAt, applied
	}
	return published, applied
}

// replyCache caches the nodes' replies about windows. Publication is permanent, so a reply stays valid if the node
// later becomes unreachable.
type replyCache struct {
	mu      sync.Mutex
	byQuery map[string][]policy.NodeWindow
	order   []string // oldest first
}

// merge stores the nodes' replies to q, and returns them with cached ones in place of those of unreachable nodes.
func (c *replyCache) merge(q policy.WindowQuery, replies []policy.NodeWindow) []policy.NodeWindow {
	sum := sha256.New() // the lists of names may be long
	fmt.Fprint(sum, q.Index, "/", strings.Join(q.Services, ","), "/", strings.Join(q.Endpoints, ","), "/", strings.Join(q.By, ","), "/", strings.Join(q.Hosts, ","))
	key := string(sum.Sum(nil))

	c.mu.Lock()
	defer c.mu.Unlock()

	old, ok := c.byQuery[key]
	if !ok {
		if c.byQuery == nil {
			c.byQuery = map[string][]policy.NodeWindow{}
		}

		c.order = append(c.order, key)
		if len(c.order) > maxCachedWindows {
			delete(c.byQuery, c.order[0])
			c.order = c.order[1:]
		}
	}

	nodes := slices.Clone(replies)
	for i := range nodes {
		for _, o := range old {
			if o.ID == nodes[i].ID && o.Done() && !o.Pending && !nodes[i].Reachable && len(o.StillServed) == 0 {
				o.Reachable, o.Error = false, nodes[i].Error
				nodes[i] = o
			}
		}
	}

	c.byQuery[key] = slices.Clone(nodes) // the caller adds stops, which can end
	return nodes
}

var (
	// CallWindows asks a node for its part of some TTL windows.
	CallWindows = peer.Call[Request, []Reply]{Name: "window", Forwardable: true}
	// CallDepartures asks a node for its departures.
	CallDepartures = peer.Call[struct{}, []departureReply]{Name: "departures", Forwardable: true}
	// CallLeaderPeriods asks a node when it has had a leader.
	CallLeaderPeriods = peer.Call[struct{}, leaderPeriodsReply]{Name: "led", Forwardable: true}
	// CallOutside asks a node for the results of its answer prober.
	CallOutside = peer.Call[struct{}, []observedReply]{Name: "outside", Forwardable: true}
)

// RegisterHandlers registers the calls by which other nodes read this node's windows and departures.
func (svc *Service) RegisterHandlers(port *peer.Port) {
	peer.Handle(port, CallWindows, func(ctx context.Context, _ string, req Request) ([]Reply, error) {
		ctx, cancel := context.WithTimeout(ctx, rpc.ConfirmTimeout-100*time.Millisecond)
		defer cancel()
		return svc.LocalWindows(ctx, req), nil
	})

	peer.Handle(port, CallDepartures, rpc.Plain(func(string, struct{}) []departureReply { return svc.LocalDepartures() }))
	peer.Handle(port, CallLeaderPeriods, rpc.Plain(func(string, struct{}) leaderPeriodsReply { return svc.LocalLeaderPeriods() }))
	peer.Handle(port, CallOutside, rpc.Plain(func(string, struct{}) []observedReply { return svc.Recorder.Prober.results() }))
}
