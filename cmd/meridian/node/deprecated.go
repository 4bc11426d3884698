package node

import "github.com/meridian-gtm/meridian/policy/assess"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [GracefulRestart].
type Succession = GracefulRestart

// Deprecated: Use [RecoveryPeer].
type Relative = RecoveryPeer

// ZonesOnOneNode returns, by node, the zones whose NS records lead only to that one of several nodes.
//
// Deprecated: Use [assess.NameserversOf].
func (n *Node) ZonesOnOneNode() map[string][]string {
	return assess.NameserversOf(n.State()).ZonesOnOneNode()
}
