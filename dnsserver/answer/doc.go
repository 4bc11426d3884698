// Package answer implements the logic of an authoritative name server: it computes a response from a [View], a query
// packet and the query's source. It must not use sockets, locks, clocks or logs, and does not allocate. Only creating a
// new signature allocates and locks; DESIGN.md describes signed zones. Start reading at [Responder.Respond] in
// respond.go, then resolve.go.
//
// It follows RFC 1034 section 4.3.2 as updated by RFC 2308, 4592, 6672, 6891, 7871, 7873, 8482 and 9471. Responses are
// minimal: an answer, the SOA record of a negative answer, or a referral with its glue. Only SVCB and HTTPS answers
// include their targets' records, as far as they fit (RFC 9460 section 4.1). Where the RFCs leave a choice:
//   - A name outside all zones is REFUSED. Extended error 20 is added over TCP, or if the response stays no larger than
//     the query.
//   - ANY is answered with one RRset (RFC 8482 section 4.1), over UDP and TCP.
//   - A CNAME chain is followed through all zones of the view, for at most 16 links. A chain that loops or is too long
//     is returned as far as it got, with NOERROR. A chain that leads to a delegation ends with the referral, if that
//     fits. A DNAME that points below itself yields one link.
//   - Classes other than IN, including ANY, are REFUSED, except for the configured texts of class CH. AXFR and IXFR are
//     REFUSED unless the server hands them off. OPT, TSIG, TKEY, NXNAME and other types that cannot be data get
//     FORMERR; MAILA and MAILB get NOTIMP.
//   - RD and DO are copied from the query; CD, AD and the reserved bits are not.
//   - A query with a cookie (package cookie) gets its answer and a valid cookie, even if its own was invalid. Over UDP,
//     a response to a client without a valid cookie is amplified once it reaches Options.Amplification times the
//     query's size, and the server limits those. Errors to such a client are never larger than its query, even if that
//     drops the cookie.
//   - Health never changes an RCODE.
package answer
