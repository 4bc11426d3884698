// Package wire parses DNS queries and writes DNS responses (RFC 1035 section 4, RFC 6891) without allocating: a [Query]
// points into its packet, and a [Builder] appends to the caller's buffer.
//
// It knows the message format, and must know nothing about zones. Start reading at [Query.Parse] and [Builder.Start].
package wire
