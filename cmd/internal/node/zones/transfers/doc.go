// Package transfers connects zone transfers to the cluster: to secondaries, and from primaries. The protocols
// themselves are in dnsserver/xfrout and secondary. Start with [Outgoing] and [Incoming].
//
// A failover reaches a secondary in three steps. The leader raises the serials of the affected zones, in a log entry
// that it writes at most every 200 ms. A NOTIFY then goes out, at a rate of up to 500 zones a second for each
// secondary, and at most once a second for each zone. Finally the secondary transfers and loads the change. Package
// edition decides which records a serial stands for.
//
// After a recovery, or a restore into another cluster, secondaries may be ahead of the state, so serials leap forward
// (see [edition.LeapSerial]).
//
// A signature has over half of its lifetime left when it is made, and the leader looks for transferred ones to renew
// every fourteenth of that lifetime. A secondary that is cut off therefore stays valid for at least six fourteenths of it.
package transfers
