// Package secondary keeps zones and catalogs (RFC 9432) up to date with their primaries. Only the leader runs it.
//
// Start reading at [Fetcher], which decides which zones are due. A refresh asks each primary for its serial, and reads
// an AXFR (RFC 5936) or IXFR (RFC 1995) into memory. Only a complete, authenticated and valid zone goes into the log,
// as change.Fetch steps. Timers follow from the state, so a new leader continues where the last one stopped.
//
// The package reaches its node only through the Fetcher's fields. It knows nothing of Raft, and answers no queries.
package secondary
