package policy

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// DrillGrace is how long past a drill's deadline a node keeps applying the drill's effects if it has not learned that
// the drill ended.
const DrillGrace = units.Duration(5 * time.Second)

// The phases of a drill, in order. DrillDone and those after it are final.
const (
	DrillApproval   = "waiting-approval"
	DrillPreflight  = "preflight"
	DrillLowering   = "lowering"
	DrillDraining   = "draining"
	DrillWindow     = "window"
	DrillHolding    = "holding"
	DrillRunning    = "running" // in a step that has no phase of its own
	DrillPaused     = "paused"  // a real run waits for an operator; from feature.Failovers
	DrillRestoring  = "restoring"
	DrillRecovering = "recovering"
	DrillDone       = "done"
	DrillAborted    = "aborted"
	DrillFailed     = "failed"
	DrillSkipped    = "skipped"
	DrillExpired    = "expired"
)

// DrillEnds lists the final phases of a drill.
var DrillEnds = []string{DrillDone, DrillAborted, DrillFailed, DrillSkipped, DrillExpired}

// Drill is one run of a drill plan.
type Drill struct {
	ID        string          `json:"id"`   // "d17"
	Plan      DrillPlan       `json:"plan"` // a copy from when the run was created
	Actor     string          `json:"actor"`
	Person    Person          `json:"person,omitempty"`
	Reason    string          `json:"reason,omitempty"`
	Due       int64           `json:"due,omitempty"` // the scheduled start; 0 if started on demand
	Practice  bool            `json:"practice,omitempty"`
	Phase     string          `json:"phase"`
	Seq       uint64          `json:"seq"` // increases with each advance, for compare-and-set
	CreatedAt int64           `json:"createdAt"`
	StartedAt int64           `json:"startedAt,omitempty"` // start of the first step after the approval
	PhaseAt   int64           `json:"phaseAt"`
	EndedAt   int64           `json:"endedAt,omitempty"`
	ExpiresAt int64           `json:"expiresAt"`
	Steps     []DrillStepRun  `json:"steps"`
	Checks    []DrillCheck    `json:"checks,omitempty"` // preflight results
	Code      string          `json:"code,omitempty"`   // why it did not succeed
	Problem   string          `json:"problem,omitempty"`
	Why       *message.Reason `json:"why,omitempty"` // from feature.Codes
	Timeline  []DrillNote     `json:"timeline,omitempty"`
	Vantages  []string        `json:"vantages,omitempty"` // vantages whose reports are currently ignored
	Silent    []string        `json:"silent,omitempty"`   // nodes that currently answer no queries
	Reported  bool            `json:"reported,omitempty"` // its EvacuationReport exists
	Led       string          `json:"led,omitempty"`      // label of the leader that last advanced it

	// Real marks a real failover, whose drains are ordinary ones that outlast it. Its Plan ends before the first
	// restore, and passing ExpiresAt only adds a warning. It and the fields below need feature.Failovers.
	Real      bool          `json:"real,omitempty"`
	Override  []string      `json:"override,omitempty"`  // the safety rules that its drains may break
	Overrider *StepApprover `json:"overrider,omitempty"` // the admin who allowed that
}

// DrillStepRun is the progress of one step in a run. Parallel steps have the same Group.
type DrillStepRun struct {
	DrillStep
	Group     int             `json:"group"`
	Phase     string          `json:"phase"` // the run's phase during this step
	State     string          `json:"state,omitempty"`
	StartedAt int64           `json:"startedAt,omitempty"`
	EndedAt   int64           `json:"endedAt,omitempty"`
	Until     int64           `json:"until,omitempty"` // when the step ends, if known
	Index     uint64          `json:"index,omitempty"` // log index of the change that started it
	Controls  []string        `json:"controls,omitempty"`
	Approvals []StepApprover  `json:"approvedBy,omitempty"`
	Code      int             `json:"code,omitempty"` // HTTP status of a webhook's last answer
	Problem   string          `json:"problem,omitempty"`
	Why       *message.Reason `json:"why,omitempty"`   // from feature.Codes
	Nodes     []string        `json:"nodes,omitempty"` // nodes that cannot be reached
	Restored  bool            `json:"restored,omitempty"`
	Returning bool            `json:"returning,omitempty"` // it is being restored gradually
	Kind      string          `json:"kind"`

	DetectedAt int64 `json:"detectedAt,omitempty"` // when the first endpoint of a simulated outage was found down

	// These are set only in a real failover.
	Paused       bool `json:"paused,omitempty"`       // it has failed, and waits for an operator
	Retries      int  `json:"retries,omitempty"`      // how often an operator has retried it
	Forced       bool `json:"forced,omitempty"`       // it drains at once, even if no other server works
	MayHaveActed bool `json:"mayHaveActed,omitempty"` // a failed call of its webhook may have had an effect

	// These need feature.RealRuns.
	Awaits   string `json:"awaits,omitempty"`   // what it waits for, while it runs but has stalled
	ForcedBy string `json:"forcedBy,omitempty"` // the actor who set Forced
}

// The states of a step. A step that has not started has the state "".
const (
	StepRunning   = "running"
	StepDone      = "done"
	StepFailed    = "failed"
	StepSkipped   = "skipped"
	StepPracticed = "would" // in a practice run: the step would have run at this point
)

// The kinds of a step.
const (
	StepApproval  = "approval"
	StepPreflight = "preflight"
	StepLowerTTL  = "lower-ttl"
	StepDrain     = "drain"
	StepForceDown = "force-down"
	StepVantage   = "ignore-vantage"
	StepSilence   = "silence-node"
	StepWindow    = "window"
	StepRestore   = "restore"
	StepWebhook   = "webhook"
	StepWaitFor   = "wait-for"
	StepWait      = "wait"

	StepUntilBelow = "until-below" // from feature.Tail
	StepOutage     = "outage"      // from feature.Outages
)

// StepApprover records one approval of a drill step.
type StepApprover struct {
	Actor  string `json:"actor"`
	Person Person `json:"person,omitempty"`
	At     int64  `json:"at"`
}

// DrillCheck is the result of one preflight check.
type DrillCheck struct {
	Name   string          `json:"name"`   // such as "capacity"; also the reason code if it fails
	Result string          `json:"result"` // CheckOK, CheckWarn or CheckFail
	Text   string          `json:"text"`
	Why    *message.Reason `json:"why,omitempty"` // from feature.Codes

	Forecast *LoadForecast `json:"forecast,omitempty"` // of the capacity check
}

// The values of DrillCheck.Result.
const (
	CheckOK   = "ok"
	CheckWarn = "warn"
	CheckFail = "fail"
)

// DrillNote is an entry in a drill's timeline.
type DrillNote struct {
	At    int64           `json:"at"` // state clock
	Phase string          `json:"phase"`
	Text  string          `json:"text"`
	Why   *message.Reason `json:"why,omitempty"` // from feature.Codes
}

// Noun returns what people call the run: "drill" or "failover".
func (r *Drill) Noun() string {
	if r.Real {
		return "failover"
	}
	return "drill"
}

// Ended reports whether the run has ended.
func (r *Drill) Ended() bool { return slices.Contains(DrillEnds, r.Phase) }

// Active reports whether the run currently affects answers or health.
func (r *Drill) Active() bool {
	return len(r.Vantages) > 0 || len(r.Silent) > 0 || slices.ContainsFunc(r.Steps, func(st DrillStepRun) bool { return len(st.Controls) > 0 && !st.Restored })
}

// Acted reports whether the run has started any real step beyond approval and preflight.
func (r *Drill) Acted() bool {
	return slices.ContainsFunc(r.Steps, func(st DrillStepRun) bool {
		return st.StartedAt != 0 && st.State != StepPracticed && st.Kind != StepApproval && st.Kind != StepPreflight
	})
}

// activeDrills returns the drills that have not ended at state clock now. It leaves out those that are DrillGrace past
// their deadline, so that a node that misses the end of a drill does not apply it forever.
func (s *State) activeDrills(now int64) (list []Drill) {
	for _, r := range s.Drills.All {
		if !r.Ended() && now < r.ExpiresAt+int64(DrillGrace) {
			list = append(list, r)
		}
	}
	return list
}

// IgnoredVantages returns the nodes whose reports are ignored because of a drill at state clock now.
func (s *State) IgnoredVantages(now int64) (labels []string) {
	for _, r := range s.activeDrills(now) {
		labels = append(labels, r.Vantages...)
	}
	return labels
}

// Silenced reports whether a drill stops the node from answering queries at state clock now.
func (s *State) Silenced(node string, now int64) bool {
	return slices.ContainsFunc(s.activeDrills(now), func(r Drill) bool { return slices.Contains(r.Silent, node) })
}

// MaxReports is how many evacuation reports are kept, and MaxReportSize the size limit of one in bytes.
const (
	MaxReports    = 500
	MaxReportSize = 64 << 10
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
	RTO     units.Duration  `json:"rto,omitempty"`      // the objective
	Reached units.Duration  `json:"achieved,omitempty"` // time from the start to the last answer with the targets; 0 if none was seen
	Met     *bool           `json:"met,omitempty"`      // whether Reached is within RTO
	// WithoutPrimary is the longest time for which an affected database had no writable primary.
	WithoutPrimary units.Duration `json:"withoutPrimary,omitempty"`

	Nodes    []EvacuationNode    `json:"nodes,omitempty"`
	Missing  []string            `json:"missing,omitempty"` // nodes that did not confirm the removal; with any, the times Published and Closed are unknown
	Residual *EvacuationResidual `json:"residual,omitempty"`
	Tail     *tail.Curve         `json:"tail,omitempty"`
	Checks   []DrillCheck        `json:"checks,omitempty"` // results of preflight and the safety rules
	Steps    []DrillStepRun      `json:"steps,omitempty"`
	Timeline []DrillNote         `json:"timeline,omitempty"`
	Cut      bool                `json:"cut,omitempty"` // details were dropped to fit the size limit

	// ServedThrough lists some of the other endpoints that services use and that have an address of the targets.
	ServedThrough []string `json:"servedThrough,omitempty"`

	// Summary says in sentences what a real failure did to clients, and Incidents holds the IDs of the incidents that it
	// comes from.
	Summary   []string `json:"summary,omitempty"`
	Incidents []string `json:"incidents,omitempty"`

	// Real marks the report of a plan that was run as a real failover. It needs feature.Failovers.
	Real bool `json:"real,omitempty"`
}

// EvacuationTimes holds the milestones of an evacuation by the state clock. Unknown times are 0.
type EvacuationTimes struct {
	First     int64 `json:"first,omitempty"`     // the first vantage reported it down, or a simulated outage began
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
	Clients int               `json:"clients"` // distinct prefixes
	Count   int               `json:"count"`   // observations
	Top     []ResidualTraffic `json:"top,omitempty"`
	// Measured is true if logs covered the period, so that no clients means no traffic. It needs feature.Failover.
	Measured bool `json:"measured,omitempty"`
}

// LoadForecast holds the loads that a drill's preflight predicted.
type LoadForecast struct {
	Sources []string        `json:"sources"` // the sources of the clients' weights
	Loads   []PredictedLoad `json:"loads"`   // the regions and pools that gain clients
}

// PredictedLoad is the load of a region or pool before and during an evacuation. Unknown values are nil.
type PredictedLoad struct {
	Target    string   `json:"target"`
	Limit     float64  `json:"limit,omitempty"` // 0 without a capacity
	Before    *float64 `json:"before,omitempty"`
	Predicted *float64 `json:"predicted,omitempty"`
	Observed  *float64 `json:"observed,omitempty"` // in reports: the highest load reported during the evacuation
}

// ForecastOf returns the forecast among a drill's checks, or nil.
func ForecastOf(checks []DrillCheck) *LoadForecast {
	for _, c := range checks {
		if c.Forecast != nil {
			return c.Forecast
		}
	}
	return nil
}
