// Package cluster groups what keeps the members together: joining, leaving and recovery (membership, losses), keys
// (trust, rekey), old releases (versions), edges (edge), stopped nodes (stops), broken links (split, pathmtu), the
// limit on the state's memory (admission), and the leader's duties, such as committing verdicts (leader).
//
// Of the node's groups, it may import base, telemetry, local and health.
package cluster
