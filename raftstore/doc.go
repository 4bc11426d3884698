// Package raftstore replicates the [policy.State] with Raft. It is the only package that imports hashicorp/raft, and
// must not know about DNS, probes or the API.
//
// A [Store] runs one Raft node. [Store.Propose] takes a change from any node to the leader, and returns its outcome.
// [Store.State] returns this node's newest state, [Store.Watch] and [Store.Wait] report newer ones, and [Store.RunAsLeader]
// runs the leader's duties. Start reading at [Store.Run] in store.go, then propose.go and fsm.go.
//
// Raft panics when its disk fails, and a leader whose disk hangs stays leader. Neither may affect the DNS server in the
// same process. A diskGuard therefore wraps Raft's stores, a watchdog checks that the leader can commit, and Run closes
// and reopens Raft while State stays available.
package raftstore
