// Package leader runs the leader's duties: verdicts, expiry, absent agents, canaries, shedding, database switchovers,
// the cookie key and the feature level. Duties in other packages propose changes through its [Term]. It does not know
// Raft's implementation. Start with [Duties].
package leader
