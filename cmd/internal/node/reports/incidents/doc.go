// Package incidents keeps the history of what real failures did to clients. DESIGN.md follows one failure through it.
//
// Each node records what it sees as periods, and copies the periods of the other nodes. That needs no leader, and adds
// nothing to the Raft log. The periods of all nodes are merged by time, and grouped into incidents. Summaries,
// timelines, availability and failover reports are all computed from the result.
//
// For each moment, the history has the worst state that an up-to-date node saw. If no node was up to date, it has the
// worst state that any running node saw. A node observes the services once a second, or as rarely as every ten seconds
// while thousands of them change.
//
// If endpoints left the answers several times in one incident, the incident's report has the timings of the first
// failover, and its timeline shows the others. A second report follows if the failure returns, or an outage ends, after
// the first report was stored. Only the leader stores reports, so a failover in island mode is reported once there is
// a leader again.
package incidents
