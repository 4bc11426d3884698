// Package leader runs the leader's basic duties: verdicts, expiry, absent agents, canaries and the feature level. Other
// duties propose changes through its [Term]. It does not know Raft's implementation. Start with [Duties].
package leader
