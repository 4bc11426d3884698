// Package probes runs the health checks of one vantage.
//
// A [Prober] probes every check at a fixed interval with a random phase, and turns the samples into opinions by the
// rules of policy/health. [Prober.Report] returns all opinions, in a table whose size does not depend on their status.
// [References] decides when the vantage should abstain because its own network seems to be down. A [Guard] blocks
// addresses that service operators, who need not be node operators, must not be able to reach.
//
// A probe counts only if the node was able to make it. A lasting defect of the node withdraws its vote (defects.go). A
// shortage of CPU postpones or discards probes, and leaves opinions as they are (backlog.go and overload.go).
//
// The package knows nothing of Raft, the API or the DNS server, and does not count votes. The settings of probes and
// their defaults are in policy/model/monitor.
//
// Start reading at prober.go, schedule.go and sample.go. Each kind of probe is a function in kind_PROTOCOL.go, and
// an entry in [Kinds].
package probes
