// Package traffic measures what clients do: query rates and samples ([Queries]), the census of client networks and the
// peak loads ([Demand]), and the round-trip times that clients report ([BeaconAggregator]). The measurements stay on
// their node and are merged on request; only coarse weights and latencies are committed. Queries never wait for it.
//
// The census keeps a week of counts by the hour: a sample of the queries, without Meridian's own test queries, and the
// requests in access logs. Weights use the last two hours, and older counts only for a service that had little traffic
// in those. The census has a fixed size, so in a flood from random networks the busy networks keep exact counts and the
// quiet ones are sampled. It is saved every ten minutes, and when the node stops.
//
// While a safety rule needs weights, the leader commits a rounded copy of them. It updates the copy within seconds of a
// change to the configuration, and checks it every minute. The copy has at most [policy.MaxClientWeights] entries. The
// busiest services come first, and those that do not fit are weighted by population.
package traffic
