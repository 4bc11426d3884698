package node

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/alerting"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/nodeconfig"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/notify"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/probes"
)

func (n *Node) newNotifier() *notify.Notifier {
	allow := slices.Concat(n.cfg.Probing.Allow, n.cfg.Notifications.Allow)
	guard := probes.Guard{Allow: allow, Own: nodeconfig.OwnPorts(n.cfg), Setting: "notifications.allow"}

	failures := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "meridian_webhook_failures_total", Help: "Failed attempts to send a notification, or to call a drill's or switchover's webhook.",
	})
	n.registry.MustRegister(failures)

	return notify.New(notify.Config{
		Failed: failures.Inc, Yield: n.yield, Proxy: n.cfg.Proxy, Link: n.pageLink,
		Compile: func(s *policy.State) (*snapshot.Snapshot, error) { return n.alerting.Compile(s) },
		Relay: func(ctx context.Context, req notify.RelayRequest) (notify.RelayReply, error) {
			return n.alerting.Relay(ctx, req)
		},
		Node: n.cfg.Node, State: n.State, Secret: n.secret, Log: n.log, Allow: allow, Check: guard.Check,
		Note: func(ctx context.Context, delivered map[string]uint64) error {
			return n.replicateDelivery(ctx, change.PutNotified{Upto: delivered})
		},
		Incidents: func(ctx context.Context, receiver string, keys []string) error {
			return n.replicateDelivery(ctx, change.PutIncidents{Receiver: receiver, Keys: keys})
		},
		Failing: func(ctx context.Context, receiver, why string) error {
			return n.replicateDelivery(ctx, change.PutReceiverFailure{Receiver: receiver, Error: why})
		},
	})
}

// pageLink returns the link from a page to this node's UI, or "".
func (n *Node) pageLink(page notification.Notice) string {
	var cert *x509.Certificate
	if n.apiCert != nil && n.apiCert.Current() != nil {
		cert = n.apiCert.Current().Leaf
	}
	return alerting.Link(nodeconfig.UIOrigin(&n.cfg, cert), page)
}

// replicateTimeout limits how long a page waits for its record to be replicated.
const replicateTimeout = 5 * time.Second

// replicateDelivery commits a change about deliveries, unless the cluster's feature level is too low for it.
func (n *Node) replicateDelivery(ctx context.Context, body change.Body) error {
	if err := change.CheckFeatureLevel(n.State(), body); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()

	_, err := n.Propose(ctx, change.Change{Actor: "node/" + n.cfg.Node, Body: body})
	if err != nil {
		n.log.Debug("could not replicate the progress of notifications", "change", change.KindOf(body), "error", err)
	}
	return err
}

// connectAlerting creates the component that feeds the notifier. It needs the membership manager from connectCluster.
func (n *Node) connectAlerting() {
	n.alerting = &alerting.Watcher{
		Notifier: n.notifier, State: n.State, Changed: n.Changed, Initial: n.journal.Initial, Dir: n.dir, Log: n.log,
		Publisher: n.publisher, Peers: n.peers, Vantage: n.vantage, Leaders: n.leaders, Grace: time.Duration(n.cfg.Cluster.Grace),
		Leader: n.notifyingMember, IsRemoved: n.members.IsRemoved, Cluster: n.BriefCluster, Logs: n.requests.Logs, Clock: n.clock,
		Certificates: n.Certificates, ProberStalled: func() bool { return n.stalls().Prober != nil },
	}
}

// registerNotifierHandlers registers the calls by which other nodes reach the leader's notifier.
func (n *Node) registerNotifierHandlers() {
	n.port.Handle("notified", func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(n.notifier.Status()) })
	n.port.Handle("problems", func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(n.notifier.OpenProblems()) })
	n.port.Handle("relay-notice", n.alerting.ServeRelay)
	n.port.Handle("notify", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		var name string
		if err := json.Unmarshal(body, &name); err != nil {
			return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
		}
		d, err := n.notifier.Test(ctx, name)
		if err != nil {
			return nil, err
		}
		return json.Marshal(d)
	})
}

// notifyingMember returns the member that delivers notifications, which is the leader, and whether that is this node.
func (n *Node) notifyingMember() (m policy.Member, self bool, err error) {
	store := n.members.RaftStore()
	if store == nil {
		return m, false, apierr.Errorf(apierr.Unavailable, "this node cannot reach a leader: %s", n.members.Problem())
	}
	m, ok := n.State().Members.Get(store.Status().Leader)
	if !ok {
		return m, false, apierr.Errorf(apierr.Unavailable, "there is no leader, so receivers are told only of that")
	}
	return m, m.ID == n.id.Get(), nil
}

// Notifications returns the delivery status of each receiver, as the leader knows it.
func (n *Node) Notifications(ctx context.Context) (out notification.Notifications, err error) {
	m, self, err := n.notifyingMember()
	if err != nil || self {
		return n.notifier.Status(), err
	}
	err = n.peers.Call(ctx, m.Cluster, "notified", struct{}{}, &out)
	return out, err
}

// TestNotification has the leader send a test notification to a receiver.
func (n *Node) TestNotification(ctx context.Context, name string) (d notification.Delivery, err error) {
	if !n.State().Receivers.Has(name) {
		return d, apierr.Errorf(apierr.NotFound, "there is no notification %q", name)
	}

	m, self, err := n.notifyingMember()
	if err != nil {
		return d, err
	}
	if self {
		return n.notifier.Test(ctx, name)
	}

	err = n.peers.Call(ctx, m.Cluster, "notify", name, &d)
	return d, err
}
