package web

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// controlWindow asks every node for a control's TTL window, and waits for those that have yet to publish the control.
func (s *server) controlWindow(ctx context.Context, state *policy.State, v policy.Control) policy.Window {
	if v.Active() {
		return s.cfg.Node.Window(ctx, state.WindowOf(v, v.CreationIndex()))
	}
	return pendingWindow(s.cfg.Node.Settle(ctx, v.CreationIndex()))
}

// A briefWindower is a node that can answer a write without waiting long for slow edges.
type briefWindower interface {
	WindowOfWrite(context.Context, policy.WindowQuery) policy.Window
}

// newControlWindow is like controlWindow, for the response to the write that has created the control.
func (s *server) newControlWindow(ctx context.Context, state *policy.State, v policy.Control) policy.Window {
	if node, ok := s.cfg.Node.(briefWindower); ok && v.Active() {
		return node.WindowOfWrite(ctx, state.WindowOf(v, v.CreationIndex()))
	}
	return s.controlWindow(ctx, state, v)
}

// knownWindow returns a TTL window without waiting long for a dead node. It waits only if a reachable node has yet to
// publish the change, because that node then reports no TTL.
func (s *server) knownWindow(ctx context.Context, q policy.WindowQuery) policy.Window {
	if w := s.cfg.Node.Windows(ctx, []policy.WindowQuery{q})[0]; w.State != policy.WindowPublishing {
		return w
	}
	return s.cfg.Node.Window(ctx, q)
}

// pendingWindow returns the TTL window of a control that has not started.
func pendingWindow(nodes []policy.Publication) policy.Window {
	w := policy.Window{State: policy.WindowPublishing}
	for _, p := range nodes {
		w.Nodes = append(w.Nodes, policy.NodeWindow{Publication: p})
	}
	return w
}

// controlWindows asks every node for the TTL windows of several controls, without waiting for publication.
func (s *server) controlWindows(ctx context.Context, state *policy.State, controls []policy.Control) []policy.Window {
	var ask []policy.WindowQuery
	var at []int
	list := make([]policy.Window, len(controls))
	for i, v := range controls {
		list[i] = pendingWindow(nil)
		if !v.Local() && v.Active() {
			ask, at = append(ask, state.WindowOf(v, v.CreationIndex())), append(at, i)
		}
	}

	if len(ask) > 0 {
		for i, w := range s.cfg.Node.Windows(ctx, ask) {
			list[at[i]] = w
		}
	}
	return list
}

// renderWindow converts a TTL window, with each node's part in it, to its API form.
func (s *server) renderWindow(w policy.Window) api.Window {
	out := api.Window{
		State: api.WindowState(w.State), DecidedAt: apiTime(w.DecidedAt), CommittedAt: apiTime(w.CommittedAt), PublishedAt: apiTime(w.PublishedAt),
		MaxTTL: int(w.MaxTTL), ClosesAt: apiTime(w.ClosesAt), LastAnswerAt: apiTime(w.LastAnswer), StillServed: w.StillServed,
		Nodes: make([]api.NodeWindow, 0, len(w.Nodes)),
	}

	for i := range w.Nodes {
		n := &w.Nodes[i]
		out.Nodes = append(out.Nodes, api.NodeWindow{
			Node: n.Node, Id: n.ID, Edge: s.isEdge(n.ID), Reachable: n.Reachable, PublishedAt: apiTime(n.PublishedAt), JournalledAt: apiTime(n.JournalledAt), Error: n.Error,
			MaxTTL: int(n.MaxTTL), ClosesAt: apiTime(n.ClosesAt), LastAnswerAt: apiTime(n.LastAnswer), StillServed: n.StillServed, Stopped: n.Stopped,
		})
	}
	return out
}
