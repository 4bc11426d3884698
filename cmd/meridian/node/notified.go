package node

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/notify"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/probes"
)

// memberLostAfter is how long a member must be silent before it is reported as lost.
const memberLostAfter = 10 * time.Second

func (n *Node) newNotifier() *notify.Notifier {
	allow := slices.Concat(n.cfg.Probing.Allow, n.cfg.Notifications.Allow)
	failures := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "meridian_webhook_failures_total", Help: "Failed attempts to send a notification, or to call a drill's or switchover's webhook.",
	})
	n.registry.MustRegister(failures)
	return notify.New(notify.Config{
		Failed: failures.Inc,
		Node:   n.cfg.Node, State: n.State, Secret: n.secret, Log: n.log, Allow: allow, Check: probes.Guard{Allow: allow, Own: ownPorts(n.cfg)}.Check,
		Note: func(ctx context.Context, upto map[string]uint64) error {
			_, err := n.Propose(ctx, change.Change{Actor: "node/" + n.cfg.Node, Body: change.PutNotified{Upto: upto}})
			return err
		},
		Incidents: func(ctx context.Context, receiver string, keys []string) error {
			body := change.PutIncidents{Receiver: receiver, Keys: keys}
			if err := change.Admit(n.State(), body); err != nil {
				return err // while there are nodes of an older version
			}
			_, err := n.Propose(ctx, change.Change{Actor: "node/" + n.cfg.Node, Body: body})
			return err
		},
	})
}

// reportLostMembers tells the notifier which members have gone silent. It does nothing without a leader; the next leader
// checks again.
func (n *Node) reportLostMembers(s *policy.State) {
	if s.Receivers.Len() == 0 || n.leaders.leaderless() > 0 {
		return
	}
	leads := n.leaders.leaderID() == n.id.get()
	for id, age := range n.vantage.reports.ages() {
		if m, ok := s.Members.Get(id); ok && id != n.id.get() {
			n.notifier.Lost(m.Node, time.Duration(age) > memberLostAfter, leads, time.Duration(age), func() policy.Spare { return *n.vantage.failureTolerance(n.vantage.freshMembers()) })
		}
	}
}

// registerNotifierHandlers registers the calls by which other nodes reach the leader's notifier.
func (n *Node) registerNotifierHandlers() {
	n.port.Handle("notified", func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(n.notifier.Standing()) })
	n.port.Handle("notify", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		var name string
		if err := json.Unmarshal(body, &name); err != nil {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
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
	store := n.members.raftStore()
	if store == nil {
		return m, false, policy.Errorf(policy.Unavailable, "this node cannot reach a leader: %s", n.members.problem())
	}
	m, ok := n.State().Members.Get(store.Status().Leader)
	if !ok {
		return m, false, policy.Errorf(policy.Unavailable, "there is no leader, so notifications are not being sent")
	}
	return m, m.ID == n.id.get(), nil
}

// Notifications returns the delivery status of each receiver, as the leader knows it.
func (n *Node) Notifications(ctx context.Context) (out policy.Notifications, err error) {
	m, self, err := n.notifyingMember()
	if err != nil || self {
		return n.notifier.Standing(), err
	}
	err = n.peers.call(ctx, m.Cluster, "notified", struct{}{}, &out)
	return out, err
}

// TestNotification has the leader send a test notification to a receiver.
func (n *Node) TestNotification(ctx context.Context, name string) (d policy.Delivery, err error) {
	if !n.State().Receivers.Has(name) {
		return d, policy.Errorf(policy.NotFound, "there is no notification %q", name)
	}
	m, self, err := n.notifyingMember()
	if err != nil {
		return d, err
	}
	if self {
		return n.notifier.Test(ctx, name)
	}
	err = n.peers.call(ctx, m.Cluster, "notify", name, &d)
	return d, err
}
