package webtest

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Node.AddEvent].
func (n *Node) Tell(ev notification.Event) { n.AddEvent(ev) }

// Deprecated: Use [Node.DropEvents].
func (n *Node) Forget(events uint64) { n.DropEvents(events) }

// Deprecated: Use [Node.SetVerdict].
func (n *Node) Verdict(check string, status policy.Status) { n.SetVerdict(check, status) }

// Deprecated: Use [Node.AddToken].
func (n *Node) Grant(id, token, role string) { n.AddToken(id, token, role) }

// Deprecated: Use [Node.RecordVerdicts].
func (n *Node) Record(edges ...policy.Edge) { n.RecordVerdicts(edges...) }

// Deprecated: Use [Node.HoldVerdict].
func (n *Node) Hold(check, waits string, rivals ...string) { n.HoldVerdict(check, waits, rivals...) }

// Deprecated: Use [Node.Apply].
func (n *Node) Do(c change.Change) (policy.Outcome, error) { return n.Apply(c) }

// Deprecated: Use [Node.FailWrites].
func (n *Node) Outage(err error) { n.FailWrites(err) }

// Deprecated: Use [Node.SetUnreachable].
func (n *Node) CutOff(node string, cut bool) { n.SetUnreachable(node, cut) }

// Deprecated: Use [Node.SetOlderVersion].
func (n *Node) Earlier(older bool, labels ...string) { n.SetOlderVersion(older, labels...) }

// Deprecated: Use [Node.SetState].
func (n *Node) Return(s *policy.State) { n.SetState(s) }

// Deprecated: Use [Node.SetTime].
func (n *Node) At(now time.Time) { n.SetTime(now) }
