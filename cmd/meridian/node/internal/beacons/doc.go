// Package beacons aggregates the round-trip times that clients measure, and commits those that have changed. It does
// not know how latencies steer answers. Start with [Aggregator].
package beacons
