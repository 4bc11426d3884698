// Package freshness measures for how long a node has been unable to confirm that it serves what the cluster has
// committed. Start with [Tracker].
package freshness
