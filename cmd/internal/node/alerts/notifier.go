package alerts

import (
	"context"
	"crypto/x509"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/notify"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/reload"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes"
)

// replicateTimeout limits how long a page waits for its record to be replicated.
const replicateTimeout = 5 * time.Second

// NotifierDeps holds what [NewNotifier] needs from the node.
type NotifierDeps struct {
	Config   nodeconfig.Config
	Actor    string // of the changes that record deliveries
	State    func() *policy.State
	Propose  func(context.Context, change.Change) (policy.Outcome, error)
	Secret   func(name string) (string, error)
	Yield    func(context.Context) // waits until more urgent work is done
	APICert  *reload.Certificate   // names the host in links to the UI; nil without TLS
	Watcher  func() *Watcher       // returns the notifier's Watcher, which is created after it
	Log      *slog.Logger
	Registry prometheus.Registerer

	OriginAnswers func() bool // as in notify.Config
}

// NewNotifier returns a node's notifier, which records its deliveries in the cluster's state.
func NewNotifier(d NotifierDeps) *notify.Notifier {
	allow := slices.Concat(d.Config.Probing.Allow, d.Config.Notifications.Allow)
	guard := probes.Guard{Allow: allow, Own: nodeconfig.OwnPorts(d.Config), Setting: "notifications.allow"}

	failures := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "meridian_webhook_failures_total",
		Help: "Failed attempts to send a notification, or to call a drill's or switchover's webhook.",
	})
	d.Registry.MustRegister(failures)

	return notify.New(notify.Config{
		Node: d.Config.Node, State: d.State, Secret: d.Secret, Log: d.Log, Allow: allow, Check: guard.Check,
		Failed: failures.Inc, Yield: d.Yield, Proxy: d.Config.Proxy, Link: d.pageLink, OriginAnswers: d.OriginAnswers,
		Compile:          func(s *policy.State) (*snapshot.Snapshot, error) { return d.Watcher().Compile(s) },
		VoterLacksLeader: func() bool { return d.Watcher().VoterLacksLeader() },
		Relay: func(ctx context.Context, req notify.RelayRequest) (notify.RelayReply, error) {
			return d.Watcher().Relay(ctx, req)
		},
		Note: func(ctx context.Context, delivered map[string]uint64) error {
			return d.replicate(ctx, change.PutNotified{Upto: delivered})
		},
		Incidents: func(ctx context.Context, receiver string, keys []string) error {
			return d.replicate(ctx, change.PutIncidents{Receiver: receiver, Keys: keys})
		},
		Failing: func(ctx context.Context, receiver, why string) error {
			return d.replicate(ctx, change.PutReceiverFailure{Receiver: receiver, Error: why})
		},
	})
}

// pageLink returns the link from a page to this node's UI, or "".
func (d *NotifierDeps) pageLink(page notification.Notice) string {
	var cert *x509.Certificate
	if d.APICert != nil && d.APICert.Current() != nil {
		cert = d.APICert.Current().Leaf
	}
	return Link(nodeconfig.UIOrigin(&d.Config, cert), page)
}

// replicate commits a change about deliveries, unless the cluster's feature level is too low for it.
func (d *NotifierDeps) replicate(ctx context.Context, body change.Body) error {
	if err := change.CheckFeatureLevel(d.State(), body); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()

	_, err := d.Propose(ctx, change.Change{Actor: d.Actor, Body: body})
	if err != nil {
		d.Log.Debug("could not replicate the progress of notifications", "change", change.KindOf(body), "error", err)
	}
	return err
}
