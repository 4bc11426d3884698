// Package tail measures how traffic leaves a drained target, from request counts and reported loads. A [Series] holds
// the data of one source, [Measure] turns some series into a [Curve] with a [Row] for each, and [Judge] decides from the
// rows whether the target can be powered off.
//
// A row compares the current rate with the usual one, which is the average of the minute before the endpoint was taken
// out. If the usual rate is unknown, traffic counts as gone only after 30 seconds without a request, or when the load
// is zero.
//
// The current rate is the latest load, or the rate of requests over at least the last 5 seconds. For a quiet server
// that period grows to as much as two minutes, so that a pause does not look like the end of the traffic. A client that
// pauses for longer is missed. A low rate of requests counts only if the log's heartbeats cover the whole period.
//
// The curve and its milestones decide nothing. They keep their fine steps after a single interruption of steady traffic.
//
// If the log comes with a [Proof], the period must also end before a request that is known to have been sent and logged,
// and all lines that have arrived since then count. So a log that lags makes the verdict later, and not wrong.
//
// A log is stale after three of its reporting intervals or 10 seconds, whichever is longer, and a load is stale once it
// expires. No report stays fresh for more than [MaxSilence].
//
// The load of a region or pool is used only if all of it is drained. Such a load can hide a little-used endpoint whose
// traffic has stayed. Sources are known only by name, so two senders that use the same name cannot be told apart.
package tail
