// Package capacity predicts the load of regions and pools after clients move: when a region or provider is lost, a
// target is drained, or the configuration changes.
//
// Weights say which share of a target's clients goes where, and reported loads say how much that is. A load that was not
// reported is unknown, and so is every prediction that depends on it.
//
// Load that a drained or failed site still reports is on its way elsewhere, and is counted at its destination. Load
// follows a CNAME to another service of the cluster, and is unknown if several pools answer for that service.
// Predictions assume that shedding continues at its present share. If a loss leaves the shed clients nowhere to go,
// they count in the region that shed them.
//
// The package knows nothing of addresses or the clock. Its callers group clients into classes: package snapshot from
// the measured [Demand], and [Committed] from the state alone. Safety rules use the latter, so sums here must not
// depend on the order of a map, and a change to results needs a feature level. Start reading at model.go.
package capacity
