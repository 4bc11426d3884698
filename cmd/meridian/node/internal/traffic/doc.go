// Package traffic measures what clients do: query rates and samples ([Queries]), the census of client networks and the
// peak loads ([Demand]), and the round-trip times that clients report ([BeaconAggregator]). The measurements stay on
// their node and are merged on request; only coarse weights and latencies are committed. Queries never wait for it.
package traffic
