package webtest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// SetTime sets the time against which TTL windows are judged. By default that is the real time, at which windows from
// [Start] have closed.
func (n *Node) SetTime(now time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.now = func() time.Time { return now }
}

// Window reports that each reachable member stopped serving the endpoints at the publication time that Settle returns.
func (n *Node) Window(ctx context.Context, q policy.WindowQuery) policy.Window {
	return n.Windows(ctx, []policy.WindowQuery{q})[0]
}

// Windows is like Window for several changes.
func (n *Node) Windows(ctx context.Context, list []policy.WindowQuery) (windows []policy.Window) {
	for _, q := range list {
		nodes := []policy.NodeWindow{}
		for _, p := range n.Settle(ctx, q.Index) {
			nodes = append(nodes, n.memberWindow(q, p))
		}
		n.mu.Lock()
		windows = append(windows, policy.MergeNodeWindows(q, nodes, n.now()))
		n.mu.Unlock()
	}
	return windows
}

// memberWindow returns one member's window for q. For an unreachable member, it returns the last one reported.
func (n *Node) memberWindow(q policy.WindowQuery, p policy.Publication) policy.NodeWindow {
	n.mu.Lock()
	defer n.mu.Unlock()

	key := fmt.Sprint(p.ID, q.Index, q.Endpoints)
	w := policy.NodeWindow{Publication: p}
	if !p.Done() {
		if old, ok := n.lastWindows[key]; ok {
			w = old
			w.Reachable = false
			w.Error = p.Error
		}
		return w
	}

	w.ClosesAt, w.AppliedAt = p.PublishedAt, p.PublishedAt.Add(-5*time.Millisecond)
	if len(q.Endpoints) > 0 {
		w.MaxTTL, w.LastAnswer = 30, p.PublishedAt.Add(-time.Millisecond)
		w.ClosesAt = p.PublishedAt.Add(31 * time.Second)
	}

	n.lastWindows[key] = w
	return w
}

// Departures reports the endpoints of every control as having left the first service's answers, on all reachable
// members.
func (n *Node) Departures(ctx context.Context) policy.Departures {
	s := n.State()
	var out policy.Departures
	service := ""
	for id := range s.Services.All {
		service = id
		break
	}

	for id, c := range s.Controls.All {
		var index uint64
		fmt.Sscanf(id, "c%d", &index)
		for _, e := range s.WindowOf(c, index).Endpoints {
			d := policy.Departure{Service: service, Endpoint: e, Cause: string(c.Action), By: "control/" + id, Index: index, DecidedAt: time.Unix(0, c.CreatedAt).UTC(), MaxTTL: 30}
			for _, p := range n.Settle(ctx, index) {
				if !p.Reachable {
					if !slices.Contains(out.Missing, p.Node) {
						out.Missing = append(out.Missing, p.Node)
					}
					continue
				}

				d.PublishedAt = p.PublishedAt
				d.ClosesAt = p.PublishedAt.Add(31 * time.Second)
				d.LastAnswer = p.PublishedAt.Add(-time.Millisecond)
				d.CommittedAt = p.PublishedAt.Add(-5 * time.Millisecond)
				d.Nodes = append(d.Nodes, policy.NodeDeparture{Node: p.Node, Index: index, PublishedAt: p.PublishedAt, MaxTTL: 30, ClosesAt: d.ClosesAt, LastAnswer: d.LastAnswer})
			}
			out.Items = append(out.Items, d)
		}
	}

	return out
}

// Observe stores observations for Residual.
func (n *Node) Observe(batch []policy.Observation) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observed = append(n.observed, batch...)
}

// Residual returns the stored observations that match q and are later than q.Since.
func (n *Node) Residual(_ context.Context, q policy.ResidualQuery) (out policy.Residuals) {
	n.mu.Lock()
	defer n.mu.Unlock()

	for _, o := range n.observed {
		if o.Count > 0 && o.At.After(q.Since) && (slices.Contains(q.Names, o.Endpoint) || (o.Endpoint == "" && slices.Contains(q.Services, o.Service))) {
			out.Items = append(out.Items, policy.ResidualTraffic{
				Client: policy.ClientPrefix(o.Client), To: o.Endpoint, Source: o.Source, Count: o.Count, First: o.At, Last: o.At, Country: "DE",
			})
		}
	}

	out.Measured = len(out.Items) > 0
	return out
}

// Tails measures the stored observations at the time set by SetTime.
func (n *Node) Tails(_ context.Context, list []tail.Query) (curves []*tail.Curve) {
	n.mu.Lock()
	defer n.mu.Unlock()

	var all []tail.Series
	for _, o := range n.observed {
		i := slices.IndexFunc(all, func(s tail.Series) bool { return s.Name == o.Endpoint && s.Source == o.Source })
		if i < 0 {
			i, all = len(all), append(all, tail.Series{Name: o.Endpoint, Source: o.Source})
		}
		o.AddTo(&all[i])
	}

	for _, q := range list {
		curves = append(curves, tail.Measure(q, all, n.now().Unix()))
	}
	return curves
}
