// Package zones groups the node's work with other DNS servers: zone transfers (transfers, secondary), dynamic updates
// (update), key rollovers (dnssec), and the checks of delegations and of the nodes' own DNS addresses (delegation,
// dnsreach).
//
// Of the node's groups, it may import serving and what that may import.
package zones
