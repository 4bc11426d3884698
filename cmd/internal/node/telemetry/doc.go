// Package telemetry groups what a node emits for tools to read: Prometheus metrics (metrics), samples of queries
// (dnstap), the event stream (events), and the wording of the alarms in the cluster's status (alarms). Pages for
// people are in the group alerts.
//
// Of the node's groups, it may import only base.
package telemetry
