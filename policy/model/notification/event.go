package notification

import "time"

// Event is an entry in a node's stream of events, which API clients can watch. `make docs` copies this list of its
// types into the manual:
//
//   - verdict: An endpoint's health has changed. The event includes the votes.
//   - address: One of an endpoint's [addresses](/docs/traffic/health#several-addresses) has gone down or come back.
//   - requests: An endpoint has begun or ceased to [fail most of its requests](/docs/traffic/health#errors-that-probes-cannot-see),
//     or a [sidecar](/docs/traffic/sidecar) or access log has appeared, changed its jobs or fallen silent.
//   - primary: A database's primary has changed.
//   - control: A drain or other control has started, moved to its next step, or ended.
//   - window: A [TTL window](/docs/traffic/drain#the-ttl-window) has started or ended.
//   - drill: A drill has made progress.
//   - signal: A [signal](/docs/traffic/monitors#signals) has changed, was not sent in time, or is being sent again.
//   - shedding: [Shedding](/docs/traffic/capacity#shedding) has started, stopped or passed a multiple of 10%, cannot move
//     enough clients, or gets no more load reports.
//   - hostname: A hostname that Meridian resolves for a pool has new addresses, or failed to resolve.
//   - config: The configuration has a new revision.
//   - zone: A zone has a new revision or was deleted, or a secondary zone has a problem.
//   - dnssec: A signed zone has changed its state or step, or needs an operator.
//   - member: The cluster's membership has changed.
//   - leader: The cluster's leadership has changed.
//   - island: The node has made a decision on health by itself, in [island mode](/docs/traffic/health#island-mode).
//   - gap: Events were lost because of an overflow or a restart. Fetch the current state again.
type Event struct {
	Seq    uint64    `json:"seq"`  // increases on each node; not comparable between nodes
	Type   string    `json:"type"` // one of those above
	At     time.Time `json:"at"`   // the node's wall clock, for display
	Node   string    `json:"node"` // the node that emits it
	Index  uint64    `json:"index,omitempty"`
	Object string    `json:"object,omitempty"` // "endpoint/web/a", "control/c17", "zone/example.com"
	Text   string    `json:"text"`             // one line for a person
	Data   any       `json:"data,omitempty"`   // the object itself
}
