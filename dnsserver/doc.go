// Package dnsserver serves DNS over UDP, TCP and TLS from an [answer.View].
//
// It owns the sockets and the path of a query, and must not know about Raft, probes or the API. [Listen] opens the
// sockets, the node publishes views, package answer computes the responses, and package wire encodes them. The query
// path takes no lock, blocks only on the socket, and over UDP allocates nothing. Start reading at [Server.Run] in
// server.go, then query_worker.go.
//
// UDP has a fixed number of workers, each with its own socket (SO_REUSEPORT), and never a goroutine per packet (S-07).
// On Linux a worker receives or sends up to 128 packets with one system call that bypasses Go's scheduler and poller.
// Only an idle worker blocks in a call that the scheduler sees.
//
// Each TCP or TLS connection has one goroutine (RFC 7766, RFC 7858). Clients are bounded by per-client and total
// connection limits, by an idle timeout that only a complete query resets, and by a deadline for each write. At the
// total limit, a long-idle connection is evicted (RFC 9210, S-06). Queries may be pipelined. They are answered in
// order, because every answer is computed in memory and none would be ready before its predecessor.
//
// [Server] replaces the dns.Server of miekg/dns, which starts a goroutine per packet and has no connection limit or
// write deadline. [wire.Query.Parse] replaces its MsgAcceptFunc: for every transport, it decides which packets are
// dropped, rejected by their header alone, or processed.
//
// Over UDP a client's address may be spoofed. Clients that prove their address with a DNS cookie (package cookie) or
// use TCP are not limited. Responses to other clients are limited in rate (package limit) and size (Config.RateLimit).
// A worker reads the clock and the cookie keys once per batch of queries.
//
// Dynamic updates, NOTIFY, transfers and TSIG-signed queries leave the query path: workers hand a bounded number of
// them to [Handlers].
//
// No failure inside Meridian closes a listener (I-07); only the cancellation of Run's context does.
package dnsserver
