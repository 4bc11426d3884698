package alerts

import (
	"context"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/notify"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

var (
	// callDeliveries asks the leader for each receiver's delivery status.
	callDeliveries = peer.Call[struct{}, notification.Notifications]{Name: "notified"}
	// CallProblems asks the leader for the problems that it has notified of.
	CallProblems = peer.Call[struct{}, []notify.OpenProblem]{Name: "problems"}
	// callTest has the leader send a test notification to the receiver that it names.
	callTest = peer.Call[string, notification.Delivery]{Name: "notify"}
)

// RegisterHandlers registers the calls by which other nodes reach the leader's notifier.
func (w *Watcher) RegisterHandlers(port *peer.Port) {
	peer.Handle(port, callDeliveries, rpc.Plain(func(string, struct{}) notification.Notifications { return w.Notifier.Status() }))
	peer.Handle(port, CallProblems, rpc.Plain(func(string, struct{}) []notify.OpenProblem { return w.Notifier.OpenProblems() }))
	peer.Handle(port, callRelay, w.serveRelay)
	peer.Handle(port, callTest, func(ctx context.Context, _, name string) (notification.Delivery, error) {
		return w.Notifier.Test(ctx, name)
	})
}

// leader returns the leader, which delivers the notifications, and reports whether that is this node.
func (w *Watcher) leader() (m policy.Member, self bool, err error) {
	id, running := w.RaftLeader()
	if !running {
		return m, false, apierr.Errorf(apierr.Unavailable, "this node cannot reach a leader: %s", w.Members.Problem())
	}

	m, ok := w.State().Members.Get(id)
	if !ok {
		return m, false, apierr.Errorf(apierr.Unavailable, "there is no leader, so receivers are told only of that")
	}
	return m, m.ID == w.Peers.Self(), nil
}

// Notifications returns the delivery status of each receiver, as the leader knows it.
func (w *Watcher) Notifications(ctx context.Context) (notification.Notifications, error) {
	m, self, err := w.leader()
	if err != nil || self {
		return w.Notifier.Status(), err
	}

	return w.Peers.Ask(ctx, m.Cluster, callDeliveries, struct{}{})
}

// TestNotification has the leader send a test notification to a receiver.
func (w *Watcher) TestNotification(ctx context.Context, name string) (d notification.Delivery, err error) {
	if !w.State().Receivers.Has(name) {
		return d, apierr.Errorf(apierr.NotFound, "there is no notification %q", name)
	}

	m, self, err := w.leader()
	if err != nil {
		return d, err
	}
	if self {
		return w.Notifier.Test(ctx, name)
	}

	return w.Peers.Ask(ctx, m.Cluster, callTest, name)
}
