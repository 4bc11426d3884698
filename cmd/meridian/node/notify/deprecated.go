package notify

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Notifier.ObserveState].
func (n *Notifier) Saw(old, next *policy.State) { n.ObserveState(old, next) }

// Deprecated: Use [Notifier.SetMemberLost].
func (n *Notifier) Lost(node string, lost, leads bool, silent time.Duration, spare func() policy.Spare) {
	n.SetMemberLost(node, lost, leads, silent, spare)
}

// Deprecated: Use [Notifier.LeaderChanged].
func (n *Notifier) Leads(before string, term uint64) { n.LeaderChanged(before, term) }

// Deprecated: Use [Notifier.Status].
func (n *Notifier) Standing() notification.Notifications { return n.Status() }

// Deprecated: Use [Notifier.CallOnce].
func (n *Notifier) Once(ctx context.Context, call notification.WebhookCall) (code int, err error) {
	return n.CallOnce(ctx, call)
}

// Deprecated: Use [Notifier.RunDelivery].
func (n *Notifier) Lead(ctx context.Context, changed func() <-chan struct{}) {
	n.RunDelivery(ctx, changed)
}
