package alerts

import (
	"context"
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// RegisterHandlers registers the calls by which other nodes reach the leader's notifier.
func (w *Watcher) RegisterHandlers(port *peer.Port) {
	port.Handle("notified", func(context.Context, string, []byte) ([]byte, error) {
		return json.Marshal(w.Notifier.Status())
	})
	port.Handle("problems", func(context.Context, string, []byte) ([]byte, error) {
		return json.Marshal(w.Notifier.OpenProblems())
	})
	port.Handle("relay-notice", w.serveRelay)
	port.Handle("notify", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		var name string
		if err := json.Unmarshal(body, &name); err != nil {
			return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
		}

		d, err := w.Notifier.Test(ctx, name)
		if err != nil {
			return nil, err
		}
		return json.Marshal(d)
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
func (w *Watcher) Notifications(ctx context.Context) (out notification.Notifications, err error) {
	m, self, err := w.leader()
	if err != nil || self {
		return w.Notifier.Status(), err
	}

	err = w.Peers.Call(ctx, m.Cluster, "notified", struct{}{}, &out)
	return out, err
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

	err = w.Peers.Call(ctx, m.Cluster, "notify", name, &d)
	return d, err
}
