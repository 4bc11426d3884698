// Package rekey replaces the cluster's authority and the cluster key. [Duty] takes the leader's steps, [Keyring] gives
// each node the cluster keys that its state needs, and [Registrar] records what the members have done. Package trust
// replaces the members' own keys. DESIGN.md says why the holder of the old keys cannot follow.
package rekey
