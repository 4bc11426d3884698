// Package membership makes a node a member of its cluster and keeps it one. It bootstraps, joins, catches up, rejoins
// after damage, admits and removes others, and rebuilds a cluster that has lost its majority. It runs the Raft store,
// and knows nothing of DNS, probes or the API. Start with [Manager.Run].
package membership
