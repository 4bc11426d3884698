package notify

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/wording"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Notifier.ObserveState].
func (n *Notifier) Saw(old, next *policy.State) { n.ObserveState(old, next) }

// SetMemberLost records that a member has become unreachable or reachable again, and adds a notice if this node leads.
//
// Deprecated: Pass the lost members to [Notifier.ObserveProblems], which ends those that it is not given.
func (n *Notifier) SetMemberLost(node string, lost, isLeader bool, silent time.Duration, tolerance func() policy.FailureTolerance) {
	s := n.cfg.State()
	var found *watched
	if lost {
		found = Problems{Lost: map[string]time.Duration{node: silent}, Spare: tolerance()}.byCause(s, nil)[memberKey+node]
	}

	n.mu.Lock()
	defer n.mu.Unlock()

	var v notification.Notice
	switch open := n.watched[memberKey+node]; {
	case lost == (open != nil), s.Receivers.Len() == 0:
		return
	case lost:
		v = found.announce(s, time.Unix(0, s.Clock))
		n.watched[v.Key] = found
	default:
		v = open.recovery(s, time.Now())
		delete(n.watched, v.Key)
	}

	if isLeader {
		n.appendLocked([]notification.Notice{v})
	}
}

// Deprecated: Use [Notifier.ObserveProblems].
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

// Deprecated: Use [wording.ControlEnd].
func DescribeControlEnd(s *policy.State, c policy.Control) (text string, ok bool) {
	return wording.ControlEnd(s, c)
}

// Deprecated: Use [Notifier.CallUntilDone].
func (n *Notifier) Call(ctx context.Context, call notification.WebhookCall) (code int, err error) {
	return n.CallUntilDone(ctx, call, func(int, error) {})
}
