// Package agent runs a member that only probes, and serves its assignment on the nodes' side. An agent has no state,
// cluster key or DNS server. Start with [Agent.Run].
package agent
