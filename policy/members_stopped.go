package policy

import "time"

// A Stop records that a node is off, by an operator's word or its own. It lasts until the node is heard again.
type Stop struct {
	Node  string `json:"node"`
	Index uint64 `json:"index"` // log index of the latest statement

	// At least one of these is set. They are never modified, only replaced.
	Confirmed *StopConfirmation `json:"confirmed,omitempty"`
	Shutdown  *Shutdown         `json:"shutdown,omitempty"`
}

// A StopConfirmation is an operator's statement that a silent node is off.
type StopConfirmation struct {
	At     int64  `json:"at"` // state clock
	Actor  string `json:"actor"`
	Served uint64 `json:"served,omitempty"` // a log index that the node had published; 0 if none is known
}

// A Shutdown is a node's report of what it last served. It says nothing of later controls, because the node may start
// again out of the cluster's reach, and then serves what is on its disk.
type Shutdown struct {
	At int64 `json:"at,omitempty"` // state clock
	// Controls holds the node's part of the windows of the controls that had their full effect there, by ID.
	Controls map[string]ShutdownWindow `json:"controls,omitempty"`
	// InService holds four bytes of the hash of each endpoint and host that those controls left in service, sorted.
	InService []byte `json:"inService,omitempty"`
}

// A ShutdownWindow is a node's part of a TTL window, with times that are relative to [Shutdown.At].
type ShutdownWindow struct {
	Published time.Duration `json:"published"`
	Closes    time.Duration `json:"closes"`
	MaxTTL    uint32        `json:"maxTTL"`
	// TrafficLeft is true if every log and load showed that the traffic was below the drain's threshold.
	TrafficLeft bool `json:"trafficLeft,omitempty"`
}
