package node

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [GracefulRestart].
type Succession = GracefulRestart

// Deprecated: Use [RecoveryPeer].
type Relative = RecoveryPeer
