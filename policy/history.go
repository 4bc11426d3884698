package policy

import "time"

// HistoryQuery requests an endpoint's health history for a period.
type HistoryQuery struct {
	Endpoint string
	From, To time.Time
	Step     Duration // minimum resolution; 0 for the finest that fits in 1000 points
}

// The retention, resolution and size limit of health history.
const (
	HistorySpan   = Duration(90 * 24 * time.Hour)
	HistoryFinest = Duration(10 * time.Second)
	MaxChanges    = 1000 // verdict changes in one CheckHistory
)

// EndpointHistory is an endpoint's health history, merged from all nodes.
type EndpointHistory struct {
	Endpoint string         `json:"endpoint"`
	From     time.Time      `json:"from"`
	To       time.Time      `json:"to"`
	Step     Duration       `json:"step"`
	Checks   []CheckHistory `json:"checks"`
	Missing  []string       `json:"missing"` // labels of nodes that could not be reached
}

// CheckHistory is the history of one check. Steps without data are left out.
type CheckHistory struct {
	Check    string           `json:"check"`
	Monitor  string           `json:"monitor"`
	Timeline []TimelinePoint  `json:"timeline"` // of the verdict, oldest first
	Vantages []VantageHistory `json:"vantages"` // the vantages that probed it, sorted by label
	Changes  []VerdictEdge    `json:"changes"`  // newest first
}

// TimelinePoint summarizes a verdict over one step of a history.
type TimelinePoint struct {
	At     time.Time `json:"at"`     // when the step began
	Status Status    `json:"status"` // the worst during the step
	Down   float64   `json:"down"`   // fraction of the step during which it was down
}

// VantageHistory holds one vantage's measurements of a check over time.
type VantageHistory struct {
	Vantage string         `json:"vantage"`
	Points  []VantagePoint `json:"points"` // oldest first
}

// VantagePoint summarizes one vantage's samples over one step of a history.
type VantagePoint struct {
	At      time.Time `json:"at"`
	Latency Duration  `json:"latency,omitempty"` // mean of the successful probes; 0 if there were none
	Max     Duration  `json:"max,omitempty"`
	Loss    float64   `json:"loss"` // fraction of probes that failed
}

// HistoryPoint is one node's record of a step. It combines a TimelinePoint (if Judged) and a VantagePoint (if Probed).
type HistoryPoint struct {
	At      time.Time `json:"at"`
	Judged  bool      `json:"judged,omitempty"`
	Status  Status    `json:"status"`
	Down    float64   `json:"down,omitempty"`
	Probed  bool      `json:"probed,omitempty"`
	Latency Duration  `json:"latency,omitempty"`
	Max     Duration  `json:"max,omitempty"`
	Loss    float64   `json:"loss,omitempty"`
}
