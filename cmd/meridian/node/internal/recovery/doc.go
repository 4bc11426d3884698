// Package recovery rebuilds a one-node cluster from a stopped node's data, after the majority has been lost. It runs
// offline, and does not know the running node's components. Start with [New].
package recovery
