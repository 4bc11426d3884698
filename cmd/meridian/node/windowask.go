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

// lookFor limits a query that does not wait for publication, so that a dead node does not hang a list of windows.
const lookFor = time.Second

// keepWindows is the number of queries for which a node caches the other nodes' replies.
const keepWindows = 1024

// windowAsk asks a node about TTL windows. If Wait is set, the node waits for publication as long as a write does.
type windowAsk struct {
	Queries []policy.WindowQuery `json:"queries"`
	Wait    bool                 `json:"wait"`
}

// windowTold is a node's reply about one window. Its times are durations on the node's monotonic clock, so its wall
// clock has no effect (I-21).
type windowTold struct {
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
	w := n.windows.nodesWindow(ctx, q)
	return n.outgoing.Extend(n.State(), q, w)
}

// windowService answers questions about TTL windows and departures, for this node and for the whole cluster.
type windowService struct {
	state     func() *policy.State
	peers     *rpcClient
	recorder  *windowRecorder
	dns       *dnsserver.Server
	publisher publicationLog
	// settled waits until this node has published and journalled a change.
	settled    func(ctx context.Context, index uint64) policy.Publication
	leaderless func() time.Duration // returns how long the node has had no leader
	started    time.Time            // when this process started

	known knownWindows
}

// publicationLog knows when this node received each change.
type publicationLog interface {
	applied(index uint64) time.Time
	restarted(index uint64) bool
}

// nodesWindow returns the TTL window of a change across the nodes, waiting for them to publish it. It ignores
// secondaries.
func (n *windowService) nodesWindow(ctx context.Context, q policy.WindowQuery) policy.Window {
	return n.windows(ctx, []policy.WindowQuery{q}, true)[0]
}

// Windows is like Window for several changes, but does not wait for nodes to publish them.
func (n *Node) Windows(ctx context.Context, list []policy.WindowQuery) []policy.Window {
	windows := n.windows.windows(ctx, list, false)
	for i, q := range list {
		windows[i] = n.outgoing.Extend(n.State(), q, windows[i])
	}
	return windows
}

// windows asks every node about several windows, and merges the replies. If wait is set, nodes wait for publication.
func (n *windowService) windows(ctx context.Context, list []policy.WindowQuery, wait bool) []policy.Window {
	limit := settleFor
	if !wait {
		limit = lookFor
	}
	ask := windowAsk{list, wait}
	replies := askAll(ctx, n.peers, nodesOf(n.state(), ""), limit, "window", ask, func(ctx context.Context) ([]windowTold, error) { return n.tellWindows(ctx, ask), nil })
	windows := make([]policy.Window, len(list))
	for k, q := range list {
		nodes := make([]policy.NodeWindow, len(replies))
		for i := range replies {
			nodes[i] = nodeWindow(&replies[i], k, len(list))
		}
		if known := n.known.keep(q, nodes); !n.mayServeAgain(q) {
			nodes = known
		}
		windows[k] = policy.JoinWindow(q, nodes, time.Now())
	}
	return windows
}

// mayServeAgain reports whether a node that is out of reach may serve a window's endpoints again without this node's
// knowledge: this node may have missed a promotion or another drain, and a drain may give way in island mode.
func (n *windowService) mayServeAgain(q policy.WindowQuery) bool {
	return n.leaderless() > silentAfter || slices.ContainsFunc(q.By, func(id string) bool {
		c, _ := n.state().Controls.Get(strings.TrimPrefix(id, "control/"))
		return c.GiveWay
	})
}

// nodeWindow returns a member's reply about window k of n, converted to this node's clock.
func nodeWindow(r *reply[[]windowTold], k, of int) (w policy.NodeWindow) {
	switch {
	case r.err != nil:
		w.Error = r.err.Error()
	case len(r.said) != of:
		w.Error = fmt.Sprintf("it answered %d of %d queries", len(r.said), of)
	default:
		w = r.said[k].by(r.got)
	}
	w.Node, w.ID = r.Node, r.ID
	return w
}

// by converts the durations to times, given when the reply arrived.
func (t *windowTold) by(now time.Time) policy.NodeWindow {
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

// tellWindows returns this node's replies to a window request.
func (n *windowService) tellWindows(ctx context.Context, ask windowAsk) []windowTold {
	if !ask.Wait {
		done, cancel := context.WithCancel(ctx)
		cancel()
		ctx = done
	}
	list := make([]windowTold, len(ask.Queries))
	for i, q := range ask.Queries {
		list[i] = n.tellWindow(ctx, q)
	}
	return list
}

// tellWindow returns this node's part of one window.
func (n *windowService) tellWindow(ctx context.Context, q policy.WindowQuery) (t windowTold) {
	p := n.settled(ctx, q.Index)
	t.Error = p.Error
	if p.PublishedAt.IsZero() {
		return t
	}
	if !n.recorder.left.knows(ctx, q.Index) {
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
	for _, e := range n.recorder.left.by(q.By) {
		endpoints[e] = true
	}
	in, view := of(q.Services), n.dns.View() // the current view may be newer than the tracker
	h := n.recorder.left.heldBeside(view.Snapshot(), endpoints, q.Services, q.Index)
	view.Snapshot().Serving(endpoints, func(at int32, service, endpoint string, ttl uint32) {
		if !in(service) {
			return
		}
		h.served[endpoint], h.ttl = true, max(h.ttl, ttl)
		n.dns.LastGiven(view, at, func(e string, at time.Time) {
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
	published, applied := p.PublishedAt, n.publisher.applied(q.Index)
	if h.left.After(published) { // a planned or gradual drain takes effect after its change
		published, applied = h.left, h.applied
	} else if n.publisher.restarted(q.Index) && !h.left.IsZero() { // the previous process published it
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

// knownWindows caches the nodes' replies about windows. Publication is permanent, so a reply stays valid if the node
// later becomes unreachable.
type knownWindows struct {
	mu    sync.Mutex
	by    map[string][]policy.NodeWindow
	order []string // oldest first
}

// keep stores the nodes' replies to q, and returns them with cached ones in place of those of unreachable nodes.
func (k *knownWindows) keep(q policy.WindowQuery, heard []policy.NodeWindow) []policy.NodeWindow {
	sum := sha256.New() // the lists of names may be long
	fmt.Fprint(sum, q.Index, "/", strings.Join(q.Services, ","), "/", strings.Join(q.Endpoints, ","), "/", strings.Join(q.By, ","))
	key := string(sum.Sum(nil))
	k.mu.Lock()
	defer k.mu.Unlock()
	old, ok := k.by[key]
	if !ok {
		if k.by == nil {
			k.by = map[string][]policy.NodeWindow{}
		}
		if k.order = append(k.order, key); len(k.order) > keepWindows {
			delete(k.by, k.order[0])
			k.order = k.order[1:]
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
	k.by[key] = nodes
	return nodes
}

// answerWindows registers the calls by which other nodes read this node's windows and departures.
func (n *windowService) answerWindows(port *peer.Port) {
	port.Handle("window", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		var ask windowAsk
		if err := json.Unmarshal(body, &ask); err != nil {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		ctx, cancel := context.WithTimeout(ctx, settleFor-100*time.Millisecond)
		defer cancel()
		return json.Marshal(n.tellWindows(ctx, ask))
	})
	port.Handle("departures", func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(n.tellDepartures()) })
	port.Handle("led", func(context.Context, string, []byte) ([]byte, error) {
		return json.Marshal(n.tellLed())
	})
	port.Handle("outside", func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(n.recorder.onlooker.told()) })
}
