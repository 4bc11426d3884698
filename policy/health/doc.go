// Package health holds the rules that turn probe results into verdicts. They are pure functions over values, with no
// clock, goroutine, network or randomness.
//
// There are two stages. A [Track] turns one vantage's samples of one check into an opinion, using the monitor's rise
// and fall. [Judge] turns the opinions of all assigned vantages into the cluster's verdict by quorum. [Step] does so
// for every check and returns only the edges: the verdicts that differ from those in the state. Start reading at
// rise_fall.go, then judge_checks.go.
//
// A [FailureMeter] forms a vantage's opinion of the share of probes that fail, and Step judges those opinions too.
//
// Every node runs the same Step on the same inputs. The leader's edges go through Raft. A node without a leader applies
// its edges only locally (island mode).
//
// DESIGN.md explains the rules, and what to do when you change one.
package health
