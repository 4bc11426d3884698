// Package change defines every write to a policy.State as a type, applies those writes, and encodes changes and states
// for the Raft log, the journal and backups.
//
// Start with [Change] in change.go, the table of kinds in kinds.go, and [Apply] in apply.go. Most other files hold one
// family of changes, each with an apply method. DESIGN.md explains the audit log, rollbacks, drafts and stored text, and
// how to add a change.
//
// Apply is pure: the same state, index and change give the same result on every node and in every replay. It must not
// use a clock (changes carry the leader's time), randomness, files, geographic data or Raft.
package change
