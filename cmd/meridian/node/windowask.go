package node

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/raftstore/peer"

	"github.com/meridian-gtm/meridian/policy"
)

// noWaitTimeout limits a query that does not wait for publication, so that a dead node does not hang a list of windows.
const noWaitTimeout = time.Second

// maxCachedWindows is the number of queries for which a node caches the other nodes' replies.
const maxCachedWindows = 1024

// windowRequest asks a node about TTL windows. If Wait is set, the node waits for publication as long as a write does.
type windowRequest struct {
	Queries []policy.WindowQuery `json:"queries"`
	Wait    bool                 `json:"wait"`
}

// windowReply is a node's reply about one window. Its times are durations on the node's monotonic clock, so its wall
// clock has no effect (I-21).
type windowReply struct {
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

// Window returns the TTL window of a change that removes endpoints from the answers, across all nodes and secondaries.
func (n *Node) Window(ctx context.Context, q policy.WindowQuery) policy.Window {
	w := n.windows.acrossNodes(ctx, q)
	return n.outgoing.Extend(n.State(), q, w)
}

// windowService answers questions about TTL windows and departures, for this node and for the whole cluster.
type windowService struct {
	state     func() *policy.State
	peers     *rpcClient
	recorder  *windowRecorder
	dns       *dnsserver.Server
	publisher publicationLog
	// settleLocal waits until this node has published and journalled a change.
	settleLocal func(ctx context.Context, index uint64) policy.Publication
	leaderless  func() time.Duration // returns how long the node has had no leader
	started     time.Time            // when this process started

	cache replyCache
}

// publicationLog knows when this node received each change.
type publicationLog interface {
	appliedAt(index uint64) time.Time
	predatesProcess(index uint64) bool
}

// acrossNodes returns the TTL window of a change across the nodes, waiting for them to publish it. It ignores
// secondaries.
func (svc *windowService) acrossNodes(ctx context.Context, q policy.WindowQuery) policy.Window {
	return svc.queryNodes(ctx, []policy.WindowQuery{q}, true)[0]
}

// Windows is like Window for several changes, but does not wait for nodes to publish them.
func (n *Node) Windows(ctx context.Context, list []policy.WindowQuery) []policy.Window {
	windows := n.windows.queryNodes(ctx, list, false)
	for i, q := range list {
		windows[i] = n.outgoing.Extend(n.State(), q, windows[i])
	}
	return windows
}

// queryNodes asks every node about several windows, and merges the replies. If wait is set, nodes wait for publication.
func (svc *windowService) queryNodes(ctx context.Context, list []policy.WindowQuery, wait bool) []policy.Window {
	limit := settleTimeout
	if !wait {
		limit = noWaitTimeout
	}
	req := windowRequest{list, wait}
	replies := broadcast(ctx, svc.peers, nodeMembers(svc.state(), ""), limit, "window", req, func(ctx context.Context) ([]windowReply, error) { return svc.localWindows(ctx, req), nil })
	windows := make([]policy.Window, len(list))
	for k, q := range list {
		nodes := make([]policy.NodeWindow, len(replies))
		for i := range replies {
			nodes[i] = nodeWindow(&replies[i], k, len(list))
		}
		if known := svc.cache.merge(q, nodes); !svc.mayServeAgain(q) {
			nodes = known
		}
		windows[k] = policy.JoinWindow(q, nodes, time.Now())
	}
	return windows
}

// mayServeAgain reports whether a node that is out of reach may serve a window's endpoints again without this node's
// knowledge: this node may have missed a promotion or another drain, and a drain may give way in island mode.
func (svc *windowService) mayServeAgain(q policy.WindowQuery) bool {
	return svc.leaderless() > silentAfter || slices.ContainsFunc(q.By, func(id string) bool {
		c, _ := svc.state().Controls.Get(strings.TrimPrefix(id, "control/"))
		return c.GiveWay
	})
}

// nodeWindow returns a member's reply about window k of n, converted to this node's clock.
func nodeWindow(r *reply[[]windowReply], k, n int) (w policy.NodeWindow) {
	switch {
	case r.err != nil:
		w.Error = r.err.Error()
	case len(r.value) != n:
		w.Error = fmt.Sprintf("it answered %d of %d queries", len(r.value), n)
	default:
		w = r.value[k].atTime(r.receivedAt)
	}
	w.Node, w.ID = r.Node, r.ID
	return w
}

// atTime converts the durations to times, given when the reply arrived.
func (t *windowReply) atTime(now time.Time) policy.NodeWindow {
	ago := func(age *time.Duration) time.Time {
		if age == nil {
			return time.Time{}
		}
		return now.Add(-*age)
	}
	w := policy.NodeWindow{MaxTTL: t.TTL, StillServed: t.Served, AppliedAt: ago(t.Applied), LastAnswer: ago(t.Last)}
	w.Reachable, w.PublishedAt, w.JournalledAt, w.Error = true, ago(t.Published), ago(t.Journalled), t.Error
	if t.Out != nil {
		w.PublishedAt, w.Pending = ago(t.Out), true
	}
	if t.ToGo != nil {
		w.ClosesAt = now.Add(*t.ToGo)
	}
	return w
}

// localWindows returns this node's replies to a window request.
func (svc *windowService) localWindows(ctx context.Context, req windowRequest) []windowReply {
	if !req.Wait {
		done, cancel := context.WithCancel(ctx)
		cancel()
		ctx = done
	}
	list := make([]windowReply, len(req.Queries))
	for i, q := range req.Queries {
		list[i] = svc.localWindow(ctx, q)
	}
	return list
}

// localWindow returns this node's part of one window.
func (svc *windowService) localWindow(ctx context.Context, q policy.WindowQuery) (t windowReply) {
	p := svc.settleLocal(ctx, q.Index)
	t.Error = p.Error
	if p.PublishedAt.IsZero() {
		return t
	}
	if !svc.recorder.tracker.awaitIndex(ctx, q.Index) {
		out := time.Since(p.PublishedAt)
		t.Out = &out
		if !p.JournalledAt.IsZero() {
			journalled := time.Since(p.JournalledAt)
			t.Journalled = &journalled
		}
		return t
	}
	endpoints := make(map[string]bool, len(q.Endpoints))
	for _, e := range q.Endpoints {
		endpoints[e] = true
	}
	for _, e := range svc.recorder.tracker.removedBy(q.By) {
		endpoints[e] = true
	}
	in, view := serviceFilter(q.Services), svc.dns.View() // the current view may be newer than the tracker
	h := svc.recorder.tracker.cachedUntilExcept(view.Snapshot(), endpoints, q.Services, q.Index)
	view.Snapshot().Serving(endpoints, func(at int32, service, endpoint string, ttl uint32) {
		if !in(service) {
			return
		}
		h.served[endpoint], h.ttl = true, max(h.ttl, ttl)
		svc.dns.LastGiven(view, at, func(e string, at time.Time) {
			if endpoints[e] {
				h.last = later(h.last, at)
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
	published, applied := p.PublishedAt, svc.publisher.appliedAt(q.Index)
	if h.left.After(published) { // a planned or gradual drain takes effect after its change
		published, applied = h.left, h.applied
	} else if svc.publisher.predatesProcess(q.Index) && !h.left.IsZero() { // the previous process published it
		published, applied = h.left, h.applied
	}
	t.Published, t.Journalled, t.Applied, t.Last = age(published), age(p.JournalledAt), age(applied), age(h.last)
	if len(t.Served) == 0 {
		closes := published // if nothing was ever served
		if !h.until.IsZero() {
			closes = h.until.Add(time.Duration(policy.WindowSlack))
		}
		d := closes.Sub(now)
		t.ToGo = &d
	}
	return t
}

// replyCache caches the nodes' replies about windows. Publication is permanent, so a reply stays valid if the node
// later becomes unreachable.
type replyCache struct {
	mu      sync.Mutex
	byQuery map[string][]policy.NodeWindow
	order   []string // oldest first
}

// merge stores the nodes' replies to q, and returns them with cached ones in place of those of unreachable nodes.
func (c *replyCache) merge(q policy.WindowQuery, heard []policy.NodeWindow) []policy.NodeWindow {
	sum := sha256.New() // the lists of names may be long
	fmt.Fprint(sum, q.Index, "/", strings.Join(q.Services, ","), "/", strings.Join(q.Endpoints, ","), "/", strings.Join(q.By, ","))
	key := string(sum.Sum(nil))
	c.mu.Lock()
	defer c.mu.Unlock()
	old, ok := c.byQuery[key]
	if !ok {
		if c.byQuery == nil {
			c.byQuery = map[string][]policy.NodeWindow{}
		}
		if c.order = append(c.order, key); len(c.order) > maxCachedWindows {
			delete(c.byQuery, c.order[0])
			c.order = c.order[1:]
		}
	}
	nodes := slices.Clone(heard)
	for i := range nodes {
		for _, o := range old {
			if o.ID == nodes[i].ID && o.Done() && !o.Pending && !nodes[i].Reachable && len(o.StillServed) == 0 {
				o.Reachable, o.Error = false, nodes[i].Error
				nodes[i] = o
			}
		}
	}
	c.byQuery[key] = nodes
	return nodes
}

// registerHandlers registers the calls by which other nodes read this node's windows and departures.
func (svc *windowService) registerHandlers(port *peer.Port) {
	port.Handle("window", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		var req windowRequest
		if err := json.Unmarshal(body, &req); err != nil {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		ctx, cancel := context.WithTimeout(ctx, settleTimeout-100*time.Millisecond)
		defer cancel()
		return json.Marshal(svc.localWindows(ctx, req))
	})
	port.Handle("departures", func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(svc.localDepartures()) })
	port.Handle("led", func(context.Context, string, []byte) ([]byte, error) {
		return json.Marshal(svc.localLeaderPeriods())
	})
	port.Handle("outside", func(context.Context, string, []byte) ([]byte, error) {
		return json.Marshal(svc.recorder.prober.results())
	})
}
