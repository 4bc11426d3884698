// Package rollover implements the life cycle of a DNSSEC zone: signing, key and algorithm rollovers (RFC 6781 and 7583),
// sharing the zone with another signer (RFC 8901), and unsigning.
//
// Each of these is a list of steps. A step changes what the keys do, and then waits for up to four things in turn:
//
//  1. Every node and secondary answers with the change.
//  2. Earlier answers have left resolvers' caches.
//  3. Every server of the parent has the right DS records, and earlier ones have left caches too.
//  4. The answers of every server that the parent delegates to would validate after the next step, and former servers
//     have left caches.
//
// Start with [Advance] and the table of steps in steps.go. The package must not use a clock, the network or randomness:
// the leader generates keys, queries servers and passes its findings to Advance. Functions take a Signing that they do
// not modify, and return its successor.
package rollover
