package policy

import "time"

// Event is an entry in a node's stream of events, which API clients can watch.
type Event struct {
	Seq    uint64    `json:"seq"`  // increases on each node; not comparable between nodes
	Type   string    `json:"type"` // "verdict", "primary", "control", "signal", "config", "zone", "hostname", "window", "member", "leader", "published", "island", "drill"
	At     time.Time `json:"at"`   // the node's wall clock, for display
	Node   string    `json:"node"` // the node that emits it
	Index  uint64    `json:"index,omitempty"`
	Object string    `json:"object,omitempty"` // "endpoint/web/a", "control/c17", "zone/example.com"
	Text   string    `json:"text"`             // one line for a person
	Data   any       `json:"data,omitempty"`   // the object itself
}

// Publication records when a node started to serve a change.
type Publication struct {
	Node         string    `json:"node"`
	ID           string    `json:"id"`
	Reachable    bool      `json:"reachable"`
	PublishedAt  time.Time `json:"publishedAt,omitzero"`  // when the last DNS worker left the older view, by the node's wall clock
	JournalledAt time.Time `json:"journalledAt,omitzero"` // when the change was on disk in the node's journal
	Error        string    `json:"error,omitempty"`       // why the node has not published it
}

// Done reports whether the node has published and journalled the change.
func (p Publication) Done() bool { return !p.PublishedAt.IsZero() && !p.JournalledAt.IsZero() }
