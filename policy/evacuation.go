package policy

// MaxReports is how many evacuation reports are kept, and MaxReport the size limit of one in bytes.
const (
	MaxReports = 500
	MaxReport  = 64 << 10
)

// EvacuationReport summarizes a finished drill or a real failover.
type EvacuationReport struct {
	ID      string   `json:"id"`              // "d17" for a drill, "f17" for a failover, "p17" for a promotion
	Kind    string   `json:"kind"`            // "drill" or "failover"
	Title   string   `json:"title"`           // one line
	Drill   string   `json:"drill,omitempty"` // ID of the run
	Plan    string   `json:"plan,omitempty"`
	Targets []string `json:"targets"` // the targets that were evacuated or failed
	Result  string   `json:"result"`  // a drill's final phase; "recovered" or "ended" for a failover
	Code    string   `json:"code,omitempty"`
	Problem string   `json:"problem,omitempty"`
	Actor   string   `json:"actor,omitempty"`
	Reason  string   `json:"reason,omitempty"`

	At      EvacuationTimes `json:"at"`
	RTO     Duration        `json:"rto,omitempty"`      // the objective
	Reached Duration        `json:"achieved,omitempty"` // time from the start to the last answer with the targets; 0 if none was seen
	Met     *bool           `json:"met,omitempty"`      // whether Reached is within RTO
	// WithoutPrimary is the longest time for which an affected database had no writable primary.
	WithoutPrimary Duration `json:"withoutPrimary,omitempty"`

	Nodes    []EvacuationNode    `json:"nodes,omitempty"`
	Missing  []string            `json:"missing,omitempty"` // nodes that did not confirm the removal; with any, the times Published and Closed are unknown
	Residual *EvacuationResidual `json:"residual,omitempty"`
	Checks   []DrillCheck        `json:"checks,omitempty"` // results of preflight and the safety rules
	Steps    []DrillStepRun      `json:"steps,omitempty"`
	Timeline []DrillNote         `json:"timeline,omitempty"`
	Cut      bool                `json:"cut,omitempty"` // details were dropped to fit the size limit
}

// EvacuationTimes holds the milestones of an evacuation by the state clock. Unknown times are 0.
type EvacuationTimes struct {
	First     int64 `json:"first,omitempty"`     // the first vantage reported it down
	Decided   int64 `json:"decided,omitempty"`   // the verdict, or the step of the drill
	Committed int64 `json:"committed,omitempty"` // the change was committed in Raft
	Published int64 `json:"published,omitempty"` // the last reachable node published it
	Closed    int64 `json:"closed,omitempty"`    // the TTL window closed
	Restored  int64 `json:"restored,omitempty"`  // the change was undone, or the verdict became up
	Recovered int64 `json:"recovered,omitempty"` // the restoration was published everywhere, and its TTL window closed
	Ended     int64 `json:"ended,omitempty"`
}

// EvacuationNode is one node's part in an evacuation, as reported by that node.
type EvacuationNode struct {
	Node      string `json:"node"`
	Reachable bool   `json:"reachable"`
	Published int64  `json:"published,omitempty"`
	MaxTTL    uint32 `json:"maxTTL,omitempty"`
	Closes    int64  `json:"closes,omitempty"`
	LastNamed int64  `json:"lastNamed,omitempty"` // time of its last answer with the targets
	Asked     int    `json:"asked,omitempty"`     // test queries that nodes sent to it meanwhile
	Answered  int    `json:"answered,omitempty"`  // test queries that it answered
	LastSeen  int64  `json:"lastSeen,omitempty"`  // time of the last answer with the targets to a test query
}

// EvacuationResidual counts the clients that still reached the evacuated targets between the end of the TTL window and
// the restoration, according to submitted observations.
type EvacuationResidual struct {
	Clients int        `json:"clients"` // distinct prefixes
	Count   int        `json:"count"`   // observations
	Top     []Residual `json:"top,omitempty"`
	// Measured is true if logs covered the period, so that no clients means no traffic. It needs FeatureFailover.
	Measured bool `json:"measured,omitempty"`
}
