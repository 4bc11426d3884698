// Package transfers connects zone transfers to the cluster: to secondaries, and from primaries. The protocols
// themselves are in dnsserver/xfrout and secondary. Start with [Outgoing] and [Incoming].
package transfers
