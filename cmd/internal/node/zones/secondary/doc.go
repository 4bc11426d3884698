// Package secondary keeps zones and catalogs (RFC 9432) up to date with their primaries. Only the leader runs it.
//
// Start reading at [Fetcher], which decides which zones are due. A refresh asks each primary for its serial, and reads
// an AXFR (RFC 5936) or IXFR (RFC 1995) into memory. Only a complete, authenticated and valid zone goes into the log,
// as change.Fetch steps. Timers follow from the state, so a new leader continues where the last one stopped.
//
// A zone is due after a NOTIFY, after its SOA's refresh interval, and under a new leader. Retries start after a second,
// and slow down to the SOA's retry interval. An expired zone is transferred in full, whatever the primary's serial. So
// is a catalog member whose ID changes.
//
// The package reaches its node only through the Fetcher's fields. It knows nothing of Raft, and answers no queries.
package secondary
