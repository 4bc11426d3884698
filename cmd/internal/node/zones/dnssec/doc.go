// Package dnssec drives key rollovers on the leader, and keeps each node's signing clock. It collects the facts on
// which policy/zones/rollover decides, and does not sign answers. Start with [Service.RunRollovers].
package dnssec
